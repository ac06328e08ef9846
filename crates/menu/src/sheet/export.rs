//! Lays a menu out as one table: the dishes, then the shared sizes and toppings, then the values that single dishes have for them.

use std::collections::BTreeMap;

use serde_json::Value;

use brigade_api::menu::{Fields, MenuDocument, SheetFormat};

use super::columns::{Kind, PLAIN};
use super::grid::clean_cell;
use super::writing::{Cell, write_csv, write_money, write_workbook};
use crate::Menu;
use crate::document::{Shared, merge_choice};
use crate::statements::{pack_menu, read_statement};
use crate::values::{NONE, Names, UNKNOWN, format_allergens, is_none, is_one_of, read_title, split_list};

/// Maximum number of columns with the prices of a size. The prices of further sizes get rows of their own.
const PRICE_COLUMNS_MAX: usize = 12;
const FIRST_HEADINGS: [&str; 6] = ["Name", "Kind", "Category", "Price", "Currency", "For dish"];

struct Export<'a> {
    document: &'a MenuDocument,
    currency: &'a str,
    /// The name by which the lists of dishes refer to each size and to each topping.
    names: [BTreeMap<&'a String, String>; 2],
    dishes: Names,
    /// The sizes whose price depends on the dish.
    priced: Vec<&'a String>,
}

/// Returns the menu as a file that imports again without a difference.
pub fn export_menu(menu: &Menu, format: SheetFormat) -> Vec<u8> {
    let view = pack_menu(menu);
    let (document, currency) = (&view.menu, view.currency.as_deref().unwrap_or_default());
    let is_priced = |id: &&String| document.dishes.values().any(|dish| find_own_price(dish, id).is_some());
    let priced = document.sizes.keys().filter(is_priced).take(PRICE_COLUMNS_MAX).collect();
    let names = Shared::ALL.map(|kind| name_choices(kind.of(document)));
    let rows = Export { document, currency, names, dishes: Names::of(&document.dishes), priced }.list_rows();
    match format {
        SheetFormat::Csv => write_csv(&rows),
        SheetFormat::Xlsx => write_workbook(&rows),
    }
}

/// Returns the title of each choice, or its ID if the title would not lead back to it.
fn name_choices(choices: &BTreeMap<String, Fields>) -> BTreeMap<&String, String> {
    let names = Names::of(choices);
    let name = |id: &String, title: &str| {
        let is_plain = clean_cell(title) == title
            && split_list(title) == [title]
            && !is_none(title)
            && !is_one_of(title, "all|alle");
        let is_unique = names.find(title) == Ok(Some(id)) && names.list_titled(title).len() == 1;
        if is_plain && is_unique { title.to_owned() } else { names.write_id(id) }
    };
    choices.iter().map(|(id, choice)| (id, name(id, read_title(id, choice)))).collect()
}

/// Returns the price of a dish in a size, if the dish has its own surcharge for it.
fn find_own_price(dish: &Fields, size: &str) -> Option<i64> {
    let surcharge = dish.get("sizes")?.get(size)?.get("surcharge")?.as_i64().filter(|surcharge| *surcharge != 0)?;
    Some(dish.get("price")?["amount"].as_i64()? + surcharge)
}

fn read_text(entry: &Fields, field: &str) -> Cell {
    Cell::Text(clean_cell(entry.get(field).and_then(Value::as_str).unwrap_or_default()).replace('\n', " "))
}

fn read_allergens(entry: &Fields) -> Cell {
    Cell::Text(format_allergens(&read_statement(entry)))
}

