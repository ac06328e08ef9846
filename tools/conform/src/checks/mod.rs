//! Lists the checks in execution order, one per externally observable rule.
//!
//! Each check starts with an idle device, because the bench resets the device before each one. Rules that apply to every message are
//! checked near the end, and the checks that cut the power come after them.
//! The last check can leave a faulty device unusable until it reboots.

mod accept;
mod alone;
mod cancel;
mod connecting;
mod forgery;
mod forms;
mod holding;
mod home;
mod layout;
mod lease;
mod once;
mod places;
mod refuse;
mod remember;
mod transfers;
mod watchdog;

use futures::future::LocalBoxFuture;

use super::Stop;
use super::bench::Bench;

pub use transfers::Slot;

/// The check for one rule.
pub(super) struct Check {
    /// ID of the rule.
    pub(super) rule: &'static str,
    pub(super) run: for<'a> fn(&'a mut Bench) -> LocalBoxFuture<'a, Result<(), Stop>>,
}

macro_rules! checks {
    ($($rule:literal $module:ident::$name:ident;)*) => {
        pub(super) const ALL: &[Check] = &[$(Check { rule: $rule, run: |bench| Box::pin($module::$name(bench)) }),*];
    };
}

checks! {
    "C5" connecting::unusual_ids_are_accepted;
    "C7" connecting::unknown_fields_are_ignored;
    "T1" connecting::device_subscribes_to_all_topics;
    "C2" connecting::client_id_contains_kitchen_and_device;
    "M3" connecting::conn_is_online_while_connected;
    "R1.1" connecting::will_is_set_and_connection_number_increases;
    "M4" connecting::will_matches_birth_message;
    "R1.2" connecting::device_publishes_facts_and_state_after_connecting;
    "R1.3" connecting::task_starts_only_with_lease_after_reconnect;
    "R2.1" refuse::highest_epoch_is_remembered;
    "R2.2" refuse::retained_instructions_are_ignored;
    "R2.3" refuse::instruction_for_another_boot_is_refused;
    "R2.4" refuse::instruction_with_lower_epoch_is_refused;
    "R2.5" refuse::stale_instruction_is_accepted_if_repeated_with_correct_epoch;
    "R2.6" refuse::unchanged_state_is_republished_after_repeated_instruction;
    "R2.7" refuse::instructions_are_accepted_in_any_id_order;
    "R2.8" refuse::outdated_hold_and_resume_are_ignored;
    "R2.9" refuse::task_cancelled_before_arrival_never_starts;
    "R3.1" once::attempt_runs_at_most_once;
    "R3.2" once::refused_attempt_never_runs;
    "R3.3" once::acknowledged_attempt_never_runs_again;
    "R4.1" lease::task_starts_only_if_lease_lists_it;
    "R4.2" lease::lease_duration_starts_at_heartbeat;
    "R4.3" lease::lease_for_another_boot_is_ignored;
    "R4.4" lease::lease_with_lower_epoch_is_ignored;
    "R4.5" lease::lease_for_earlier_heartbeat_is_ignored;
    "R4.6" lease::task_omitted_by_later_lease_does_not_start;
    "R4.7" lease::accepted_task_triggers_heartbeat;
    "R4.8" lease::higher_epoch_triggers_heartbeat;
    "R4.9" lease::higher_epoch_invalidates_leases;
    "R4.10" lease::task_without_lease_expires;
    "R5.1" accept::unknown_action_is_rejected;
    "R5.2" accept::held_device_rejects_tasks;
    "R5.3" accept::task_without_lane_or_parameter_is_rejected;
    "R5.4" accept::second_task_in_lane_is_rejected;
    "R5.5" accept::delayed_task_waits_until_lane_is_free;
    "R5.6" accept::task_is_rejected_if_lane_content_is_unsuitable;
    "R5.7" accept::rejection_reasons_are_checked_in_order;
    "R5.8" accept::cancel_hold_and_ack_work_in_every_mode;
    "R5.9" accept::busy_device_rejects_settings_and_selftest;
    "R5.10" accept::new_settings_take_effect;
    "R5.11" accept::unknown_or_unreadable_instruction_is_rejected;
    "R7.2" remember::ids_are_remembered_for_ten_seconds;
    "R7.3" remember::ninth_unacknowledged_task_is_rejected;
    "R7.4" remember::ninth_active_task_is_rejected;
    "R8.1" alone::running_task_finishes_without_controller;
    "R8.2" alone::delayed_task_starts_within_orphan_ms;
    "R8.3" alone::task_does_not_start_without_controller_after_orphan_ms;
    "R8.4" alone::device_switches_broker_after_three_unanswered_heartbeats;
    "R8.5" alone::additional_heartbeats_do_not_count_as_unanswered;
    "R9.1" watchdog::watchdog_ends_task;
    "R9.2" watchdog::machine_stands_still_after_watchdog;
    "R9.3" watchdog::watchdog_counts_time_on_hold;
    "R9.4" watchdog::watchdog_never_ends_bakes;
    "R9.5" watchdog::pizza_left_in_oven_is_overdue;
    "R9.8" watchdog::bake_beyond_limit_is_rejected;
    "R9.9" watchdog::heat_off_cancels_bake;
    "R10.1" cancel::running_task_is_cancelled_if_class_is_always;
    "R10.2" cancel::waiting_task_is_cancelled;
    "R10.3" cancel::uncancellable_task_runs_to_its_end;
    "H1" holding::device_is_held_by_instruction;
    "H2" holding::device_is_held_by_zone_command;
    "H3" holding::device_is_held_by_lease;
    "H4" holding::later_lease_ends_zone_hold;
    "H5" holding::zone_resume_ends_lease_hold;
    "H6" holding::robot_pauses_or_stops_on_hold;
    "R12.1" forgery::forged_messages_are_ignored;
    "R12.2" forgery::message_with_used_counter_is_ignored;
    "R12.3" forgery::resume_older_than_lease_is_ignored;
    "R12.4" forgery::facts_list_trusted_keys;
    "R13.1" home::home_is_accepted_only_if_declared;
    "R13.2" home::home_finishes_at_rest_and_can_be_repeated;
    "R13.3" home::home_keeps_the_gripper_as_it_is;
    "O1" places::oven_reports_pizza_being_baked;
    "O3" places::occupied_slot_does_not_count_as_loaded;
    "O4" places::bake_for_another_belt_is_rejected;
    "O5" layout::unlisted_program_is_rejected;
    "O6" layout::programs_are_not_mixed;
    "O7" layout::program_changes_only_on_request;
    "G3" layout::transfer_out_of_reach_is_rejected;
    "G1" places::gripper_reports_its_pizza;
    "M9" forms::recent_results_are_reported;
    "M12" forms::heartbeats_contain_current_rev;
    "M13" forms::up_counts_time_since_power_up;
    "M14" forms::heartbeat_interval_matches_facts;
    "M16" forms::missing_fields_have_default_values;
    "M17" forms::state_and_facts_requests_have_no_result;
    "T2" forms::qos_and_retention_are_correct;
    "C6" forms::payload_sizes_are_within_limits;
    "C8" forms::messages_contain_protocol_version;
    "M1" forms::boot_id_is_the_same_in_all_messages;
    "M2" forms::connection_number_increases;
    "M5" forms::facts_are_complete_and_within_bounds;
    "M6" forms::state_contains_required_fields;
    "M7" forms::rev_increases_with_each_change;
    "M8" forms::condition_matches_tasks_and_lanes_are_unique;
    "M10" forms::progress_changes_in_steps_of_ten;
    "M11" forms::heartbeat_numbers_increase;
    "R6.1" forms::task_states_move_forward;
    "R7.1" forms::tasks_are_reported_until_acknowledged;
    "R2.10" places::reboot_changes_boot_id;
    "R1.4" places::machine_stands_still_after_reboot;
    "O2" places::rebooted_oven_reports_unknown_pizza;
    "G2" places::rebooted_gripper_reports_unknown_pizza;
    "R9.7" watchdog::occupied_slot_is_overdue_after_reboot;
    "R2.12" forgery::messages_of_another_cluster_are_ignored;
    "R2.11" forgery::unreachable_epoch_is_ignored;
}

/// Rules that can't be checked externally, each with the reason.
pub(super) const NOT_CHECKABLE: &[(&str, &str)] = &[
    ("C1", "only the broker sees how a client connects: check its log"),
    ("C3", "the list is part of the device's configuration; R8.4 checks that the device switches brokers"),
    ("C4", "each site's brokers check names, keys and certificates"),
    ("C9", "this program sees only one broker: check the firmware's code"),
    ("T3", "the brokers' access lists enforce it"),
    ("M15", "this program can't put anything in front of a camera"),
    ("R4.11", "it only matters if clocks are wrong: check the firmware's code"),
    ("R9.6", "no message reports whether the heat is off or the pizza has been ejected: watch the oven"),
    ("R11.1", "hard-wired: test it on the machine, without this program"),
    ("R11.2", "requires a manual test: press the emergency stop, and check that no task starts"),
    ("R13.4", "this program can't see the arm: stop it inside each place, and read its state"),
];
