//! Checks that the recorded scripts exercise every command and every rule. A replay can't notice a change to anything else.

use std::collections::BTreeSet;

use brigade::kitchen::feed::News;
use brigade::kitchen::journal::Series;
use brigade::kitchen::recipe::NMinusOne;
use brigade::kitchen::rows::{self, InMemory, decode};
use brigade::kitchen::{
    Applied, AuditRecord, Clearance, Command, DiscardReason, Entry, Event, Job, Kitchen, Meta, Op, Question, Refusal,
    Reply, Rules, Standing, audit,
};
use serde_json::{Value, json};

/// One entry of a replay, with the state around it.
struct Step<'a> {
    before: &'a Kitchen,
    archive: &'a InMemory,
    entry: &'a Entry,
    applied: &'a Applied,
    after: &'a Kitchen,
}

impl Step<'_> {
    fn emits(&self, is_wanted: impl Fn(&Event) -> bool) -> bool {
        self.applied.events.iter().any(is_wanted)
    }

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
        "FIRST" => step.emits(|event| matches!(event, Event::OrderAccepted { .. })),
        "RETENTION" => after.meta().orders_let_go > 0,
        "SAFE_FOOD" => after.pizzas().any(|pizza| pizza.left_oven_at.is_some()),
        "TIMED_UNLOADS" => after.attempts().any(|attempt| attempt.id.task.job == Job::Unload && attempt.has_after),
        "OWNED_HOLDS" => matches!(applied.reply, Reply::Refused(Refusal::HeldByOther { .. })),
        "READOPTION" => matches!(&entry.command, Command::RecordFacts { device, .. }
            if after.device(device).is_some_and(|device| device.standing == Standing::Retired)),
        "CLUSTER_ID" => step.asks(|question| matches!(question, Question::AnotherCluster { has_yielded: true, .. })),
        "CONVEYORS" => step.asks(|question| matches!(question, Question::PizzaFell { .. })),
        "PLAIN_REFUSALS" => {
            let records = applied.archive.iter().filter(|row| audit::number_of(&row.key).is_some());
            let mut records = records.filter_map(|row| AuditRecord::read(row.value.as_ref()?).ok());
            records.any(|record| record.refusal.contains("are open, and the limit is"))
        }
        "MENU" => matches!(applied.reply, Reply::Refused(Refusal::SoldOut { .. })),
        "CLEARED_LANES" => after.outbox().any(|instruction| matches!(instruction.op, Op::ClearLane(_))),
        "ORDER_CHANGES" => step.emits(|event| matches!(event, Event::OrderAmended { .. })),
        "WEBHOOKS" => after.meta().deliveries > 0,
        "FUTURES" => {
            after.settings().n_minus_one == NMinusOne::Priced
                && after.orders().any(|order| order.quoted_p95_at.is_some())
        }
        "BLAMELESS_HOLDS" => after.orders().flat_map(|order| &order.discarded).any(|pizza| pizza.was_held_too_long()),
        "LOST_VERDICTS" => {
            step.emits(|event| matches!(event, Event::PizzaDiscarded { reason: DiscardReason::VerdictLost, .. }))
        }
        "TIMED_ORDERS" => after.active_orders().any(|order| order.ready_wall.is_some()) && step.differs_from(Rules(6)),
        "RESUMABLE_SETUP" => after.meta().is_setting_up,
        "BAKE_TEMPERATURES" => {
            step.emits(|event| matches!(event, Event::AttemptEnded { outcome, .. } if outcome == "FAILED TOO_COLD"))
                && after.devices().any(|oven| oven.preheating_since.is_some())
        }
        "OBSERVATIONS" => {
            matches!(entry.command, Command::RecordObservation { .. })
                && step.emits(|event| matches!(event, Event::PizzaDiscarded { .. }))
        }
        "RECEIPTS" => after.orders().any(|order| !order.receipt.is_empty()),
        "OUTAGE_TIME" => after.orders().any(|order| order.delay.outage_ms > 0),
        "OVERDUE_ORDERS" => step.asks(|question| matches!(question, Question::OrderOverdue { .. })),
        "STRANDED_ORDERS" => step.asks(|question| matches!(question, Question::NoOven(_))),
        "EXACT_PORTIONS" => after.pizzas().any(|pizza| pizza.item().size.is_some() && json!(pizza.uses)["dough"] == 1),
        "TIMED_HOLDS" => {
            step.emits(|event| {
                matches!(event, Event::AttemptEnded { attempt, outcome, .. }
                if outcome == "FAILED WATCHDOG" && step.before.attempt(*attempt).is_some_and(|known| known.was_held))
            }) && after.rules() >= Rules::BLAMELESS_HOLDS
        }
        "ENROLMENT" => after.enrolment().members().any(|member| member.node == 2 && !member.is_pending),
        "OPENING_HOURS" => matches!(applied.reply, Reply::Refused(Refusal::Closed { .. })),
        "ORDER_EDITS" => after.orders().any(|order| order.changes.placed_details.is_some()),
        "ROLLBACKS" => after.originals().count() < step.before.originals().count(),
        "WHOLE_MENUS" => after.recipes().count() > step.before.recipes().count() + 1,
        "SIDES" => after.orders().any(|order| !order.sides.is_empty()),
        "DAILY_NUMBERS" => after.orders().any(|order| order.daily_number > 0),
        "HOLDING_LIMITS" => step.asks(|question| matches!(question, Question::HoldingLimit { .. })),
        "REOPENED_ORDERS" => after.orders().any(|order| order.reopened.is_some()),
        "CLEANING" => step.asks(|question| matches!(question, Question::Cleaning { is_drained: true, .. })),
        "LAYOUTS" => after.attempts().any(|attempt| attempt.id.task.job == Job::Pick),
        "PHOTOS" => after.incidents().any(|incident| incident.photo.is_some()),
        "LONG_NOTES" => after.orders().any(|order| order.note.len() > 500),
        "ESCAPED_RECORDS" => applied
            .archive
            .iter()
            .flat_map(|row| &row.value)
            .any(|value| String::from_utf8_lossy(value).contains(",'-A1,")),
        "WEBHOOK_ENDPOINTS" => {
            after.webhooks().values().any(|row| row.endpoint.is_disabled && row.endpoint.old_secret.is_some())
        }
        "MESSAGE_CODES" => step.emits(|event| event.render() != *event),
        "AVAILABILITY" => after.devices().any(|device| device.is_up() && !after.is_available(device)),
        "LATE_SENSORS" => matches!(entry.command, Command::RecordReport { .. }) && step.differs_from(Rules(8)),
        "STATION_LOCKS" => after.devices().any(|device| after.find_clearance(&device.id) == Clearance::Given),
        "ESCALATED_QUESTIONS" => {
            after.feed().any(|outcome| matches!(outcome.news, News::Escalation { failures: 0, .. }))
        }
        "REMOVED_ALLERGENS" => step.asks(|question| matches!(question, Question::AllergenRemoved(_))),
        "LATE_HAND_OUTS" => applied
            .archive
            .iter()
            .flat_map(|row| &row.value)
            .any(|value| String::from_utf8_lossy(value).contains("PAST_HOLDING_LIMIT")),
        "JOURNAL" => applied.archive.iter().any(|row| Series::Notes.read_wall(&row.key).is_some()),
        "STOPPED_ROBOTS" => after.attempts().any(|attempt| attempt.id.task.is_home()),
        "RESCUES" => after.pizzas().any(|pizza| pizza.was_seen_baked),
        "STANDSTILLS" => matches!(entry.command, Command::NoteStandstill { .. }) && !applied.archive.is_empty(),
        "ALLERGIES" => step.asks(|question| matches!(question, Question::AllergyConflict { .. })),
        "STATED_ALLERGENS" => step.asks(|question| matches!(question, Question::AllergenServed { .. })),
        "RECORDED_ALERTS" => after.webhooks().values().any(|row| row.alerts.is_confirmed),
        "SHARED_SETTINGS" => after.enrolment().settings().is_some_and(|settings| !settings.kitchen.is_empty()),
        "OVEN_DOORS" => after.attempts().any(|attempt| after.settings().one_door_ovens.contains(&attempt.device)),
        "CARGO" => after.outbox().any(|it| matches!(&it.op, brigade_kitchen::Op::Start(task) if task.params.oven.is_some() && task.params.recipe.is_some())),
        "TRUE_FIGURES" => applied.archive.iter().any(|row| Series::Hours.read_wall(&row.key).is_some()),
        "OWN_DUE_TIMES" => matches!(&entry.command, Command::TakeAssignment(it) if it.ready_wall.is_some()
            && after.orders().any(|order| order.id == it.id && order.promised_at > order.placed_at + it.promise_ms)),
        "STATUS_INDEX" => applied.archive.iter().any(|row| row.key.starts_with(b"s/") && row.value.is_some()),
        "WITHDRAWN_BLAME" => step.before.devices().any(|it| it.quarantine.is_some())
            && matches!(entry.command, Command::RecordReport { .. })
            && after.devices().all(|it| it.quarantine.is_none()),
        "UNATTENDED_RECOVERY" => after.devices().flat_map(|it| it.lanes.values()).any(|lane| lane.recalled.is_some()),
        "IDLE_ARMS" => after.devices().any(|robot| after.is_position_disputed(&robot.id)),
        "GUARDED_CELLS" => after.incidents().any(|incident| incident.needs_claim()),
        "DOUBTS" => step.asks(|question| matches!(question, Question::BakeUnconfirmed { .. })),
        "KEPT_PRECAUTIONS" => step.asks(|question| matches!(question, Question::PrecautionKept(_))),
        "FOLLOWED_RECIPES" => matches!(entry.command, Command::FollowRecipe(_)) && applied.reply == Reply::Done,
        "SIGNED_HOLDS" => matches!(entry.command, Command::HoldZone { held: true, .. }) && step.differs_from(Rules::ERASED_GUESTS),
        "SHARED_DOORS" => after.attempts().any(|attempt| after.settings().multi_door_ovens.contains(&attempt.device)),
        "ALL_CLEAR" => after.devices().any(|it| it.awaits_all_clear && !it.facts.kind.is_robot()),
        "STOPPING_LOCKS" => after.devices().any(|robot| robot.is_held_by_lock),
        "HANDOVERS" => after.orders().any(|order| !order.handover.phone.is_empty()),
        "PRINTED_LABELS" => after.print_queue().is_some_and(|queue| queue.labels.iter().any(|label| label.tries > 0)),
        "ERASED_GUESTS" => after.guest_retention().erased_upto > 0,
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
    constants.filter(|(name, _)| *name != "NEWEST").collect()
}

