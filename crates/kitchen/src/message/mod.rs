//! Messages that the state machine stores in rows and events, such as the reason for a refusal.
//!
//! A stored text is a code with its values: the character U+001E, followed by JSON. `render_text` turns it into English when it is read,
//! so the wording can change in any release. The names of the variants and fields in this folder are the codes, and must never change.
//! Rows from before rules version 8 contain sentences, which are shown as they are.
//!
//! The enums derive `thiserror::Error` to keep each sentence next to its code.

mod denial;
mod detail;
mod reasons;
mod record;
mod violation;

use std::borrow::Cow;

use serde::{Deserialize, Serialize};

use crate::{Question, Refusal};

pub(crate) use denial::{Denial, Hint};
pub(crate) use detail::Detail;
pub(crate) use reasons::{DeviceFault, DeviceReason, Ending, OrderReason};
pub(crate) use violation::{FactsFlaw, RecipeFlaw, Violation};

/// First character of a code. It is the record separator of JSON text sequences (RFC 7464).
const MARKER: char = '\u{1e}';

/// Any text that the state machine stores.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Message {
    #[error("{}", Refusal::from(.0.clone()))]
    Refusal(Denial),
    #[error("{}", .0.text())]
    Question(Question),
    #[error("{0}")]
    Ending(#[from] Ending),
    #[error("{0}")]
    Device(#[from] DeviceReason),
    #[error("{0}")]
    Fault(#[from] DeviceFault),
    #[error("{0}")]
    Order(#[from] OrderReason),
    #[error("{0}")]
    Detail(#[from] Detail),
    /// An ID, or a text from the log entry, such as a person's reason. It is stored unchanged, unless it could be mistaken for a code.
    #[error("{0}")]
    Verbatim(String),
}

impl Message {
    /// Returns the text to store.
    pub(crate) fn store(&self) -> String {
        match self {
            Self::Verbatim(text) if !text.starts_with(MARKER) => text.clone(),
            _ => format!("{MARKER}{}", serde_json::to_string(self).expect("a message has no maps")),
        }
    }

    fn decode(stored: &str) -> Option<Self> {
        serde_json::from_str(stored.strip_prefix(MARKER)?).ok()
    }
}

/// Returns a stored text in readable form. A text that is not a code is returned unchanged.
///
/// These fields hold stored texts: `Order::reason`, `Answer::decision`, and the reason or refusal in `News`. For the texts in other types,
/// see `Event::render`, `AuditRecord::read` and `webhooks::render_delivery`.
pub fn render_text(stored: &str) -> String {
    Message::decode(stored).map_or_else(|| stored.to_owned(), |message| message.to_string())
}

/// Returns a code without the guest's allergens and words. None for a text that is not a code, which a person may have typed.
pub(crate) fn erase_text(stored: &str) -> Option<String> {
    let message = Message::decode(stored).filter(|message| !matches!(message, Message::Verbatim(_)))?;
    let erased = crate::personal::erase_guest(&message).ok()?;
    Some(if erased == message { stored.to_owned() } else { erased.store() })
}

/// Returns an incident's stored ending as a food-safety record words it. The record's hash covers the exported line, so the wording is part
/// of the record format, and can't be chosen on reading.
pub(crate) fn word_for_record(ending: &str) -> Cow<'_, str> {
    match Message::decode(ending) {
        Some(Message::Ending(code)) => record::word_ending(&code).map_or(Cow::Borrowed(ending), Cow::Owned),
        Some(_) | None => Cow::Borrowed(ending),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn store_writes_code_that_is_rendered_as_sentence() {
        let message = Message::Refusal(Refusal::CapacityExceeded { open: 9, max: 9 }.into());
        let code = r#"{"refusal":{"plain":{"refusal":"capacity-exceeded","open":9,"max":9}}}"#;
        assert_eq!(message.store(), format!("{MARKER}{code}"));
        assert_eq!(render_text(&message.store()), message.to_string());
    }

    #[test]
    fn verbatim_text_that_looks_like_code_is_read_back_unchanged() {
        let lookalike = Message::from(OrderReason::Revoked).store();
        assert_eq!(render_text(&Message::Verbatim(lookalike.clone()).store()), lookalike);
        assert_eq!(Message::Verbatim("too late".into()).store(), "too late");
    }
}
