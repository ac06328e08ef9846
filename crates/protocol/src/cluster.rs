//! The `cluster` JSON field, which identifies the sending cluster. A controller adds this field to every message before signing the
//! message.

use serde::Deserialize;

use super::{ClusterId, Cmd, Payload};

/// Adds the sender's cluster ID, if any, to `payload` and returns the result. `payload` must be a non-empty JSON object.
pub fn add_sender(payload: &[u8], cluster: Option<ClusterId>) -> Vec<u8> {
    match cluster.zip(payload.strip_suffix(b"}")) {
        Some((id, members)) => [members, format!(",\"cluster\":\"{id}\"}}").as_bytes()].concat(),
        None => payload.to_vec(),
    }
}

/// Returns the sender's cluster ID. Before rules version 5, clusters have no ID.
pub fn read_sender(payload: &[u8]) -> Option<ClusterId> {
    #[derive(Deserialize)]
    struct Sender {
        cluster: Option<ClusterId>,
    }
    // All messages from controllers have the same size limit.
    (payload.len() <= Cmd::BYTES_MAX).then(|| serde_json::from_slice::<Sender>(payload).ok()?.cluster)?
}
