//! Generates, hashes and compares API tokens. A token has 256 random bits, so a fast hash is secure.

use brigade_kitchen::TokenHash;
use brigade_net::secret;

/// Prefix of all tokens. It helps secret scanners to recognize them.
const PREFIX: &str = "brigade_";

/// Generates a 256-bit token with the system's random number generator. The token is shown only once.
pub fn draw() -> String {
    secret::draw(PREFIX)
}

/// Returns the hash of a token. Only the hash is stored.
pub fn hash(token: &str) -> TokenHash {
    secret::digest(token).try_into().expect("a SHA-256 hash has 64 hexadecimal digits")
}

/// Compares two hashes in constant time, so that the time taken does not reveal where they differ.
pub fn is_same(one: &TokenHash, other: &TokenHash) -> bool {
    secret::is_same(one.as_str(), other.as_str())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tokens_are_random_and_256_bits_long() {
        let (one, other) = (draw(), draw());
        assert_eq!(one.len(), PREFIX.len() + 64);
        assert_ne!(one, other);
        assert!(is_same(&hash(&one), &hash(&one)) && !is_same(&hash(&one), &hash(&other)));
    }

    #[test]
    fn hash_is_standard_sha256() {
        let known = "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad";
        assert_eq!(hash("abc").as_str(), known);
    }
}
