//! Measures how each device spent its time.

use std::collections::{BTreeMap, BTreeSet};

use brigade_api::kitchen::report::{DeviceFigures, StepTime};
use brigade_kitchen::{DeviceId, DeviceKind, Job};

use crate::Source;
use crate::history::History;
use crate::history::closed::{Cause, Step};
use crate::history::journal::States;
use crate::spans::Spans;
use crate::statistics::find_median;

/// Returns the devices that were installed or worked, in the order in which they handle a pizza.
pub(super) fn list_devices(
    source: &dyn Source,
    history: &History,
    earlier: &[History],
    states: &States,
    service: &Spans,
) -> Vec<DeviceFigures> {
    let ids: BTreeSet<&DeviceId> = history.list_steps().map(|step| &step.device).chain(states.list_devices()).collect();
    let find_kind = |id: &DeviceId| source.read_kitchen(|kitchen| kitchen.device(id).map(|device| device.facts.kind));
    let mut devices: Vec<_> = ids.into_iter().map(|id| (id, find_kind(id))).collect();
    devices.sort_by_key(|(_, kind)| DeviceKind::ALL.iter().position(|known| Some(*known) == *kind));
    let describe = |(id, kind): (&DeviceId, Option<DeviceKind>)| {
        let working = list_steps(history, id).map(|step| step.span.clone()).collect::<Spans>().intersect(service);
        let measure_rest = |is_available| {
            let spans = states.select_device(id, is_available).intersect(service);
            history.is_journaled.then(|| spans.sum_ms() - spans.intersect(&working).sum_ms())
        };
        build!(DeviceFigures {
            id: id.to_string(),
            kind: kind.map(|kind| kind.as_str().to_owned()),
            working_ms: working.sum_ms(),
            waiting_ms: measure_rest(true),
            down_ms: measure_rest(false),
            steps: count_steps(history, id),
            failures: history.is_journaled.then(|| history.notes.count_failures(id)),
            wasted_pizzas: history.is_journaled.then(|| count_waste(history, id)),
            step_times: list_step_times(history, earlier, id),
        })
    };
    devices.into_iter().map(describe).collect()
}

pub(super) fn list_steps<'a>(history: &'a History, device: &'a DeviceId) -> impl Iterator<Item = &'a Step> {
    history.list_steps().filter(move |step| step.device == *device)
}

pub(super) fn count_steps(history: &History, device: &DeviceId) -> u64 {
    list_steps(history, device).filter(|step| step.has_succeeded).count() as u64
}

fn count_waste(history: &History, device: &DeviceId) -> u64 {
    let cause = Cause::Device(device.clone());
    history.waste.iter().filter(|waste| waste.cause == cause).count() as u64
}

fn list_step_times(history: &History, earlier: &[History], device: &DeviceId) -> Vec<StepTime> {
    let earlier: Vec<_> = earlier.iter().map(|history| group_durations(history, device)).collect();
    let describe = |(job, durations): (Job, Vec<u64>)| {
        build!(StepTime {
            step: job.as_str().to_owned(),
            count: durations.len() as u64,
            median_ms: find_median(durations).unwrap_or(0),
            earlier_medians_ms: earlier.iter().map(|week| find_median(week.get(&job)?.iter().copied())).collect(),
        })
    };
    group_durations(history, device).into_iter().map(describe).collect()
}

fn group_durations(history: &History, device: &DeviceId) -> BTreeMap<Job, Vec<u64>> {
    let mut groups: BTreeMap<Job, Vec<u64>> = BTreeMap::new();
    for step in list_steps(history, device).filter(|step| step.is_measured) {
        groups.entry(step.job).or_default().push(step.duration_ms());
    }
    groups
}
