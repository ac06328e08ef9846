//! Tests the signature format. The test vector in the protocol documentation was created with Python's `cryptography` package.

use brigade_protocol::signature::{Rejection, SigningKey, sign, verify};
use brigade_protocol::{EPOCH_MAX, Epoch, InstructionId, Lease, decode, encode};

const TOPIC: &str = "brigade/v1/k1/all/cmd";
const HOLD: &[u8] = br#"{"v":1,"id":"9-0","epoch":1099511627777,"idx":9,"op":"hold"}"#;

fn key() -> SigningKey {
    "01".repeat(32).parse().unwrap()
}

#[test]
fn signature_matches_documented_test_vector() {
    let page = include_str!("../../../docs/devices/protocol.md");
    let signed = sign(&key(), TOPIC, HOLD, 42);
    assert!(page.contains(str::from_utf8(&signed).unwrap()) && page.contains(&key().public_key().to_string()));
    assert_eq!(verify(&[key().public_key()], TOPIC, &signed), Ok(42));
}

#[test]
fn changed_or_truncated_message_is_rejected() {
    let (keys, signed) = ([key().public_key()], sign(&key(), TOPIC, HOLD, 42));
    for (at, bit) in (0..signed.len()).flat_map(|at| (0..8).map(move |bit| (at, bit))) {
        let mut changed = signed.clone();
        changed[at] ^= 1 << bit;
        assert!(verify(&keys, TOPIC, &changed).is_err() && verify(&keys, TOPIC, &signed[..at]).is_err(), "byte {at}");
    }
    assert_eq!(verify(&keys, "brigade/v1/k2/all/cmd", &signed), Err(Rejection::Untrusted));
    assert_eq!(verify(&keys, TOPIC, &[b' '; 4_097]), Err(Rejection::TooLarge));
}

/// A lease is largest when the device has the maximum of 16 lanes, with 8 tasks per lane.
#[test]
fn largest_signed_lease_fits_within_size_limit() {
    let open = vec![InstructionId { index: 1 << 40, n: u32::MAX }; 16 * 8];
    let lease = Lease { boot: 1, seq: u64::MAX, epoch: EPOCH_MAX, l_ms: u64::MAX, held: false, open, headline: None };
    assert_eq!(decode(&sign(&key(), TOPIC, &encode(&lease), 1)), Ok(lease));
}

#[test]
fn epoch_limit_equals_last_epoch_of_last_incarnation() {
    assert_eq!(Epoch::new(brigade_kitchen::leadership::cluster::INCARNATION_MAX, (1 << 40) - 1), EPOCH_MAX);
}
