//! Signatures on messages from controllers (rule 12 of the device protocol).
//!
//! The signature is the payload's last JSON member, and has a fixed length: `"sig":"1.<counter>.<Ed25519>"`. It covers the topic and all
//! payload bytes that precede it. A device therefore needs no canonical JSON, and can verify a message before parsing it.

mod keys;

pub use keys::{InvalidKey, PublicKey, SigningKey};

use super::{Cmd, Payload};
use keys::{decode_hex, encode_hex};

/// Start of the `sig` JSON member, including the format version.
const START: &str = ",\"sig\":\"1.";
const END: &str = "\"}";
const COUNTER_DIGITS: usize = 16;
const SIGNATURE_DIGITS: usize = 128;

/// Reason why a message failed authentication.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Rejection {
    #[error("it is too large")]
    TooLarge,
    #[error("it has no version 1 signature")]
    Unsigned,
    #[error("its signature matches no trusted key")]
    Untrusted,
    #[error("it is a duplicate, or is older than a message already received")]
    Replayed,
}

/// Returns `payload` with a signature appended. `payload` must be a non-empty JSON object, and `counter` must increase with each message
/// within an epoch.
pub fn sign(key: &SigningKey, topic: &str, payload: &[u8], counter: u64) -> Vec<u8> {
    let members = payload.strip_suffix(b"}").unwrap_or(payload);
    let covered = [members, format!("{START}{counter:016x}.").as_bytes()].concat();
    let signature = encode_hex(key.sign(&prepend_topic(topic, &covered)).as_ref());
    [&covered, signature.as_bytes(), END.as_bytes()].concat()
}

/// Verifies that the payload was signed for this topic with one of `keys`, and returns the signature's counter. The caller must detect
/// replays.
pub fn verify(keys: &[PublicKey], topic: &str, payload: &[u8]) -> Result<u64, Rejection> {
    // All messages from controllers have the same size limit.
    if payload.len() > Cmd::BYTES_MAX {
        return Err(Rejection::TooLarge);
    }
    let (covered, counter, signature) = split_payload(payload).ok_or(Rejection::Unsigned)?;
    let signed = prepend_topic(topic, covered);
    keys.iter().any(|key| key.has_signed(&signed, &signature)).then_some(counter).ok_or(Rejection::Untrusted)
}

/// Returns the bytes that the signature covers, the counter, and the signature.
fn split_payload(payload: &[u8]) -> Option<(&[u8], u64, [u8; 64])> {
    let (covered, signature) = payload.strip_suffix(END.as_bytes())?.split_last_chunk::<SIGNATURE_DIGITS>()?;
    let (members, counter) = covered.strip_suffix(b".")?.split_last_chunk::<COUNTER_DIGITS>()?;
    members.strip_suffix(START.as_bytes())?;
    Some((covered, u64::from_be_bytes(decode_hex(counter)?), decode_hex(signature)?))
}

fn prepend_topic(topic: &str, covered: &[u8]) -> Vec<u8> {
    [topic.as_bytes(), b"\n", covered].concat()
}
