//! The columns of a menu's spreadsheet, and the kinds of its rows.

use crate::document::Shared;
use crate::values::{Declared, fold, has_word, is_one_of};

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
    /// A list of allergens. With `has_traces`, it has only those that a dish may contain.
    Allergens {
        has_traces: bool,
    },
    /// A mark for these allergens.
    Mark(Declared),
    /// A mark for a row that is no longer sold.
    Archived,
    /// A row that says no here is not sold.
    Available,
    /// The sizes or toppings that a dish offers.
    Offers(Shared),
    Plain(&'static Plain),
}

/// A column that stands for one field.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Plain {
    pub heading: &'static str,
    pub aliases: &'static str,
    /// Path of the field, such as `gates.bake`.
    pub field: &'static str,
    pub form: Form,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Form {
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

pub(super) static PLAIN: [Plain; 17] = [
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

const SIDE_WORDS: &str = "side|sides|drink|drinks|beverage|beverages|soda|sodas|softdrinks|beer|beers|wine|wines|dessert|desserts|salad|salads|dip|dips|\
                          beilage|beilagen|getrank|getranke|getraenk|getraenke|bier|biere|wein|weine|salat|salate|nachtisch|nachspeisen";
/// Whole names of a category of toppings. As single words they say nothing: "extra large" is a size.
const TOPPING_NAMES: &str = "extra|extras|add ons|addons|extra zutaten|extrazutaten|extrabelag|extrabelage";

impl Kind {
    /// Returns true if a text says nothing besides a kind.
    pub(crate) fn is_named(text: &str) -> bool {
        is_one_of(text, TOPPING_NAMES)
            || text.split(' ').all(|word| {
                word.chars().all(char::is_alphabetic) && !fold(word).contains(' ') && Self::guess(word).is_some()
            })
    }

    /// Returns the kind that a word such as `drinks` suggests.
    pub(crate) fn guess(text: &str) -> Option<Self> {
        if is_one_of(text, TOPPING_NAMES) {
            return Some(Self::Choice(Shared::Options));
        }
        let kinds = [
            (Self::Choice(Shared::Options), "topping|toppings|option|options|belag|belage|belaege"),
            (Self::Choice(Shared::Sizes), "size|sizes|grosse|grossen|groesse|groessen"),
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

impl Column {
    /// Returns true for a list of allergens, and for a mark. A table may have any number of both.
    pub(crate) fn is_about_allergens(&self) -> bool {
        matches!(self, Self::Allergens { .. } | Self::Mark(_))
    }

    pub(crate) fn is_price(&self) -> bool {
        matches!(self, Self::Price | Self::PriceOf(_))
    }
}
