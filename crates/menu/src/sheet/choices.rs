//! Imports the rows for sizes and toppings, and the lists with which a dish offers them.

use serde_json::{Value, json};

use brigade_api::Message;
use brigade_api::menu::Fields;

use super::columns::{Column, Kind};
use super::confirmation::Subject;
use super::import::{Checked, Import, read_id};
use super::records::Record;
use crate::DISHES_MAX;
use crate::document::{Shared, merge_choice};
use crate::values::{Names, find_similar, is_none, is_not_available, is_one_of, read_title, split_list};

/// Maximum number of sizes, and of toppings, in one recipe.
const OFFERS_MAX: usize = 48;

impl Import {
    /// Reads the definition of a size or a topping.
    pub(super) fn read_shared_choice(&mut self, record: &Record, kind: Shared) -> Checked {
        let (name, names) = (record.read_text(&Column::Name), &self.choices[kind as usize]);
        let id = match read_id(record)? {
            Some(id) => id,
            None => find_name(names, record, &Column::Name, &name)?.unwrap_or_else(|| names.make_free_id(&name)),
        };
        if self.listed[kind as usize].contains(&id) {
            return Err(record
                .blame(&Column::Name, Message::new("import.listed_twice").with("name", format!("{name:.100}")))
                .into());
        }
        let mut entry = kind.of(&self.after).get(&id).cloned().unwrap_or_default();
        if entry.is_empty() {
            self.explain_kind(record, Kind::Choice(kind));
        }
        self.apply_allergens(&[record], Kind::Choice(kind), &mut entry);
        self.apply_cells(record, Kind::Choice(kind), &mut entry);
        self.apply_surcharge(record, kind, &mut entry);
        self.choices[kind as usize].add(&id, read_title(&id, &entry));
        self.listed[kind as usize].push(id.clone());
        self.subjects.extend((kind == Shared::Options).then(|| Subject::Topping(id.clone())));
        kind.of_mut(&mut self.after).insert(id, entry);
        Ok(())
    }

    /// Reads a row that changes a size or a topping for one dish. Its empty cells stand for the shared values.
    pub(super) fn read_own_choice(&mut self, record: &Record, kind: Shared) -> Checked {
        let name = match read_id(record)? {
            Some(id) => self.choices[kind as usize].write_id(&id),
            None => record.read_text(&Column::Name),
        };
        let dish = record.read_text(&Column::ForDish);
        let refuse = |column, key, name: &str| {
            Box::new(record.blame(column, Message::new(key).with("name", format!("{name:.100}"))))
        };
        let id = find_name(&self.choices[kind as usize], record, &Column::Name, &name)?
            .ok_or_else(|| refuse(&Column::Name, "import.unknown_choice", &name))?;
        let found =
            find_name(&self.dishes, record, &Column::ForDish, &dish)?.filter(|id| self.after.dishes.contains_key(id));
        let dish = found.ok_or_else(|| refuse(&Column::ForDish, "import.unknown_dish", &dish))?;
        let find_own = |dish: Option<&Fields>| {
            dish.and_then(|dish| dish.get(kind.field())?.get(&id)?.as_object().cloned()).unwrap_or_default()
        };
        let mut entry = merge_choice(kind.of(&self.after).get(&id), &find_own(self.before.menu.dishes.get(&dish)));
        self.apply_allergens(&[record], Kind::Choice(kind), &mut entry);
        self.apply_cells(record, Kind::Choice(kind), &mut entry);
        self.apply_surcharge(record, kind, &mut entry);
        let mut own = find_own(self.after.dishes.get(&dish));
        for (column, _, _) in record.list_cells().filter(|(.., text)| !text.is_empty()) {
            let field = match column {
                Column::Plain(plain) if plain.applies_to(Kind::Choice(kind)) => plain.top_field(),
                Column::Name if read_id(record)?.is_some() => "title",
                Column::Price => "surcharge",
                Column::Allergens { .. } | Column::Mark(_) if kind == Shared::Options => "allergens",
                _ => continue,
            };
            own.insert(field.to_owned(), entry.get(field).cloned().unwrap_or_default());
        }
        if own.contains_key("allergens") {
            self.subjects.push(Subject::Own { dish: dish.clone(), topping: id.clone() });
        }
        let offers =
            self.after.dishes.get_mut(&dish).expect("it was looked up above").entry(kind.field()).or_insert(json!({}));
        offers[id] = own.into();
        Ok(())
    }

