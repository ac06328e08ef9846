//! Builds the food-safety record of a packed or discarded pizza. A record lists the device, times and temperature of each step, and all
//! verdicts.
//!
//! The content comes from the archived order and from the incidents about the pizza. All times are wall-clock times. An attempt's times are
//! computed from the wall-clock time that was recorded when the attempt ended, so a later outage of the kitchen does not shift them.

use super::text::{celsius, rfc3339, seconds};
use super::{Chain, wall_of};
use crate::ids::{Millis, PizzaId, RecipeId};
use crate::message::word_for_record;
use crate::orders::order::{ArchivedOrder, Order};
use crate::orders::pizza::{DiscardReason, Judgement, OVERTAKEN, PastAttempt, PizzaState};
use crate::people::incident::{Incident, Question};
use crate::report::Job;
use crate::vocabulary::Verdict;

/// Version of the record format. Increase it when a column is added or the meaning of a column changes. For a step that was reported late,
/// format 1 (used before rules version 3) records the time of the report. Format 2 records `unknown` instead.
pub const FORMAT: u32 = 2;

/// Placeholder for a time that was not measured.
const UNKNOWN: &str = "unknown";

/// Columns of a record, in order.
pub const COLUMNS: [&str; 36] = [
    "format",
    "seq",
    "recorded_at",
    "kitchen",
    "order",
    "order_status",
    "pizza",
    "generation",
    "recipe",
    "recipe_version",
    "ended",
    "reason",
    "ended_at",
    "prep_device",
    "prep_start",
    "prep_end",
    "load_device",
    "load_start",
    "load_end",
    "oven",
    "bake_start",
    "bake_end",
    "bake_s",
    "bake_temp_c",
    "out_of_oven_s",
    "unload_device",
    "unload_start",
    "unload_end",
    "finish_device",
    "finish_start",
    "finish_end",
    "verdicts",
    "attempts",
    "incidents",
    "previous",
    "hash",
];

/// A packed or discarded pizza, with all the data for its record.
pub(super) struct RecordedPizza<'a> {
    pub(super) id: PizzaId,
    recipe: &'a RecipeId,
    recipe_version: u32,
    /// Discard reason. None if the pizza was packed.
    reason: Option<DiscardReason>,
    wall: u64,
    history: &'a [PastAttempt],
    judgements: &'a [Judgement],
    /// Kitchen time by which staff had taken the pizza out, if they have packed it too.
    taken_out_at: Option<Millis>,
    placed: (Millis, u64),
}

/// Returns an order's discarded pizzas, followed by its packed ones. Pizzas that were never started, or have a record already, are omitted.
pub(super) fn recorded_pizzas(ended: &ArchivedOrder) -> Vec<RecordedPizza<'_>> {
    let order = &ended.order;
    let placed = (order.placed_at, order.placed_wall);
    let recorded = order.reopened.clone().unwrap_or_default();
    let discarded =
        order.discarded.iter().skip(recorded.discarded).filter(|d| d.state != PizzaState::Queued).filter_map(|d| {
            Some(RecordedPizza {
                id: d.pizza,
                recipe: &order.find_item(d.pizza)?.recipe,
                recipe_version: d.recipe_version,
                reason: Some(d.reason),
                wall: if d.wall == 0 { wall_of(d.at, placed.0, placed.1) } else { d.wall },
                history: &d.history,
                judgements: &d.judgements,
                taken_out_at: None,
                placed,
            })
        });
    let packed = ended.pizzas.iter().filter(|p| p.state == PizzaState::Packed && !recorded.has_packed(p.id)).map(|p| {
        let known = p.history.last().map_or(placed, |a| known(a, placed));
        RecordedPizza {
            id: p.id,
            recipe: &p.recipe,
            recipe_version: p.recipe_version,
            reason: None,
            wall: wall_of(p.since, known.0, known.1),
            history: &p.history,
            judgements: &p.judgements,
            taken_out_at: p.left_oven_at.filter(|_| p.was_seen_baked && p.history.iter().all(|a| a.job != Job::Finish)),
            placed,
        }
    });
    discarded.chain(packed).collect()
}

