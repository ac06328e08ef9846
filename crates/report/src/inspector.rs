//! Adds to the food-safety records what an inspector asks about a pizza, and writes them as a workbook.
//!
//! A record's line is sealed by its hash and can't gain a column, so these facts come from the pizza's order.

use jiff::tz::TimeZone;

use brigade_api::{Language, Message};
use brigade_kitchen::formula::unescape_cell;
use brigade_kitchen::item::Choice;
use brigade_kitchen::orders::food_safety::{COLUMNS, text};
use brigade_kitchen::{ArchivedOrder, Item, OrderId, Pizza};
use brigade_menu::xlsx::{self, Cell};

use crate::wording::{name_reason, to_local, translate};
use crate::{Error, Source};

/// The headings of the first sheet.
const HEADINGS: [&str; 14] = [
    "time",
    "number",
    "order",
    "dish",
    "toppings",
    "allergens",
    "result",
    "reason",
    "oven",
    "bake",
    "temperature",
    "after_bake",
    "incidents",
    "record",
];

/// The facts about a pizza that its record lacks.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct PizzaFacts {
    pub daily_number: Option<u32>,
    pub item: Item,
    /// The pizza, unless it was discarded.
    pub packed: Option<Pizza>,
}

/// Finds the facts for one record after another. The records of an order follow each other, so it reads each order once.
pub struct PizzaFinder<'a> {
    source: &'a dyn Source,
    last: Option<ArchivedOrder>,
}

impl<'a> PizzaFinder<'a> {
    pub fn new(source: &'a dyn Source) -> Self {
        Self { source, last: None }
    }

    /// Returns None for a cleaning, and for a pizza whose order has been deleted.
    pub fn find(&mut self, line: &str) -> Result<Option<PizzaFacts>, Error> {
        let record = Record::parse(line);
        let Ok(id) = record.get("order").parse::<OrderId>() else { return Ok(None) };
        if self.last.as_ref().is_none_or(|last| last.order.id != id) {
            self.last = self.source.read_any_order(&id)?;
        }
        let Some(ArchivedOrder { order, pizzas }) = &self.last else { return Ok(None) };
        let mut ids = order.pizzas.iter().chain(order.discarded.iter().map(|it| &it.pizza));
        let Some(pizza) = ids.find(|pizza| pizza.to_string() == record.get("pizza")) else { return Ok(None) };
        Ok(order.find_item(*pizza).map(|item| PizzaFacts {
            daily_number: Some(order.daily_number).filter(|number| *number > 0),
            item: Item { note: String::new(), ..item.clone() },
            packed: pizzas.iter().find(|packed| packed.id == *pizza).cloned(),
        }))
    }
}

struct Record(Vec<String>);

impl Record {
    fn parse(line: &str) -> Self {
        Self(text::fields(line).unwrap_or_default())
    }

    fn get(&self, name: &str) -> &str {
        COLUMNS.iter().zip(&self.0).find(|(column, _)| **column == name).map_or("", |(_, field)| unescape_cell(field))
    }
}

/// Returns a workbook with one sheet in plain words and local times, and one with the records' own columns.
pub fn write_inspector_workbook(
    source: &dyn Source,
    lines: &[String],
    zone: &TimeZone,
    language: Language,
) -> Result<Vec<u8>, Error> {
    let say = |key: &str| Message::new(key).with("zone", zone.iana_name().unwrap_or("UTC")).translate(language);
    let mut plain = vec![HEADINGS.map(|key| Cell::Text(say(&format!("sheet.column.{key}")))).to_vec()];
    let mut sealed = vec![COLUMNS.map(Cell::from).to_vec()];
    let mut finder = PizzaFinder::new(source);
    for line in lines {
        let record = Record::parse(line);
        plain.push(describe_record(source, &record, finder.find(line)?, zone, language).to_vec());
        sealed.push(record.0.into_iter().map(Cell::Text).collect());
    }
    let [first, second] = ["sheet.pizzas", "sheet.records"].map(say);
    Ok(xlsx::write_workbook([(first.as_str(), plain.as_slice()), (second.as_str(), sealed.as_slice())]))
}

