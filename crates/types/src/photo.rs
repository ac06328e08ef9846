//! The reference to a camera's photo. The photo itself stays with the camera, and must never enter the log.

use serde::{Deserialize, Serialize};

const URL_BYTES_MAX: usize = 256;

/// The photo on which a verdict is based.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Photo {
    /// SHA-256 hash of the file, as 64 lower-case hex digits.
    pub sha256: String,
    /// HTTP or HTTPS address from which the controllers can fetch the file.
    pub url: String,
    /// True if a person must decide an UNSURE verdict.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub review: bool,
}

impl Photo {
    /// Returns true if the address names a file that starts with the hash. A camera therefore can't make a controller call any other
    /// route of another server. The address has no password, because the log keeps it.
    pub fn is_valid(&self) -> bool {
        let is_hash = self.sha256.len() == 64 && self.sha256.bytes().all(|b| matches!(b, b'0'..=b'9' | b'a'..=b'f'));
        let is_plain = self.url.bytes().all(|b| b.is_ascii_alphanumeric() || b"-._~:/[]".contains(&b));
        let address = self.url.strip_prefix("http://").or(self.url.strip_prefix("https://"));
        let file = address.and_then(|address| address.trim_start_matches('/').rsplit_once('/'));
        is_hash
            && is_plain
            && self.url.len() <= URL_BYTES_MAX
            && file.is_some_and(|(_, name)| name.starts_with(&self.sha256))
    }
}

#[cfg(test)]
mod tests {
    use super::Photo;

    #[test]
    fn address_must_name_a_file_with_the_hash() {
        let sha256 = "ab".repeat(32);
        let is_valid =
            |url: &str| Photo { url: url.replace('*', &sha256), sha256: sha256.clone(), review: false }.is_valid();
        assert!(is_valid("http://camera:7410/photos/*.jpg") && is_valid("https://[::1]/*"));
        for url in [
            "http://oven/off",
            "http://oven/off?/*",
            "http://oven/off#/*",
            "http://a:b@camera/*",
            "file:///*",
            "http://*",
        ] {
            assert!(!is_valid(url), "{url}");
        }
    }
}
