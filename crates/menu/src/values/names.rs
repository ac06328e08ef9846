//! Compares names without regard to case and accents, and makes IDs from them.

use std::collections::{BTreeMap, BTreeSet};

use brigade_api::menu::Fields;
use brigade_types::ids::ID_LENGTH_MAX;

/// Returns the words of a text in lower-case ASCII, separated by single spaces.
pub(crate) fn fold(text: &str) -> String {
    let ascii = deunicode::deunicode(text).to_ascii_lowercase().replace('\'', "");
    ascii.split(|c: char| !c.is_ascii_alphanumeric()).filter(|word| !word.is_empty()).collect::<Vec<_>>().join(" ")
}

/// Returns true if the folded text is one of the `|`-separated phrases.
pub(crate) fn is_one_of(text: &str, phrases: &str) -> bool {
    let folded = fold(text);
    phrases.split('|').any(|phrase| phrase == folded)
}

/// Returns true if the folded text contains one of the `|`-separated words.
pub(crate) fn has_word(text: &str, words: &str) -> bool {
    fold(text).split(' ').any(|word| words.split('|').any(|known| known == word))
}

/// Returns an ID such as `quattro-formaggi`. It leaves room for a number.
pub(crate) fn make_id(name: &str) -> String {
    let id = format!("{:.1$}", fold(name).replace(' ', "-"), ID_LENGTH_MAX - 6);
    if id.is_empty() { "item".to_owned() } else { id.trim_end_matches('-').to_owned() }
}

/// Returns the candidate that `text` most likely misspells.
pub(crate) fn find_similar<'a>(text: &str, candidates: impl Iterator<Item = &'a str>) -> Option<&'a str> {
    brigade_api::wording::find_similar(text, candidates, fold)
}

/// Returns the title of a dish, size or option, or its ID if it has none.
pub(crate) fn read_title<'a>(id: &'a str, fields: &'a Fields) -> &'a str {
    fields.get("title").and_then(|title| title.as_str()).filter(|title| !title.trim().is_empty()).unwrap_or(id)
}

/// Finds dishes, sizes or options by the names that people use for them.
#[derive(Default)]
pub(crate) struct Names {
    ids: BTreeSet<String>,
    by_title: BTreeMap<String, Vec<String>>,
}

impl Names {
    pub fn of(entries: &BTreeMap<String, Fields>) -> Self {
        let mut names = Self::default();
        entries.iter().for_each(|(id, fields)| names.add(id, read_title(id, fields)));
        names
    }

    pub fn add(&mut self, id: &str, title: &str) {
        let ids = self.by_title.entry(title.trim().to_lowercase()).or_default();
        self.ids.insert(id.to_owned());
        if !ids.iter().any(|known| known == id) {
            ids.push(id.to_owned());
        }
    }

    pub fn list_titled(&self, title: &str) -> &[String] {
        self.by_title.get(&title.to_lowercase()).map_or(&[], Vec::as_slice)
    }

    /// Returns the ID that a name stands for. A name may also be an ID.
    pub fn find(&self, name: &str) -> Option<&String> {
        self.ids.get(name).or_else(|| self.list_titled(name).first()).or_else(|| self.ids.get(&make_id(name)))
    }

    /// Returns an ID for a name that no entry has yet.
    pub fn make_free_id(&self, name: &str) -> String {
        let id = make_id(name);
        let numbered = (2..).map(|number| format!("{id}-{number}"));
        [id.clone()].into_iter().chain(numbered).find(|id| !self.ids.contains(id)).expect("the numbers do not end")
    }
}
