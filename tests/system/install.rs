//! Tests `brigade init`, `brigade join` and the commands around them, on machines that are network namespaces. Each test runs the Python
//! function of the same name. The namespaces need root.

use std::process::Command;

const NAMESPACES: [&str; 6] = ["--net", "--pid", "--fork", "--kill-child", "--mount-proc", "--"];

fn run(module: &str, function: &str) {
    let trial = Command::new("unshare").args(NAMESPACES).arg("true").output().expect("`unshare` can be run");
    if !trial.status.success() {
        let why = String::from_utf8_lossy(&trial.stderr);
        assert!(std::env::var_os("BRIGADE_NEEDS_ROOT").is_none(), "namespaces are not permitted: {why}");
        return println!("skipped, because the test can't create namespaces: {why}");
    }
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/python/install/run.py");
    let mut command = Command::new("unshare");
    command.args(NAMESPACES).args(["python3", "-B", script, env!("CARGO_BIN_EXE_brigade"), module, function]);
    let output = command.output().expect("`unshare` can be run");
    print!("{}", String::from_utf8_lossy(&output.stdout));
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
}

macro_rules! tests {
    ($($module:ident: $($function:ident),+;)+) => {
        $(mod $module {
            $(#[test]
            fn $function() {
                super::run(stringify!($module), stringify!($function));
            })+
        })+
    };
}

tests! {
    opening:
        installation_page_opens_kitchen_and_replaces_first_box,
        backend_code_survives_change_of_leader,
        new_kitchen_has_empty_menu_and_asks_for_three_nodes,
        killed_init_and_join_succeed_when_repeated;
    by_hand:
        manual_procedure_opens_kitchen;
    mistakes:
        stolen_code_is_useless_once_used_expired_or_revoked,
        wrong_code_or_busy_port_changes_nothing,
        code_is_not_sent_to_an_impostor,
        directory_with_a_kitchen_is_never_overwritten,
        backend_commands_never_create_a_second_database,
        backend_code_connects_one_kitchen_once;
    devices:
        cell_pairs_with_one_code_and_restarts_after_its_expiry,
        removed_device_loses_access_to_every_broker,
        stolen_device_code_cannot_replace_a_device_or_add_a_node,
        stolen_sign_in_link_works_once_and_only_with_its_role;
    firmware:
        firmware_pairs_with_whole_code_and_a_ca_without_constraints;
    contact:
        cut_off_box_names_another_and_passes_orders_on,
        replaced_box_is_told_so_and_stops,
        ctl_on_stopped_first_box_finds_boxes_that_joined_later,
        removed_device_is_told_so_and_stops,
        late_sensor_of_real_adapter_is_no_fault;
    witness:
        two_boxes_and_distant_witness_survive_each_failure,
        stolen_witness_has_no_ca_key_signing_key_or_admin_token;
    clocks:
        site_opened_in_1970_cooks_with_any_clock_and_heals_its_certificates,
        one_wrong_clock_renews_nothing_and_locks_nobody_out;
    router:
        new_router_needs_no_command_and_a_stranger_gets_nothing,
        boxes_that_swap_addresses_while_off_find_each_other,
        one_command_for_each_machine_replaces_blocked_multicast,
        copy_of_a_box_is_refused_or_reported;
    addresses:
        modem_moves_no_server_even_after_a_restart,
        server_without_its_link_waits_and_follows_only_that_link,
        replugged_adapter_answers_to_the_name_again,
        doctor_on_a_node_names_reconnect,
        init_and_doctor_warn_of_a_namesake;
    theft:
        rotation_locks_out_stolen_box_while_kitchen_cooks;
    owner:
        phone_rings_for_red_and_silence_and_again_when_they_end,
        alarm_outlives_its_sender_and_follows_a_corrected_address,
        backup_leaves_the_building_and_recovery_works_as_printed;
    procedures:
        first_three_procedures_keep_alarms_and_backups,
        other_three_procedures_keep_alarms_and_backups;
    upgrades:
        nodes_check_a_new_program_and_restart_in_turn,
        postponement_outlives_its_node_and_ends_with_a_kept_backup;
    conversion:
        three_nodes_of_each_release_open_whole_and_cook,
        backup_of_each_release_is_restored_whole,
        any_majority_converts_every_acknowledged_order,
        killed_conversion_succeeds_when_repeated,
        copies_accept_each_other_and_are_taken_again;
    doctor:
        each_ok_changes_when_its_subject_breaks;
    upkeep:
        certificates_renew_themselves,
        doctor_names_each_fault_and_its_fix,
        restored_kitchen_keeps_its_orders_and_shuts_out_old_machines;
}
