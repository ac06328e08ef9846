//! Remembers the plans that the search has rejected. A short plan has few neighbours, so the search proposes most of them many times.

use crate::{Step, mix};

const SLOTS: usize = 256;

/// Each plan has the number of steps that were booked to price it. A repetition is charged the same effort, so that this memory changes
/// no result. A plan displaces an earlier one with the same slot.
pub(crate) struct Rejected {
    /// The plan's position in `steps`, and its bookings.
    slots: [Option<(usize, u64)>; SLOTS],
    steps: Vec<Step>,
}

impl Rejected {
    pub(crate) fn new() -> Self {
        Self { slots: [None; SLOTS], steps: Vec::new() }
    }

    /// All plans must have the same length.
    pub(crate) fn insert(&mut self, plan: &[Step], bookings: u64) {
        self.slots[choose_slot(plan)] = Some((self.steps.len(), bookings));
        self.steps.extend_from_slice(plan);
    }

    pub(crate) fn find_bookings(&self, plan: &[Step]) -> Option<u64> {
        let (start, bookings) = self.slots[choose_slot(plan)]?;
        self.steps[start..].starts_with(plan).then_some(bookings)
    }
}

fn choose_slot(plan: &[Step]) -> usize {
    let hash = plan.iter().fold(0, |hash: u64, step| hash.rotate_left(5) ^ step.job as u64 ^ step.hold_until as u64);
    mix(hash, 0) as usize % SLOTS
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn plans_with_the_same_slot_are_told_apart() {
        let [plain, detour] = [None, Some(1)].map(|avoid| [Step { avoid, ..Step::default() }]);
        assert_eq!(choose_slot(&plain), choose_slot(&detour));
        let mut rejected = Rejected::new();
        rejected.insert(&plain, 7);
        assert_eq!([&plain, &detour].map(|plan| rejected.find_bookings(plan)), [Some(7), None]);
    }
}