/// Returns true if the incident is about this pizza.
pub(crate) fn is_about(incident: &Incident, id: PizzaId) -> bool {
    match &incident.question {
        Question::WhereIsPizza { pizza }
        | Question::JudgePizza { pizza, .. }
        | Question::ItemFails { pizza, .. }
        | Question::RemoveFromCounter { pizza }
        | Question::SlotDisputed { pizza, .. }
        | Question::PizzaTakenOut { pizza, .. }
        | Question::BakeUnconfirmed { pizza, .. }
        | Question::RemoveFromOven { pizza, .. } => *pizza == id,
        Question::HoldingLimit { pizzas, .. } => pizzas.contains(&id),
        Question::ClearLane { .. }
        | Question::TwinDevices { .. }
        | Question::ObeysAnotherController { .. }
        | Question::DevicesUncontrolled { .. }
        | Question::AnotherCluster { .. }
        | Question::PizzaFell { .. }
        | Question::Refill(_)
        | Question::AllergenRemoved(_)
        | Question::AllergenAdded(_)
        | Question::AllergyUnread { .. }
        | Question::AllergenServed { .. }
        | Question::AllergyConflict { .. }
        | Question::MenuRestored { .. }
        | Question::RobotInTheWay { .. }
        | Question::ColdOven { .. }
        | Question::NoTemperature { .. }
        | Question::AllClear { .. }
        | Question::PrecautionKept(_)
        | Question::OrderOverdue { .. }
        | Question::NoOven(_)
        | Question::Cleaning { .. }
        | Question::EmergencyStop { .. } => false,
    }
}

impl RecordedPizza<'_> {
    /// Returns all fields except the two hashes.
    pub(crate) fn fields(&self, chain: &Chain, wall: u64, order: &Order, incidents: &[Incident]) -> Vec<String> {
        let mut fields = vec![
            FORMAT.to_string(),
            (chain.records + 1).to_string(),
            rfc3339(wall),
            chain.kitchen.clone(),
            order.id.to_string(),
            order.status.as_str().to_owned(),
            self.id.to_string(),
            self.id.generation.to_string(),
            self.recipe.to_string(),
            if self.recipe_version == 0 { String::new() } else { self.recipe_version.to_string() },
            if self.reason.is_some() { "DISCARDED" } else { "PACKED" }.to_owned(),
            self.reason.map_or("", DiscardReason::as_str).to_owned(),
            rfc3339(self.wall),
        ];
        for job in [Job::Prep, Job::Load] {
            fields.extend(self.step(job));
        }
        fields.extend(self.step(Job::Bake));
        fields.extend(self.bake());
        for job in [Job::Unload, Job::Finish] {
            fields.extend(self.step(job));
        }
        fields.push(list(self.judgements.iter().map(judgement)));
        fields.push(list(self.history.iter().map(|a| self.attempt(a))));
        fields.push(list(incidents.iter().map(incident)));
        fields
    }

    /// Returns the successful attempt at a job, or the last attempt if none succeeded.
    fn decisive_attempt(&self, job: Job) -> Option<&PastAttempt> {
        let tries = || self.history.iter().rev().filter(|a| a.job == job);
        tries().find(|a| a.outcome.starts_with("SUCCEEDED")).or_else(|| tries().next())
    }

    /// Returns the device, start time and end time of a step.
    fn step(&self, job: Job) -> [String; 3] {
        let is_by_hand = job == Job::Unload && self.taken_out_at.is_some();
        let Some(attempt) = self.decisive_attempt(job).filter(|_| !is_by_hand) else {
            return [String::new(), String::new(), String::new()];
        };
        [attempt.device.to_string(), self.start(attempt), self.end(attempt)]
    }

    /// Returns the bake's duration, its temperature, and how long the pizza stayed in the oven afterwards.
    fn bake(&self) -> [String; 3] {
        let bake = self.decisive_attempt(Job::Bake);
        let baked_ms = bake.and_then(|b| Some(b.ended_at.saturating_sub(b.started_at?)));
        let out = self.history.iter().rev().find(|a| a.job == Job::Unload && a.outcome.starts_with("SUCCEEDED"));
        let out_at = out.map(|out| out.ended_at).or(self.taken_out_at);
        let out_ms = bake.zip(out_at).map(|(bake, at)| at.saturating_sub(bake.ended_at));
        let temperature = bake.and_then(|b| b.temp_dc).map(celsius);
        let measured = |ms: Option<Millis>, by: [Option<&PastAttempt>; 2]| match ms {
            Some(_) if by.into_iter().flatten().any(|past| !self.knows_end(past)) => UNKNOWN.to_owned(),
            ms => ms.map(seconds).unwrap_or_default(),
        };
        [measured(baked_ms, [bake, None]), temperature.unwrap_or_default(), measured(out_ms, [bake, out])]
    }

    /// Returns true if the end time of an attempt is known. It is unknown if the end was reported late and without a measured
    /// time, or if the pizza was discarded while the attempt was running.
    fn knows_end(&self, past: &PastAttempt) -> bool {
        !(past.is_estimated || past.outcome == OVERTAKEN)
    }

    fn start(&self, past: &PastAttempt) -> String {
        if past.is_estimated {
            return UNKNOWN.to_owned();
        }
        let (known, wall) = known(past, self.placed);
        past.started_at.map(|at| rfc3339(wall_of(at, known, wall))).unwrap_or_default()
    }

    fn end(&self, past: &PastAttempt) -> String {
        if !self.knows_end(past) {
            return UNKNOWN.to_owned();
        }
        let (known, wall) = known(past, self.placed);
        rfc3339(wall_of(past.ended_at, known, wall))
    }

    /// Formats an attempt, for example `bake#1 oven2 START/END SUCCEEDED 318.4C`.
    fn attempt(&self, past: &PastAttempt) -> String {
        let (job, number, device) = (past.job.as_str(), past.number, &past.device);
        let temperature = past.temp_dc.map(|dc| format!(" {}C", celsius(dc))).unwrap_or_default();
        format!("{job}#{number} {device} {}/{} {}{temperature}", self.start(past), self.end(past), past.outcome)
    }
}

