//! The `cluster` member, which names the sender of every message from a controller. It is added before the signature.

use serde::Deserialize;

use super::{ClusterId, Cmd, Payload};

/// Returns `payload`, a non-empty JSON object, with the sender's cluster ID if there is one.
pub fn add_sender(payload: &[u8], cluster: Option<ClusterId>) -> Vec<u8> {
    match cluster.zip(payload.strip_suffix(b"}")) {
        Some((id, members)) => [members, format!(",\"cluster\":\"{id}\"}}").as_bytes()].concat(),
        None => payload.to_vec(),
    }
}

/// Returns the sender's cluster ID. Clusters have none before rules version 5.
pub fn read_sender(payload: &[u8]) -> Option<ClusterId> {
    #[derive(Deserialize)]
    struct Sender {
        cluster: Option<ClusterId>,
    }
    // All messages from controllers have the same limit.
    (payload.len() <= Cmd::BYTES_MAX).then(|| serde_json::from_slice::<Sender>(payload).ok()?.cluster)?
}
