//! Finds entries by their names, compares words without regard to case and accents, and makes IDs for new entries.

use std::collections::{BTreeMap, BTreeSet};

use unicode_normalization::UnicodeNormalization;

use brigade_api::Message;
use brigade_api::menu::Fields;
use brigade_types::ids::ID_LENGTH_MAX;
use brigade_types::text::clean_line;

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

/// Finds dishes, sizes or options by the names that people use for them. Every file and every platform does that here.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Names {
    ids: BTreeSet<String>,
    by_title: BTreeMap<String, Vec<String>>,
}

/// A name that could mean two entries.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Ambiguity {
    pub name: String,
    pub ids: [String; 2],
}

impl From<Ambiguity> for Message {
    fn from(Ambiguity { name, ids: [one, other] }: Ambiguity) -> Self {
        Message::new("import.ambiguous_name").with("name", format!("{name:.100}")).with("one", one).with("other", other)
    }
}

/// Removes only the differences that nobody sees, and those of case. Accents and signs tell dishes apart.
fn normalize_title(title: &str) -> String {
    let composed: String = clean_line(title).nfc().flat_map(char::to_lowercase).collect();
    composed.replace(['’', '‘'], "'").split_whitespace().collect::<Vec<_>>().join(" ")
}

impl Names {
    pub(crate) fn of(entries: &BTreeMap<String, Fields>) -> Self {
        let mut names = Self::default();
        entries.iter().for_each(|(id, fields)| names.add(id, read_title(id, fields)));
        names
    }

    /// Adds an entry. Without a title, its ID is its name.
    pub fn add(&mut self, id: &str, title: &str) {
        let ids = self.by_title.entry(normalize_title(if title.trim().is_empty() { id } else { title })).or_default();
        self.ids.insert(id.to_owned());
        if !ids.iter().any(|known| known == id) {
            ids.push(id.to_owned());
        }
    }

    /// Adds an entry whose title is unknown, unless it is here already. The words of its ID stand for the title.
    pub fn add_untitled(&mut self, id: &str) {
        if !self.ids.contains(id) {
            self.add(id, &id.replace('-', " "));
        }
    }

    pub(crate) fn list_titled(&self, title: &str) -> &[String] {
        self.by_title.get(&normalize_title(title)).map_or(&[], Vec::as_slice)
    }

    /// Returns the ID of the entry with this title, or with exactly this ID. An ID that is another entry's title is written `[ID]`.
    pub fn find(&self, name: &str) -> Result<Option<&String>, Ambiguity> {
        let id = name.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')).unwrap_or(name);
        choose_entry(name, self.ids.get(id), self.list_titled(name))
    }

    /// Returns the entry whose ID is a platform's code in any case, or else the one with the title that the guest has seen.
    pub fn find_coded(&self, code: &str, name: &str) -> Result<Option<&String>, Ambiguity> {
        let by_id = self.ids.get(code).or_else(|| self.ids.get(&code.to_lowercase()));
        let name = if self.list_titled(name).is_empty() { code } else { name };
        choose_entry(name, by_id, self.list_titled(name))
    }

    /// Returns an entry's ID in the form that `find` leads back to it.
    pub(crate) fn write_id(&self, id: &str) -> String {
        if self.find(id).is_ok() { id.to_owned() } else { format!("[{id}]") }
    }

    /// Returns true if the name could mean any entry.
    pub(crate) fn knows(&self, name: &str) -> bool {
        self.find(name) != Ok(None)
    }

    /// Returns an ID for a name that no entry has yet.
    pub(crate) fn make_free_id(&self, name: &str) -> String {
        let id = make_id(name);
        let numbered = (2..).map(|number| format!("{id}-{number}"));
        [id.clone()].into_iter().chain(numbered).find(|id| !self.ids.contains(id)).expect("the numbers do not end")
    }
}

/// An ID settles which of two namesakes is meant, but never overrules the title of another entry.
fn choose_entry<'a>(
    name: &str,
    by_id: Option<&'a String>,
    titled: &'a [String],
) -> Result<Option<&'a String>, Ambiguity> {
    match (by_id, titled) {
        (Some(id), _) if titled.is_empty() || titled.contains(id) => Ok(Some(id)),
        (Some(one), [other, ..]) | (None, [one, other, ..]) => {
            Err(Ambiguity { name: name.to_owned(), ids: [one.clone(), other.clone()] })
        }
        _ => Ok(titled.first()),
    }
}