impl Export<'_> {
    fn list_rows(&self) -> Vec<Vec<Cell>> {
        let prices = self.priced.iter().map(|id| format!("Price: {}", self.names[0][id]));
        let others = ["Sizes", "Toppings", "Allergens"]
            .into_iter()
            .chain(PLAIN.iter().map(|plain| plain.heading))
            .chain(["ID"])
            .map(str::to_owned);
        let mut rows =
            vec![FIRST_HEADINGS.map(str::to_owned).into_iter().chain(prices).chain(others).map(Cell::Text).collect()];
        let mut dishes = Vec::from_iter(&self.document.dishes);
        dishes.sort_by_key(|(id, dish)| {
            (dish.contains_key("kind"), dish.get("category").and_then(Value::as_str), read_title(id, dish))
        });
        rows.extend(dishes.iter().map(|(id, dish)| self.describe_dish(id, dish)));
        for kind in Shared::ALL {
            rows.extend(kind.of(self.document).iter().map(|(id, choice)| self.describe_choice(kind, id, choice, None)));
        }
        for ((dish_id, dish), kind) in dishes.iter().flat_map(|dish| Shared::ALL.map(|kind| (dish, kind))) {
            for (id, own) in kind.list_in(dish) {
                let has_column =
                    kind == Shared::Sizes && self.priced.contains(&id) && find_own_price(dish, id).is_some();
                let own: Fields =
                    own.clone().into_iter().filter(|(field, _)| !has_column || field != "surcharge").collect();
                rows.extend((!own.is_empty()).then(|| self.describe_choice(kind, id, &own, Some((dish_id, dish)))));
            }
        }
        rows
    }

    fn find_currency<'a>(&'a self, dish: Option<&'a Fields>) -> &'a str {
        dish.and_then(|dish| dish.get("price")?["currency"].as_str()).unwrap_or(self.currency)
    }

    fn describe_dish(&self, id: &str, dish: &Fields) -> Vec<Cell> {
        let (kind, currency) =
            (if dish.contains_key("kind") { "side" } else { "pizza" }, self.find_currency(Some(dish)));
        let price = dish.get("price").and_then(|price| price["amount"].as_i64());
        let mut row =
            vec![read_text(dish, "title"), kind.into(), read_text(dish, "category"), write_money(price, currency)];
        row.extend([price.map_or("", |_| currency).into(), "".into()]);
        row.extend(self.priced.iter().map(|size| write_money(find_own_price(dish, size), currency)));
        let list = |kind: Shared| {
            kind.list_in(dish).map(|(id, _)| self.names[kind as usize][id].as_str()).collect::<Vec<_>>().join(", ")
        };
        row.extend(Shared::ALL.map(list).map(Cell::Text));
        row.push(read_allergens(dish));
        row.extend(PLAIN.iter().map(|plain| Cell::Text(plain.format(dish))));
        row.push(id.into());
        row
    }

    /// Returns the row for a shared choice, or for the `fields` in which one dish differs from it.
    fn describe_choice(&self, kind: Shared, id: &str, fields: &Fields, dish: Option<(&String, &Fields)>) -> Vec<Cell> {
        let (filled, currency) = (merge_choice(None, fields), self.find_currency(dish.map(|(_, dish)| dish)));
        // An empty cell would stand for the shared value.
        let or_word = |field: &str, cell: Cell| {
            let word = if field == "allergens" { UNKNOWN } else { NONE };
            if dish.is_some() && fields.contains_key(field) && cell.is_empty() { word.into() } else { cell }
        };
        let surcharge = filled.get("surcharge").and_then(Value::as_i64);
        let mut row =
            vec![read_text(&filled, "title"), if kind == Shared::Sizes { "size" } else { "topping" }.into(), "".into()];
        row.extend([or_word("surcharge", write_money(surcharge, currency)), surcharge.map_or("", |_| currency).into()]);
        row.push(dish.map(|(id, _)| self.dishes.write_id(id)).unwrap_or_default().as_str().into());
        row.extend((0..self.priced.len() + 2).map(|_| "".into()));
        row.push(if kind == Shared::Options { or_word("allergens", read_allergens(&filled)) } else { "".into() });
        let describe = |plain: &super::columns::Plain| {
            plain.applies_to(Kind::Choice(kind)).then(|| or_word(plain.field, Cell::Text(plain.format(&filled))))
        };
        row.extend(PLAIN.iter().map(|plain| describe(plain).unwrap_or("".into())));
        row.push(id.into());
        row
    }
}
