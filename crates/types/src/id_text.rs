//! The text inside an ID. It must sort exactly like a `str`, because the order of a table's rows is part of the kitchen's rules.

use std::cmp::Ordering;
use std::sync::Arc;

const PREFIX_BYTES: usize = size_of::<u64>();

/// Shared text that can usually be compared without reading it. Each log entry looks up hundreds of IDs.
#[derive(Clone)]
#[non_exhaustive]
pub struct IdText {
    /// The first bytes, big-endian and padded with zeros.
    prefix: u64,
    text: Arc<str>,
}

impl IdText {
    #[inline]
    pub fn as_str(&self) -> &str {
        &self.text
    }
}

impl From<&str> for IdText {
    fn from(text: &str) -> Self {
        let mut prefix = [0; PREFIX_BYTES];
        let length = text.len().min(PREFIX_BYTES);
        prefix[..length].copy_from_slice(&text.as_bytes()[..length]);
        Self { prefix: u64::from_be_bytes(prefix), text: text.into() }
    }
}

impl Ord for IdText {
    #[inline]
    fn cmp(&self, other: &Self) -> Ordering {
        if self.prefix != other.prefix {
            self.prefix.cmp(&other.prefix)
        } else if self.text.len() <= PREFIX_BYTES {
            self.text.len().cmp(&other.text.len())
        } else {
            self.text.cmp(&other.text)
        }
    }
}

impl PartialOrd for IdText {
    #[inline]
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for IdText {
    #[inline]
    fn eq(&self, other: &Self) -> bool {
        self.cmp(other).is_eq()
    }
}

impl Eq for IdText {}

impl std::hash::Hash for IdText {
    fn hash<H: std::hash::Hasher>(&self, state: &mut H) {
        self.text.hash(state);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn id_text_sorts_like_str() {
        let stems = (0..=10).map(|length| &"margherita"[..length]);
        let texts: Vec<String> =
            stems.flat_map(|stem| ["", "-", "z", "a1", "\0"].map(|end| format!("{stem}{end}"))).collect();
        for one in &texts {
            for other in &texts {
                assert_eq!(IdText::from(one.as_str()).cmp(&other.as_str().into()), one.cmp(other), "{one:?} {other:?}");
            }
        }
    }
}
