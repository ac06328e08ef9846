//! Invariant 5: a device starts a task only if the task is listed in a valid start lease. The lease's epoch must be at least as high as any
//! epoch that the device has seen.

use std::collections::BTreeMap;

use super::Violation;
use crate::{DeviceFact, History};

/// Messages that a device has received since its last boot.
#[derive(Default)]
struct DeviceState {
    /// Highest epoch that the device has seen.
    fence: u64,
    /// IDs of the instructions that requested each attempt.
    instructions: BTreeMap<(String, u32), Vec<String>>,
    /// The instructions listed in the latest lease. Each maps to the lease's epoch, its expiry time and its line number in the history. If
    /// the latest lease omits an instruction, the corresponding task must not start, even if an earlier lease listed the instruction.
    listed: BTreeMap<String, (u64, u64, usize)>,
    /// Line number of the first lease that listed each instruction.
    first_listed: BTreeMap<String, usize>,
}

/// Checks each task start against the preceding leases.
pub(super) fn leased_starts(history: &History) -> Result<(), Violation> {
    let mut devices: BTreeMap<&str, DeviceState> = BTreeMap::new();
    for (line, fact) in history.devices() {
        let device = devices.entry(&fact.device).or_default();
        match fact.event.as_str() {
            "booted" => *device = DeviceState::default(),
            "instructed" | "fenced" => device.record_fact(fact),
            "leased" => {
                let lease = (fact.epoch.unwrap_or(0), fact.until_ms.unwrap_or(0), line);
                device.listed = fact.open.iter().map(|id| (id.clone(), lease)).collect();
                for id in &fact.open {
                    device.first_listed.entry(id.clone()).or_insert(line);
                }
            }
            "started" => device.start(line, fact)?,
            _ => {}
        }
    }
    Ok(())
}

impl DeviceState {
    fn record_fact(&mut self, fact: &DeviceFact) {
        self.fence = self.fence.max(fact.epoch.unwrap_or(0));
        if let (Some((task, att)), Some(id), Some("task.start")) = (fact.attempt(), &fact.id, fact.op.as_deref()) {
            self.instructions.entry((task.to_owned(), att)).or_default().push(id.clone());
        }
    }

    fn start(&self, line: usize, fact: &DeviceFact) -> Result<(), Violation> {
        // Third-party robots don't record when they decided to start a task or which leases they received, so their task starts can't be
        // checked.
        let (Some(at_ms), Some((task, att))) = (fact.at_ms, fact.attempt()) else { return Ok(()) };
        let what = format!("{} started attempt {att} of {task}", fact.device);
        let ids = self.instructions.get(&(task.to_owned(), att)).map_or(&[][..], Vec::as_slice);
        let Some((epoch, until_ms, lease)) = ids.iter().filter_map(|id| self.listed.get(id)).max() else {
            let first_listed = ids.iter().find_map(|id| self.first_listed.get(id));
            let why =
                if first_listed.is_some() { "the latest lease no longer listed it" } else { "no lease listed it" };
            return Err(Violation::new(format!("{what}, but {why}"), first_listed.copied().into_iter().chain([line])));
        };
        if *epoch < self.fence {
            let why = format!("{what} with a lease from epoch {epoch}, but had seen epoch {}", self.fence);
            return Err(Violation::new(why, [*lease, line]));
        }
        if at_ms >= until_ms + fact.grace_ms.unwrap_or(0) {
            let why = format!("{what} {} ms after its lease ended", at_ms - until_ms);
            return Err(Violation::new(why, [*lease, line]));
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Fact;
    use crate::testing::{did, history, of_attempt};

    fn build_history(lease: (u64, u64), fence: u64, start: DeviceFact) -> History {
        let instructed = of_attempt(did(1, "robot1", "instructed", ""), "1.0.0-prep", 1);
        let (id, op) = (Some("5-0".to_owned()), Some("task.start".to_owned()));
        let instructed = DeviceFact { id, op, epoch: Some(4), ..instructed };
        let (epoch, until_ms, open) = (Some(lease.0), Some(lease.1), vec!["5-0".to_owned()]);
        let leased = DeviceFact { epoch, until_ms, open, ..did(2, "robot1", "leased", "") };
        let fenced = DeviceFact { epoch: Some(fence), ..did(3, "robot1", "fenced", "") };
        history([instructed, leased, fenced, start].map(Fact::Device))
    }

    fn start_at(at_ms: u64, grace_ms: u64) -> DeviceFact {
        let start = of_attempt(did(9, "robot1", "started", "1.0.0"), "1.0.0-prep", 1);
        DeviceFact { at_ms: Some(at_ms), grace_ms: Some(grace_ms), ..start }
    }

    #[test]
    fn start_within_lease_is_allowed() {
        assert_eq!(leased_starts(&build_history((4, 100), 4, start_at(99, 0))), Ok(()));
        assert_eq!(leased_starts(&build_history((4, 100), 4, start_at(150, 60))), Ok(()), "accepted with `after`");
    }

    #[test]
    fn start_after_lease_expiry_is_detected() {
        assert_eq!(leased_starts(&build_history((4, 100), 4, start_at(100, 0))).unwrap_err().lines, vec![2, 4]);
    }

    #[test]
    fn start_with_stale_lease_epoch_is_detected() {
        assert!(
            leased_starts(&build_history((4, 100), 7, start_at(50, 0))).unwrap_err().why.contains("had seen epoch 7")
        );
    }

    #[test]
    fn start_under_superseded_lease_is_detected() {
        let Fact::Device(first) = build_history((4, 100), 4, start_at(50, 0)).all().nth(1).unwrap().fact.clone() else {
            panic!("the lease is the second line")
        };
        let facts: Vec<Fact> =
            build_history((4, 100), 4, start_at(50, 0)).all().map(|numbered| numbered.fact.clone()).collect();
        let later = Fact::Device(DeviceFact { t_ms: 3, until_ms: Some(200), open: Vec::new(), ..first });
        let with_later = [&facts[..3], &[later], &facts[3..]].concat();
        let found = leased_starts(&history(with_later)).unwrap_err();
        assert!(found.why.contains("no longer listed it"), "{found:?}");
        assert_eq!(found.lines, vec![2, 5]);
    }

    #[test]
    fn start_without_lease_is_detected() {
        let start = DeviceFact { att: Some(2), ..start_at(50, 0) };
        assert!(leased_starts(&build_history((4, 100), 4, start)).unwrap_err().why.contains("no lease"));
    }
}
