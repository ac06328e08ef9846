//! Tracks how many after-oven robots are busy. Individual robots are not tracked, because any free robot can take the next pizza.

use crate::Ms;

/// Busy periods, stored as separate sorted lists of start times and end times.
#[derive(Clone, Default)]
pub(crate) struct Capacity {
    starts: Vec<Ms>,
    ends: Vec<Ms>,
}

impl Capacity {
    pub(crate) fn reset(&mut self, to: &Self) {
        self.starts.clone_from(&to.starts);
        self.ends.clone_from(&to.ends);
    }

    /// Returns the earliest time at or after `from` at which a robot is free for `span`. `robots` is the total number of robots.
    pub(crate) fn find_gap(&self, robots: usize, mut from: Ms, span: Ms) -> Ms {
        let past = self.ends.iter().rposition(|end| *end <= from).map_or(0, |n| n + 1);
        // All robots are busy from `starts[n + robots - 1]` until `ends[n]`.
        for (start, end) in self.starts.iter().skip(past + robots - 1).zip(&self.ends[past..]) {
            if *start >= from + span {
                break;
            }
            if start < end {
                from = *end;
            }
        }
        from
    }

    pub(crate) fn reserve(&mut self, from: Ms, until: Ms) {
        insert_sorted(&mut self.starts, from);
        insert_sorted(&mut self.ends, until);
    }
}

/// Inserts a time into a sorted list. Searches from the back, because most new times belong near the end.
fn insert_sorted(times: &mut Vec<Ms>, time: Ms) {
    let mut n = times.len();
    times.push(time);
    while n > 0 && times[n - 1] > time {
        times[n] = times[n - 1];
        n -= 1;
    }
    times[n] = time;
}
