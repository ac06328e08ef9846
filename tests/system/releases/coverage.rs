//! Checks that the recorded scripts exercise every command and every rule. A replay can't notice a change to anything else.

use std::collections::BTreeSet;

use brigade_kitchen::orders::guests::GuestChange;
use brigade_kitchen::state::rows;
use brigade_kitchen::state::rows::{InMemory, decode};
use brigade_kitchen::{Applied, Command, Entry, Kitchen, Meta, Question, Reply, Rules};
use serde_json::{Value, json};

use super::log::Recording;

/// One entry of a replay, with the state around it.
struct Step<'a> {
    before: &'a Kitchen,
    archive: &'a InMemory,
    entry: &'a Entry,
    applied: &'a Applied,
    after: &'a Kitchen,
}

impl Step<'_> {
    fn asks(&self, is_wanted: impl Fn(&Question) -> bool) -> bool {
        self.after.incidents().any(|incident| is_wanted(&incident.question))
    }

    /// Returns true if the entry writes other rows than it would under the older rules version.
    fn differs_from(&self, older: Rules) -> bool {
        if self.before.rules() <= older {
            return false;
        }
        let mut stored: InMemory = self.before.rows().into_iter().collect();
        stored.insert(rows::meta_key(), rows::encode(&Meta { rules: older, ..self.before.meta() }));
        let mut kitchen = Kitchen::from_rows(stored).expect("the rows are valid");
        kitchen.apply(self.after.index(), self.entry, self.archive).rows != self.applied.rows
    }
}

/// Returns true if the step shows the effect of the rule, which is named like its constant in `Rules`.
fn shows_rule(rule: &str, step: &Step<'_>) -> bool {
    let Step { entry, applied, after, .. } = step;
    match rule {
        "DOUBTS" => step.asks(|question| matches!(question, Question::BakeUnconfirmed { .. })),
        "KEPT_PRECAUTIONS" => step.asks(|question| matches!(question, Question::PrecautionKept(_))),
        "FOLLOWED_RECIPES" => matches!(entry.command, Command::FollowRecipe(_)) && applied.reply == Reply::Done,
        "SIGNED_HOLDS" => {
            matches!(entry.command, Command::HoldZone { held: true, .. }) && step.differs_from(Rules::OLDEST)
        }
        "SHARED_DOORS" => after.attempts().any(|attempt| after.settings().multi_door_ovens.contains(&attempt.device)),
        "ALL_CLEAR" => after.devices().any(|it| it.awaits_all_clear && !it.facts.kind.is_robot()),
        "STOPPING_LOCKS" => after.devices().any(|robot| robot.is_held_by_lock),
        "STORED_SETTINGS" => !after.enrolment().list_stored_settings().is_empty(),
        "ERASURES" => {
            matches!(&entry.command, Command::ChangeGuests(GuestChange::EraseTraces { .. }))
                && !applied.archive.is_empty()
        }
        "SEALED_BACKUPS" => after.enrolment().recovery_key().is_some(),
        "PAUSES" => matches!(entry.command, Command::AnnouncePause { .. }) && applied.reply == Reply::Done,
        "HEALED_RESTORES" => {
            matches!(&entry.command, Command::TakeAssignment(order) if order.ready_age_ms.is_some())
                && matches!(applied.reply, Reply::Placed { .. })
        }
        _ => panic!("describe the effect of Rules::{rule} here, and add it to the script"),
    }
}

/// Returns the name and the version of each constant in `Rules`.
fn list_rules() -> Vec<(&'static str, Rules)> {
    let read = |line: &'static str| {
        let (name, version) = line.trim().strip_prefix("pub const ")?.split_once(": Self = Self(")?;
        Some((name, Rules(version.strip_suffix(");")?.parse().ok()?)))
    };
    let constants = include_str!("../../../crates/kitchen/src/rules.rs").lines().filter_map(read);
    constants.filter(|(name, _)| !["OLDEST", "NEWEST"].contains(name)).collect()
}

const BOTH: [Rules; 2] = [Rules::OLDEST, Rules::NEWEST];

fn open_script(rules: Rules) -> Recording {
    Recording::open(rules, "script")
}

/// Replays the script of a rules version, and returns the rules whose effects occur.
fn find_exercised_rules(rules: Rules) -> BTreeSet<&'static str> {
    let Recording { mut kitchen, mut archive, entries, .. } = open_script(rules);
    let mut found = BTreeSet::new();
    let all = list_rules();
    for (index, entry) in &entries {
        let before = kitchen.clone();
        let applied = kitchen.apply(*index, entry, &archive);
        let step = Step { before: &before, archive: &archive, entry, applied: &applied, after: &kitchen };
        for (name, _) in &all {
            if !found.contains(name) && shows_rule(name, &step) {
                found.insert(*name);
            }
        }
        rows::write(&mut archive, &applied.archive);
    }
    found
}

#[test]
fn each_script_exercises_exactly_the_rules_of_its_version() {
    assert!(list_rules().iter().any(|(_, since)| *since == Rules::NEWEST), "the constants were not recognised");
    for rules in BOTH {
        let expected = list_rules().into_iter().filter(|(_, since)| *since <= rules).map(|(name, _)| name).collect();
        assert_eq!(find_exercised_rules(rules), expected, "the script of rules version {rules}");
    }
}

fn name_command(command: &Command) -> String {
    match json!(command) {
        Value::Object(fields) => fields.keys().cloned().collect(),
        name => name.as_str().expect("a command without fields is a string").to_owned(),
    }
}

#[test]
fn every_command_occurs_in_each_script_since_its_rules_version() {
    // The error lists the variants of the enum.
    let error = serde_json::from_value::<Command>(json!("none")).expect_err("there is no such command").to_string();
    let commands: Vec<&str> = error.split('`').skip(3).step_by(2).collect();
    assert!(commands.contains(&"place_order"), "{error}");
    // Whole logs are read here, because the previous release's first entries are not replayed.
    let [previous, newest] = BOTH.map(|rules| {
        let log = super::log::read_frames(&super::releases()[rules.0 as usize - 1].join("log-script.gz"));
        let commands = log.iter().map(|bytes| decode::<Entry>(bytes).expect("the entry can be decoded").command);
        BTreeSet::from_iter(commands.map(|command| (name_command(&command), command.since())))
    });
    for name in commands {
        let since = newest.iter().find(|(used, _)| used == name).map(|(_, since)| *since);
        let since = since.unwrap_or_else(|| panic!("add the command {name} to the script"));
        assert!(
            since > Rules::OLDEST || previous.iter().any(|(used, _)| used == name),
            "the previous script lacks {name}"
        );
    }
}

#[test]
fn each_script_has_accepted_and_refused_requests_from_api_callers() {
    for rules in BOTH {
        let Recording { mut kitchen, mut archive, entries, .. } = open_script(rules);
        let mut outcomes = BTreeSet::new();
        for (index, entry) in &entries {
            let applied = kitchen.apply(*index, entry, &archive);
            rows::write(&mut archive, &applied.archive);
            outcomes.extend(entry.asked.as_ref().map(|_| matches!(applied.reply, Reply::Refused(_))));
        }
        assert_eq!(outcomes.len(), 2, "the script of rules version {rules}");
    }
}
