//! A machine with a clock, a disk, a TCP stack and at most one process. This module decides when the process gets its turns.

use std::io;
use std::os::unix::net::UnixListener;
use std::process::ExitStatus;
use std::time::Duration;

use crate::clock::Clock;
use crate::disk::Disk;
use crate::network::Packet;
use crate::process::{Process, Report};
use crate::stack::Stack;

/// How well a machine works. The default is a perfect machine.
#[derive(Clone, Copy, Debug, Default)]
#[non_exhaustive]
pub struct Conditions {
    pub pace: Pace,
    /// Shortest time between two turns. It stands for the processor time that a turn would take.
    pub turn: Duration,
    /// Typical time of a sync.
    pub sync: Duration,
    /// True if no new sync ends.
    pub has_hanging_disk: bool,
    /// Error of the clock's rate, in parts per million.
    pub drift_ppm: i32,
}

/// When a machine's process runs. Its TCP stack always does.
#[derive(Clone, Copy, Debug, Default)]
#[non_exhaustive]
pub enum Pace {
    #[default]
    Steady,
    Paused,
    /// From the time `since` on, the process stands still for the last `pause` of each `period`.
    Stuttering {
        since: Duration,
        period: Duration,
        pause: Duration,
    },
}

#[derive(Default)]
pub(crate) struct Machine {
    /// None while the machine has no power.
    pub stack: Option<Stack>,
    pub process: Option<Process>,
    /// Set if the process has ended by itself.
    pub exit: Option<ExitStatus>,
    pub disk: Disk,
    conditions: Conditions,
    clock: Clock,
    /// The clock reading for which the process waits. Zero if it has news.
    deadline: Duration,
    last_turn_at: Duration,
}

impl Machine {
    pub fn set_conditions(&mut self, now: Duration, conditions: Conditions) {
        self.clock.set_drift(now, conditions.drift_ppm);
        self.conditions = conditions;
    }

    pub fn start(&mut self, process: Process) {
        (self.process, self.exit, self.deadline) = (Some(process), None, Duration::ZERO);
    }

    pub fn find_next_event(&self, now: Duration) -> Option<Duration> {
        self.find_next_turn(now).into_iter().chain(self.stack.as_ref()?.due_at).min()
    }

    /// Does everything that is due, and returns the packets to send.
    pub fn advance(&mut self, now: Duration, door: &UnixListener) -> io::Result<Vec<Packet>> {
        let mut packets = self.advance_stack(now);
        if self.find_next_turn(now) == Some(now) {
            self.run_turn(now, door)?;
            packets.extend(self.advance_stack(now));
        }
        Ok(packets)
    }

    fn advance_stack(&mut self, now: Duration) -> Vec<Packet> {
        let due = self.stack.as_mut().filter(|stack| stack.due_at.is_some_and(|at| at <= now));
        let (packets, has_news) = due.map(|stack| stack.advance(now)).unwrap_or_default();
        if has_news {
            self.deadline = Duration::ZERO;
        }
        packets
    }

    fn find_next_turn(&self, now: Duration) -> Option<Duration> {
        self.process.as_ref()?;
        let ready_at = self.clock.find_time(self.deadline).max(self.last_turn_at + self.conditions.turn).max(now);
        match self.conditions.pace {
            Pace::Steady => Some(ready_at),
            Pace::Paused => None,
            Pace::Stuttering { since, period, pause } => {
                let phase = Duration::from_nanos(((ready_at - since).as_nanos() % period.as_nanos()) as u64);
                Some(if phase < period - pause { ready_at } else { ready_at + period - phase })
            }
        }
    }

    fn run_turn(&mut self, now: Duration, door: &UnixListener) -> io::Result<()> {
        let (Some(process), Some(stack)) = (&mut self.process, &mut self.stack) else { return Ok(()) };
        let Conditions { sync, has_hanging_disk, .. } = self.conditions;
        process.begin_turn(self.clock.read(now), (!has_hanging_disk).then_some(sync))?;
        loop {
            match process.read_report()? {
                Report::Connecting(remote) => stack.connect(door.accept()?.0, remote)?,
                Report::Synced(file, bytes) => self.disk.note_sync(file, bytes),
                Report::Idle(deadline) => break self.deadline = deadline,
                Report::Exited(status) => break (self.process, self.exit) = (None, Some(status)),
            }
        }
        stack.expect_output(now);
        self.last_turn_at = now;
        Ok(())
    }
}
