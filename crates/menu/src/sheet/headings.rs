//! Recognises the headings of a menu's columns in English and German, and finds the row that has them.

use std::collections::BTreeMap;

use brigade_api::Message;
use brigade_kitchen::Millis;

use super::columns::{Column, Form, Kind, PLAIN, Plain};
use crate::document::Shared;
use crate::values::{ALLERGENS, find_unit_ms, fold, has_only_fillers, has_word, is_one_of, names_traces};
use crate::values::{parse_allergens, take_currency};

/// Number of filled rows among which the headings are expected. A title may precede them.
pub(super) const HEADER_ROWS_MAX: usize = 50;

const NAMED: [(Column, &str); 11] = [
    (Column::Kind, "kind|type|art|typ"),
    (
        Column::Name,
        "name|title|dish|item|product|menu item|item name|dish name|product name|pizza name|gericht|artikel|produkt|bezeichnung|speise",
    ),
    (Column::Id, "id|recipe|recipe id"),
    (Column::ForDish, "for dish|fur gericht"),
    (Column::Category, "category|categories|section|group|kategorien|kategorie|gruppe|warengruppe|rubrik"),
    (Column::Price, "surcharge|aufpreis|extra charge|verkaufspreis|grundpreis"),
    (Column::Currency, "currency|wahrung"),
    (Column::Size, "size|size name|variation|variation name|variant|variant name|grosse|groesse|variante"),
    (Column::Archived, "archived|archiviert"),
    (Column::Offers(Shared::Sizes), "sizes|grossen|groessen"),
    (Column::Offers(Shared::Options), "toppings|topping|options|extras|extra toppings|belage|belag|optionen"),
];

const PRICE_WORDS: &str = "price|prices|preis|preise";
/// Words that qualify a price without naming a size.
const FILLER_WORDS: &str = "in|base|unit|sale|selling|retail|menu|gross|incl|inc|vat|tax|brutto|inkl|mwst|vk";
const OTHER_PRICE_WORDS: &str = "cost|purchase|net|excl|old|previous|delivery|online|netto|ek|alter|alt";
const SIZE_WORDS: &str = "s|m|l|xs|xl|xxl|mini|small|medium|regular|large|family|party|jumbo|personal|kids|klein|mittel|normal|gross|familie|maxi";
/// Words that put a price in the currency's minor unit.
const MINOR_WORDS: &str = "cent|cents|ct|pence|rappen|minor";
/// A heading of a list of allergens has one of these words, and otherwise only fillers and `LIST_WORDS`.
const LIST_KEYWORDS: &str = "allergen|allergens|allergy|allergies|contain|contains|traces|allergene|allergie|allergien|enthalt|enthalten|\
                             spuren|allergeninfo|allergeninformation|allergeninformationen|allergenhinweis|allergenhinweise|\
                             allergenkennzeichnung|allergenliste";
const LIST_WORDS: &str = "information|info|list|declaration|advice|major|eu|additives|informationen|hinweis|hinweise|liste|\
                          kennzeichnung|zusatzstoffe";

/// The heading of a column.
#[derive(Clone, Debug)]
pub(super) struct Heading {
    pub text: String,
    /// None if the column is ignored.
    pub column: Option<Column>,
    pub unit_ms: Option<Millis>,
    pub currency: Option<&'static str>,
    /// True if the column's prices are in the minor unit, such as cents.
    pub is_minor: bool,
    /// True if a person has said what the column means.
    pub is_assigned: bool,
    /// True if the file has no heading for the column. `text` then has its letters.
    pub is_unheaded: bool,
}

/// The meanings that a person has given to columns, by their headings in lower case.
#[derive(Default)]
pub(super) struct Assignments(BTreeMap<String, String>);

/// A row that may hold the headings.
pub(super) struct Header {
    pub row: usize,
    /// Number of columns that it names.
    pub columns: usize,
    /// False if it may also be a title such as "Pizzas".
    pub is_certain: bool,
}

impl Assignments {
    /// The meaning of a column that is not read.
    const IGNORE: &str = "ignore";

