//! The planned work of one robot. A line with a `Layout` needs a timetable for each robot, because its robots can't replace each other.

use crate::Ms;

/// Periods of work, sorted by time. They never overlap.
#[derive(Clone, Default)]
pub(crate) struct Timetable(Vec<Period>);

#[derive(Clone, Copy)]
pub(crate) struct Period {
    pub from: Ms,
    pub until: Ms,
    /// Time at which the work should start.
    pub due: Ms,
    /// How long after `due` the work may start.
    pub slack_ms: Ms,
}

/// How far new work may postpone planned work, as a multiple of that work's slack.
#[derive(Clone, Copy)]
pub(crate) enum Urgency {
    Low = 0,
    Normal = 1,
    /// The pizza blocks a shared arm, so waiting would postpone the planned work too.
    High = 2,
}

impl Period {
    pub(crate) fn fix(from: Ms, until: Ms) -> Self {
        Self { from, until, due: from, slack_ms: 0 }
    }
}

impl Timetable {
    pub(crate) fn reset(&mut self, to: &Self) {
        self.0.clone_from(&to.0);
    }

    /// Returns the earliest time at or after `from` at which the robot can work for `span`.
    pub(crate) fn find_gap(&self, mut from: Ms, span: Ms, urgency: Urgency) -> Ms {
        let mut later = &self.0[self.count_ended(from)..];
        while let [next, rest @ ..] = later {
            if from < next.from && can_postpone(later, from + span, urgency) {
                break;
            }
            (from, later) = (next.until, rest);
        }
        from
    }

    /// Adds a period, and postpones the periods that it would overlap.
    pub(crate) fn reserve(&mut self, period: Period) {
        let (position, mut free_at) = (self.count_ended(period.from), period.until);
        for next in &mut self.0[position..] {
            let delay = (free_at - next.from).max(0);
            (next.from, next.until) = (next.from + delay, next.until + delay);
            free_at = next.until;
        }
        self.0.insert(position, period);
    }

    /// Copies the periods of `other` that have not ended by the start of `period`, and adds that period.
    pub(crate) fn try_out(&mut self, other: &Self, period: Period) {
        self.0.clear();
        self.0.extend_from_slice(&other.0[other.count_ended(period.from)..]);
        self.reserve(period);
    }

    fn count_ended(&self, at: Ms) -> usize {
        self.0.iter().rposition(|period| period.until <= at).map_or(0, |n| n + 1)
    }
}

fn can_postpone(periods: &[Period], mut free_at: Ms, urgency: Urgency) -> bool {
    for period in periods {
        if free_at <= period.from {
            break;
        }
        if free_at > period.due + period.slack_ms * urgency as Ms {
            return false;
        }
        free_at += period.until - period.from;
    }
    true
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn new_work_postpones_a_chain_of_periods_only_within_every_slack() {
        let mut timetable = Timetable::default();
        timetable.reserve(Period { from: 50, until: 60, due: 50, slack_ms: 10 });
        timetable.reserve(Period { from: 60, until: 70, due: 55, slack_ms: 10 });
        assert_eq!([55, 56].map(|span| timetable.find_gap(0, span, Urgency::Normal)), [0, 70]);
        assert_eq!([50, 51].map(|span| timetable.find_gap(0, span, Urgency::Low)), [0, 70]);
        timetable.reserve(Period::fix(0, 55));
        assert_eq!(timetable.find_gap(0, 1, Urgency::High), 75);
    }
}