/// Returns a reference point for converting kitchen time to wall-clock time, as (kitchen time, wall-clock time). The reference point is
/// normally the end of the attempt. For records from earlier releases, it is the time when the order was placed.
fn known(past: &PastAttempt, placed: (Millis, u64)) -> (Millis, u64) {
    if past.ended_wall == 0 { placed } else { (past.ended_at, past.ended_wall) }
}

/// Formats a verdict, for example `inspect-bake PASS`.
fn judgement(judgement: &Judgement) -> String {
    let verdict = match judgement.verdict {
        Some(Verdict::Pass) => "PASS",
        Some(Verdict::Fail) => "FAIL",
        Some(Verdict::Unsure) => "UNSURE",
        None => "NOT_JUDGED",
    };
    format!("{} {verdict}", judgement.job.as_str())
}

/// Formats an incident, for example `7 judge-pizza: Good by ada (it smells right)`.
fn incident(incident: &Incident) -> String {
    let question = match incident.question {
        Question::WhereIsPizza { .. } => "where-is-pizza",
        Question::JudgePizza { .. } => "judge-pizza",
        Question::ItemFails { .. } => "item-fails",
        Question::RemoveFromCounter { .. } => "remove-from-counter",
        Question::ClearLane { .. } => "clear-lane",
        Question::TwinDevices { .. } => "twin-devices",
        Question::ObeysAnotherController { .. } => "obeys-another-controller",
        Question::DevicesUncontrolled { .. } => "devices-uncontrolled",
        Question::AnotherCluster { .. } => "another-cluster",
        Question::EmergencyStop { .. } => "emergency-stop",
        Question::SlotDisputed { .. } => "slot-disputed",
        Question::RemoveFromOven { .. } => "remove-from-oven",
        Question::PizzaFell { .. } => "pizza-fell",
        Question::Refill(_) => "refill",
        Question::ColdOven { .. } => "cold-oven",
        Question::RobotInTheWay { .. } => "robot-in-the-way",
        Question::OrderOverdue { .. } => "order-overdue",
        Question::NoOven(_) => "no-oven",
        Question::HoldingLimit { .. } => "holding-limit",
        Question::Cleaning { .. } => "cleaning",
        Question::AllergenRemoved(_) => "allergen-removed",
        Question::MenuRestored { .. } => "menu-restored",
        Question::AllergyConflict { .. } => "allergy-conflict",
        Question::AllergenAdded(_) => "allergen-added",
        Question::AllergyUnread { .. } => "allergy-unread",
        Question::AllergenServed { .. } => "allergen-served",
        Question::PizzaTakenOut { .. } => "taken-out-by-hand",
        Question::BakeUnconfirmed { .. } => "bake-unconfirmed",
        Question::NoTemperature { .. } => "no-temperature",
        Question::PrecautionKept(_) => "precaution-kept",
        Question::AllClear { .. } => "all-clear",
    };
    let Some(answer) = &incident.answer else { return format!("{} {question}: open", incident.id) };
    let by = if answer.actor.is_empty() { String::new() } else { format!(" by {}", answer.actor) };
    let why = if answer.reason.is_empty() { String::new() } else { format!(" ({})", answer.reason) };
    format!("{} {question}: {}{by}{why}", incident.id, word_for_record(&answer.decision))
}

fn list(items: impl Iterator<Item = String>) -> String {
    items.collect::<Vec<_>>().join("; ")
}
