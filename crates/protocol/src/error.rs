//! Errors from parsing topics and payloads. This crate does not log them; callers count them per sender.

use super::topic::Leaf;

/// Why a topic or payload could not be parsed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// The topic is not under `brigade/v1/…`.
    #[error("{topic:?} is not a brigade/v1 topic")]
    Topic {
        /// The topic, truncated to 200 characters.
        topic: String,
    },
    /// The payload exceeds the size limit for its topic.
    #[error("{leaf} has {bytes} bytes, but at most {bytes_max} are allowed")]
    TooLarge {
        leaf: Leaf,
        /// Actual size.
        bytes: usize,
        /// Size limit.
        bytes_max: usize,
    },
    /// The payload is not valid JSON, or does not have the structure required for its topic.
    #[error("{leaf} can't be read: {why}")]
    Form {
        leaf: Leaf,
        /// Description of the error, with its position.
        why: String,
    },
    /// The payload has an unsupported protocol version.
    #[error("{leaf} has protocol version {version}, but only version 1 is supported")]
    Version {
        leaf: Leaf,
        /// Value of `v`.
        version: u64,
    },
}

impl Error {
    /// Returns the error's kind for metrics: `topic`, `too_large`, `form` or `version`.
    pub fn kind(&self) -> &'static str {
        match self {
            Self::Topic { .. } => "topic",
            Self::TooLarge { .. } => "too_large",
            Self::Form { .. } => "form",
            Self::Version { .. } => "version",
        }
    }
}
