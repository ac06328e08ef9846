//! Points out the devices that have become steadily slower, or fail more often than before.
//!
//! A device is compared only with itself, and a step only with the same step on the same dish. So neither a slower neighbour nor a day with
//! larger pizzas can cause a finding.

use std::collections::{BTreeMap, BTreeSet};

use brigade_api::Message;
use brigade_api::kitchen::report::{DeviceFigures, DeviceFinding};
use brigade_kitchen::{DeviceId, DeviceKind, Job};

use super::devices::{count_steps, list_steps};
use crate::history::History;
use crate::history::closed::{Dish, Step};
use crate::statistics::{find_median, find_percentile};

/// Fewer comparable steps than this prove nothing.
const SAMPLES_MIN: usize = 8;
/// A step is slower if its median has grown by this much, in thousandths.
const SLOWER_PERMILLE: u64 = 150;
/// That is steady if three of four steps have grown by this much. A few long steps, as after a hold, are not enough.
const STEADY_PERMILLE: u64 = 50;
/// A smaller difference is within the noise of the reported times.
const SLOWER_MS_MIN: u64 = 250;
const FAILURES_MIN: u64 = 3;
/// A finding needs this share of failed steps, in thousandths, and twice the device's earlier share.
const FAILURES_PERMILLE_MIN: u64 = 5;

pub(super) fn list_findings(devices: &[DeviceFigures], history: &History, earlier: &[History]) -> Vec<DeviceFinding> {
    let machines = devices.iter().filter(|device| device.kind.as_deref() != Some(DeviceKind::Human.as_str()));
    let find = |figures: &DeviceFigures| {
        let id = DeviceId::try_from(figures.id.clone()).ok()?;
        Some([find_slowdown(&id, history, earlier), find_failures(&id, figures, earlier)])
    };
    machines.filter_map(find).flatten().flatten().collect()
}

/// Names the step that has slowed down the most. A bake takes as long as its timer says.
fn find_slowdown(device: &DeviceId, history: &History, earlier: &[History]) -> Option<DeviceFinding> {
    let jobs: BTreeSet<Job> =
        list_steps(history, device).map(|step| step.job).filter(|job| *job != Job::Bake).collect();
    let measure = |job| {
        let select = |history| list_steps(history, device).filter(move |step| step.job == job && step.is_measured);
        Some((measure_slowdown(select(history).collect(), earlier.iter().flat_map(select))?, job))
    };
    let (permille, job) = jobs.into_iter().filter_map(measure).max()?;
    let message = Message::new(&format!("finding.slower.{}", job.action().as_str())).with("percent", permille / 10);
    Some(describe(device, "slower", Some(job), message))
}

/// Compares the last third of the steps with those of earlier weeks. For a dish that those weeks lack, it uses the first third.
fn measure_slowdown<'a>(mut steps: Vec<&'a Step>, earlier: impl Iterator<Item = &'a Step>) -> Option<u64> {
    steps.sort_by_key(|step| step.span.start);
    let third = steps.len() / 3;
    let mut usual = find_usual_times(steps[..third].iter().copied());
    usual.extend(find_usual_times(earlier));
    let compare = |step: &&Step| Some((step.duration_ms(), *usual.get(&(&step.dish, step.recipe_version))?));
    let pairs: Vec<(u64, u64)> = steps[steps.len() - third..].iter().filter_map(compare).collect();
    let growth = || pairs.iter().map(|(ms, usual_ms)| ms.saturating_sub(*usual_ms) * 1_000 / (*usual_ms).max(1));
    let extra_ms = find_median(pairs.iter().map(|(ms, usual_ms)| ms.saturating_sub(*usual_ms)))?;
    let is_steady = pairs.len() >= SAMPLES_MIN && find_percentile(growth(), 25)? >= STEADY_PERMILLE;
    find_median(growth()).filter(|permille| is_steady && *permille >= SLOWER_PERMILLE && extra_ms >= SLOWER_MS_MIN)
}

/// A new version of a recipe may have other times, so it counts as another dish.
fn find_usual_times<'a>(steps: impl Iterator<Item = &'a Step>) -> BTreeMap<(&'a Dish, u32), u64> {
    let mut groups: BTreeMap<_, Vec<u64>> = BTreeMap::new();
    steps.for_each(|step| groups.entry((&step.dish, step.recipe_version)).or_default().push(step.duration_ms()));
    groups.into_iter().filter_map(|(dish, durations)| Some((dish, find_median(durations)?))).collect()
}

fn find_failures(device: &DeviceId, figures: &DeviceFigures, earlier: &[History]) -> Option<DeviceFinding> {
    let share = |failures: u64, steps: u64| (failures * 1_000).checked_div(failures + steps);
    let known = || earlier.iter().filter(|history| history.is_journaled && !history.orders.is_empty());
    let before =
        share(known().map(|h| h.notes.count_failures(device)).sum(), known().map(|h| count_steps(h, device)).sum());
    let failures = figures.failures.filter(|failures| *failures >= FAILURES_MIN)?;
    let is_more = share(failures, figures.steps)? >= FAILURES_PERMILLE_MIN.max(2 * before.unwrap_or(0));
    let message = Message::new("finding.fails_more").with("failures", failures).with("steps", failures + figures.steps);
    is_more.then(|| describe(device, "fails_more", None, message))
}

fn describe(device: &DeviceId, kind: &str, job: Option<Job>, message: Message) -> DeviceFinding {
    let (message, step) = (message.with("device", device), job.map(|job| job.as_str().to_owned()));
    build!(DeviceFinding {
        device: device.to_string(),
        kind: kind.to_owned(),
        step,
        text: message.to_english(),
        message
    })
}
