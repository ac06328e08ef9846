//! The time by which the backend works: its machine's, unless the kitchens' clocks outvote that.
//!
//! Each clock is kept as its offset from the monotonic clock, so a step of any wall clock shows at once.

use std::collections::HashMap;

use brigade_protocol::{Id, Millis};

use crate::kitchens::directory::Now;

/// Clocks that differ by no more than this agree. It covers a request's time on the way.
const TOLERANCE_MS: u64 = 15_000;
/// A kitchen's changed time counts once it has lasted this long. A request that was delayed looks like a clock that is behind.
const CONFIRMATION_MS: Millis = 5_000;
/// A kitchen has no vote if it has been silent for this long before the latest kitchen called.
const VOTE_MS: Millis = 600_000;
/// A kitchen has no vote if its clock is outside the years 2026 to 2079.
const PLAUSIBLE: std::ops::Range<u64> = 1_767_225_600_000..3_471_292_800_000;

/// Wall-clock time minus monotonic time, in milliseconds.
type Offset = i64;

#[derive(Default)]
pub(crate) struct ChainClock {
    votes: HashMap<Id, Vote>,
    latest_vote_ms: Millis,
    /// True if the chain has only one kitchen. Otherwise, one kitchen can't outvote the machine.
    has_sole_kitchen: bool,
    believed: Offset,
    /// True if a kitchen has agreed with `believed`, which then has a vote of its own.
    is_confirmed: bool,
    /// The machine's offset at the last count. None if a vote has changed since then.
    counted_for: Option<Offset>,
    is_machine_outvoted: bool,
}

struct Vote {
    offset: Offset,
    cast_ms: Millis,
    /// Another offset, and the time since which the kitchen has shown it.
    pending: Option<(Offset, Millis)>,
}

/// A clock that differs from the chain's time, by how much it is ahead.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct WrongClock {
    /// None for the backend's machine.
    pub kitchen: Option<Id>,
    pub ahead_ms: i64,
}

impl ChainClock {
    /// Returns the chain's wall-clock time for a reading of the machine's clocks.
    pub(crate) fn correct(&mut self, machine: Now) -> u64 {
        let offset = measure_offset(machine.wall, machine.ms);
        if !self.counted_for.is_some_and(|counted| agree(counted, offset)) {
            self.count_votes(offset);
        }
        if self.is_machine_outvoted {
            return machine.ms.saturating_add_signed(self.believed);
        }
        self.believed = offset;
        machine.wall
    }

    pub(crate) fn note_kitchen(&mut self, kitchen: &Id, wall: u64, now_ms: Millis, has_sole_kitchen: bool) {
        if !PLAUSIBLE.contains(&wall) {
            return;
        }
        let offset = measure_offset(wall, now_ms);
        let is_new = match self.votes.get_mut(kitchen) {
            Some(vote) => vote.renew(offset, now_ms),
            None => self.votes.insert(kitchen.clone(), Vote { offset, cast_ms: now_ms, pending: None }).is_none(),
        };
        // A vote for the machine's time changes nothing while that time is in force.
        let is_dissent = self.is_machine_outvoted || !self.is_confirmed || !agree(offset, self.believed);
        if is_new && is_dissent {
            self.counted_for = None;
        }
        self.latest_vote_ms = now_ms;
        self.has_sole_kitchen = has_sole_kitchen;
    }

    /// Returns true if kitchens have told their time, and none of them agrees with the chain's.
    pub(crate) fn is_disputed(&self) -> bool {
        !self.is_confirmed && !self.votes.is_empty()
    }

    pub(crate) fn list_wrong_clocks(&mut self, machine: Now) -> Vec<WrongClock> {
        self.correct(machine);
        let own = (None, measure_offset(machine.wall, machine.ms));
        let clocks = self.list_votes().map(|(kitchen, offset)| (Some(kitchen), offset)).chain([own]);
        let wrong = clocks.filter(|(_, offset)| !agree(*offset, self.believed));
        wrong
            .map(|(kitchen, offset)| WrongClock { kitchen: kitchen.cloned(), ahead_ms: offset - self.believed })
            .collect()
    }

    fn list_votes(&self) -> impl Iterator<Item = (&Id, Offset)> {
        let recent = self.votes.iter().filter(|(_, vote)| vote.cast_ms + VOTE_MS >= self.latest_vote_ms);
        recent.map(|(kitchen, vote)| (kitchen, vote.offset))
    }

