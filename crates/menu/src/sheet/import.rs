//! Turns the records of a spreadsheet into a menu. A column that the file lacks leaves its values as they are.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use brigade_api::Message;
use brigade_api::menu::{Fields, MenuDocument, MenuDocumentView, MenuFinding};
use brigade_api::menu_reading::ReadingQuery;
use brigade_types::allergens::Law;
use brigade_types::ids::is_id;

use super::columns::{Column, Kind};
use super::confirmation::Subject;
use super::file::read_sheets;
use super::grid::clean_cell;
use super::headings::Assignments;
use super::prices::find_named_currency;
use super::records::{Findings, Record};
use super::rows::list_records;
use super::table::Vocabulary;
use crate::document::Shared;
use crate::review::FINDINGS_MAX;
use crate::statements::{UNCONFIRMED, pack_menu, unpack_menu};
use crate::values::{Names, has_word, read_title};
use crate::warnings::group_by_message;
use crate::{DISHES_MAX, Menu, Review, find_law, list_briefly};

/// An error in a row.
pub(super) type Checked<T = ()> = Result<T, Box<MenuFinding>>;

/// The state of an import. Both menus have packed allergens: see `statements`.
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
    pub asked_currency: Option<String>,
    /// The currency of the menu, or else the first one in the file.
    pub usual_currency: Option<String>,
    /// The law that the request names, or else the menu.
    pub law: Option<Law>,
    pub changes_law: bool,
    doubts: Vec<(Message, String)>,
    pub findings: Findings,
    pub query: ReadingQuery,
    pub subjects: Vec<Subject>,
    /// The labels that have been quoted as unread.
    pub quoted: BTreeSet<String>,
}

/// Reads a CSV or xlsx file that is to replace the menu `present`.
pub fn read_spreadsheet(present: &Menu, bytes: &[u8], query: &ReadingQuery) -> Review {
    let refuse = |error: MenuFinding| Review { errors: vec![error], ..Review::default() };
    let assigned = match Assignments::parse(query) {
        Ok(assigned) => assigned,
        Err(error) => return refuse(error.into()),
    };
    let (sheets, encoding) = match read_sheets(bytes, &assigned) {
        Ok(read) => read,
        Err(error) => return refuse(*error),
    };
    let stored_law = find_law(present.values());
    let menu = apply_law(present, query.law);
    let before = pack_menu(&menu);
    let [sizes, toppings, dishes] = [&before.menu.sizes, &before.menu.options, &before.menu.dishes].map(Names::of);
    let mut findings = Findings { warnings: Vec::from_iter(encoding), ..Findings::default() };
    let size_names = before.menu.sizes.iter().map(|(id, size)| read_title(id, size).to_lowercase()).collect();
    let words = Vocabulary { assigned: &assigned, sizes: size_names, toppings: &toppings };
    let records = list_records(&sheets, words, &mut findings);
    let mut import = Import {
        after: MenuDocument { dishes: BTreeMap::new(), ..before.menu.clone() },
        choices: [sizes, toppings],
        listed: Default::default(),
        dishes,
        rows: BTreeMap::new(),
        untimed: Vec::new(),
        law: query.law.or(stored_law),
        changes_law: query.law.is_some() && query.law != stored_law,
        doubts: Vec::new(),
        asked_currency: query
            .currency
            .as_ref()
            .map(|code| code.trim().to_ascii_uppercase())
            .filter(|code| !code.is_empty()),
        usual_currency: before.currency.clone().or_else(|| records.iter().find_map(find_named_currency)),
        before,
        findings,
        query: query.clone(),
        subjects: Vec::new(),
        quoted: BTreeSet::new(),
    };
    import.read_records(&records, query.keep);
    if import.findings.errors.is_empty() {
        import.settle_allergens();
    }
    import.into_review(&menu).check(present)
}

/// Returns the menu with a law on all dishes. The law then also decides what their stored lists cover.
fn apply_law(present: &Menu, law: Option<Law>) -> Cow<'_, Menu> {
    let mut menu = Cow::Borrowed(present);
    if law.is_some() {
        menu.to_mut().values_mut().for_each(|recipe| recipe.allergen_law = law);
    }
    menu
}

