//! The columns of a menu's spreadsheet, and the headings by which they are recognised in English and German.

use brigade_kitchen::Millis;

use crate::document::Shared;
use crate::values::{find_allergen, find_unit_ms, fold, has_word, is_one_of, take_currency};

/// Number of filled rows among which the headings are expected. A title may precede them.
pub(super) const HEADER_ROWS_MAX: usize = 50;

/// The subject of a row.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    Pizza,
    Side,
    Choice(Shared),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Column {
    Kind,
    Name,
    Id,
    /// The one dish to which a row for a size or a topping applies.
    ForDish,
    Category,
    Price,
    Currency,
    /// The size that a row prices, if a dish has a row for each size.
    Size,
    /// The price of the dish in the size with this name.
    PriceOf(String),
    /// A mark for the allergen with this tag.
    Allergen(&'static str),
    /// The sizes or toppings that a dish offers.
    Offers(Shared),
    Plain(&'static Plain),
}

/// A column that stands for one field.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Plain {
    pub heading: &'static str,
    aliases: &'static str,
    /// Path of the field, such as `gates.bake`.
    pub field: &'static str,
    pub form: Form,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Form {
    Allergens,
    Amounts,
    /// A number without a unit means minutes, up to this many.
    Duration(u32),
    Text,
    Gate,
    Celsius,
    Percent,
    Portions,
    Json,
}

const fn plain(heading: &'static str, aliases: &'static str, field: &'static str, form: Form) -> Plain {
    Plain { heading, aliases, field, form }
}

pub(super) static PLAIN: [Plain; 18] = [
    plain("Allergens", "allergen|allergies|allergy|contains|allergene", "allergens", Form::Allergens),
    plain("Ingredients", "uses|zutaten", "uses", Form::Amounts),
    plain("Bake", "baking|oven|cook|cooking|backen|backzeit", "bake_ms", Form::Duration(20)),
    plain("Prepare", "prep|preparation|vorbereiten|vorbereitung|belegen|zubereitung", "prep_ms", Form::Duration(5)),
    plain("Pack", "finish|packing|verpacken", "finish_ms", Form::Duration(5)),
    plain("Load", "transfer|einschieben", "transfer_ms", Form::Duration(0)),
    plain("Burns after", "window|verbrennt nach", "window_ms", Form::Duration(5)),
    plain("Dough keeps", "stale|teig halt", "stale_ms", Form::Duration(240)),
    plain("Holding limit", "holding|keeps|warmhaltezeit|haltezeit", "holding_ms", Form::Duration(240)),
    plain("Oven program", "program|programme|oven programme|programm|ofenprogramm", "oven_program", Form::Text),
    plain("Camera after preparing", "kamera nach dem belegen", "gates.prep", Form::Gate),
    plain("Camera after baking", "camera|kamera|kamera nach dem backen", "gates.bake", Form::Gate),
    plain("Camera after packing", "kamera nach dem verpacken", "gates.finish", Form::Gate),
    plain("Lowest °C", "min degc|min temperature|mindesttemperatur", "bake_temp_c.min", Form::Celsius),
    plain("Highest °C", "max degc|max temperature|hochsttemperatur", "bake_temp_c.max", Form::Celsius),
    plain("Ingredients in %", "uses pct|scale|zutaten in", "uses_pct", Form::Percent),
    plain("Most portions", "max portions|quantity max|hochstens portionen", "quantity_max", Form::Portions),
    plain("Parameters", "params|parameter", "params", Form::Json),
];

const NAMED: [(Column, &str); 10] = [
    (Column::Kind, "kind|type|art|typ"),
    (
        Column::Name,
        "name|title|dish|item|product|menu item|item name|dish name|product name|pizza name|gericht|artikel|produkt|bezeichnung|speise",
    ),
    (Column::Id, "id|recipe|recipe id"),
    (Column::ForDish, "for dish|fur gericht"),
    (Column::Category, "category|section|group|kategorie|gruppe|warengruppe|rubrik"),
    (Column::Price, "surcharge|aufpreis|extra charge|verkaufspreis|grundpreis"),
    (Column::Currency, "currency|wahrung"),
    (Column::Size, "size|variation|variant|grosse|variante"),
    (Column::Offers(Shared::Sizes), "sizes|grossen"),
    (Column::Offers(Shared::Options), "toppings|topping|options|extras|extra toppings|belage|belag|optionen"),
];

const PRICE_WORDS: &str = "price|prices|preis|preise";
/// Words that qualify a price without naming a size.
const FILLER_WORDS: &str = "in|base|unit|sale|selling|retail|menu|gross|incl|inc|vat|tax|brutto|inkl|mwst|vk";
const OTHER_PRICE_WORDS: &str = "cost|purchase|net|excl|old|previous|delivery|netto|ek|alter|alt";
const SIZE_WORDS: &str = "s|m|l|xs|xl|xxl|mini|small|medium|regular|large|family|party|jumbo|personal|kids|klein|mittel|normal|gross|familie|maxi";
const SIDE_WORDS: &str = "side|sides|drink|drinks|beverage|beverages|soda|sodas|softdrinks|beer|beers|wine|wines|dessert|desserts|salad|salads|dip|dips|\
                          beilage|beilagen|getrank|getranke|bier|wein|weine|salat|salate|nachtisch|nachspeisen";

impl Kind {
    /// Returns the kind that a word such as `drinks` suggests.
    pub fn guess(text: &str) -> Option<Self> {
        let kinds = [
            (Self::Choice(Shared::Options), "topping|toppings|option|options|belag|belage"),
            (Self::Choice(Shared::Sizes), "size|sizes|grosse|grossen"),
            (Self::Pizza, "pizza|pizzas|pizzen|pizze"),
            (Self::Side, SIDE_WORDS),
        ];
        // A "dessert pizza" is a pizza, and "pizza toppings" are toppings. "Pizzas and drinks" says nothing.
        let found: Vec<Self> =
            kinds.into_iter().filter(|(_, words)| has_word(text, words)).map(|(kind, _)| kind).collect();
        let is_mixed = found.len() > 1 && (text.contains(['&', '+', ',']) || has_word(text, "and|und"));
        found.first().copied().filter(|_| !is_mixed)
    }
}

/// The heading of a column.
#[derive(Clone, Debug)]
pub(super) struct Heading {
    pub text: String,
    /// None if the column is ignored.
    pub column: Option<Column>,
    pub unit_ms: Option<Millis>,
    pub currency: Option<&'static str>,
}

impl Heading {
    pub fn read(text: &str) -> Self {
        let text = format!("{:.120}", text.replace('\n', " "));
        let (rest, currency) = take_currency(&text);
        let words = fold(&rest);
        let named = NAMED
            .iter()
            .find(|(_, aliases)| aliases.split('|').any(|alias| alias == words))
            .map(|(column, _)| column.clone());
        let (plain, unit_ms) = find_plain(&words).unzip();
        let column = named.or(plain.map(Column::Plain)).or_else(|| find_allergen(&text).map(Column::Allergen));
        let exported = text.strip_prefix("Price: ").map(|size| Column::PriceOf(size.to_owned()));
        Self { column: exported.or(column).or_else(|| find_price(&rest)), text, unit_ms: unit_ms.flatten(), currency }
    }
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
pub(super) fn read_headings<'a>(cells: impl Iterator<Item = &'a str>) -> Option<(Vec<Heading>, Option<Kind>)> {
    let mut headings: Vec<Heading> = cells.map(Heading::read).collect();
    if headings.iter().any(|heading| heading.column == Some(Column::Name)) {
        return Some((headings, None));
    }
    let is_kind = |heading: &&mut Heading| !heading.text.contains(' ') && Kind::guess(&heading.text).is_some();
    let names = headings.iter_mut().find(is_kind)?;
    names.column = Some(Column::Name);
    let kind = Kind::guess(&names.text);
    Some((headings, kind))
}

/// Returns the number of columns that a row names, or 0 if it is not a row of headings.
pub(super) fn rate_header<'a>(cells: impl Iterator<Item = &'a str>) -> usize {
    read_headings(cells.map(str::trim))
        .map_or(0, |(headings, _)| headings.iter().filter(|heading| heading.column.is_some()).count())
}
