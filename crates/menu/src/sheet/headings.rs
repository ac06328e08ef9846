//! Recognises the headings of a menu's columns in English and German.

use std::collections::BTreeMap;

use brigade_api::Message;
use brigade_api::menu_reading::ReadingQuery;
use brigade_kitchen::Millis;

use super::columns::{Column, Form, PLAIN, Plain};
use super::tills::Role;
use crate::document::Shared;
use crate::values::{ALLERGENS, find_unit_ms, fold, has_only_fillers, has_word, is_one_of, names_traces};
use crate::values::{parse_allergens, take_currency};

const NAMED: [(Column, &str); 12] = [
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
    (Column::Available, "available|available for sale|verfugbar"),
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
    /// The column's content, if it is part of a till's export.
    pub role: Option<Role>,
}

/// A person's answers about the layout of a file.
pub(super) struct Assignments {
    /// The meanings of columns, by their headings in lower case.
    meanings: BTreeMap<String, String>,
    pub heading_row: Option<usize>,
    /// In lower case.
    pub location: Option<String>,
    pub is_free_from: bool,
}

impl Assignments {
    /// The meaning of a column that is not read.
    const IGNORE: &str = "ignore";

    pub(crate) fn parse(query: &ReadingQuery) -> Result<Self, Message> {
        let json = query.columns.as_deref().filter(|json| !json.is_empty()).unwrap_or("{}");
        let all: BTreeMap<String, String> =
            serde_json::from_str(json).map_err(|_| Message::new("import.bad_columns"))?;
        let is_known =
            |meaning: &&String| is_one_of(meaning, Self::IGNORE) || Heading::recognise(meaning).column.is_some();
        match all.values().find(|meaning| !is_known(meaning)) {
            Some(meaning) => Err(Message::new("import.bad_meaning").with("text", format!("{meaning:.40}"))),
            None => Ok(Self {
                meanings: all.into_iter().map(|(heading, meaning)| (heading.trim().to_lowercase(), meaning)).collect(),
                heading_row: query.heading_row.map(|row| row as usize),
                location: query
                    .location
                    .as_ref()
                    .map(|name| name.trim().to_lowercase())
                    .filter(|name| !name.is_empty()),
                is_free_from: query.free_from,
            }),
        }
    }

    pub(crate) fn list_headings(&self) -> impl Iterator<Item = &String> {
        self.meanings.keys()
    }

    /// Returns true if the names are in a column that goes by its letters, such as `(A)`.
    pub(crate) fn has_unheaded_names(&self) -> bool {
        self.meanings.iter().any(|(heading, meaning)| {
            heading.starts_with('(') && heading.len() <= 4 && Heading::recognise(meaning).column == Some(Column::Name)
        })
    }
}

impl Heading {
    pub(crate) fn read(text: &str, assigned: &Assignments) -> Self {
        let own = Self::recognise(text);
        let Some(meaning) = assigned.meanings.get(&own.text.to_lowercase()) else { return own };
        let meant = Self::recognise(meaning);
        Self { text: own.text, is_assigned: true, currency: meant.currency.or(own.currency), ..meant }
    }

    fn recognise(text: &str) -> Self {
        let text = format!("{:.120}", text.trim().replace('\n', " ")).trim_end().to_owned();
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
        Self {
            column,
            text,
            unit_ms: unit_ms.flatten(),
            currency,
            is_minor,
            is_assigned: false,
            is_unheaded: false,
            role: None,
        }
    }

    /// Returns the text without its currency, as in `Prezzo (€)`.
    pub(crate) fn strip_units(&self) -> String {
        take_currency(&self.text).0.replace("( )", "").replace("()", "").trim().to_owned()
    }

    /// Returns the size that the heading was taken for, if no word in it is a usual size.
    pub(crate) fn find_doubtful_size(&self) -> Option<&str> {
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
    let is_allergen = |tag: &str| ALLERGENS.iter().any(|(known, _)| *known == tag) || fold(text).starts_with("other ");
    let mut mark = parse_allergens(uncoded.trim_end_matches('?'))
        .ok()
        .filter(|declared| declared.statement.allergens.iter().all(|tag| is_allergen(tag.as_str())));
    // "Nuts (almonds, walnuts)" gives examples, and a mark below it does not say which applies.
    if let Some(details) = mark.as_mut().map(|named| &mut named.statement.details)
        && (uncoded.contains('(') || details.list_entries().any(|(_, kinds)| kinds.len() > 1))
    {
        details.contains.clear();
        details.may_contain.values_mut().for_each(|kinds| kinds.clear());
    }
    let is_list = has_word(text, LIST_KEYWORDS) && has_only_fillers(text, &format!("{LIST_KEYWORDS}|{LIST_WORDS}"));
    let has_traces = is_traces_heading(text);
    mark.map(Column::Mark).or(is_list.then_some(Column::Allergens { has_traces }))
}

/// Returns true for "May contain". "Allergens and traces" and "Contains / may contain" are whole lists.
pub(super) fn is_traces_heading(text: &str) -> bool {
    text.split(['/', '&', '+', ',']).all(names_traces)
        && !has_word(text, "and|und|incl|including|inkl|einschliesslich|with|mit|or|oder|sowie")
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