    pub fn parse(json: &str) -> Result<Self, Message> {
        let all: BTreeMap<String, String> =
            serde_json::from_str(json).map_err(|_| Message::new("import.bad_columns"))?;
        let is_known =
            |meaning: &&String| is_one_of(meaning, Self::IGNORE) || Heading::recognise(meaning).column.is_some();
        match all.values().find(|meaning| !is_known(meaning)) {
            Some(meaning) => Err(Message::new("import.bad_meaning").with("text", format!("{meaning:.40}"))),
            None => {
                Ok(Self(all.into_iter().map(|(heading, meaning)| (heading.trim().to_lowercase(), meaning)).collect()))
            }
        }
    }

    pub fn list_headings(&self) -> impl Iterator<Item = &String> {
        self.0.keys()
    }
}

impl Heading {
    pub fn read(text: &str, assigned: &Assignments) -> Self {
        let own = Self::recognise(text);
        let Some(meaning) = assigned.0.get(&own.text.to_lowercase()) else { return own };
        let meant = Self::recognise(meaning);
        Self { text: own.text, is_assigned: true, currency: meant.currency.or(own.currency), ..meant }
    }

    fn recognise(text: &str) -> Self {
        let text = format!("{:.120}", text.trim().replace('\n', " "));
        let (rest, currency, is_minor) = take_units(&text);
        let words = fold(&rest);
        let named = NAMED
            .iter()
            .find(|(_, aliases)| aliases.split('|').any(|alias| alias == words))
            .map(|(column, _)| column.clone());
        let (plain, unit_ms) = find_plain(&words).unzip();
        let column = named.or(plain.map(Column::Plain)).or_else(|| find_allergens(&text));
        let exported = text.strip_prefix("Price: ").map(|size| Column::PriceOf(size.to_owned()));
        let (currency, is_minor) =
            if exported.is_some() { (take_currency(&text).1, false) } else { (currency, is_minor) };
        let column = exported.or(column).or_else(|| find_price(&rest));
        Self { column, text, unit_ms: unit_ms.flatten(), currency, is_minor, is_assigned: false, is_unheaded: false }
    }

    /// Returns the size that the heading was taken for, if no word in it is a usual size.
    pub fn find_doubtful_size(&self) -> Option<&str> {
        let Some(Column::PriceOf(size)) = &self.column else { return None };
        let is_plain = has_word(size, SIZE_WORDS) || size.contains(|c: char| c.is_ascii_digit());
        (!is_plain && !self.is_assigned && !self.text.starts_with("Price: ")).then_some(size)
    }
}

/// Returns a heading without its currency, the currency, and whether it names the minor unit. Exports write `price_eur` or `price_cents`.
fn take_units(text: &str) -> (String, Option<&'static str>, bool) {
    let (rest, currency) = take_currency(text);
    if !has_word(text, PRICE_WORDS) && !has_word(text, "surcharge|aufpreis") {
        return (rest, currency, false);
    }
    let words = || rest.split([' ', '_', '(', ')', '[', ']']);
    let find_code =
        |word: &str| take_currency(&word.to_ascii_uppercase()).1.filter(|code| code.eq_ignore_ascii_case(word));
    let kept: Vec<&str> = words().filter(|word| find_code(word).is_none() && !is_one_of(word, MINOR_WORDS)).collect();
    (kept.join(" "), currency.or_else(|| words().find_map(find_code)), has_word(text, MINOR_WORDS))
}

/// Recognises `Allergens`, `May contain`, `Milk` and `G Milch`.
fn find_allergens(text: &str) -> Option<Column> {
    let is_code = |word: &str| word.len() == 1 || (word.len() == 2 && word.parse::<u8>().is_ok());
    let uncoded = match (text.split_once([' ', ')']), text.strip_suffix(')').and_then(|text| text.rsplit_once('('))) {
        (_, Some((name, code))) if is_code(code) => name,
        (Some((code, name)), _) if is_code(code.trim_matches(['(', '.', ':'])) => name,
        _ => text,
    };
    // A column such as "Garlic" is more likely a topping than an allergen.
    let is_allergen =
        |tag: &String| ALLERGENS.iter().any(|(known, _)| known == tag) || fold(text).starts_with("other ");
    let mark =
        parse_allergens(uncoded.trim_end_matches('?')).ok().filter(|declared| declared.tags.iter().all(is_allergen));
    let is_list = has_word(text, LIST_KEYWORDS) && has_only_fillers(text, &format!("{LIST_KEYWORDS}|{LIST_WORDS}"));
    // "Allergens and traces" is a whole list.
    let has_traces = names_traces(text) && !has_word(text, "and|und");
    mark.map(Column::Mark).or(is_list.then_some(Column::Allergens { has_traces }))
}

