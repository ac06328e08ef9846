//! Binds the device to a single cluster. The device obeys the first cluster that sends it a message with the current boot ID. After that,
//! another cluster can take over only if that cluster has a higher incarnation.

use super::memory::Memory;
use super::{Output, Session};
use brigade_protocol::{ClusterId, Cmd, EPOCH_MAX, Lease, Message, Millis, Op};

impl Session {
    pub(super) fn receive_from(&mut self, now: Millis, sender: Option<ClusterId>, message: Message) -> Vec<Output> {
        if sender != self.cluster {
            if self.may_switch_cluster(&message) {
                self.switch_cluster(sender);
            } else if self.cluster.is_some() {
                return self.answer_other_cluster(now, &message);
            }
        }
        self.receive(now, message)
    }

    fn may_switch_cluster(&self, message: &Message) -> bool {
        // Don't bind to the sender of a broadcast. The broadcast may be a retained message from a cluster that no longer exists.
        let (Message::Cmd(Cmd { boot, epoch, .. }) | Message::Lease(Lease { boot, epoch, .. })) = message else {
            return false;
        };
        let is_current = *boot == self.boot && (self.fence..=EPOCH_MAX).contains(epoch);
        is_current && (self.cluster.is_none() || epoch.incarnation() > self.fence.incarnation())
    }

    fn switch_cluster(&mut self, cluster: Option<ClusterId>) {
        // The new cluster may reuse the previous cluster's IDs and log indexes, so forget the ones seen so far. If the device is on hold,
        // it stays on hold.
        if self.cluster.is_some() {
            self.memory = Memory::default();
            self.holding.forget_indexes();
        }
        (self.cluster, self.is_changed) = (cluster, true);
    }

    /// Handles a message from another cluster. Only requests for facts or state are answered, so that the sender can find out why it is
    /// being ignored.
    fn answer_other_cluster(&mut self, now: Millis, message: &Message) -> Vec<Output> {
        match message {
            Message::Cmd(Cmd { op: Op::FactsGet, .. }) => self.send(self.facts.clone()),
            Message::Cmd(Cmd { op: Op::StateGet, .. }) => self.send(self.state()),
            _ => {}
        }
        self.finish(now)
    }
}
