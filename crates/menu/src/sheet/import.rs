//! Turns the records of a spreadsheet into a menu. A column that the file lacks leaves its values as they are.

use std::collections::BTreeMap;

use serde_json::json;

use brigade_api::Message;
use brigade_api::menu::{Fields, MenuDocument, MenuDocumentView, MenuFinding, MenuImportQuery};
use brigade_types::dish::Price;
use brigade_types::ids::is_id;

use super::cells::is_marked;
use super::columns::{Column, Kind};
use super::file::{clean_cell, read_sheets};
use super::records::{Findings, Record, list_records};
use crate::document::{Shared, describe_menu};
use crate::review::FINDINGS_MAX;
use crate::values::{Names, is_none, is_one_of, parse_money, take_currency};
use crate::{DISHES_MAX, Menu, Review, list_briefly};

/// An error in a row.
pub(super) type Checked<T = ()> = Result<T, Box<MenuFinding>>;

/// The state of an import.
pub(super) struct Import {
    pub before: MenuDocumentView,
    pub after: MenuDocument,
    /// The names of the sizes and of the toppings, both old and new.
    pub choices: [Names; 2],
    /// The IDs of the sizes and of the toppings that have their own rows.
    pub listed: [Vec<String>; 2],
    /// The names of the dishes, both old and new.
    pub dishes: Names,
    /// The first row of each dish.
    pub rows: BTreeMap<String, Record>,
    /// The new pizzas that the file gives no baking time.
    pub untimed: Vec<String>,
    /// The currency that the caller named.
    asked_currency: Option<String>,
    /// The currency of the menu, or else the first one in the file.
    usual_currency: Option<String>,
    findings: Findings,
}

/// Reads a CSV or xlsx file that is to replace the menu `present`.
pub fn import_menu(present: &Menu, bytes: &[u8], query: &MenuImportQuery) -> Review {
    let (sheets, encoding) = match read_sheets(bytes) {
        Ok(read) => read,
        Err(error) => return Review { errors: vec![*error], ..Review::default() },
    };
    let before = describe_menu(present, 0);
    let known = [&before.menu.sizes, &before.menu.options, &before.menu.dishes].map(Names::of);
    let mut findings = Findings { warnings: Vec::from_iter(encoding), ..Findings::default() };
    let records = list_records(sheets, &known, &mut findings);
    let [sizes, toppings, dishes] = known;
    let mut import = Import {
        after: MenuDocument { dishes: BTreeMap::new(), ..before.menu.clone() },
        choices: [sizes, toppings],
        listed: Default::default(),
        dishes,
        rows: BTreeMap::new(),
        untimed: Vec::new(),
        asked_currency: query
            .currency
            .as_ref()
            .map(|code| code.trim().to_ascii_uppercase())
            .filter(|code| !code.is_empty()),
        usual_currency: before.currency.clone().or_else(|| records.iter().find_map(find_named_currency)),
        before,
        findings,
    };
    import.read_records(&records, query.keep);
    import.into_review().check(present)
}

impl Import {
    fn read_records(&mut self, records: &[Record], keeps_others: bool) {
        let (mut shared, mut dishes, mut own) = (Vec::new(), Vec::new(), Vec::new());
        for record in records {
            match self.find_choice_kind(record) {
                Some(kind) if record.read_text(&Column::ForDish).is_empty() => shared.push((record, kind)),
                Some(kind) => own.push((record, kind)),
                None => dishes.push(record),
            }
        }
        if shared.len() > DISHES_MAX {
            return self.findings.errors.push(Message::new("import.too_many_dishes").with("max", DISHES_MAX).into());
        }
        shared.into_iter().for_each(|(record, kind)| self.attempt(|import| import.read_shared_choice(record, kind)));
        let groups = self.group_dishes(&dishes);
        if groups.len() > DISHES_MAX {
            return self.findings.errors.push(Message::new("import.too_many_dishes").with("max", DISHES_MAX).into());
        }
        groups.iter().for_each(|(id, rows)| self.attempt(|import| import.read_dish(id, rows)));
        if keeps_others || groups.is_empty() {
            let others = self.before.menu.dishes.iter().filter(|(id, _)| !self.rows.contains_key(*id));
            self.after.dishes.extend(others.map(|(id, dish)| (id.clone(), dish.clone())));
        }
        // A row for a dish whose own row is faulty would only repeat that error.
        if self.findings.errors.is_empty() {
            own.into_iter().for_each(|(record, kind)| self.attempt(|import| import.read_own_choice(record, kind)));
        }
    }

    /// Takes a step, and records its error.
    pub fn attempt(&mut self, step: impl FnOnce(&mut Self) -> Checked) {
        if self.findings.errors.len() < FINDINGS_MAX
            && let Err(error) = step(self)
        {
            self.findings.errors.push(*error);
        }
    }

    /// Records an error in one cell, so that the row's other cells are checked too.
    pub fn note(&mut self, record: &Record, column: &Column, result: Result<(), Message>) {
        self.attempt(|_| result.map_err(|message| record.blame(column, message).into()));
    }

    /// Returns whether a row is for a size or a topping. A dish on the menu stays a dish, unless its row says otherwise.
    fn find_choice_kind(&self, record: &Record) -> Option<Shared> {
        let is_dish = !self.dishes.list_titled(&record.read_text(&Column::Name)).is_empty()
            && record.find_cell(&Column::Category).is_some();
        let is_topping =
            is_one_of(&record.read_text(&Column::Kind), "extra|extras").then_some(Kind::Choice(Shared::Options));
        match Kind::guess(&record.read_text(&Column::Kind)).or(is_topping).or(record.guess_kind().filter(|_| !is_dish))
        {
            Some(Kind::Choice(kind)) => Some(kind),
            Some(Kind::Pizza | Kind::Side) | None => None,
        }
    }

