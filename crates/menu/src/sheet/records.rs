//! Finds the headings of each sheet, and turns the rows below them into records.

use std::collections::BTreeMap;
use std::sync::Arc;

use brigade_api::Message;
use brigade_api::menu::MenuFinding;

use super::columns::{Column, Form, HEADER_ROWS_MAX, Heading, Kind, rate_header, read_headings};
use super::file::{Row, Sheet};
use crate::document::Shared;
use crate::list_briefly;
use crate::values::{Names, is_none, is_one_of, split_list};

/// The headings above some rows.
#[derive(Clone)]
struct Table {
    sheet: Option<String>,
    headings: BTreeMap<usize, Heading>,
    /// The kind that the heading of the names suggests.
    kind: Option<Kind>,
}

/// A row that describes a dish, a size or a topping.
#[derive(Clone)]
pub(crate) struct Record {
    table: Arc<Table>,
    pub(super) row: usize,
    cells: Row,
    /// The last row above that had only a name, such as `Drinks`.
    pub(super) section: String,
}

/// The errors and warnings of an import.
#[derive(Default)]
pub(super) struct Findings {
    pub errors: Vec<MenuFinding>,
    pub warnings: Vec<MenuFinding>,
}

impl Record {
    /// Returns each cell under a known heading, even if it is empty.
    pub(super) fn list_cells(&self) -> impl Iterator<Item = (&Column, &Heading, &str)> {
        let text = |at: &usize| self.cells.get(at).map_or("", String::as_str);
        self.table.headings.iter().filter_map(move |(at, heading)| Some((heading.column.as_ref()?, heading, text(at))))
    }

    /// Returns a cell, or None if the table lacks its column.
    pub(super) fn find_cell(&self, column: &Column) -> Option<&str> {
        self.list_cells().find(|(known, ..)| *known == column).map(|(.., text)| text)
    }

    /// Returns a cell on one line. It is empty if the table lacks its column.
    pub(super) fn read_text(&self, column: &Column) -> String {
        self.find_cell(column).unwrap_or_default().replace('\n', " ")
    }

    /// Returns true for a row that only adds up the others. A row that states its kind is never one.
    fn is_total(&self) -> bool {
        is_one_of(&self.read_text(&Column::Name), "total|sum|summe|gesamt") && self.read_text(&Column::Kind).is_empty()
    }

    /// Returns the kind that the row's surroundings suggest.
    pub(super) fn guess_kind(&self) -> Option<Kind> {
        let near = [self.read_text(&Column::Category), self.section.clone()].iter().find_map(|text| Kind::guess(text));
        near.or(self.table.kind).or_else(|| Kind::guess(self.table.sheet.as_ref()?))
    }

    pub(super) fn blame(&self, column: &Column, message: Message) -> MenuFinding {
        let find = |column: &Column| {
            self.list_cells().find(|(known, ..)| *known == column).map(|(_, heading, _)| heading.text.clone())
        };
        let column = find(column).or_else(|| find(&Column::Name));
        MenuFinding { sheet: self.table.sheet.clone(), row: Some(self.row), column, ..message.into() }
    }

    /// Like `blame`, for the column that holds a recipe's field.
    pub(crate) fn blame_field(&self, field: &str, message: Message) -> MenuFinding {
        let top = field.split('.').next().unwrap_or_default();
        let holds = |column: &&Column| match column {
            Column::Plain(plain) => plain.field.split('.').next() == Some(top),
            Column::Offers(kind) => kind.field() == top,
            Column::Category => top == "category",
            Column::Price => top == "price",
            Column::Id => top == "id",
            _ => false,
        };
        self.blame(self.list_cells().map(|(column, ..)| column).find(holds).unwrap_or(&Column::Name), message)
    }
}

