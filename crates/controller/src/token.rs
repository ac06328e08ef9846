//! Adapts the shared token functions to the kitchen's `TokenHash`.

use brigade_kitchen::TokenHash;
use brigade_kitchen::people::access;
use brigade_web::access::token;

pub use token::draw;

// The state machine can't depend on the web crate, so it has its own copy of these limits.
const _: () = assert!(access::NAME_LENGTH_MAX == token::NAME_LENGTH_MAX && access::LIFE_MS_MAX == token::LIFE_MS_MAX);

/// Returns the hash of a token. Only the hash is stored.
pub fn hash(token: &str) -> TokenHash {
    token::hash(token).try_into().expect("a SHA-256 hash has 64 hexadecimal digits")
}

/// Compares two hashes in constant time, so that the time taken does not reveal where they differ.
pub(crate) fn is_same(one: &TokenHash, other: &TokenHash) -> bool {
    token::is_same(one.as_str(), other.as_str())
}
