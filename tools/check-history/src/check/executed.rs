//! Invariant 2: an attempt is executed at most once, and two devices never work on the same step at the same time. A second attempt may
//! start only after proof that the first one has ended.

use std::collections::BTreeMap;

use super::Violation;
use crate::{DeviceFact, Fact, Fault, History};

/// A running attempt.
struct Run {
    device: String,
    att: u32,
    line: usize,
}

#[derive(Default)]
struct Work {
    /// For each attempt, the line number of the fact that recorded its start.
    starts: BTreeMap<(String, u32), usize>,
    /// Running attempts of each task.
    runs: BTreeMap<String, Vec<Run>>,
}

/// Tracks every attempt from its start to its end.
pub(super) fn executed_once(history: &History) -> Result<(), Violation> {
    let mut work = Work::default();
    for numbered in history.all() {
        match &numbered.fact {
            Fact::Device(fact) => work.check_fact(numbered.line, fact)?,
            Fact::Fault(fact) if fact.fault == Fault::PowerCut => work.runs.clear(),
            Fact::Fault(_) | Fact::Client(_) | Fact::Replica(_) | Fact::Broker(_) | Fact::Backend(_) => {}
        }
    }
    Ok(())
}

impl Work {
    fn check_fact(&mut self, line: usize, fact: &DeviceFact) -> Result<(), Violation> {
        match (fact.event.as_str(), fact.attempt()) {
            ("started", Some((task, att))) => self.start(line, &fact.device, task, att),
            ("finished" | "failed" | "cancelled", Some((task, att))) => {
                let runs = self.runs.entry(task.to_owned()).or_default();
                runs.retain(|run| run.device != fact.device || run.att != att);
                Ok(())
            }
            // A power loss aborts the device's running attempts.
            ("booted" | "unpowered", _) => {
                self.runs.values_mut().for_each(|runs| runs.retain(|run| run.device != fact.device));
                Ok(())
            }
            _ => Ok(()),
        }
    }

    fn start(&mut self, line: usize, device: &str, task: &str, att: u32) -> Result<(), Violation> {
        if let Some(before) = self.starts.insert((task.to_owned(), att), line) {
            return Err(Violation::new(format!("attempt {att} of {task} was started twice"), [before, line]));
        }
        let runs = self.runs.entry(task.to_owned()).or_default();
        // All robots go home under one task ID, and may do so at the same time.
        if let Some(other) = runs.iter().find(|run| task != "home" || run.device == device) {
            let why = format!("{task} was running on {} when {device} started it", other.device);
            return Err(Violation::new(why, [other.line, line]));
        }
        runs.push(Run { device: device.to_owned(), att, line });
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{did, fault, history, of_attempt};

    fn started(t_ms: u64, device: &str, att: u32) -> Fact {
        Fact::Device(of_attempt(did(t_ms, device, "started", "1.0.0"), "1.0.0-prep", att))
    }

    fn ended(t_ms: u64, device: &str, event: &str, att: u32) -> Fact {
        Fact::Device(of_attempt(did(t_ms, device, event, "1.0.0"), "1.0.0-prep", att))
    }

    #[test]
    fn retry_is_allowed_after_first_attempt_ends() {
        for over in
            [ended(2, "robot1", "failed", 1), Fact::Device(did(2, "robot1", "booted", "")), fault(2, Fault::PowerCut)]
        {
            assert_eq!(executed_once(&history([started(1, "robot1", 1), over, started(3, "robot2", 2)])), Ok(()));
        }
    }

    #[test]
    fn attempt_started_twice_is_detected() {
        let twice = [started(1, "robot1", 1), ended(2, "robot1", "finished", 1), started(3, "robot2", 1)];
        assert_eq!(executed_once(&history(twice)).unwrap_err().lines, vec![1, 3]);
    }

    #[test]
    fn step_running_on_two_devices_is_detected() {
        let both = [started(1, "robot1", 1), started(2, "robot2", 2)];
        assert_eq!(executed_once(&history(both)).unwrap_err().lines, vec![1, 2]);
    }
}
