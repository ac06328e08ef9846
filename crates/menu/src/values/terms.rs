//! Splits a text about allergens into the names, words and signs that `allergens` reads.

use std::collections::{BTreeSet, HashMap};
use std::sync::LazyLock;

use brigade_types::allergens::vocabulary::{ALLERGENS, OTHER_FOODS, PARTS};

use super::{fold, make_id};

const CONTAINS: &str = "contains|contain|containing|contained|allergen|allergens|allergy|allergies|with|enthalt|enthalten|enthaltene|\
                        allergene|allergie|allergien|mit";
/// Words that only join the names.
const FILLERS: &str =
    "and|or|also|of|including|incl|products|thereof|und|oder|auch|von|sowie|inkl|einschliesslich|erzeugnisse|daraus";
const MAY: &str = "may|might|can|kann|konnen|konnte";
const TRACES: &str = "possible|possibly|trace|traces|spur|spuren";
/// Endings of compounds such as "Milcherzeugnisse".
const ENDINGS: [&str; 3] = ["erzeugnisse", "produkte", "eiweiss"];
/// Shorter names start too many other words, such as "Eis" and "eggplant".
const STEM_CHARS_MIN: usize = 4;
/// Maximum number of words in a name.
const WORDS_MAX: usize = 5;

/// The meaning of some words.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Term {
    Allergen(&'static str),
    /// The tags, separated by spaces, and the name as it is written, in lower case.
    Part(String, String),
    OtherFood(String),
    May,
    Traces,
    Contains,
    Filler,
    Sign(char),
    Unknown(String),
}

static TERMS: LazyLock<HashMap<&str, Term>> = LazyLock::new(|| {
    let words = [(CONTAINS, Term::Contains), (FILLERS, Term::Filler), (MAY, Term::May), (TRACES, Term::Traces)];
    let foods = OTHER_FOODS.split('|').map(|name| (name, Term::OtherFood(make_id(name))));
    let parts = PARTS.iter().map(|(tags, names)| (*names, Term::Part((*tags).to_owned(), String::new())));
    let wholes = ALLERGENS.into_iter().flat_map(|(tag, names)| [tag, names].map(|names| (names, Term::Allergen(tag))));
    let all = words.into_iter().chain(foods).chain(parts).chain(wholes);
    all.flat_map(|(names, term)| names.split('|').map(move |name| (name, term.clone()))).collect()
});

impl Term {
    pub(crate) fn find(written: &str) -> Option<Self> {
        let words = fold(written);
        let stem = ENDINGS.iter().find_map(|ending| words.strip_suffix(ending)).filter(|stem| !stem.is_empty());
        let stem = stem.unwrap_or(&words).replace("ae", "a").replace("oe", "o").replace("ue", "u");
        let known = TERMS.get(words.as_str()).or_else(|| TERMS.get(stem.as_str()));
        let added = brigade_api::languages::find_allergens(written);
        let name_part = |tags: String| Self::Part(tags, format!("{:.40}", written.to_lowercase()));
        // A word that stands for several allergens, in one language or across them, means all of them.
        let mut tags = BTreeSet::from_iter(known.into_iter().flat_map(Self::list_tags));
        let is_widened = !tags.is_empty() && !added.is_subset(&tags);
        tags.extend(&added);
        match known {
            _ if is_widened || (known.is_none() && added.len() > 1) => Some(name_part(Vec::from_iter(tags).join(" "))),
            Some(Self::Part(tags, _)) => Some(name_part(tags.clone())),
            Some(other) => Some(other.clone()),
            None => added.first().copied().map(Self::Allergen),
        }
    }

    /// Replaces an unknown word such as "Walnusspizza" by the longest name with which it starts. This may only raise a doubt.
    pub(crate) fn open_compound(self) -> Self {
        let Self::Unknown(word) = &self else { return self };
        let word = fold(word);
        let mut starts = (STEM_CHARS_MIN..word.len().min(20)).rev().filter_map(|end| TERMS.get(word.get(..end)?));
        starts.find(|term| term.is_name()).cloned().unwrap_or(self)
    }

    /// Returns the tags that the term names.
    pub(crate) fn list_tags(&self) -> Vec<&str> {
        match self {
            Self::Allergen(tag) => vec![tag],
            Self::Part(tags, _) => tags.split(' ').collect(),
            Self::OtherFood(tag) => vec![tag],
            Self::May | Self::Traces | Self::Contains | Self::Filler | Self::Sign(_) | Self::Unknown(_) => Vec::new(),
        }
    }

    pub(crate) fn is_name(&self) -> bool {
        !self.list_tags().is_empty()
    }

    pub(crate) fn is_doubt(&self) -> bool {
        matches!(self, Self::May | Self::Traces)
    }

    pub(crate) fn is_joining(&self) -> bool {
        self.is_doubt() || matches!(self, Self::Contains | Self::Filler)
    }
}

/// Returns true for an accent that is stored apart from its letter, and for the like in Indic scripts and Thai.
pub(crate) fn is_accent(c: char) -> bool {
    matches!(c, '\u{300}'..='\u{36f}' | '\u{93c}' | '\u{94d}' | '\u{e47}'..='\u{e4e}')
}

/// Returns the meaning of each phrase and each sign. The longest name wins.
pub(super) fn split_terms(text: &str) -> Vec<Term> {
    let is_sign = |c: char| !c.is_alphanumeric() && !is_accent(c) && !" -'’".contains(c);
    let mut terms = Vec::new();
    for run in text.split_inclusive(is_sign) {
        let words: Vec<&str> = run
            .trim_end_matches(is_sign)
            .split([' ', '-'])
            .map(|word| word.trim_matches(['\'', '’']))
            .filter(|word| !word.is_empty())
            .collect();
        let mut rest = &words[..];
        while let Some(first) = rest.first() {
            let find = |count: usize| Some((count, Term::find(&rest.get(..count)?.join(" "))?));
            let (count, term) =
                (1..=WORDS_MAX).rev().find_map(find).unwrap_or_else(|| (1, Term::Unknown((*first).to_owned())));
            terms.push(term);
            rest = &rest[count..];
        }
        terms.extend(run.chars().next_back().filter(|c| is_sign(*c)).map(Term::Sign));
    }
    terms
}
