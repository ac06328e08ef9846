//! Localisable, user-facing messages. The translations are in `assets/text/`, one file per language, and are shared with the web pages.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::languages::Translation;

/// Texts by key.
pub(crate) type Texts = BTreeMap<String, String>;

static ENGLISH: LazyLock<Texts> = LazyLock::new(|| {
    serde_json::from_str(include_str!("../../../assets/text/en.json")).expect("a test checks that the file is valid")
});

static GERMAN: LazyLock<Texts> = LazyLock::new(|| {
    serde_json::from_str(include_str!("../../../assets/text/de.json")).expect("a test checks that the file is valid")
});

/// A language for which there are translations.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum Language {
    #[default]
    En,
    De,
}

impl Language {
    pub(crate) fn texts(self) -> &'static Texts {
        match self {
            Self::En => &ENGLISH,
            Self::De => &GERMAN,
        }
    }
}

pub(crate) fn list_placeholders(text: &str) -> Vec<&str> {
    let mut names: Vec<_> = text.split('{').skip(1).filter_map(|part| part.split('}').next()).collect();
    names.sort_unstable();
    names
}

/// A language-independent message. Its translations are in `/text/en.json` and `/text/de.json`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Message {
    /// Translation key. Keys can change between releases.
    pub key: String,
    /// Values for the text's placeholders, such as `{device}`.
    pub values: BTreeMap<String, String>,
}

impl Message {
    pub fn new(key: &str) -> Self {
        Self { key: key.to_owned(), values: BTreeMap::new() }
    }

    /// Adds the value of a placeholder.
    pub fn with(mut self, name: &str, value: impl ToString) -> Self {
        self.values.insert(name.to_owned(), value.to_string());
        self
    }

    pub fn to_english(&self) -> String {
        self.translate(Language::En)
    }

    /// Returns the text, or the key if there is none. If `count` is 1, uses the singular form (key suffix `.one`), provided that the message has one.
    ///
    /// The value `variant` selects another wording: `KEY.VARIANT`, or else `variant.VARIANT`. The plain wording must be safe for a client that
    /// ignores this value.
    pub fn translate(&self, language: Language) -> String {
        self.fill(|key| language.texts().get(key))
    }

    /// Like `translate`, for any language, and with the owner's own texts.
    pub fn say_in(&self, language: &Translation) -> String {
        self.fill(|key| language.find_text(key))
    }

    fn fill<'t>(&self, find: impl Fn(&str) -> Option<&'t String>) -> String {
        let is_one = self.values.get("count").is_some_and(|count| count == "1");
        let singular = find(&format!("{}.one", self.key)).filter(|_| is_one);
        let find_variant = |name| find(&format!("{}.{name}", self.key)).or(find(&format!("variant.{name}")));
        let variant = self.values.get("variant").and_then(find_variant);
        let mut parts = variant.or(singular).or(find(&self.key)).unwrap_or(&self.key).split('{');
        let start = parts.next().unwrap_or_default().to_owned();
        parts
            .filter_map(|part| part.split_once('}'))
            .fold(start, |text, (name, rest)| text + self.values.get(name).map_or(name, String::as_str) + rest)
    }
}

impl From<Message> for brigade_protocol::overview::Sentence {
    fn from(message: Message) -> Self {
        Self { text: message.to_english(), key: message.key, values: message.values }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn placeholder_inside_value_is_not_replaced() {
        let message = Message::new("headline.held_for").with("owners", "{reason}").with("reason", "noise");
        assert_eq!(message.to_english(), "Stopped by {reason}: noise.");
    }

    #[test]
    fn german_translation_is_complete_and_has_matching_placeholders() {
        let german: BTreeMap<String, String> =
            serde_json::from_str(include_str!("../../../assets/text/de.json")).unwrap();
        let describe = |(key, text): (&String, &String)| format!("{key}: {:?}", list_placeholders(text));
        let (english, german) = (ENGLISH.iter().map(describe), german.iter().map(describe));
        assert_eq!(english.len(), german.len());
        english.zip(german).for_each(|(english, german)| assert_eq!(english, german));
    }
}
