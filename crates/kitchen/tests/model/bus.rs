//! The message bus, modelled as an unordered set of all messages sent so far. A message in the set may be received late, more than once, or
//! not at all. This models delay, duplication and loss. If a controller pauses between deciding to send a message and sending it, the
//! effect is the same as a delay on the bus.

use super::device::TaskState;
use super::guards::Bounds;
use super::state::{ATTEMPTS, BOTH, Span, State};

/// Messages that have been sent and can still be received.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Bus(pub(super) Vec<Message>);

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Message {
    Cmd(Cmd),
    Lease(Lease),
    Report(Report),
}

/// `task.start` or `task.cancel`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Cmd {
    pub device: u8,
    pub boot: u8,
    pub epoch: u8,
    pub attempt: usize,
    pub op: Op,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Op {
    Start,
    Cancel,
}

/// The response to a heartbeat. In the model, heartbeats are identified by their age, so `sent` is the age of the heartbeat being answered.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Lease {
    pub device: u8,
    pub boot: u8,
    pub epoch: u8,
    pub sent: Span,
    /// Attempts that the device is allowed to start, one bit each.
    pub open: u8,
}

/// State of a device at one revision.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Report {
    pub device: u8,
    pub boot: u8,
    pub rev: u8,
    pub tasks: [TaskState; ATTEMPTS],
}

impl Message {
    /// Returns true if the message is an instruction or lease addressed to this device.
    pub fn is_for(&self, of: u8) -> bool {
        match self {
            Self::Cmd(Cmd { device, .. }) | Self::Lease(Lease { device, .. }) => *device == of,
            Self::Report(_) => false,
        }
    }
}

impl Bus {
    pub fn send(&mut self, message: Message) {
        if let Err(at) = self.0.binary_search(&message) {
            self.0.insert(at, message);
        }
    }

    /// Advances time by one unit.
    pub fn tick(&mut self, bounds: &Bounds) {
        for message in &mut self.0 {
            if let Message::Lease(lease) = message {
                lease.sent = (lease.sent + 1).min(bounds.start() + 1);
            }
        }
        self.0.dedup();
    }

    pub fn iter(&self) -> impl Iterator<Item = &Message> {
        self.0.iter()
    }
}

impl State {
    /// Sends all instructions in the controllers' outboxes immediately. A real controller may send them later, but that has the same effect
    /// as a delay on the bus.
    pub fn dispatch(&mut self) {
        for node in BOTH {
            let controller = self.controllers[usize::from(node)];
            let view = *controller.sees(&self.kitchen);
            for (attempt, seen) in view.attempts.iter().enumerate().filter_map(|(n, a)| Some((n, a.as_ref()?))) {
                let op = if seen.is_in_outbox() { Op::Start } else { Op::Cancel };
                if controller.epoch > 0 && !seen.is_over() && (seen.is_in_outbox() || seen.is_cancelled) {
                    let cmd = Cmd { device: seen.device, boot: seen.boot, epoch: controller.epoch, attempt, op };
                    self.bus.send(Message::Cmd(cmd));
                }
            }
        }
    }
}
