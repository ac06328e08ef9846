//! Generates, hashes and compares secrets.

use sha2::{Digest, Sha256};
use subtle::ConstantTimeEq;

/// Generates a secret of 256 random bits: `prefix`, followed by 64 hexadecimal digits.
pub fn draw(prefix: &str) -> String {
    let bytes: [u8; 32] = rand::random();
    format!("{prefix}{}", hex(&bytes))
}

/// Returns the SHA-256 hash as 64 hexadecimal digits. A secret with 256 random bits does not require a slow hash function.
pub fn digest(text: &str) -> String {
    digest_bytes(text.as_bytes())
}

pub fn digest_bytes(bytes: &[u8]) -> String {
    hex(&Sha256::digest(bytes))
}

/// Compares two digests in constant time, so that timing does not reveal where they differ.
pub fn is_same(one: &str, other: &str) -> bool {
    one.as_bytes().ct_eq(other.as_bytes()).into()
}

/// Returns two lower-case hexadecimal digits for each byte.
pub fn hex(bytes: &[u8]) -> String {
    hex::encode(bytes)
}
