//! Gives a reason for each part of a pizza's wait.
//!
//! The scheduler's own reasons are not stored. A wait is explained by an interruption, a question or a broken device of the same time.
//! Otherwise, it names what the next step needed.

use std::ops::Range;

use brigade_api::Message;
use brigade_kitchen::{DeviceId, Job, PizzaId};

use super::Context;
use super::decisions::Asked;
use super::entry::Entry;
use crate::spans::{measure, overlap};

/// A shorter gap is only the time that an instruction needs to reach its device.
const WAIT_MS_MIN: u64 = 1_000;

pub(super) struct Waits<'a> {
    pub context: &'a Context,
    pub questions: &'a [Asked<'a>],
    pub pizza: PizzaId,
    pub is_for_later: bool,
}

impl Waits<'_> {
    /// Explains the time before a step. `device` is the one that then did the step.
    pub(crate) fn explain(&self, wait: Range<u64>, job: Job, device: Option<&DeviceId>) -> Vec<Entry> {
        let mut causes = self.list_causes(&wait, job, device);
        causes.iter_mut().for_each(|(span, _)| *span = overlap(span, &wait));
        let mut limits: Vec<u64> =
            causes.iter().filter(|(span, _)| !span.is_empty()).flat_map(|(span, _)| [span.start, span.end]).collect();
        limits.sort_unstable();
        let find_cause = |wall: u64| causes.iter().find(|(span, _)| span.contains(&wall)).map(|(_, cause)| *cause);
        let mut parts: Vec<_> =
            limits.windows(2).filter_map(|pair| Some((pair[0]..pair[1], find_cause(pair[0])?))).collect();
        parts.dedup_by(|(next, cause), (kept, same)| (cause == same).then(|| kept.end = next.end).is_some());
        let describe = |(span, cause): (Range<u64>, &str)| {
            let name = device.map(ToString::to_string).unwrap_or_default();
            Entry::during("wait", span, Message::new(&format!("timeline.wait.{cause}")).with("device", name))
        };
        parts.into_iter().filter(|(span, _)| measure(span) >= WAIT_MS_MIN).map(describe).collect()
    }

    /// Returns the possible causes with their times. The first one that applies is the reason.
    fn list_causes(&self, wait: &Range<u64>, job: Job, device: Option<&DeviceId>) -> Vec<(Range<u64>, &'static str)> {
        let is_booked = self.is_for_later && job == Job::Prep && self.pizza.generation == 0;
        let asked = self
            .questions
            .iter()
            .filter(|asked| asked.holds_up(self.pizza))
            .map(|asked| (asked.span.clone(), "person"));
        let breaks = self.context.breaks.iter().filter(|it| it.is_pause());
        let breaks = breaks.map(|it| (it.span.clone(), if it.kind == "outage" { "outage" } else { "stop" }));
        let down = device.map(|device| self.context.states.select_device(device, false)).unwrap_or_default();
        let all = asked.chain(is_booked.then(|| (wait.clone(), "later"))).chain(breaks);
        all.chain(down.iter().map(|span| (span, "device"))).chain([(wait.clone(), name_need(job))]).collect()
    }
}

fn name_need(job: Job) -> &'static str {
    match job {
        Job::Prep => "queue",
        Job::Load | Job::Bake => "oven",
        Job::InspectPrep | Job::InspectBake | Job::InspectFinish => "camera",
        Job::Pick | Job::Unload | Job::Shelve | Job::Fetch | Job::Finish | Job::Discard => "robot",
    }
}
