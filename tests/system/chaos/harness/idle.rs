//! Measures how long a fault leaves each device idle. A device that has no work still gets leases, so only the time without one counts.

use std::collections::BTreeMap;
use std::ops::Range;

use brigade_check_history::History;

/// Returns each device's longest time without a lease within `span`, in milliseconds.
pub fn measure_idle_ms<'a>(history: &'a History, span: &Range<u64>) -> BTreeMap<&'a str, u64> {
    let mut leases: BTreeMap<&str, Vec<u64>> = BTreeMap::new();
    for (_, fact) in history.devices().filter(|(_, fact)| ["booted", "answered"].contains(&&*fact.event)) {
        leases.entry(&fact.device).or_default().extend((fact.event == "answered").then_some(fact.t_ms));
    }
    leases.into_iter().map(|(device, times)| (device, measure_longest_gap(times, span))).collect()
}

/// Returns the longest part of `span` that contains none of the times.
pub fn measure_longest_gap(mut times: Vec<u64>, span: &Range<u64>) -> u64 {
    times.retain(|time| span.contains(time));
    times.extend([span.start, span.end]);
    times.sort_unstable();
    times.windows(2).map(|pair| pair[1] - pair[0]).max().unwrap_or(0)
}

#[test]
fn device_that_is_never_served_again_is_idle_to_the_end() {
    let measure = |times: &[u64]| measure_longest_gap(times.to_vec(), &(100..200));
    assert_eq!([measure(&[90, 110, 170, 190]), measure(&[90, 110]), measure(&[])], [60, 90, 100]);
}