/// Returns the records of all sheets. `known` has the names of the present sizes, toppings and dishes.
pub(super) fn list_records(sheets: Vec<Sheet>, known: &[Names; 3], findings: &mut Findings) -> Vec<Record> {
    let (mut records, mut skipped) = (Vec::new(), Vec::new());
    for mut sheet in sheets.into_iter().filter(|sheet| !sheet.rows.is_empty()) {
        let ratings =
            sheet.rows.iter().take(HEADER_ROWS_MAX).map(|(row, cells)| (rate_header(list_texts(cells)), *row));
        let ratings: Vec<(usize, usize)> = ratings.filter(|(rating, _)| *rating > 0).collect();
        // A title such as "Pizzas" also names one column, so a row that names more is preferred.
        match ratings.iter().find(|(rating, _)| *rating > 1).or(ratings.first()) {
            Some((_, row)) => records.extend(read_rows(sheet.name, sheet.rows.split_off(row), known, findings)),
            None => skipped.extend(sheet.name),
        }
    }
    if records.is_empty() && findings.errors.is_empty() {
        findings.errors.push(Message::new("import.no_dishes").into());
    } else if !skipped.is_empty() {
        findings.warnings.push(Message::new("warning.sheets_ignored").with("names", list_briefly(&skipped)).into());
    }
    ignore_descriptions(&mut records, &known[1], findings);
    records
}

fn list_texts(cells: &Row) -> impl Iterator<Item = &str> {
    cells.values().map(String::as_str)
}

fn read_rows(
    sheet: Option<String>,
    rows: BTreeMap<usize, Row>,
    known: &[Names; 3],
    findings: &mut Findings,
) -> Vec<Record> {
    let (mut records, mut sections, mut section) = (Vec::<Record>::new(), Vec::new(), String::new());
    let mut table: Option<Arc<Table>> = None;
    for (row, cells) in rows {
        let Some(present) = table.as_ref().filter(|table| !table.is_followed_by(&cells)) else {
            table = Some(Arc::new(Table::read(sheet.clone(), row, &cells, &known[0], findings)));
            continue;
        };
        let mut record = Record { table: present.clone(), row, cells, section: section.clone() };
        if let Some(text) = record.find_section(&known[2]) {
            section = text;
            sections.push(section.clone());
        } else if record.cells.keys().next_back() > present.headings.keys().next_back() && sheet.is_none() {
            findings.errors.push(MenuFinding { row: Some(row), ..Message::new("import.extra_cells").into() });
        } else if record.list_cells().any(|(.., text)| !text.is_empty()) && !record.is_total() {
            record.continue_dish(records.last());
            records.push(record);
        }
    }
    if !sections.is_empty() {
        findings.warnings.push(MenuFinding {
            sheet,
            ..Message::new("warning.sections").with("names", sections[..sections.len().min(50)].join(", ")).into()
        });
    }
    records
}

impl Table {
    fn read(sheet: Option<String>, row: usize, cells: &Row, sizes: &Names, findings: &mut Findings) -> Self {
        let (mut headings, kind) = read_headings(list_texts(cells)).expect("the row was rated as headings");
        for heading in headings
            .iter_mut()
            .filter(|heading| heading.column.is_none() && !sizes.list_titled(&heading.text).is_empty())
        {
            heading.column = Some(Column::PriceOf(heading.text.clone()));
        }
        let place =
            |message: Message, column| MenuFinding { sheet: sheet.clone(), row: Some(row), column, ..message.into() };
        let is_repeated = |(n, heading): &(usize, &Heading)| {
            heading.column.is_some() && headings[..*n].iter().any(|other| other.column == heading.column)
        };
        let repeated = headings.iter().enumerate().filter(is_repeated);
        findings.errors.extend(
            repeated.map(|(_, heading)| place(Message::new("import.column_twice"), Some(heading.text.clone()))),
        );
        let ignored: Vec<&str> =
            headings.iter().filter(|heading| heading.column.is_none()).map(|heading| heading.text.as_str()).collect();
        if !ignored.is_empty() {
            findings
                .warnings
                .push(place(Message::new("warning.columns_ignored").with("names", ignored.join(", ")), None));
        }
        Self { sheet, headings: cells.keys().copied().zip(headings).collect(), kind }
    }

