//! Imports the rows for pizzas and sides. A dish has one row, or one row for each of its sizes.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde_json::{Value, json};

use brigade_api::Message;
use brigade_api::menu::Fields;

use super::columns::{Column, Kind};
use super::confirmation::Subject;
use super::grid::clean_cell;
use super::import::{Checked, Import, read_id};
use super::records::Record;
use crate::DISHES_MAX;
use crate::document::Shared;
use crate::values::{Ambiguity, has_word, is_none, is_one_of, read_title};

/// A size of a dish: its ID, its price, and the column that has the price.
type SizePrice = (String, Option<i64>, Column);

impl Import {
    /// Returns the rows of each dish, with its ID. Rows that name a dish exactly claim it before those that only resemble it.
    pub(super) fn group_dishes<'r>(&mut self, records: &[&'r Record]) -> Vec<(String, Vec<&'r Record>)> {
        let mut groups = BTreeMap::<(Option<String>, String, String), Vec<&Record>>::new();
        for record in records {
            self.attempt(|_| {
                let by_name = || {
                    (
                        None,
                        record.read_text(&Column::Name).to_lowercase(),
                        read_category(record).unwrap_or_default().to_lowercase(),
                    )
                };
                groups
                    .entry(read_id(record)?.map_or_else(by_name, |id| (Some(id), String::new(), String::new())))
                    .or_default()
                    .push(record);
                Ok(())
            });
        }
        let mut claimed: BTreeSet<String> = groups.keys().filter_map(|(id, ..)| id.clone()).collect();
        let mut dishes: Vec<(Option<String>, Vec<&Record>)> =
            groups.into_iter().take(DISHES_MAX + 1).map(|((id, ..), rows)| (id, rows)).collect();
        dishes.sort_by_key(|(_, rows)| rows[0].row);
        self.attempt(|_| refuse_namesakes(&dishes));
        for needs_category in [true, false] {
            for (id, rows) in dishes.iter_mut().filter(|(id, _)| id.is_none()) {
                let mut matches = self.list_matches(rows[0], needs_category);
                matches.retain(|id| !claimed.contains(id));
                if let [one, other, ..] = &matches[..] {
                    let ambiguity =
                        Ambiguity { name: rows[0].read_text(&Column::Name), ids: [one.clone(), other.clone()] };
                    self.note(rows[0], &Column::Name, Err(ambiguity.into()));
                }
                *id = matches.into_iter().next();
                claimed.extend(id.clone());
            }
        }
        dishes
            .iter()
            .filter_map(|(id, rows)| id.as_ref().zip(rows.first()))
            .for_each(|(id, row)| self.dishes.add(id, &row.read_text(&Column::Name)));
        let name_dish = |(id, rows): (Option<String>, Vec<&'r Record>)| {
            let name = rows[0].read_text(&Column::Name);
            let id = id.unwrap_or_else(|| self.dishes.make_free_id(&name));
            self.dishes.add(&id, &name);
            (id, rows)
        };
        dishes.into_iter().map(name_dish).collect()
    }

    /// Returns the present dishes that have a row's name, and either its category or its kind.
    fn list_matches(&self, record: &Record, needs_category: bool) -> Vec<String> {
        let (name, present) = (record.read_text(&Column::Name), &self.before.menu.dishes);
        let has_category =
            |id: &&String| present[*id].get("category").and_then(Value::as_str) == read_category(record).as_deref();
        // The salad Caprese is not the pizza Caprese in a new category.
        let guess = record.guess_kind().map(|(kind, _)| kind).filter(|_| record.read_text(&Column::Kind).is_empty());
        let has_kind = |id: &String| {
            let (dish, category) = (&present[id], present[id].get("category").and_then(Value::as_str));
            let kind = if dish.contains_key("kind") { Kind::Side } else { Kind::Pizza };
            guess.is_none_or(|guess| guess == kind || category.is_some_and(|own| Kind::guess(own) == Some(guess)))
                || read_category(record).is_none()
        };
        let fits = |id: &&String| if needs_category { has_category(id) } else { has_kind(id) };
        self.dishes.list_titled(&name).iter().filter(fits).cloned().collect()
    }

    pub(super) fn read_dish(&mut self, id: &str, rows: &[&Record]) -> Checked {
        let (first, before) = (rows[0], self.before.menu.dishes.get(id).cloned());
        self.rows.insert(id.to_owned(), first.clone());
        let mut sizes = BTreeSet::new();
        if let Some(twice) = rows.iter().find(|row| !sizes.insert(row.read_text(&Column::Size).to_lowercase())) {
            let message =
                Message::new("import.dish_twice").with("name", format!("{:.100}", twice.read_text(&Column::Name)));
            return Err(twice.blame(&Column::Name, message.with("row", first.row)).into());
        }
        let (kind, is_new) = (find_dish_kind(first, before.as_ref())?, before.is_none());
        let mut dish = self.start_dish(before, kind);
        self.apply_allergens(rows, kind, &mut dish);
        self.apply_cells(first, kind, &mut dish);
        if is_new {
            self.explain_kind(first, kind);
        }
        if is_new && kind == Kind::Pizza && find_bake(first).is_none_or(str::is_empty) {
            self.untimed.push(read_title(id, &dish).to_owned());
        }
        if let Some(category) = read_category(first)
            .filter(|new| dish.get("category").and_then(Value::as_str).map(clean_cell).as_ref() != Some(new))
        {
            dish.remove("category");
            dish.extend((!category.is_empty()).then(|| ("category".to_owned(), category.into())));
        }
        for shared in Shared::ALL {
            let result = self.apply_offers(first, shared, &mut dish, is_new);
            self.note(first, &Column::Offers(shared), result);
        }
        self.apply_prices(rows, &mut dish)?;
        rows[1..].iter().try_for_each(|row| self.apply_size_row(first, row, &mut dish))?;
        self.subjects.push(Subject::Dish(id.to_owned()));
        self.after.dishes.insert(id.to_owned(), dish);
        Ok(())
    }

    /// Returns the dish as it was, with the fields that its kind needs.
    fn start_dish(&self, before: Option<Fields>, kind: Kind) -> Fields {
        let mut dish = before.unwrap_or_default();
        if kind == Kind::Side && !dish.contains_key("kind") {
            dish.retain(|name, _| !self.before.defaults.contains_key(name));
            dish.insert("kind".to_owned(), "side".into());
        } else if kind == Kind::Pizza && (dish.remove("kind").is_some() || dish.is_empty()) {
            dish.extend(self.before.defaults.clone());
        }
        dish
    }

    /// Sets the price of a dish. A size that has its own price gets the difference as its surcharge.
    fn apply_prices(&mut self, rows: &[&Record], dish: &mut Fields) -> Checked {
        let (first, (mut base, mut sizes)) = (rows[0], self.read_prices(rows, dish)?);
        let is_table = |column: &Column| matches!(column, Column::PriceOf(_) | Column::Size);
        let lists_sizes = first.find_cell(&Column::Offers(Shared::Sizes)).is_none()
            && first.list_cells().any(|(column, ..)| is_table(column));
        if !first.list_cells().any(|(column, ..)| column.is_price()) {
            base = dish.get("price").and_then(|price| price["amount"].as_i64());
        }
        // A drink in a table of pizzas has its one price under any of their sizes.
        if let [(id, amount, Column::PriceOf(_))] = &sizes[..]
            && lists_sizes
            && base.is_none()
            && dish.contains_key("kind")
            && dish.get("sizes").is_none_or(|sizes| sizes.get(id).is_none())
        {
            (base, sizes) = (*amount, Vec::new());
        }
        let base = base.or_else(|| sizes.iter().filter_map(|(_, amount, ..)| *amount).min());
        let mut offers = dish.remove("sizes").and_then(|offers| offers.as_object().cloned()).unwrap_or_default();
        offers.retain(|id, _| !lists_sizes || sizes.iter().any(|(listed, ..)| listed == id));
        for (id, amount, ..) in &sizes {
            let own = offers.entry(id).or_insert(json!({}));
            let shared = self.after.sizes.get(id).and_then(|size| size.get("surcharge"));
            let is_free = own.get("surcharge").or(shared).is_none_or(Value::is_null);
            if let Some(surcharge) =
                amount.zip(base).map(|(amount, base)| amount - base).filter(|surcharge| *surcharge != 0 || !is_free)
            {
                own["surcharge"] = surcharge.into();
            }
        }
        dish.extend((!offers.is_empty()).then(|| ("sizes".to_owned(), offers.into())));
        let currency = base
            .map(|_| self.find_currency(first, dish))
            .transpose()
            .map_err(|message| first.blame(&Column::Price, message))?;
        dish.remove("price");
        dish.extend(base.map(|amount| ("price".to_owned(), json!({ "amount": amount, "currency": currency }))));
        Ok(())
    }

    /// Returns the price without a size, and the sizes that the rows name.
    fn read_prices(&mut self, rows: &[&Record], dish: &Fields) -> Checked<(Option<i64>, Vec<SizePrice>)> {
        let (mut base, mut sizes) = (None, Vec::new());
        for row in rows {
            let size =
                if rows.len() == 1 && is_only_variation(row) { String::new() } else { row.read_text(&Column::Size) };
            let mut cells = vec![(size, Column::Price)];
            for (column, ..) in row.list_cells().filter(|(.., text)| !text.is_empty() && !is_none(text)) {
                cells.extend(if let Column::PriceOf(size) = column {
                    Some((size.clone(), column.clone()))
                } else {
                    None
                });
            }
            // A dish that has a price for each size needs none of its own.
            if cells.len() > 1 && row.find_cell(&Column::Price).is_some_and(is_none) {
                cells.retain(|(size, column)| *column != Column::Price || !size.is_empty());
            }
            for (size, column) in cells {
                let blame = |message| row.blame(&column, message);
                let amount = self.read_money(row, &column, dish).map_err(blame)?;
                if amount.is_some_and(i64::is_negative) {
                    return Err(blame(Message::new("import.negative_price")).into());
                }
                match size.is_empty() || is_none(&size) {
                    true => base = base.or(amount),
                    false => sizes.push((self.find_size(&size).map_err(blame)?, amount, column.clone())),
                }
            }
        }
        Ok((base, sizes))
    }

    /// Gives a size the times and amounts in which its row differs from the dish's first row.
    fn apply_size_row(&mut self, first: &Record, row: &Record, dish: &mut Fields) -> Checked {
        let (kind, size) = (
            Kind::Choice(Shared::Sizes),
            self.choices[Shared::Sizes as usize].find(&row.read_text(&Column::Size)).ok().flatten().cloned(),
        );
        for (column, heading, text) in
            row.list_cells().filter(|(column, _, text)| !text.is_empty() && first.find_cell(column) != Some(text))
        {
            let own = size.as_ref().and_then(|size| dish.get_mut("sizes")?.get_mut(size)?.as_object_mut());
            match (column, own) {
                (Column::Plain(plain), Some(own)) if plain.applies_to(kind) => {
                    plain.apply(own, kind, heading, text).map_err(|message| row.blame(column, message))?;
                }
                (Column::Plain(_) | Column::Offers(_), _) if !is_none(text) => {
                    return Err(row.blame(column, Message::new("import.differs_by_size")).into());
                }
                _ => {}
            }
        }
        Ok(())
    }
}