    fn into_review(mut self) -> Review {
        // Sizes and toppings that only removed dishes had leave without a warning.
        for kind in Shared::ALL {
            let used = self.after.dishes.values().flat_map(|dish| kind.list_in(dish)).map(|(id, _)| id);
            let wanted: std::collections::BTreeSet<String> = used.chain(&self.listed[kind as usize]).cloned().collect();
            kind.of_mut(&mut self.after).retain(|id, _| wanted.contains(id));
        }
        if !self.untimed.is_empty() {
            let time = crate::values::format_duration(self.before.defaults["bake_ms"].as_u64().unwrap_or(0));
            let message =
                Message::new("warning.default_times").with("dishes", list_briefly(&self.untimed)).with("time", time);
            self.findings.warnings.insert(0, message.into());
        }
        let Findings { mut errors, warnings } = self.findings;
        errors.sort_by(|a, b| (&a.sheet, a.row).cmp(&(&b.sheet, b.row)));
        Review { document: self.after, rows: self.rows, errors, warnings, ..Review::default() }
    }

    /// Returns the currency of a row's prices. `entry` is the dish as it was.
    pub fn find_currency(&self, record: &Record, entry: &Fields) -> Result<String, Message> {
        let own = entry.get("price").and_then(|price| price["currency"].as_str()).map(str::to_owned);
        let currency =
            find_named_currency(record).or(self.asked_currency.clone()).or(own).or(self.usual_currency.clone());
        let price = Price { amount: 0, currency: currency.ok_or_else(|| Message::new("import.no_currency"))? };
        let refuse = || Message::new("import.bad_currency").with("text", format!("{:.40}", price.currency));
        if price.is_valid() { Ok(price.currency.clone()) } else { Err(refuse()) }
    }

    /// Returns the amount in a cell, or None if it is empty.
    pub fn read_money(&self, record: &Record, text: &str, entry: &Fields) -> Result<Option<i64>, Message> {
        if text.is_empty() || is_none(text) {
            return Ok(None);
        }
        // Only a dish's price needs a currency, so only a dish reports that there is none.
        parse_money(text, &self.find_currency(record, entry).unwrap_or_default()).map(Some)
    }

    /// Writes the row's name, and each cell that stands for one field, into an entry.
    pub fn apply_cells(&mut self, record: &Record, kind: Kind, entry: &mut Fields) {
        let (name, max) = (record.read_text(&Column::Name), if matches!(kind, Kind::Choice(_)) { 100 } else { 200 });
        if entry
            .get("title")
            .and_then(|title| title.as_str())
            .is_none_or(|title| !name.is_empty() && clean_cell(title).replace('\n', " ") != name)
        {
            let fits = if name.len() <= max { Ok(()) } else { Err(Message::new("import.long_name").with("max", max)) };
            self.note(record, &Column::Name, fits);
            entry.insert("title".to_owned(), name.into());
        }
        for (column, heading, text) in record.list_cells() {
            if let Column::Plain(plain) = column {
                self.note(record, column, plain.apply(entry, kind, heading, text));
            }
        }
        for (column, _, text) in record.list_cells().filter(|_| kind != Kind::Choice(Shared::Sizes)) {
            if let Column::Allergen(tag) = column {
                self.note(record, column, apply_mark(entry, record, tag, text));
            }
        }
    }
}

/// Adds or removes an allergen that has its own column. An empty cell does not remove one that the row's list names.
fn apply_mark(entry: &mut Fields, record: &Record, tag: &str, text: &str) -> Result<(), Message> {
    let has_list =
        record.list_cells().any(|(column, ..)| matches!(column, Column::Plain(plain) if plain.field == "allergens"));
    let mut tags = entry.get("allergens").and_then(|tags| tags.as_array()).cloned().unwrap_or_default();
    if is_marked(text) {
        tags.push(tag.into());
    } else if !(text.is_empty() || is_none(text) || is_one_of(text, "0|n|false|falsch")) {
        return Err(Message::new("import.bad_mark").with("text", format!("{text:.40}")));
    } else if !has_list {
        tags.retain(|known| known != tag);
    }
    entry.insert("allergens".to_owned(), json!(tags));
    Ok(())
}

/// Returns the currency that a row names: in its own column, beside a price, or in the heading of a price.
fn find_named_currency(record: &Record) -> Option<String> {
    let own = Some(record.read_text(&Column::Currency)).filter(|text| !text.is_empty());
    let own = own.map(|text| take_currency(&text).1.map_or_else(|| text.to_ascii_uppercase(), str::to_owned));
    let prices = || record.list_cells().filter(|(column, ..)| matches!(column, Column::Price | Column::PriceOf(_)));
    let beside = prices()
        .find_map(|(.., text)| take_currency(text).1)
        .or_else(|| prices().find_map(|(_, heading, _)| heading.currency));
    own.or(beside.map(str::to_owned))
}

/// Returns the ID in a row, or None if its cell is empty.
pub(super) fn read_id(record: &Record) -> Checked<Option<String>> {
    let id = record.read_text(&Column::Id);
    if id.is_empty() && record.read_text(&Column::Name).is_empty() {
        return Err(record.blame(&Column::Name, Message::new("import.no_name")).into());
    }
    match id.is_empty() || is_id(&id) {
        true => Ok(Some(id).filter(|id| !id.is_empty())),
        false => Err(record.blame(&Column::Id, Message::new("import.bad_id").with("text", format!("{id:.60}"))).into()),
    }
}