/// Returns the column that folded words name, with the unit of a heading such as `Baking time (min)`.
fn find_plain(words: &str) -> Option<(&'static Plain, Option<Millis>)> {
    let is_named = |plain: &Plain, words: &str| {
        plain.aliases.split('|').any(|alias| alias == words) || is_one_of(plain.heading, words)
    };
    if let Some(plain) = PLAIN.iter().find(|plain| is_named(plain, words)) {
        return Some((plain, None));
    }
    let rest: Vec<&str> = words
        .split(' ')
        .filter(|word| find_unit_ms(word).is_none() && !["time", "in", "zeit"].contains(word))
        .collect();
    let plain =
        PLAIN.iter().find(|plain| matches!(plain.form, Form::Duration(_)) && is_named(plain, &rest.join(" ")))?;
    Some((plain, words.split(' ').find_map(find_unit_ms)))
}

/// Recognises `Price`, `Price large`, `Large` and `32 cm`. `text` has no currency.
fn find_price(text: &str) -> Option<Column> {
    let words = text.split([' ', '_', '(', ')', '[', ']', ':']).filter(|word| word.contains(char::is_alphanumeric));
    let is_price = has_word(text, PRICE_WORDS);
    // "gross" is a filler, but "groß" is a size.
    let is_filler =
        |word: &str| is_one_of(word, PRICE_WORDS) || (is_price && word.is_ascii() && is_one_of(word, FILLER_WORDS));
    let size = words.filter(|word| !is_filler(word)).collect::<Vec<_>>().join(" ");
    let is_measure = size.contains(|c: char| c.is_ascii_digit())
        && ["cm", "\"", "″", "”", "inch", "in", "l"].iter().any(|unit| size.ends_with(unit));
    match size.is_empty() {
        _ if has_word(text, OTHER_PRICE_WORDS) => None,
        true => is_price.then_some(Column::Price),
        false => (is_price || is_measure || (has_word(&size, SIZE_WORDS) && size.split(' ').count() <= 3))
            .then_some(Column::PriceOf(size)),
    }
}

/// Reads a row as headings. Returns None unless one of them is for the names. Also returns the kind that a heading such as `Drink` gives.
pub(super) fn read_headings<'a>(
    cells: impl Iterator<Item = &'a str>,
    assigned: &Assignments,
) -> Option<(Vec<Heading>, Option<Kind>)> {
    let mut headings: Vec<Heading> = cells.map(|text| Heading::read(text, assigned)).collect();
    if headings.iter().any(|heading| heading.column == Some(Column::Name)) {
        return Some((headings, None));
    }
    let is_word = |heading: &Heading| !heading.is_assigned && !heading.text.contains([' ', ',', ';', '|', '\t']);
    let names = headings.iter_mut().find(|heading| is_word(heading) && Kind::guess(&heading.text).is_some())?;
    names.column = Some(Column::Name);
    let kind = Kind::guess(&names.text);
    Some((headings, kind))
}

/// Returns the first row that names several columns, or else the first that names one.
pub(super) fn find_header<'a>(
    rows: impl Iterator<Item = (usize, Vec<&'a str>)>,
    assigned: &Assignments,
) -> Option<Header> {
    let (mut first, mut named_width) = (None, None);
    for (row, cells) in rows.take(HEADER_ROWS_MAX) {
        let Some((headings, kind)) = read_headings(cells.into_iter(), assigned) else { continue };
        let columns = headings.iter().filter(|heading| heading.column.is_some()).count();
        // Below the headings "Name, Notes", the row "Pizza, milk" is a dish.
        if columns > 1 && (kind.is_none() || named_width.is_none_or(|width| width < headings.len())) {
            return Some(Header { row, columns, is_certain: true });
        }
        if kind.is_none() && headings.len() > 1 && named_width.is_none() {
            (first, named_width) = (Some(Header { row, columns, is_certain: false }), Some(headings.len()));
        }
        first.get_or_insert(Header { row, columns, is_certain: false });
    }
    first
}
