//! A scripted day that uses every command and every rule. Its log is recorded once for each rules version, and `tests/system/releases` replays
//! the recordings. When you add a command or a rule, add it to a chapter; `tests/system/releases/coverage.rs` fails until you do.

mod absence;
mod arms;
mod control;
mod counter;
mod devices;
pub mod mistakes;
mod orders;
mod people;
mod recovery;

use std::fs::File;
use std::io::Write;
use std::path::Path;

use brigade_kitchen::state::rows;
use brigade_kitchen::{AuditContext, Command, DeviceKind, Reply, Role, Rules};
use flate2::Compression;
use flate2::write::GzEncoder;
use serde_json::Value;

use crate::line::Line;

const CHAPTERS: [fn(&mut Line); 40] = [
    people::set_up,
    people::manage_tokens_and_webhooks,
    people::enrol,
    mistakes::send_invalid_requests,
    orders::cook_dinner,
    orders::sell_out,
    orders::change_orders,
    orders::cook_orders_for_later,
    orders::keep_hours,
    orders::follow_backend,
    orders::roll_back,
    people::hold_and_stop,
    devices::burn_and_reject,
    devices::survive_outages,
    orders::sleep_through_night,
    devices::heat_up,
    devices::observe_defects,
    orders::strand_order,
    counter::serve_whole_orders,
    counter::clean_devices,
    counter::remove_allergens,
    counter::serve_allergic_guests,
    counter::serve_family,
    counter::label_and_erase,
    counter::correct_guest,
    counter::settle_doubts,
    absence::leave_kitchen_alone,
    arms::stop_inside_ovens,
    recovery::recover_from_restarts,
    recovery::bring_back_ready_order,
    recovery::announce_pause,
    control::stand_still,
    control::blame_robot_too_early,
    devices::retire_and_adopt,
    devices::use_layout,
    devices::refer_with_photo,
    devices::bake_on_conveyor,
    orders::fill_archive,
    people::alert_owner,
    devices::meet_rival,
];

pub fn play_script(rules: Rules) -> Line {
    let mut line = Line::under(rules);
    for (id, kind, lanes) in [
        ("b1", DeviceKind::BeforeOven, 1),
        ("b2", DeviceKind::BeforeOven, 1),
        ("oven1", DeviceKind::Oven, 1),
        ("oven2", DeviceKind::Oven, 2),
        ("a1", DeviceKind::AfterOven, 1),
        ("a2", DeviceKind::AfterOven, 1),
        ("cam1", DeviceKind::Camera, 1),
    ] {
        line.install(id, kind, lanes);
        line.device(id).measures_times = true;
    }
    line.pass(1_000);
    for chapter in CHAPTERS {
        line.call_as("ann", Role::Operator);
        chapter(&mut line);
        line.call_as("ann", Role::Operator);
        line.finish_work();
    }
    line
}

impl Line {
    pub fn call_as(&mut self, name: &str, role: Role) {
        let (actor, reason) = (name.to_owned(), "as agreed".to_owned());
        self.caller = Some(AuditContext { actor, role: Some(role), reason, ..AuditContext::default() });
    }

    fn supports(&self, rules: Rules) -> bool {
        self.kitchen().rules() >= rules
    }

    /// Sends a request, given in JSON. Like a replica, it keeps a command out of the log if the rules version is too old.
    fn send(&mut self, command: Value) -> Option<Reply> {
        let command: Command = serde_json::from_value(command).expect("a valid command");
        self.supports(command.since()).then(|| self.request(command))
    }

    /// Like `send`, but for a command from the node in charge.
    fn send_in_tenure(&mut self, command: Value) -> Option<Reply> {
        let command: Command = serde_json::from_value(command).expect("a valid command");
        self.supports(command.since()).then(|| self.tenure(command))
    }

    /// Cooks, and resolves incidents, until no work is left.
    fn finish_work(&mut self) {
        for _ in 0..200 {
            self.answer_all();
            if self.kitchen().orders().next().is_none() && self.kitchen().attempts().next().is_none() {
                return;
            }
            self.pass(10_000);
        }
        panic!("the work never ended\n{}", self.tail(100));
    }
}

#[test]
fn script_keeps_invariants_under_both_rules_versions() {
    [Rules::OLDEST, Rules::NEWEST].into_iter().for_each(|rules| play_script(rules).assert_sound());
}

#[test]
#[ignore = "not a test: records the script for a new rules version; see docs/develop/rules-versions.md"]
fn write_golden_script() {
    let releases = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/golden/releases");
    for rules in [Rules::OLDEST, Rules::NEWEST] {
        let path = releases.join(format!("{rules}/log-script.gz"));
        // A recorded log never changes.
        let Ok(file) = File::create_new(&path) else { continue };
        let mut file = GzEncoder::new(file, Compression::best());
        for bytes in play_script(rules).log.iter().map(rows::encode) {
            file.write_all(&(bytes.len() as u32).to_le_bytes()).expect("the file can be written");
            file.write_all(&bytes).expect("the file can be written");
        }
        file.finish().expect("the file can be written");
    }
}
