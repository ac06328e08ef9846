//! Ed25519 keys, written as 64 hex digits. A signing key must never appear in a log or an error.

use std::fmt;
use std::str::FromStr;
use std::sync::Arc;

use ring::signature::{ED25519, Ed25519KeyPair, KeyPair, Signature, UnparsedPublicKey};
use serde::{Deserialize, Serialize};

/// The private key of a kitchen's controllers: any 32 random bytes (RFC 8032).
#[derive(Clone)]
pub struct SigningKey(Arc<Ed25519KeyPair>);

/// The public key that devices use to verify signatures.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct PublicKey([u8; 32]);

/// Error returned when a string is not a valid key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("a key must have 64 lowercase hex digits, as written by `brigade ctl devices enrol`")]
pub struct InvalidKey;

impl SigningKey {
    pub fn public_key(&self) -> PublicKey {
        PublicKey(self.0.public_key().as_ref().try_into().expect("an Ed25519 public key has 32 bytes"))
    }

    pub(super) fn sign(&self, bytes: &[u8]) -> Signature {
        self.0.sign(bytes)
    }
}

impl FromStr for SigningKey {
    type Err = InvalidKey;
    fn from_str(text: &str) -> Result<Self, InvalidKey> {
        let seed: [u8; 32] = decode_hex(text.trim().as_bytes()).ok_or(InvalidKey)?;
        Ed25519KeyPair::from_seed_unchecked(&seed).map(|pair| Self(Arc::new(pair))).map_err(|_| InvalidKey)
    }
}

impl fmt::Debug for SigningKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "SigningKey(public key {})", self.public_key())
    }
}

impl PublicKey {
    pub(super) fn has_signed(&self, bytes: &[u8], signature: &[u8]) -> bool {
        UnparsedPublicKey::new(&ED25519, &self.0).verify(bytes, signature).is_ok()
    }
}

impl FromStr for PublicKey {
    type Err = InvalidKey;
    fn from_str(text: &str) -> Result<Self, InvalidKey> {
        decode_hex(text.as_bytes()).map(Self).ok_or(InvalidKey)
    }
}

impl TryFrom<String> for PublicKey {
    type Error = InvalidKey;
    fn try_from(text: String) -> Result<Self, InvalidKey> {
        text.parse()
    }
}

impl From<PublicKey> for String {
    fn from(key: PublicKey) -> Self {
        key.to_string()
    }
}

impl fmt::Display for PublicKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&encode_hex(&self.0))
    }
}

const DIGITS: &[u8; 16] = b"0123456789abcdef";

pub(super) fn encode_hex(bytes: &[u8]) -> String {
    bytes.iter().flat_map(|byte| [byte >> 4, byte & 15]).map(|half| char::from(DIGITS[usize::from(half)])).collect()
}

pub(super) fn decode_hex<const BYTES: usize>(digits: &[u8]) -> Option<[u8; BYTES]> {
    let value = |digit: &u8| DIGITS.iter().position(|known| known == digit).map(|value| value as u8);
    let bytes = digits.chunks(2).map(|pair| Some((value(pair.first()?)? << 4) | value(pair.get(1)?)?));
    bytes.collect::<Option<Vec<u8>>>()?.try_into().ok()
}