fn read_script(rules: Rules) -> Vec<Entry> {
    let log = super::releases()[rules.0 as usize - 1].join("log-script.gz");
    super::log::entries(&log).iter().map(|bytes| decode(bytes).expect("the entry can be decoded")).collect()
}

/// Replays the script of a rules version, and returns the rules whose effects occur.
fn find_exercised_rules(rules: Rules) -> BTreeSet<&'static str> {
    let (mut kitchen, mut archive, mut found) = (Kitchen::default(), InMemory::default(), BTreeSet::new());
    let all = list_rules();
    for (entry, index) in read_script(rules).iter().zip(1..) {
        let before = kitchen.clone();
        let applied = kitchen.apply(index, entry, &archive);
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
    for rules in (1..=Rules::NEWEST.0).map(Rules) {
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
    let describe = |entry: &Entry| (name_command(&entry.command), entry.command.since());
    let scripts: Vec<BTreeSet<_>> =
        (1..=Rules::NEWEST.0).map(|rules| read_script(Rules(rules)).iter().map(describe).collect()).collect();
    for name in commands {
        let find_uses = |script: &BTreeSet<(String, Rules)>| -> Vec<Rules> {
            script.iter().filter(|(used, _)| used == name).map(|(_, since)| *since).collect()
        };
        let since = scripts.last().and_then(|newest| find_uses(newest).into_iter().min());
        let since = since.unwrap_or_else(|| panic!("add the command {name} to the script"));
        for (script, rules) in scripts.iter().zip(1..).filter(|(_, rules)| Rules(*rules) >= since) {
            assert!(!find_uses(script).is_empty(), "the script of rules version {rules} lacks {name}");
        }
    }
}

#[test]
fn each_script_has_accepted_and_refused_requests_from_api_callers() {
    for rules in (1..=Rules::NEWEST.0).map(Rules) {
        let (mut kitchen, mut archive, mut outcomes) = (Kitchen::default(), InMemory::default(), BTreeSet::new());
        for (entry, index) in read_script(rules).iter().zip(1..) {
            let applied = kitchen.apply(index, entry, &archive);
            rows::write(&mut archive, &applied.archive);
            outcomes.extend(entry.asked.as_ref().map(|_| matches!(applied.reply, Reply::Refused(_))));
        }
        assert_eq!(outcomes.len(), 2, "the script of rules version {rules}");
    }
}
