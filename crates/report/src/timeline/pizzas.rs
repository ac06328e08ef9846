//! The entries about each pizza of an order: its steps, the waits between them, its verdicts and its discard.

use std::ops::Range;

use brigade_api::Message;
use brigade_kitchen::journal::Note;
use brigade_kitchen::orders::order::DiscardedPizza;
use brigade_kitchen::orders::pizza::{Judgement, OVERTAKEN, PastAttempt};
use brigade_kitchen::{Attempt, DeviceId, DiscardReason, Job, Pizza, PizzaId, PizzaState, Verdict};

use super::decisions::Asked;
use super::entry::Entry;
use super::waits::Waits;
use super::{Context, Subject};
use crate::Source;
use crate::history::closed::{Waste, find_wall};
use crate::history::journal::group_by_order;

/// One pizza, which may have been discarded.
struct Life<'a> {
    id: PizzaId,
    history: &'a [PastAttempt],
    judgements: &'a [Judgement],
    discarded: Option<&'a DiscardedPizza>,
    /// The step that it would have done next. None once it is packed.
    next: Option<Job>,
}

/// An attempt, and its entry.
struct Step<'a> {
    job: Job,
    device: &'a DeviceId,
    span: Range<u64>,
    entry: Entry,
}

pub(super) fn list_entries(
    source: &dyn Source,
    subject: &Subject,
    context: &Context,
    questions: &[Asked<'_>],
) -> Vec<Entry> {
    let order = &subject.order;
    let notes = group_by_order(context.notes.iter().map(|(_, note)| note)).remove(&order.id).unwrap_or_default();
    let mut all = Vec::new();
    for life in order.discarded.iter().map(Life::of_discarded).chain(subject.pizzas.iter().map(Life::of_current)) {
        let waits = Waits { context, questions, pizza: life.id, is_for_later: order.ready_wall.is_some() };
        let dish = order.find_item(life.id).map(|item| source.name_dish(&item.recipe));
        for mut entry in life.list_entries(subject, &waits, &notes) {
            (entry.view.pizza, entry.view.dish) = (Some(life.id.to_string()), dish.clone());
            all.push(entry);
        }
    }
    all
}

impl<'a> Life<'a> {
    fn of_discarded(pizza: &'a DiscardedPizza) -> Self {
        let (history, judgements) = (&pizza.history, &pizza.judgements);
        Self { id: pizza.pizza, history, judgements, discarded: Some(pizza), next: find_next_job(pizza.state) }
    }

    fn of_current(pizza: &'a Pizza) -> Self {
        let next = pizza.gate.as_ref().map(|gate| gate.job).or(find_next_job(pizza.state));
        Self { id: pizza.id, history: &pizza.history, judgements: &pizza.judgements, discarded: None, next }
    }

    fn list_entries(&self, subject: &Subject, waits: &Waits<'_>, notes: &[&Note]) -> Vec<Entry> {
        let (mut entries, mut idle_since) = (Vec::new(), self.find_birth(subject, waits.context));
        for Step { job, device, span, entry } in self.list_steps(subject, waits.context, notes) {
            entries.extend(waits.explain(idle_since..span.start, job, Some(device)).into_iter().chain([entry]));
            idle_since = idle_since.max(span.end);
        }
        let discard = self.discarded.map(|pizza| describe_discard(subject, pizza, notes));
        let end = discard.as_ref().map_or(waits.context.span.end, |discard| discard.wall);
        entries.extend(self.next.into_iter().flat_map(|job| waits.explain(idle_since..end, job, None)));
        entries
            .extend(self.judgements.iter().map(|judgement| self.describe_verdict(subject, judgement)).chain(discard));
        entries
    }

    /// A remake begins with the discard of its predecessor. A pizza that an edit added is taken to be as old as its order.
    fn find_birth(&self, subject: &Subject, context: &Context) -> u64 {
        let is_earlier =
            |old: &&DiscardedPizza| old.pizza.item == self.id.item && old.pizza.generation < self.id.generation;
        let predecessor = subject.order.discarded.iter().rfind(is_earlier);
        predecessor.map_or(context.span.start, |old| find_wall(&subject.order, old.at, old.wall))
    }

    /// Omits the attempts that were withdrawn before they started.
    fn list_steps<'s>(&'s self, subject: &'s Subject, context: &Context, notes: &[&Note]) -> Vec<Step<'s>> {
        let past = self.history.iter().filter(|past| past.started_at.is_some() || past.has_failed());
        let running = subject.attempts.iter().filter(|attempt| attempt.id.task.pizza == self.id);
        let running = running.filter_map(|attempt| describe_running(subject, attempt, context.span.end));
        let mut steps: Vec<_> = past.map(|past| self.describe_past(subject, past, notes)).chain(running).collect();
        steps.sort_by_key(|step| step.span.start);
        steps
    }

    fn describe_past<'s>(&self, subject: &Subject, past: &'s PastAttempt, notes: &[&Note]) -> Step<'s> {
        let end = find_wall(&subject.order, past.ended_at, past.ended_wall);
        let span = end.saturating_sub(past.started_at.map_or(0, |at| past.ended_at.saturating_sub(at)))..end;
        let words = notes.iter().find_map(|note| match note {
            Note::Said { attempt, words, .. } => ((attempt.task.pizza, attempt.task.job, attempt.number)
                == (self.id, past.job, past.number))
                .then(|| words.clone()),
            _ => None,
        });
        let entry = begin_step(past.job, &past.device, span.clone()).ending(describe_outcome(past)).quoting(words);
        Step { job: past.job, device: &past.device, span, entry: entry.failing(past.has_failed()) }
    }

    fn describe_verdict(&self, subject: &Subject, judgement: &Judgement) -> Entry {
        let stage = judgement.job.as_str().trim_start_matches("inspect-");
        let verdict = match judgement.verdict {
            Some(Verdict::Pass) => "photo.verdict.PASS",
            Some(Verdict::Fail) => "photo.verdict.FAIL",
            Some(Verdict::Unsure) => "photo.verdict.UNSURE",
            None => "timeline.unverified",
        };
        // The attempts before the verdict have wall-clock times, which stay right across an outage.
        let before = self.history.iter().rfind(|past| past.ended_at <= judgement.at && past.ended_wall > 0);
        let wall =
            before.map_or(subject.to_wall(judgement.at), |past| past.ended_wall + (judgement.at - past.ended_at));
        let mut entry = Entry::new("verdict", wall, Message::new(&format!("timeline.verdict.{stage}")));
        entry.view.photo =
            judgement.photo.as_ref().map(|photo| format!("/v1/pizzas/{}/photos/{}", self.id, photo.sha256));
        entry.ending(Some(Message::new(verdict))).failing(judgement.verdict == Some(Verdict::Fail))
    }
}

