//! Tracks the state of each device and handles device failures.

pub mod cleaning;
mod contents;
pub mod device;
mod directives;
mod health;
pub mod learned;
mod ovens;
pub mod paths;
mod pauses;
mod reports;
mod topping_line;
pub mod variation;

pub use health::{control, escalations};
pub use ovens::{belt, ceiling, programs};

// Entry points for other folders.
pub(crate) use cleaning::{confirm_cleaning, measure_until_cleaning, note_use, review_cleaning};
pub(crate) use contents::clearing::{clear_lanes, remake_missing_pizzas, self_test_passed, test_returned_devices};
pub(crate) use contents::discards::{count_discard, is_stuck_in_lane};
pub(crate) use contents::recall::{recall_loaded_pizza, review_recalled_pizzas};
pub(crate) use contents::sensors::{
    SETTLE_MS, Sensors, expect_reading, expect_readings, is_unsettled, postpone_dispute, review_sensors,
};
pub(crate) use directives::{confirm_resume, direct_device, repeat_resumes, set_awaits_all_clear, set_held_by_lock};
pub(crate) use health::availability::{can_take_pizza, can_use_lane, count_unusable_lanes, is_available, is_operable};
pub(crate) use health::blame::withdraw_blame;
pub(crate) use health::complaints::note_complaint;
pub(crate) use health::control::{
    foreign_incarnations, forget_uncontrolled, give_up_devices, merge_old_control_incidents, note_deaf_device,
    update_control_incident,
};
pub(crate) use health::discipline::{
    end_expired_waits, end_quarantine, forget_item_failures, quarantine, record_failure, record_refusal,
};
pub(crate) use health::liveness::{
    are_devices_silent, handle_stuck_device, has_yet_to_report, judge_device, mark_hung_load_unknown,
    mark_location_unknown,
};
pub(crate) use health::suspicion::{Unproven, is_doubtful, is_overrunning, time_probations};
pub(crate) use health::twins::review_twins;
pub(crate) use learned::{expected_ms, learn_from_attempt, provisional_ms};
pub(crate) use ovens::belt::{begin_ride, report_fallen_pizzas, restart_spacing, update_belt};
pub(crate) use ovens::ceiling::{check_bake, find_misfit, find_missing_path, may_bake};
pub(crate) use ovens::programs::{begin_changeover, find_program, record_program};
pub(crate) use ovens::temperature::{
    find_chamber_dc, find_temperature_fault, is_in_cold_oven, is_temperature_news, restart_preheating,
    review_temperatures,
};
pub(crate) use ovens::thermometer::{is_heat_unknown, review_thermometers, waive_thermometer};
pub(crate) use paths::{find_available_paths, find_paths, has_layout};
pub(crate) use pauses::{Pauses, forget_pauses};
pub(crate) use reports::{record_facts, record_report, resume_found_pizza};
pub(crate) use topping_line::{
    clear_line_in_doubt, enter_line, is_behind_another, is_out_of_order, measure_until_entry, restart_interval,
};

use crate::DeviceId;
use crate::state::table::{Table, owns_rows};
use device::{Device, LaneState, Position, Recovery};

/// The devices that have announced themselves.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Devices {
    rows: Table<DeviceId, Device>,
}

owns_rows!(Devices, DeviceId, Device);

impl Devices {
    /// Clears all work in progress. Used when restoring from a backup.
    pub(crate) fn forget_work(&mut self) {
        for id in self.rows.keys().cloned().collect::<Vec<_>>() {
            let Some(device) = self.rows.get_mut(&id) else { continue };
            device.lanes.values_mut().for_each(|lane| *lane = LaneState::default());
            device.rev = 0;
            device.program = None;
            device.position = Position::Unstated;
            device.cleaning.iter_mut().for_each(|cleaning| cleaning.incident = None);
            (device.fence, device.uncontrolled) = (crate::Epoch(0), None);
            if matches!(device.recovery, Recovery::SelfTest(_)) {
                device.recovery = Recovery::Clearing;
            }
        }
    }

    pub(crate) fn set_position(&mut self, id: &DeviceId, position: Position) {
        if self.get(id).is_some_and(|robot| robot.position != position) {
            self.get_mut(id).expect("it was looked up above").position = position;
        }
    }

    pub(crate) fn set_recovery(&mut self, id: &DeviceId, recovery: Recovery) {
        if let Some(device) = self.get_mut(id) {
            device.recovery = recovery;
        }
    }

    fn get_mut(&mut self, id: &DeviceId) -> Option<&mut Device> {
        self.rows.get_mut(id)
    }

    fn insert(&mut self, device: Device) {
        self.rows.insert(device.id.clone(), device);
    }
}
