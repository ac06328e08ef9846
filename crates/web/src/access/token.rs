//! Generates, hashes and validates API tokens. A token has 256 random bits, so it is safe to use a fast hash function.

use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};

use brigade_host::secret;

pub use secret::{digest as hash, is_same};

/// Prefix of all tokens, so that secret scanners can recognise them.
const PREFIX: &str = "brigade_";
/// Minimum length of an externally generated token: 128 bits as hexadecimal digits.
pub const LENGTH_MIN: usize = 32;
/// Maximum length of a token's name, in characters.
pub const NAME_LENGTH_MAX: usize = 48;
/// Maximum token lifetime, in milliseconds: ten years.
pub const LIFE_MS_MAX: u64 = 10 * 365 * 86_400_000;

/// Why a new token is invalid.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Invalid {
    #[error("the token's name is invalid: use 1 to {NAME_LENGTH_MAX} letters, digits and _ . @ -")]
    Name,
    #[error("the token's lifetime is invalid: use 1000 to {LIFE_MS_MAX} ms, or omit it")]
    Life,
}

/// Generates a 256-bit token. The token is shown only once.
pub fn draw() -> String {
    secret::draw(PREFIX)
}

pub fn check_name(name: &str) -> Result<(), Invalid> {
    let is_allowed = |c: char| c.is_alphanumeric() || matches!(c, '_' | '.' | '@' | '-');
    let is_valid = (1..=NAME_LENGTH_MAX).contains(&name.chars().count()) && name.chars().all(is_allowed);
    is_valid.then_some(()).ok_or(Invalid::Name)
}

pub fn check_lifetime(life_ms: Option<u64>) -> Result<(), Invalid> {
    life_ms.is_none_or(|life_ms| (1_000..=LIFE_MS_MAX).contains(&life_ms)).then_some(()).ok_or(Invalid::Life)
}

/// Formats the actor for the audit log. The actor is normally the token's name. If the caller supplied a different name, the result is
/// `token name: supplied name`.
pub fn format_actor(name: &str, claimed: Option<&str>) -> String {
    let claimed = claimed.map(str::trim).filter(|claimed| !claimed.is_empty() && *claimed != name);
    claimed.map_or_else(|| name.to_owned(), |claimed| format!("{name}: {claimed}"))
}

/// Returns a response that may contain a secret, so proxies and browsers must not store it. The status is 201 if `is_created`.
pub fn respond_with_secret(is_created: bool, body: impl IntoResponse) -> Response {
    let status = if is_created { StatusCode::CREATED } else { StatusCode::OK };
    (status, [(header::CACHE_CONTROL, "no-store")], body).into_response()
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
        assert_eq!(hash("abc"), "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");
    }
}
