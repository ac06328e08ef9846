//! Invariant 5, second part: devices refuse instructions from a deposed controller. A device responds to each instruction before doing
//! anything else. So if an instruction has a stale epoch, the next fact that the device records must be its refusal.

use std::collections::BTreeMap;

use super::Violation;
use crate::{DeviceFact, History};

/// State of a device since its last boot.
#[derive(Default)]
struct DeviceState {
    fence: u64,
    /// ID and line number of a stale instruction that the device has yet to refuse.
    due: Option<(String, usize)>,
}

/// Checks that instructions from earlier tenures are refused.
pub(super) fn outdated_instructions_refused(history: &History) -> Result<(), Violation> {
    let mut devices: BTreeMap<&str, DeviceState> = BTreeMap::new();
    for (line, fact) in history.devices() {
        let device = devices.entry(&fact.device).or_default();
        match fact.event.as_str() {
            "booted" => *device = DeviceState::default(),
            "instructed" | "fenced" | "leased" | "refused" | "started" => device.check_fact(line, fact)?,
            _ => {}
        }
    }
    Ok(())
}

impl DeviceState {
    fn check_fact(&mut self, line: usize, fact: &DeviceFact) -> Result<(), Violation> {
        if let Some((id, since)) = self.due.take()
            && (fact.event != "refused" || fact.id.as_ref() != Some(&id))
        {
            let why = format!("{} obeyed {id} from a controller that had been replaced", fact.device);
            return Err(Violation::new(why, [since, line]));
        }
        let epoch = fact.epoch.unwrap_or(self.fence);
        if fact.event == "instructed" && epoch < self.fence {
            self.due = fact.id.clone().map(|id| (id, line));
        }
        self.fence = self.fence.max(epoch);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Fact;
    use crate::testing::{did, history};

    fn instructed(t_ms: u64, id: &str, epoch: u64) -> Fact {
        let (id, epoch) = (Some(id.to_owned()), Some(epoch));
        Fact::Device(DeviceFact { id, epoch, op: Some("ack".to_owned()), ..did(t_ms, "robot1", "instructed", "") })
    }

    fn refused(t_ms: u64, id: &str) -> Fact {
        Fact::Device(DeviceFact { id: Some(id.to_owned()), ..did(t_ms, "robot1", "refused", "") })
    }

    fn fenced(t_ms: u64, epoch: u64) -> Fact {
        Fact::Device(DeviceFact { epoch: Some(epoch), ..did(t_ms, "robot1", "fenced", "") })
    }

    #[test]
    fn outdated_instruction_must_be_refused_immediately() {
        let obeyed = [fenced(1, 9), instructed(2, "5-0", 4), instructed(3, "9-0", 9)];
        assert_eq!(outdated_instructions_refused(&history(obeyed)).unwrap_err().lines, vec![2, 3]);
        let fine = [fenced(1, 9), instructed(2, "5-0", 4), refused(3, "5-0"), instructed(4, "9-0", 9)];
        assert_eq!(outdated_instructions_refused(&history(fine)), Ok(()));
        let another = [fenced(1, 9), instructed(2, "5-0", 4), refused(3, "6-0")];
        assert!(outdated_instructions_refused(&history(another)).unwrap_err().why.contains("5-0"));
    }

    #[test]
    fn fence_allows_current_epoch_and_resets_on_reboot() {
        assert_eq!(
            outdated_instructions_refused(&history([fenced(1, 9), instructed(2, "9-0", 9), fenced(3, 10)])),
            Ok(())
        );
        let booted = Fact::Device(did(2, "robot1", "booted", ""));
        assert_eq!(
            outdated_instructions_refused(&history([fenced(1, 9), booted, instructed(3, "5-0", 4), fenced(4, 9)])),
            Ok(())
        );
    }
}
