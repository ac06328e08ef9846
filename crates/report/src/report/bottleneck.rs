//! Finds the devices that had the least time to spare in the busiest hour.

use std::collections::BTreeMap;
use std::ops::Range;

use brigade_api::kitchen::report::BusiestDevices;
use brigade_kitchen::{DeviceKind, Facts, Job};
use brigade_simulate::time_of_day::HOUR_MS;

use crate::Source;
use crate::history::History;
use crate::history::closed::Step;
use crate::history::groups::{Group, list_groups};
use crate::history::journal::States;
use crate::spans::{Spans, measure, overlap};

pub(super) fn find_bottleneck(
    source: &dyn Source,
    history: &History,
    states: &States,
    service: &Spans,
) -> Option<BusiestDevices> {
    let hour = find_busiest_hour(history)?;
    let service: Spans = service.clip(hour.clone()).collect();
    let measure_load = |group: Group| {
        let capacity_ms = group.devices.iter().map(|(id, facts)| {
            count_places(facts) * (service.sum_ms() - states.select_device(id, false).intersect(&service).sum_ms())
        });
        let steps = history.list_steps().filter(|step| occupies(step, &group));
        let busy_ms: u64 = steps.map(|step| measure(&overlap(&step.span, &hour))).sum();
        Some(((busy_ms * 100).checked_div(capacity_ms.sum())?, group))
    };
    let (percent, group) =
        list_groups(source, history).into_iter().filter_map(measure_load).max_by_key(|(percent, _)| *percent)?;
    let mut devices: Vec<String> = group.devices.iter().map(|(id, _)| id.to_string()).collect();
    devices.sort();
    let (kind, hour) = (group.kind.as_str().to_owned(), history.period.format_local(hour.start));
    Some(build!(BusiestDevices { kind, devices, hour, busy_percent: percent.min(100) }))
}

fn find_busiest_hour(history: &History) -> Option<Range<u64>> {
    let mut bakes: BTreeMap<u64, usize> = BTreeMap::new();
    for step in history.list_steps().filter(|step| step.job == Job::Bake) {
        *bakes.entry(history.period.find_hour(step.span.start)).or_default() += 1;
    }
    bakes.into_iter().max_by_key(|(_, count)| *count).map(|(start, _)| start..start + HOUR_MS)
}

/// Returns the number of pizzas that a device can work on at the same time.
fn count_places(facts: &Facts) -> u64 {
    match facts.conveyor {
        Some(belt) => u64::from(belt.count_places()) * u64::from(facts.layout.count_rows()),
        None if facts.kind.is_robot() && facts.layout.interval_ms == 0 => 1,
        None => facts.lanes.len() as u64,
    }
}

/// A slot of a deck oven is also occupied while a robot loads or unloads it.
fn occupies(step: &Step, group: &Group) -> bool {
    let is_deck = group.kind == DeviceKind::Oven && group.devices.iter().all(|(_, facts)| facts.conveyor.is_none());
    group.includes(&step.device) || (is_deck && matches!(step.job, Job::Load | Job::Unload))
}