impl Import {
    fn read_records(&mut self, records: &[Record], keeps_others: bool) {
        let (mut shared, mut dishes, mut own) = (Vec::new(), Vec::new(), Vec::new());
        for record in records {
            match record.find_choice_kind() {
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
    pub(crate) fn attempt(&mut self, step: impl FnOnce(&mut Self) -> Checked) {
        if self.findings.errors.len() < FINDINGS_MAX
            && let Err(error) = step(self)
        {
            self.findings.errors.push(*error);
        }
    }

    /// Records an error in one cell, so that the row's other cells are checked too.
    pub(crate) fn note(&mut self, record: &Record, column: &Column, result: Result<(), Message>) {
        self.attempt(|_| result.map_err(|message| record.blame(column, message).into()));
    }

    /// Records a guess or a likely mistake. Equal ones are reported once, with the names of their rows.
    pub(crate) fn doubt(&mut self, message: Message, name: &str) {
        self.doubts.push((message, format!("{name:.100}")));
    }

    /// Says why a new entry was taken for a side, a size or a topping, unless its row states its kind.
    pub(crate) fn explain_kind(&mut self, record: &Record, kind: Kind) {
        let (name, is_stated) =
            (record.read_text(&Column::Name), Kind::guess(&record.read_text(&Column::Kind)).is_some());
        let Some((_, reason)) = record.guess_kind().filter(|_| !is_stated) else { return };
        let key = match kind {
            Kind::Pizza => return,
            Kind::Side if has_word(&name, "pizza|calzone") => "warning.guessed_side_named_pizza",
            Kind::Side => "warning.guessed_side",
            Kind::Choice(Shared::Sizes) => "warning.guessed_size",
            Kind::Choice(Shared::Options) => "warning.guessed_topping",
        };
        self.doubt(Message::new(key).with("reason", format!("{reason:.60}")), &name);
    }

    fn into_review(mut self, menu: &Menu) -> Review {
        // Sizes and toppings that only removed dishes had leave without a warning.
        for kind in Shared::ALL {
            let used = self.after.dishes.values().flat_map(|dish| kind.list_in(dish)).map(|(id, _)| id);
            let wanted: BTreeSet<String> = used.chain(&self.listed[kind as usize]).cloned().collect();
            kind.of_mut(&mut self.after).retain(|id, _| wanted.contains(id));
        }
        if !self.untimed.is_empty() {
            let time = crate::values::format_duration(self.before.defaults["bake_ms"].as_u64().unwrap_or(0));
            let message =
                Message::new("warning.default_times").with("dishes", list_briefly(&self.untimed)).with("time", time);
            self.findings.warnings.insert(0, message.into());
        }
        unpack_menu(&mut self.after, menu, self.law);
        let Findings { mut errors, mut warnings, ledger, mut reading } = self.findings;
        // A faulty row is unread too, but its error says more.
        if !reading.entries.is_empty() || errors.is_empty() {
            warnings.splice(0..0, ledger.report(&mut reading));
        }
        for entry in &mut reading.entries {
            entry.is_unconfirmed |=
                self.after.dishes.get(&entry.key).is_some_and(|dish| dish.contains_key(UNCONFIRMED));
        }
        warnings.extend(reading.needs_law.then(|| Message::new("warning.law_missing").into()));
        warnings.extend(group_by_message(self.doubts.iter().map(|(message, name)| (message.clone(), name.as_str()))));
        errors.sort_by(|a, b| (&a.sheet, a.row).cmp(&(&b.sheet, b.row)));
        Review { document: self.after, rows: self.rows, errors, warnings, reading, ..Review::default() }
    }

    /// Writes the row's name, and each cell that stands for one field, into an entry.
    pub(crate) fn apply_cells(&mut self, record: &Record, kind: Kind, entry: &mut Fields) {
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
    }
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
