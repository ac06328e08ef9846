//! Reads allergens as people write them: a list, or a sentence such as "Contains milk. May contain nuts".
//!
//! Every word must be known. A word that is skipped could be an allergen in another language, or a "free from" that reverses the rest.

use std::collections::BTreeSet;

pub(crate) use brigade_types::allergens::vocabulary::ALLERGENS;
use brigade_types::allergens::{AllergenDetails, Statement};
use brigade_types::dish::Allergens;
use brigade_types::ids::is_id;

use super::terms::{Term, is_accent, split_terms};
use super::traces::mark_possible;
use super::{fold, is_one_of, make_id};

const NONE: &str = "none|no|none declared|no allergens|contains no allergens|allergen free|keine|kein|nein|ohne|keine allergene|\
                    ohne allergene|enthalt keine allergene|allergenfrei";
/// Precedes a tag that Brigade does not know, and that is to be kept as it is.
pub(super) const OTHER: &str = "other:";
/// Maximum number of words and signs in a list. Finding the scope of each "may contain" takes quadratic time.
const TERMS_MAX: usize = 500;
pub(super) const SEPARATORS: [char; 4] = [',', ';', '|', '\n'];

/// The allergens that a text declares.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Declared {
    pub statement: Statement,
    /// True if the text says "may contain".
    pub has_traces: bool,
    /// True if a name covers only a part of its tag.
    pub is_part: bool,
}

/// Returns the tag for one of an allergen's names.
pub(crate) fn find_allergen(name: &str) -> Option<&'static str> {
    let term = Term::find(name)?;
    term.list_tags().first().and_then(|first| ALLERGENS.iter().map(|(tag, _)| *tag).find(|tag| tag == first))
}

/// Returns true if a text says that there are no allergens. "n/a" and "?" don't, because they can mean "unknown".
pub(crate) fn declares_none(text: &str) -> bool {
    matches!(text, "-" | "–" | "—") || (is_one_of(text, NONE) && find_symbol(text).is_none())
}

fn find_symbol(text: &str) -> Option<char> {
    text.chars()
        .find(|c| !c.is_alphanumeric() && !c.is_whitespace() && !is_accent(*c) && !",;|/&+.:()[]-–*'’•·!".contains(*c))
}

/// Turns "contains" into "may contain".
pub(crate) fn weaken_statement(statement: &Statement) -> Statement {
    let [mut weak, other] = [statement.list_contained(), statement.details.may_contain.clone()].map(|kinds| {
        let mut details = AllergenDetails::default();
        details.may_contain = kinds;
        Statement::new(Allergens::new(), details, statement.is_unconfirmed)
    });
    weak.merge(&other);
    weak
}

/// Reads a text that names at least one allergen. The error is the part that is not understood.
pub(crate) fn parse_allergens(text: &str) -> Result<Declared, String> {
    let mut terms = Vec::new();
    for ended in text.split_inclusive(SEPARATORS) {
        let entry = ended.trim_end_matches(SEPARATORS).trim();
        terms.extend(split_entry(entry).ok_or(entry)?);
        terms.extend(ended.chars().next_back().filter(|c| SEPARATORS.contains(c)).map(Term::Sign));
    }
    if terms.len() > TERMS_MAX {
        return Err(text.to_owned());
    }
    let mut statement = Statement::default();
    let possible = mark_possible(&terms);
    for (at, term) in
        terms.iter().enumerate().filter(|(at, term)| term.is_name() && !is_narrowed(&terms, &possible, *at))
    {
        let named = state_term(term).ok_or(text)?;
        statement.merge(&if possible[at] { weaken_statement(&named) } else { named });
    }
    if statement == Statement::default() {
        return Err(text.to_owned());
    }
    Ok(Declared {
        statement,
        has_traces: terms.iter().any(Term::is_doubt),
        is_part: terms.iter().any(|term| matches!(term, Term::Part(..))),
    })
}

/// Returns None unless every word and sign is known.
fn split_entry(entry: &str) -> Option<Vec<Term>> {
    let (words, other) = entry.split_at(entry.to_ascii_lowercase().find(OTHER).unwrap_or(entry.len()));
    let mut terms = split_terms(words);
    if let Some(name) = other.get(OTHER.len()..).map(str::trim) {
        let tag = if is_id(name) { name.to_owned() } else { (!fold(name).is_empty()).then(|| make_id(name))? };
        terms.push(Term::OtherFood(tag));
    }
    (find_symbol(words).is_none() && !terms.iter().any(|term| matches!(term, Term::Unknown(_)))).then_some(terms)
}

/// Returns true for the whole allergen in "nuts (almonds)" and "wheat (gluten)". In "nuts, almonds", there may be other nuts.
fn is_narrowed(terms: &[Term], possible: &[bool], at: usize) -> bool {
    let Term::Allergen(tag) = terms[at] else { return false };
    matches!(&terms[at + 1..], [Term::Sign('(' | '[' | ':'), Term::Part(of, _), ..] if of == tag && possible[at + 2] == possible[at])
        || matches!(&terms[..at], [.., Term::Part(of, _), Term::Sign('(' | '[')] if of == tag && possible[at - 2] == possible[at])
}

fn state_term(term: &Term) -> Option<Statement> {
    let tags: Allergens = term.list_tags().into_iter().map(|tag| tag.parse().ok()).collect::<Option<_>>()?;
    let mut details = AllergenDetails::default();
    // "Shellfish" is wider than each of its allergens, so it is not a kind.
    if let (Term::Part(_, kind), 1) = (term, tags.len()) {
        details.contains.extend(tags.iter().map(|tag| (tag.clone(), BTreeSet::from([kind.clone()]))));
    }
    Some(Statement::new(tags, details, false))
}

/// Returns those of the 14 allergens that any word of a text names.
pub(crate) fn list_named_allergens(text: &str) -> Vec<String> {
    let terms: Vec<Term> = split_terms(text).into_iter().map(Term::open_compound).collect();
    terms
        .iter()
        .filter(|term| !matches!(term, Term::OtherFood(_)))
        .flat_map(Term::list_tags)
        .map(str::to_owned)
        .collect()
}

/// Returns true if a text has a word such as "may" or "traces".
pub(crate) fn names_traces(text: &str) -> bool {
    split_terms(text).iter().any(Term::is_doubt)
}

/// Returns true if all words only join names, or are among `others`.
pub(crate) fn has_only_fillers(text: &str, others: &str) -> bool {
    let is_other = |word: &String| is_one_of(word, others) || word.bytes().all(|byte| byte.is_ascii_digit());
    split_terms(&fold(text))
        .iter()
        .all(|term| term.is_joining() || matches!(term, Term::Unknown(word) if is_other(word)))
}
