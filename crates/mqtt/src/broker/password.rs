//! Password hashes in mosquitto's format: `$7$rounds$salt$hash`, computed with PBKDF2 and SHA-512. A hash is written when a device is
//! enrolled. The embedded broker uses it to check the device's password.

use base64::Engine;
use base64::engine::general_purpose::STANDARD as BASE64;
use sha2::Sha512;

use brigade_host::secret;

/// Maximum number of PBKDF2 rounds, far above typical values. Beyond this, checking one password would block the broker for about a
/// second.
const ROUNDS_MAX: u32 = 1_000_000;

/// Returns the hash of a key: `$7$rounds$salt$hash`.
pub fn hash(key: &str, salt: &[u8], rounds: u32) -> String {
    let mut out = [0; 64];
    pbkdf2::pbkdf2_hmac::<Sha512>(key.as_bytes(), salt, rounds, &mut out);
    format!("$7${rounds}${}${}", BASE64.encode(salt), BASE64.encode(out))
}

/// Returns true if `text` is the hash of this key. A hash in another format never matches.
pub fn is_hash_of(text: &str, key: &str) -> bool {
    parts(text).is_some_and(|(rounds, salt)| secret::is_same(&hash(key, &salt, rounds), text))
}

/// Returns true if `text` is a hash in this format.
pub fn is_hash(text: &str) -> bool {
    parts(text).is_some()
}

/// Returns the number of rounds and the salt of a hash, or None if the format is invalid.
fn parts(text: &str) -> Option<(u32, Vec<u8>)> {
    let mut parts = text.strip_prefix("$7$")?.split('$');
    let (rounds, salt, _hash) = (parts.next()?.parse().ok()?, BASE64.decode(parts.next()?).ok()?, parts.next()?);
    (1..=ROUNDS_MAX).contains(&rounds).then_some((rounds, salt))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Hash of the password `secret`, created by `mosquitto_passwd` 2.0.11.
    const MOSQUITTO_HASH: &str = "$7$101$XdEi1VXyeYDZXFoG$qZ2TsaR7XJ3x7kkVC2crjU1zxw5U4x/LcLk3ytBMucTgNSkrfx/4N5mKlIiGmfOhZUtTEHPAr/Txxz45YmkzpQ==";

    #[test]
    fn hash_matches_mosquitto_passwd() {
        assert!(is_hash_of(MOSQUITTO_HASH, "secret"));
        assert!(!is_hash_of(MOSQUITTO_HASH, "Secret"));
        for other in ["", "$6$salt$hash", "$7$x$y$z", "$7$101$?$z", "$7$9000000$YQ==$z", "secret"] {
            assert!(!is_hash(other) && !is_hash_of(other, "secret"), "{other}");
        }
    }
}
