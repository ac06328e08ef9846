//! Reads and writes a whole cell of allergens, such as `gluten, milk; unknown: celery`. An empty cell states nothing.

use serde_json::{Value, json};

use brigade_api::Message;
use brigade_types::allergens::{Law, Statement};
use brigade_types::dish::Allergens;

use super::allergens::{OTHER, SEPARATORS};
use super::terms::Term;
use super::{NONE, declares_none, fold, parse_allergens};

/// Precedes a list that still needs a person's confirmation.
const UNCONFIRMED: &str = "unconfirmed";
/// Precedes the allergens about which nothing is stated. On its own, it stands for all that the cell does not list.
pub(crate) const UNKNOWN: &str = "unknown";

/// The allergens that a cell covers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Scope {
    Empty,
    /// Those of the menu's law.
    Law,
    /// All but those that the cell calls unknown.
    Own,
}

/// Reads a cell with a list of allergens, such as `gluten (wheat); may contain nuts` or `none`. The list follows the law of the EU.
pub fn read_allergens(text: &str) -> Result<Statement, Message> {
    Ok(read_list(text, Law::Eu)?.0)
}

pub(crate) fn read_list(text: &str, law: Law) -> Result<(Statement, Scope), Message> {
    let is_unconfirmed = text.get(..UNCONFIRMED.len()).is_some_and(|start| start.eq_ignore_ascii_case(UNCONFIRMED));
    let text = if is_unconfirmed { text[UNCONFIRMED.len()..].trim_start_matches([':', ' ']) } else { text };
    let json: Value = text.parse().unwrap_or_default();
    let (mut statement, scope) = match (decode_statement(&json), serde_json::from_value(json)) {
        (Some(exact), _) => (exact, Scope::Own),
        // Earlier releases exported no unknown allergens.
        (None, Ok((tags, details))) => (Statement::new(tags, details, false).with_law(law), Scope::Law),
        (None, Err(_)) => read_words(text, law)?,
    };
    statement.is_unconfirmed |= is_unconfirmed;
    Ok((statement, scope))
}

fn read_words(text: &str, law: Law) -> Result<(Statement, Scope), Message> {
    let (list, unknown) = split_unknown(text);
    let listed = read_names(list)?;
    let named = unknown.map(read_names).transpose()?;
    let scope = if named.is_some() { Scope::Own } else { Scope::Empty };
    if list.is_empty() || unknown == Some("") {
        return Ok((listed.with_free_of(&Allergens::new()), scope));
    }
    let Some(named) = named else { return Ok((listed.with_law(law), Scope::Law)) };
    let [own, others] = [&listed, &named].map(|names| names.clone().with_law(Law::Eu).list_free());
    let mut statement = listed.with_free_of(&(&own & &others));
    // One part of an ordered dish may have traces while another is unknown.
    statement.unknown.extend(named.allergens.into_iter().filter(|tag| statement.details.may_contain.contains_key(tag)));
    Ok((statement, scope))
}

/// Returns the list, and the text after "unknown:".
fn split_unknown(text: &str) -> (&str, Option<&str>) {
    let lower = text.to_ascii_lowercase();
    let is_end = |c: char| c == '.' || SEPARATORS.contains(&c);
    let split = |(at, word): (usize, &str)| {
        let before = text[..at].trim_end_matches(' ');
        let after = text[at + word.len()..].trim_start();
        let names = after.strip_prefix(':').or(after.is_empty().then_some(after))?;
        (before.is_empty() || before.ends_with(is_end)).then(|| (before.trim_end_matches(is_end), Some(names.trim())))
    };
    [UNKNOWN, "unbekannt"]
        .into_iter()
        .flat_map(|word| lower.match_indices(word))
        .find_map(split)
        .unwrap_or((text, None))
}

fn read_names(text: &str) -> Result<Statement, Message> {
    let refuse = |part: String| {
        let key = if fold(&part).contains("ground nut") { "import.ground_nuts" } else { "import.bad_allergen" };
        Message::new(key).with("text", format!("{part:.60}"))
    };
    if text.is_empty() || declares_none(text) {
        return Ok(Statement::default());
    }
    Ok(parse_allergens(text).map_err(refuse)?.statement)
}

/// Writes a statement so that `read_allergens` reads exactly the same. One with a kind that Brigade does not know is written in JSON.
pub fn format_allergens(statement: &Statement) -> String {
    let is_plain = |tag: &str| matches!(Term::find(tag), Some(term @ (Term::Allergen(_) | Term::OtherFood(_))) if term.list_tags() == [tag]);
    let mut text =
        match statement.format_lists(|tag| if is_plain(tag) { tag.to_owned() } else { format!("{OTHER} {tag}") }) {
            _ if statement.allergens.is_empty() && statement.list_free().is_empty() => String::new(),
            _ if statement.allergens.is_empty() => NONE.to_owned(),
            (contained, possible) if possible.is_empty() => contained,
            (contained, possible) if contained.is_empty() => format!("may contain {possible}"),
            (contained, possible) => format!("{contained}; may contain {possible}"),
        };
    if !text.is_empty() && !statement.unknown.is_empty() {
        text = format!("{text}; {UNKNOWN}: {}", format_tags(&statement.unknown));
    }
    if statement.is_unconfirmed {
        text = format!("{UNCONFIRMED}: {text}").trim_end_matches([':', ' ']).to_owned();
    }
    if read_allergens(&text).is_ok_and(|read| read == *statement) {
        text
    } else {
        encode_statement(statement).to_string()
    }
}

pub(crate) fn format_tags(tags: &Allergens) -> String {
    Vec::from_iter(tags.iter().map(|tag| tag.as_str())).join(", ")
}

pub(crate) fn encode_statement(statement: &Statement) -> Value {
    json!([statement.list_tags(), statement.details, statement.unknown])
}

pub(crate) fn decode_statement(value: &Value) -> Option<Statement> {
    let (tags, details, unknown) = serde::Deserialize::deserialize(value).ok()?;
    let mut statement = Statement::new(tags, details, false);
    statement.unknown = unknown;
    Some(statement)
}