/// Refuses a row without a category that repeats a dish of another table. It is probably from a separate table of allergens, and would
/// become a second dish.
fn refuse_namesakes(dishes: &[(Option<String>, Vec<&Record>)]) -> Checked {
    let mut seen = BTreeMap::<String, &Record>::new();
    for row in dishes.iter().filter(|(id, _)| id.is_none()).map(|(_, rows)| rows[0]) {
        let name = row.read_text(&Column::Name);
        let Some(other) = seen.insert(name.to_lowercase(), row) else { continue };
        if [row, other].iter().any(|record| read_category(record).is_none()) && !Arc::ptr_eq(&row.table, &other.table) {
            let message = Message::new("import.dish_twice").with("name", format!("{name:.100}")).with("row", other.row);
            return Err(row.blame(&Column::Name, message).into());
        }
    }
    Ok(())
}

/// Square calls the variation of an item that has only one "Regular".
fn is_only_variation(record: &Record) -> bool {
    record
        .find_shown(&Column::Size)
        .is_some_and(|(size, heading)| is_one_of(&size.text, "regular") && has_word(&heading.text, "variation"))
}

/// Returns a row's category, or None if the file does not say. A column `Type` may hold categories too.
fn read_category(record: &Record) -> Option<String> {
    let own = record.find_cell(&Column::Category).map(|_| record.read_text(&Column::Category));
    let kind = Some(record.read_text(&Column::Kind))
        .filter(|kind| !kind.is_empty() && !["pizza", "side"].contains(&kind.to_lowercase().as_str()));
    let section = Some(record.section.clone()).filter(|section| !section.is_empty());
    own.clone().filter(|own| !own.is_empty()).or(section).or(own).or(kind)
}

fn find_bake(record: &Record) -> Option<&str> {
    record
        .list_cells()
        .find(|(column, ..)| matches!(column, Column::Plain(plain) if plain.field == "bake_ms"))
        .map(|(.., text)| text)
}

/// Decides between a pizza and a side. A new dish that lacks a baking time while others have one may be a drink, so its row must say.
fn find_dish_kind(record: &Record, before: Option<&Fields>) -> Checked<Kind> {
    let present = before.map(|dish| if dish.contains_key("kind") { Kind::Side } else { Kind::Pizza });
    let bakes = find_bake(record).map(|text| !text.is_empty() && !is_none(text) && text != "0");
    let guessed = bakes.filter(|bakes| *bakes).map(|_| Kind::Pizza).or_else(|| Some(record.guess_kind()?.0));
    match Kind::guess(&record.read_text(&Column::Kind)).or(present).or(guessed) {
        Some(Kind::Side) => Ok(Kind::Side),
        None if bakes == Some(false) => Err(record.blame(&Column::Kind, Message::new("import.no_kind")).into()),
        Some(Kind::Pizza | Kind::Choice(_)) | None => Ok(Kind::Pizza),
    }
}
