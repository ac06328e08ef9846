//! Rejects forged and replayed messages before they reach the session (rule 12). A rejected message must change nothing.
//!
//! `runtime` runs the verifier automatically. Firmware that uses `Session` with another MQTT library must call the verifier itself.

use std::collections::BTreeMap;

use brigade_protocol::signature::{self, PublicKey, Rejection};
use brigade_protocol::{AllCmd, ClusterId, EPOCH_MAX, Epoch, Leaf, Message, ZoneOp, cluster};

/// Verifies a device's incoming messages, from power-up to power-down.
#[derive(Debug)]
pub struct Verifier {
    keys: Vec<PublicKey>,
    /// Epoch and counter of the latest message, for each cluster and topic. Topics are tracked separately because MQTT preserves message
    /// order only within a topic. Clusters are tracked separately because each cluster has its own counter, even if it shares a signing key
    /// with another cluster.
    latest: BTreeMap<(Option<ClusterId>, Leaf), (Epoch, u64)>,
}

impl Verifier {
    /// Creates a verifier that trusts each of these keys.
    pub fn new(keys: Vec<PublicKey>) -> Self {
        Self { keys, latest: BTreeMap::new() }
    }

    /// Trusts these keys instead. Messages that have been seen stay replays.
    pub(crate) fn replace_keys(&mut self, keys: Vec<PublicKey>) {
        self.keys = keys;
    }

    /// Verifies a message. Pass `Session::fence` as `fence`. The caller must check that the device subscribed to `topic`, because a broker
    /// can deliver messages on any topic.
    pub fn check_message(&mut self, fence: Epoch, topic: &str, leaf: Leaf, payload: &[u8]) -> Result<(), Rejection> {
        let counter = signature::verify(&self.keys, topic, payload)?;
        // Skip the replay check for undecodable messages and invalid epochs, which the session rejects anyway. Also skip it for
        // `ctl/leader`, which is retained and so is redelivered on each connection.
        let Ok(message) = Message::decode(leaf, payload) else { return Ok(()) };
        match message.epoch().filter(|epoch| (fence..=EPOCH_MAX).contains(epoch) && leaf != Leaf::Leader) {
            Some(epoch) => self.reject_replay(cluster::read_sender(payload), &message, (epoch, counter)),
            None => Ok(()),
        }
    }

    fn reject_replay(
        &mut self,
        sender: Option<ClusterId>,
        message: &Message,
        position: (Epoch, u64),
    ) -> Result<(), Rejection> {
        let precedes = |leaf| self.latest.get(&(sender, leaf)).is_some_and(|latest| position <= *latest);
        // A device that has rebooted or been offline may have learned of a hold only through a lease. Reject any resume message that is
        // older than the latest lease, so that a replayed message can't clear that hold.
        let is_resume = matches!(message, Message::AllCmd(AllCmd { op: ZoneOp::Resume, .. }));
        if precedes(message.leaf()) || (is_resume && precedes(Leaf::Lease)) {
            return Err(Rejection::Replayed);
        }
        self.latest.insert((sender, message.leaf()), position);
        Ok(())
    }
}