    /// Chooses the time with which most clocks agree. In a tie, the kitchens decide.
    fn count_votes(&mut self, machine: Offset) {
        let mut offsets: Vec<Offset> = self.list_votes().map(|(_, offset)| offset).collect();
        offsets.sort_unstable();
        let count_kitchens = |time: Offset| offsets.iter().filter(|offset| agree(**offset, time)).count();
        let may_win = |time: &Offset| self.has_sole_kitchen || count_kitchens(*time) > 1;
        let median = offsets.get(offsets.len() / 2).copied().filter(may_win);
        let earlier = self.is_confirmed.then_some(self.believed);
        let score = |time: &Offset| {
            let others = [earlier, Some(machine)].into_iter().flatten().filter(|other| agree(*other, *time)).count();
            (count_kitchens(*time) + others, count_kitchens(*time))
        };
        let winner = [median, earlier, Some(machine)].into_iter().flatten().max_by_key(score).unwrap_or(machine);
        self.is_machine_outvoted = !agree(winner, machine);
        self.is_confirmed = count_kitchens(winner) > 0;
        self.believed = winner;
        self.counted_for = Some(machine);
    }
}

impl Vote {
    /// Returns true if the vote has changed, or had lapsed.
    fn renew(&mut self, offset: Offset, now_ms: Millis) -> bool {
        let has_lapsed = std::mem::replace(&mut self.cast_ms, now_ms) + VOTE_MS < now_ms;
        let has_moved = !agree(self.offset, offset);
        let since_ms = self.pending.take().filter(|(pending, _)| agree(*pending, offset)).map_or(now_ms, |(_, ms)| ms);
        if has_moved && !has_lapsed && now_ms < since_ms + CONFIRMATION_MS {
            self.pending = Some((offset, since_ms));
            return false;
        }
        self.offset = offset;
        has_moved || has_lapsed
    }
}

fn measure_offset(wall: u64, ms: Millis) -> Offset {
    wall.wrapping_sub(ms) as i64
}

fn agree(one: Offset, other: Offset) -> bool {
    one.abs_diff(other) <= TOLERANCE_MS
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOUR: i64 = 3_600_000;

    /// Each step has the error of the machine's clock and of each kitchen's, and lasts ten seconds. Returns the chain's errors.
    fn play<const N: usize>(has_sole_kitchen: bool, steps: &[(i64, [i64; N])]) -> Vec<i64> {
        let mut clock = ChainClock::default();
        let read = |ms: u64, error: i64| (1_800_000_000_000 + ms).saturating_add_signed(error);
        let play_step = |((machine, kitchens), start): (&(i64, [i64; N]), u64)| {
            let mut error = 0;
            for ms in [start * 10_000, start * 10_000 + CONFIRMATION_MS] {
                clock.correct(Now { ms, wall: read(ms, *machine) });
                for (n, own) in kitchens.iter().enumerate() {
                    clock.note_kitchen(&format!("k{n}").parse().unwrap(), read(ms, *own), ms, has_sole_kitchen);
                }
                error = clock.correct(Now { ms, wall: read(ms, *machine) }) as i64 - read(ms, 0) as i64;
            }
            error
        };
        steps.iter().zip(0..).map(play_step).collect()
    }

    #[test]
    fn one_wrong_clock_does_not_move_the_time() {
        assert_eq!(play(true, &[(0, [0]), (HOUR, [0]), (-HOUR, [0]), (0, [0]), (0, [HOUR]), (0, [0])]), [0; 6]);
        assert_eq!(play(true, &[(HOUR, [0]), (0, [0])]), [0; 2]);
        assert_eq!(play(false, &[(HOUR, [0, 0]), (0, [0, HOUR]), (0, [-HOUR, 0])]), [0; 3]);
    }

    #[test]
    fn one_kitchen_of_several_cannot_set_the_time() {
        assert_eq!(play(false, &[(0, [HOUR]), (0, [HOUR])]), [0; 2]);
    }

    #[test]
    fn correction_of_all_clocks_is_followed() {
        assert_eq!(play(true, &[(HOUR, [HOUR]), (0, [HOUR]), (0, [0])]), [HOUR, HOUR, 0]);
        assert_eq!(play(false, &[(0, []), (HOUR, [])]), [0, HOUR]);
    }
}