fn begin_step(job: Job, device: &DeviceId, span: Range<u64>) -> Entry {
    let name = if job.as_str().starts_with("inspect") { "inspect" } else { job.as_str() };
    Entry::during("step", span, Message::new(&format!("step.{name}"))).by(Some(device.to_string()))
}

fn describe_running<'s>(subject: &Subject, attempt: &'s Attempt, now: u64) -> Option<Step<'s>> {
    let (job, span) = (attempt.id.task.job, subject.to_wall(attempt.started_at?)..now);
    let entry = begin_step(job, &attempt.device, span.clone()).ending(Some(Message::new("timeline.running")));
    Some(Step { job, device: &attempt.device, span, entry })
}

fn describe_outcome(past: &PastAttempt) -> Option<Message> {
    let (word, code) = past.outcome.split_once(' ').unwrap_or((&past.outcome, ""));
    let key = match (word, code) {
        ("SUCCEEDED", _) => return None,
        (OVERTAKEN, _) | (_, "CANCELLED") => "timeline.abandoned",
        ("VANISHED", _) => "timeline.vanished",
        ("NOT_STARTED", _) => "timeline.refused",
        _ => "timeline.failed",
    };
    Some(Message::new(key).with("code", code))
}

fn describe_discard(subject: &Subject, pizza: &DiscardedPizza, notes: &[&Note]) -> Entry {
    let mut waste = Waste::new(&subject.order, pizza);
    waste.explain(notes);
    let what = if pizza.state == PizzaState::Queued { "timeline.removed" } else { "pizza.DISCARDED" };
    let reason = if pizza.was_held_too_long() { "held" } else { pizza.reason.as_str() };
    let entry =
        Entry::new("discard", waste.wall, Message::new(what)).ending(Some(Message::new(&format!("spoiled.{reason}"))));
    entry.by(waste.cause.name_device()).quoting(waste.words).failing(pizza.reason != DiscardReason::Cancelled)
}

fn find_next_job(state: PizzaState) -> Option<Job> {
    match state {
        PizzaState::Queued | PizzaState::Prepping => Some(Job::Prep),
        PizzaState::Prepped | PizzaState::Loading => Some(Job::Load),
        PizzaState::Baked | PizzaState::Unloading => Some(Job::Unload),
        PizzaState::Unloaded | PizzaState::Shelved | PizzaState::Finishing => Some(Job::Finish),
        PizzaState::Finished => Some(Job::InspectFinish),
        PizzaState::Baking | PizzaState::Uncertain | PizzaState::Packed => None,
    }
}
