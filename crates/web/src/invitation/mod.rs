//! The codes with which a node or a device joins a kitchen, and a kitchen joins its backend.
//!
//! A code is `brigade-KIND-` followed by unpadded base64url, so no shell or chat program changes it. It encodes the secret, the length of
//! the CA's fingerprint, the fingerprint, the server's URLs, and a checksum that reveals typing errors.

mod client;

use std::fmt;
use std::str::FromStr;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD as BASE64;

use brigade_net::tls::pinning::Fingerprint;

pub use client::{Error, Server};

const SECRET_BYTES: usize = 16;
/// The usual scheme is left out, to keep codes short.
const HTTPS: &str = "https://";

/// The kind of newcomer that a code admits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    Node,
    Device,
    /// A kitchen, to a backend.
    Backend,
}

impl Kind {
    const ALL: [Self; 3] = [Self::Node, Self::Device, Self::Backend];

    fn prefix(self) -> &'static str {
        match self {
            Self::Node => "brigade-node-",
            Self::Device => "brigade-device-",
            Self::Backend => "brigade-backend-",
        }
    }

    fn command(self) -> &'static str {
        match self {
            Self::Node => "brigade join",
            Self::Device => "brigade robot --join",
            Self::Backend => "brigade ctl backend connect",
        }
    }
}

/// The secret part of a code. It has 128 random bits, and its text is the bearer token.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct Secret(u128);

impl Secret {
    pub fn draw() -> Self {
        Self(rand::random())
    }
}

impl fmt::Display for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:032x}", self.0)
    }
}

#[derive(Clone, PartialEq, Eq)]
pub struct Code {
    pub kind: Kind,
    pub secret: Secret,
    /// Fingerprint of the server's CA. If None, the system trust store is used.
    pub fingerprint: Option<Fingerprint>,
    pub urls: Vec<String>,
}

/// Why a text is not the expected code. The text is never repeated, because it may contain a secret.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum BadCode {
    #[error("this is not a code from Brigade: a code begins with brigade-node-, brigade-device- or brigade-backend-")]
    Foreign,
    #[error("the code is incomplete or mistyped: copy it again")]
    Damaged,
    #[error("this code is for `{}`, not for `{}`", found.command(), wanted.command())]
    OtherKind { found: Kind, wanted: Kind },
}

impl Code {
    /// Parses a code, and checks its kind.
    pub fn parse_as(text: &str, wanted: Kind) -> Result<Self, BadCode> {
        let code: Self = text.parse()?;
        if code.kind == wanted { Ok(code) } else { Err(BadCode::OtherKind { found: code.kind, wanted }) }
    }

    fn decode(kind: Kind, text: &str) -> Option<Self> {
        let bytes = BASE64.decode(text).ok()?;
        let (body, checksum) = bytes.split_last_chunk()?;
        (crc32fast::hash(body) == u32::from_be_bytes(*checksum)).then_some(())?;
        let (secret, rest) = body.split_first_chunk::<SECRET_BYTES>()?;
        let (length, rest) = rest.split_first()?;
        let (fingerprint, urls) = rest.split_at_checked(usize::from(*length))?;
        let fingerprint = if fingerprint.is_empty() { None } else { Some(fingerprint.try_into().ok()?) };
        let complete = |url: &str| if url.contains("://") { url.to_owned() } else { format!("{HTTPS}{url}") };
        let urls = std::str::from_utf8(urls).ok()?.split(' ').map(complete).collect();
        Some(Self { kind, secret: Secret(u128::from_be_bytes(*secret)), fingerprint, urls })
    }
}

impl FromStr for Code {
    type Err = BadCode;

    /// Ignores white space, which a terminal or a mail program may have added.
    fn from_str(text: &str) -> Result<Self, BadCode> {
        let text: String = text.split_whitespace().collect();
        let found = Kind::ALL.into_iter().find_map(|kind| Some((kind, text.strip_prefix(kind.prefix())?)));
        let (kind, rest) = found.ok_or(BadCode::Foreign)?;
        Self::decode(kind, rest).ok_or(BadCode::Damaged)
    }
}

impl fmt::Display for Code {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let fingerprint = self.fingerprint.as_ref().map_or(&[][..], |fingerprint| fingerprint);
        let urls: Vec<&str> = self.urls.iter().map(|url| url.strip_prefix(HTTPS).unwrap_or(url)).collect();
        let secret = self.secret.0.to_be_bytes();
        let mut bytes = [&secret[..], &[fingerprint.len() as u8], fingerprint, urls.join(" ").as_bytes()].concat();
        bytes.extend(crc32fast::hash(&bytes).to_be_bytes());
        write!(f, "{}{}", self.kind.prefix(), BASE64.encode(bytes))
    }
}

/// Omits the secret.
impl fmt::Debug for Code {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Code({:?}, {:?})", self.kind, self.urls)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn code() -> Code {
        let urls = ["https://10.0.0.11:7400", "https://[fd00::2]:7400", "http://box:8080"].map(str::to_owned).to_vec();
        Code { kind: Kind::Node, secret: Secret::draw(), fingerprint: Some([7; 32]), urls }
    }

    #[test]
    fn code_survives_line_breaks_and_needs_no_quotes() {
        for code in [code(), Code { fingerprint: None, ..code() }] {
            let text = code.to_string();
            assert!(text.chars().all(|c| c.is_ascii_alphanumeric() || "-_".contains(c)), "{text}");
            assert_eq!(format!(" {}\r\n{}\n", &text[..60], &text[60..]).parse(), Ok(code));
        }
    }

    #[test]
    fn every_changed_or_missing_character_is_noticed() {
        let text = code().to_string();
        for at in Kind::Node.prefix().len()..text.len() {
            let other = if &text[at..=at] == "A" { "B" } else { "A" };
            for damaged in [format!("{}{other}{}", &text[..at], &text[at + 1..]), text[..at].to_owned()] {
                assert_eq!(damaged.parse::<Code>(), Err(BadCode::Damaged), "{damaged}");
            }
        }
    }

    #[test]
    fn code_of_another_kind_names_its_command() {
        let error = Code::parse_as(&code().to_string(), Kind::Device).unwrap_err();
        assert_eq!(error.to_string(), "this code is for `brigade join`, not for `brigade robot --join`");
        assert_eq!("brigade_0123".parse::<Code>(), Err(BadCode::Foreign));
    }
}