    /// Returns true if a row repeats the headings, or begins another table.
    fn is_followed_by(&self, cells: &Row) -> bool {
        let has_kinds = self.headings.values().any(|heading| heading.column == Some(Column::Kind));
        let is_same = list_texts(cells).eq(self.headings.values().map(|heading| heading.text.as_str()));
        let is_known = |text: &str| Heading::read(text).column.is_some() || Kind::guess(text).is_some();
        let names_price = |text: &str| Heading::read(text).column == Some(Column::Price);
        is_same
            || (!has_kinds
                && list_texts(cells).all(is_known)
                && list_texts(cells).any(names_price)
                && rate_header(list_texts(cells)) > 1)
    }
}

impl Record {
    /// Returns the row's text if it is a heading between the dishes. Only a table with prices, and without kinds, can tell.
    fn find_section(&self, dishes: &Names) -> Option<String> {
        let has_prices = self.list_cells().any(|(column, ..)| matches!(column, Column::Price | Column::PriceOf(_)));
        let text = self.cells.values().next().filter(|_| self.cells.len() == 1 && has_prices)?;
        let is_name = self.find_cell(&Column::Name) == Some(text);
        let is_labelled = self.find_cell(&Column::Kind).or(self.find_cell(&Column::Category)).is_some();
        let is_first = self.cells.keys().next() <= self.table.headings.keys().next();
        let is_dish = is_name && (is_labelled || !dishes.list_titled(text).is_empty());
        ((is_name || is_first) && !is_dish).then(|| format!("{:.60}", text.replace('\n', " ")))
    }

    /// Copies the name and the category of the row above into a row that only adds a size, as merged cells do.
    fn continue_dish(&mut self, above: Option<&Self>) {
        let is_continued = self.read_text(&Column::Name).is_empty() && !self.read_text(&Column::Size).is_empty();
        let Some(above) = above.filter(|above| is_continued && Arc::ptr_eq(&above.table, &self.table)) else { return };
        let is_copied = |at: &usize| {
            matches!(
                self.table.headings.get(at).and_then(|h| h.column.as_ref()),
                Some(Column::Name | Column::Category | Column::Id | Column::Kind)
            )
        };
        let copied: Row = above
            .cells
            .iter()
            .filter(|(at, _)| is_copied(at) && !self.cells.contains_key(at))
            .map(|(at, text)| (*at, text.clone()))
            .collect();
        self.cells.extend(copied);
    }
}

/// Ignores a column of ingredients without any amount, and a column of toppings that the file never defines. Both describe a dish to guests.
fn ignore_descriptions(records: &mut [Record], toppings: &Names, findings: &mut Findings) {
    let topping = Some(Kind::Choice(Shared::Options));
    let has_toppings = records
        .iter()
        .any(|record| Kind::guess(&record.read_text(&Column::Kind)) == topping || record.guess_kind() == topping);
    let is_prose = |column: &Column, text: &str| match column {
        Column::Plain(plain) if plain.form == Form::Amounts => !text.contains(|c: char| c.is_ascii_digit()),
        Column::Offers(Shared::Options) => {
            !has_toppings
                && !is_one_of(text, "all|alle")
                && split_list(text).iter().all(|name| toppings.find(name).is_none())
        }
        _ => false,
    };
    for group in records.chunk_by_mut(|a, b| Arc::ptr_eq(&a.table, &b.table)) {
        let mut table = Table::clone(&group[0].table);
        for (at, heading) in &mut table.headings {
            let mut texts =
                group.iter().filter_map(|record| record.cells.get(at)).filter(|text| !is_none(text)).peekable();
            if heading
                .column
                .take_if(|column| texts.peek().is_some() && texts.all(|text| is_prose(column, text)))
                .is_some()
            {
                findings.warnings.push(Message::new("warning.columns_ignored").with("names", &heading.text).into());
            }
        }
        let table = Arc::new(table);
        group.iter_mut().for_each(|record| record.table = table.clone());
    }
}
