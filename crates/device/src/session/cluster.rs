//! Binds the device to the first cluster that addresses it by its current boot ID. Only a cluster with a higher incarnation can take
//! over.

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
        // A broadcast does not bind the device, because brokers retain announcements from clusters that no longer exist.
        let (Message::Cmd(Cmd { boot, epoch, .. }) | Message::Lease(Lease { boot, epoch, .. })) = message else {
            return false;
        };
        let is_current = *boot == self.boot && (self.fence..=EPOCH_MAX).contains(epoch);
        is_current && (self.cluster.is_none() || epoch.incarnation() > self.fence.incarnation())
    }

    fn switch_cluster(&mut self, cluster: Option<ClusterId>) {
        // The next cluster may use the same IDs and indexes again. Holds stay in force.
        if self.cluster.is_some() {
            self.memory = Memory::default();
            self.holding.forget_indexes();
        }
        (self.cluster, self.is_changed) = (cluster, true);
    }

    /// Answers only requests for the facts and the state, so that the other cluster learns why it is ignored.
    fn answer_other_cluster(&mut self, now: Millis, message: &Message) -> Vec<Output> {
        match message {
            Message::Cmd(Cmd { op: Op::FactsGet, .. }) => self.send(self.facts.clone()),
            Message::Cmd(Cmd { op: Op::StateGet, .. }) => self.send(self.state()),
            _ => {}
        }
        self.finish(now)
    }
}
