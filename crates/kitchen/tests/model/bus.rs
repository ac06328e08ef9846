//! The message bus, as an unordered set of all messages that have been sent. A lost message is never received, a delayed one is received
//! late, and a duplicated one is received again. If a controller pauses between deciding and sending, the effect is the same as a delay.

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

/// The response to a heartbeat. The heartbeat is identified by its age.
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
    /// Sends all instructions in the controllers' outboxes. A controller may send them at any time, but sending an instruction late has the
    /// same effect as a delay on the bus.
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
