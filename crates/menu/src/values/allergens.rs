//! Reads allergens as people write them: a list, or a sentence such as "Contains milk. May contain nuts".
//!
//! Every word must be known. A word that is skipped could be an allergen in another language, or a "free from" that reverses the rest.

use std::collections::BTreeSet;

use serde_json::Value;

pub(crate) use brigade_types::allergens::vocabulary::ALLERGENS;
use brigade_types::allergens::vocabulary::{OTHER_FOODS, PARTS};
use brigade_types::ids::is_id;

use super::{fold, is_one_of, make_id};

/// Words that only join the names.
const FILLERS: &str = "contains|contain|containing|contained|allergen|allergens|allergy|allergies|and|or|also|of|with|including|incl|\
                       products|thereof|enthalt|enthalten|enthaltene|allergene|allergie|allergien|und|oder|auch|von|mit|sowie|inkl|\
                       einschliesslich|erzeugnisse|daraus";
/// Words that mean "may contain".
const TRACES: &str = "may|might|can|possible|possibly|trace|traces|kann|konnen|konnte|spur|spuren";
/// Endings of compounds such as "Milcherzeugnisse".
const ENDINGS: [&str; 3] = ["erzeugnisse", "produkte", "eiweiss"];
const NONE: &str = "none|no|none declared|no allergens|contains no allergens|allergen free|keine|kein|nein|ohne|keine allergene|\
                    ohne allergene|enthalt keine allergene|allergenfrei";
/// Precedes a tag that Brigade does not know, and that is to be kept as it is.
const OTHER: &str = "other:";
/// Maximum number of words in a name.
const WORDS_MAX: usize = 3;

/// The allergens that a text declares.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Declared {
    pub tags: BTreeSet<String>,
    /// True if the text says "may contain". Such an allergen is declared like any other, because a guest must avoid both.
    pub has_traces: bool,
    /// True if a name covers only a part of its tag.
    pub is_part: bool,
}

/// The meaning of some words.
enum Term {
    Allergen(&'static str),
    Part(&'static str),
    OtherFood(String),
    Traces,
    Filler,
}

/// Returns the tag for one of an allergen's names.
pub(crate) fn find_allergen(name: &str) -> Option<&'static str> {
    match find_term(&fold(name))? {
        Term::Allergen(tag) => Some(tag),
        Term::Part(tags) => tags.split(' ').next(),
        Term::OtherFood(_) | Term::Traces | Term::Filler => None,
    }
}

fn find_term(words: &str) -> Option<Term> {
    let has = |names: &str, words: &str| names.split('|').any(|name| name == words);
    let find = |words: &str| {
        let whole = ALLERGENS.iter().find(|(tag, names)| *tag == words || has(names, words));
        let part = || PARTS.iter().find(|(_, names)| has(names, words)).map(|(tags, _)| Term::Part(tags));
        let other = || has(OTHER_FOODS, words).then(|| Term::OtherFood(make_id(words)));
        let joining = || has(TRACES, words).then_some(Term::Traces).or(has(FILLERS, words).then_some(Term::Filler));
        whole.map(|(tag, _)| Term::Allergen(tag)).or_else(part).or_else(other).or_else(joining)
    };
    let stem = ENDINGS.iter().find_map(|ending| words.strip_suffix(ending)).filter(|stem| !stem.is_empty());
    find(words).or_else(|| find(&stem.unwrap_or(words).replace("ae", "a").replace("oe", "o").replace("ue", "u")))
}

/// Returns the meaning of each phrase, or the word if it has none. The longest name wins, so "pine nuts" are not nuts.
fn split_terms(text: &str) -> Vec<Result<Term, String>> {
    let folded = fold(text);
    let words: Vec<&str> = folded.split_whitespace().collect();
    let (mut terms, mut rest) = (Vec::new(), &words[..]);
    while let Some(first) = rest.first() {
        let find = |count: usize| Some((count, find_term(&rest.get(..count)?.join(" "))?));
        let (count, term) = (1..=WORDS_MAX).rev().find_map(find).unzip();
        terms.push(term.ok_or_else(|| (*first).to_owned()));
        rest = &rest[count.unwrap_or(1)..];
    }
    terms
}

/// Returns true if a text says that there are no allergens. "n/a" and "?" don't, because they can mean "unknown".
pub(crate) fn declares_none(text: &str) -> bool {
    matches!(text, "-" | "–" | "—") || (is_one_of(text, NONE) && find_symbol(text).is_none())
}

fn find_symbol(text: &str) -> Option<char> {
    text.chars().find(|c| !c.is_alphanumeric() && !c.is_whitespace() && !",;|/&+.:()[]-–*'’•·!".contains(*c))
}

/// Reads a text that names at least one allergen. The error is the part that is not understood.
pub(crate) fn parse_allergens(text: &str) -> Result<Declared, String> {
    let mut declared = Declared::default();
    for entry in text.split([',', ';', '|', '\n']).map(str::trim) {
        match entry.get(..OTHER.len()).filter(|start| start.eq_ignore_ascii_case(OTHER)) {
            Some(_) => declared.add_other(entry[OTHER.len()..].trim()).ok_or(entry)?,
            None => declared.add_words(entry)?,
        }
    }
    if declared.tags.is_empty() { Err(text.to_owned()) } else { Ok(declared) }
}

impl Declared {
    fn add_other(&mut self, name: &str) -> Option<()> {
        let tag = if is_id(name) { name.to_owned() } else { Some(make_id(name)).filter(|_| !fold(name).is_empty())? };
        self.tags.insert(tag);
        Some(())
    }

    fn add_words(&mut self, entry: &str) -> Result<(), String> {
        if find_symbol(entry).is_some() {
            return Err(entry.to_owned());
        }
        for term in split_terms(entry) {
            match term.map_err(|_| entry)? {
                Term::Allergen(tag) => drop(self.tags.insert(tag.to_owned())),
                Term::OtherFood(tag) => drop(self.tags.insert(tag)),
                Term::Part(tags) => {
                    self.tags.extend(tags.split(' ').map(str::to_owned));
                    self.is_part = true;
                }
                Term::Traces => self.has_traces = true,
                Term::Filler => {}
            }
        }
        Ok(())
    }
}

/// Returns true if any word names one of the 14 allergens, also in a compound such as "glutenfrei".
pub(crate) fn names_allergen(text: &str) -> bool {
    let text = fold(text).replace("frei", " ").replace("free", " ").replace("haltig", " ");
    split_terms(&text).iter().any(|term| matches!(term, Ok(Term::Allergen(_) | Term::Part(_))))
}

/// Returns true if a text has a word such as "may" or "traces".
pub(crate) fn names_traces(text: &str) -> bool {
    super::has_word(text, TRACES)
}

/// Returns true if all words only join names, or are among `others`.
pub(crate) fn has_only_fillers(text: &str, others: &str) -> bool {
    let is_other = |word: &String| is_one_of(word, others) || word.bytes().all(|byte| byte.is_ascii_digit());
    split_terms(text)
        .iter()
        .all(|term| term.as_ref().map_or_else(is_other, |term| matches!(term, Term::Traces | Term::Filler)))
}

/// Writes tags so that `parse_allergens` reads exactly the same ones.
pub(crate) fn format_allergens(tags: &Value) -> String {
    let format = |tag: &str| match parse_allergens(tag) {
        Ok(read) if read.tags.iter().eq([tag]) => tag.to_owned(),
        Ok(_) | Err(_) => format!("{OTHER} {tag}"),
    };
    tags.as_array().into_iter().flatten().filter_map(Value::as_str).map(format).collect::<Vec<_>>().join(", ")
}