    fn apply_surcharge(&mut self, record: &Record, kind: Shared, entry: &mut Fields) {
        let mut prices = record
            .list_cells()
            .filter(|(column, _, text)| matches!(column, Column::PriceOf(_)) && !text.is_empty() && !is_none(text));
        // In a table with a column for each size, a topping may have one price, or the same price in all of them.
        let column = match prices.next() {
            Some((column, _, text)) => match prices.find(|(.., other)| *other != text) {
                Some((other, ..)) => return self.note(record, other, Err(Message::new("import.one_price"))),
                None => column,
            },
            None if record.find_cell(&Column::Price).is_some() => &Column::Price,
            // Without any price, a topping would be free.
            None => match record.list_cells().find(|(column, _, text)| column.is_price() && is_not_available(text)) {
                Some((column, ..)) => column,
                None => return,
            },
        };
        let result = self.read_money(record, column, &Fields::new()).and_then(|amount| {
            entry.remove("surcharge");
            entry.extend(amount.map(|amount| ("surcharge".to_owned(), json!(amount))));
            if kind == Shared::Options && amount.is_some_and(i64::is_negative) {
                Err(Message::new("import.negative_price"))
            } else {
                Ok(())
            }
        });
        self.note(record, column, result);
    }

    /// Returns the ID of a size, and defines the size if it is new.
    pub(super) fn find_size(&mut self, name: &str) -> Result<String, Message> {
        let names = &mut self.choices[Shared::Sizes as usize];
        if let Some(id) = names.find(name)? {
            return Ok(id.clone());
        }
        if name.len() > 100 || self.after.sizes.len() >= DISHES_MAX {
            return Err(Message::new("import.long_name").with("max", 100));
        }
        let id = names.make_free_id(name);
        names.add(&id, name);
        self.after.sizes.insert(id.clone(), Fields::from_iter([("title".to_owned(), json!(name))]));
        Ok(id)
    }

    /// Sets the sizes or the toppings that a dish offers. Without a column for them, a pizza gains those that the file introduces.
    pub(super) fn apply_offers(
        &mut self,
        record: &Record,
        kind: Shared,
        dish: &mut Fields,
        is_new: bool,
    ) -> Result<(), Message> {
        let present = dish.remove(kind.field()).and_then(|offers| offers.as_object().cloned()).unwrap_or_default();
        let listed = self.listed[kind as usize].iter().take(OFFERS_MAX + 1);
        let ids: Vec<String> = match record.find_cell(&Column::Offers(kind)) {
            Some(text) if is_none(text) && !self.choices[kind as usize].knows(text) => Vec::new(),
            Some(text) if is_one_of(text, "all|alle") && !self.choices[kind as usize].knows(text) => {
                let all = if self.listed[kind as usize].is_empty() {
                    kind.of(&self.after).keys().collect()
                } else {
                    Vec::from_iter(listed)
                };
                all.into_iter().take(OFFERS_MAX + 1).cloned().collect()
            }
            Some(text) => split_list(text)
                .into_iter()
                .take(OFFERS_MAX + 1)
                .map(|name| self.find_offer(kind, name))
                .collect::<Result<_, _>>()?,
            None => {
                let gained = listed.filter(|id| {
                    !dish.contains_key("kind") && (is_new || !kind.of(&self.before.menu).contains_key(*id))
                });
                present.keys().chain(gained).cloned().collect()
            }
        };
        // A table that can hold a dish's own values has all of them.
        let keeps_own = record.find_cell(&Column::ForDish).is_none();
        let find_own = |id: &String| present.get(id).filter(|_| keeps_own).cloned().unwrap_or(json!({}));
        let offers: Fields = ids.iter().map(|id| (id.clone(), find_own(id))).collect();
        if offers.len() > OFFERS_MAX {
            return Err(Message::new("import.too_many_offers").with("max", OFFERS_MAX));
        }
        dish.extend((!offers.is_empty()).then(|| (kind.field().to_owned(), Value::Object(offers))));
        Ok(())
    }

    /// Returns the ID for a name in a dish's list. A topping must be defined, because its allergens would otherwise be missing.
    fn find_offer(&mut self, kind: Shared, name: &str) -> Result<String, Message> {
        if kind == Shared::Sizes && self.listed[kind as usize].is_empty() {
            return self.find_size(name);
        }
        self.choices[kind as usize].find(name)?.cloned().ok_or_else(|| {
            let message =
                match find_similar(name, kind.of(&self.after).iter().map(|(id, choice)| read_title(id, choice))) {
                    Some(meant) => Message::new("import.misspelt_choice").with("meant", meant),
                    None => Message::new("import.unknown_choice"),
                };
            message.with("name", format!("{name:.100}"))
        })
    }
}

fn find_name(names: &Names, record: &Record, column: &Column, name: &str) -> Checked<Option<String>> {
    Ok(names.find(name).map_err(|ambiguity| record.blame(column, ambiguity.into()))?.cloned())
}