fn describe_record(
    source: &dyn Source,
    record: &Record,
    facts: Option<PizzaFacts>,
    zone: &TimeZone,
    language: Language,
) -> [Cell; 14] {
    let say = |key: &str, otherwise: &str| Cell::Text(translate(key, language).unwrap_or_else(|| otherwise.to_owned()));
    let copy = |name| Cell::from(record.get(name));
    let tenths =
        |name| record.get(name).replace('.', "").parse().map_or_else(|_| copy(name), |number| Cell::Decimal(number, 1));
    let is_cleaning = record.get("ended") == "CLEANED";
    // A blank cell would read as "no allergens".
    let unknown = || if is_cleaning { "".into() } else { say("report.unknown", "") };
    let device = ["oven", "prep_device", "finish_device"].into_iter().find(|name| !record.get(name).is_empty());
    let (dish, toppings) = facts.as_ref().map(|facts| describe_item(source, &facts.item)).unzip();
    let allergens = facts.as_ref().map(|facts| match &facts.packed {
        Some(pizza) => Cell::Text(describe_allergens(pizza, language)),
        None => say("sheet.not_served", ""),
    });
    [
        to_local(record.get("ended_at"), zone).map_or_else(unknown, Cell::Time),
        facts.and_then(|facts| facts.daily_number).map_or_else(unknown, |number| Cell::Decimal(number.into(), 0)),
        copy("order"),
        dish.map_or_else(|| copy("recipe"), Cell::Text),
        toppings.map_or_else(unknown, Cell::Text),
        allergens.unwrap_or_else(unknown),
        say(&format!("sheet.ended.{}", record.get("ended")), record.get("ended")),
        if is_cleaning {
            device.map_or("".into(), copy)
        } else {
            Cell::Text(name_reason(record.get("reason"), language))
        },
        if is_cleaning { "".into() } else { copy("oven") },
        tenths("bake_s"),
        tenths("bake_temp_c"),
        tenths("out_of_oven_s"),
        copy("incidents"),
        record.get("seq").parse().map_or_else(|_| copy("seq"), |number| Cell::Decimal(number, 0)),
    ]
}

/// Returns the dish with its size, and its toppings, by their present names.
fn describe_item(source: &dyn Source, item: &Item) -> (String, String) {
    let dish = source.name_dish(&item.recipe);
    source.read_kitchen(|kitchen| {
        let recipe = kitchen.known_recipe(&item.recipe);
        let size =
            item.size.as_ref().map(|id| recipe.and_then(|it| it.sizes.get(id)).map_or(id.as_str(), |size| &size.title));
        let describe = |choice: &Choice| {
            let title =
                recipe.and_then(|it| it.options.get(&choice.id)).map_or(choice.id.as_str(), |option| &option.title);
            choice.describe(title)
        };
        let toppings: Vec<String> = item.options.iter().map(describe).collect();
        (size.map_or_else(|| dish.clone(), |size| format!("{dish}, {size}")), toppings.join(", "))
    })
}

fn describe_allergens(pizza: &Pizza, language: Language) -> String {
    let statement = pizza.state_allergens();
    let name = |tag: &str| translate(&format!("allergen.{tag}"), language).unwrap_or_else(|| tag.to_owned());
    let (contained, possible) = statement.format_lists(name);
    let say = |key: &str| Message::new(key).with("list", &possible).translate(language);
    let parts = [
        Some(contained).filter(|list| !list.is_empty()),
        (!possible.is_empty()).then(|| say("sheet.may_contain")),
        statement.is_unconfirmed.then(|| say("sheet.unconfirmed")),
    ];
    let parts: Vec<String> = parts.into_iter().flatten().collect();
    if parts.is_empty() { say("sheet.none_declared") } else { parts.join("; ") }
}
