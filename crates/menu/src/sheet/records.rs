//! A row that describes a dish, a size or a topping. Every cell in a column that is used has been read.

use std::collections::BTreeMap;
use std::sync::Arc;

use brigade_api::Message;
use brigade_api::menu::MenuFinding;
use brigade_api::menu_reading::Reading;

use super::columns::{Column, Kind};
use super::grid::{Row, Shown};
use super::headings::Heading;
use super::ledger::Ledger;
use super::marks::{Convention, Mark};
use super::table::Table;
use crate::document::Shared;
use crate::values::{is_one_of, parse_number};

#[derive(Clone)]
pub(crate) struct Record {
    pub(super) table: Arc<Table>,
    pub(super) row: usize,
    cells: BTreeMap<usize, Shown>,
    /// The last row above that had only a name, such as `Drinks`.
    pub(super) section: String,
}

/// The errors and warnings of an import, and its account of the file.
#[derive(Default)]
pub(super) struct Findings {
    pub errors: Vec<MenuFinding>,
    pub warnings: Vec<MenuFinding>,
    pub ledger: Ledger,
    pub reading: Reading,
}

impl Record {
    /// Reads a row. Also returns an error for each cell that is needed, and can't be read. The record must not be imported then.
    pub(super) fn read(table: &Arc<Table>, row: usize, cells: &Row, section: &str) -> (Self, Vec<(usize, Message)>) {
        let mut record = Self { table: table.clone(), row, cells: BTreeMap::new(), section: section.to_owned() };
        let mut unread = Vec::new();
        for (at, cell) in cells {
            let heading = table.headings.get(at);
            let is_used = heading.is_some_and(|heading| heading.column.is_some());
            match &cell.content {
                Ok(_) if cell.joins_left && !is_used => {}
                Ok(shown) => drop(record.cells.insert(*at, shown.clone())),
                Err(why) => unread.extend(is_used.then(|| (*at, why.describe(row, *at)))),
            }
        }
        table.tidy_row(&mut record.cells);
        (record, unread)
    }

    pub(super) fn list_columns(&self) -> impl Iterator<Item = (usize, &Column)> {
        self.table.headings.iter().filter_map(|(at, heading)| Some((*at, heading.column.as_ref()?)))
    }

    /// Returns each cell under a known heading, even if it is empty.
    pub(super) fn list_cells(&self) -> impl Iterator<Item = (&Column, &Heading, &str)> {
        self.table
            .headings
            .iter()
            .filter_map(|(at, heading)| Some((heading.column.as_ref()?, heading, self.read_at(*at))))
    }

    pub(super) fn read_at(&self, at: usize) -> &str {
        self.cells.get(&at).map_or("", |shown| &shown.text)
    }

    pub(super) fn find_wording(&self, at: usize) -> Option<&str> {
        self.cells.get(&at)?.wording.as_deref()
    }

    /// Returns a cell, or None if the table lacks its column.
    pub(super) fn find_cell(&self, column: &Column) -> Option<&str> {
        self.table.find_column(column).map(|at| self.read_at(at))
    }

    /// Returns a filled cell with its heading.
    pub(super) fn find_shown(&self, column: &Column) -> Option<(&Shown, &Heading)> {
        let at = self.table.find_column(column)?;
        Some((self.cells.get(&at)?, &self.table.headings[&at]))
    }

    /// Returns a cell on one line. It is empty if the table lacks its column.
    pub(super) fn read_text(&self, column: &Column) -> String {
        self.find_cell(column).unwrap_or_default().replace('\n', " ")
    }

    pub(super) fn marks(&self) -> &Convention {
        &self.table.marks
    }

    /// Returns true for a row that only adds up the others. A row that states its kind is never one.
    pub(super) fn is_total(&self) -> bool {
        is_one_of(&self.read_text(&Column::Name), "total|sum|summe|gesamt") && self.read_text(&Column::Kind).is_empty()
    }

    /// Returns true if the row has only what formulas and check boxes leave in an unused row.
    pub(super) fn is_blank(&self) -> bool {
        let is_blank = |(column, _, text): (&Column, &Heading, &str)| {
            let is_unticked = matches!(column, Column::Mark(_) | Column::Archived | Column::Available)
                && Mark::read(text) == Some(Mark::No);
            text.is_empty() || is_unticked || parse_number(text) == Some(0.0)
        };
        self.list_cells().all(is_blank)
    }

    pub(super) fn is_archived(&self) -> bool {
        self.find_cell(&Column::Archived).and_then(Mark::read).is_some_and(Mark::is_yes)
            || self
                .find_cell(&Column::Available)
                .is_some_and(|text| text == "0" || matches!(Mark::read(text), Some(Mark::No | Mark::Cross)))
    }

    /// Returns true if the row has a cell that no legend or footnote would have: a kind, a price, or any value in a table without prices.
    pub(super) fn is_surely_entry(&self) -> bool {
        let has_prices = self.list_columns().any(|(_, column)| column.is_price());
        self.list_cells().filter(|(.., text)| !text.is_empty()).any(|(column, _, text)| match column {
            Column::Kind => Kind::is_named(text),
            Column::Category => Kind::is_named(text) && (!has_prices || self.find_choice_kind().is_some()),
            Column::Allergens { .. } | Column::Mark(_) | Column::Plain(_) => !has_prices,
            other => other.is_price(),
        })
    }

    /// Returns true for a row as Brigade exports it.
    pub(super) fn is_exported(&self) -> bool {
        self.find_cell(&Column::ForDish).is_some() && !self.read_text(&Column::Id).is_empty()
    }

    /// Returns the kind that the row's surroundings suggest, and the text that suggests it.
    pub(super) fn guess_kind(&self) -> Option<(Kind, String)> {
        let heading = self.table.find_column(&Column::Name).filter(|_| self.table.kind.is_some());
        let heading = heading.map(|at| self.table.headings[&at].text.clone());
        let texts =
            [Some(self.read_text(&Column::Category)), Some(self.section.clone()), heading, self.table.sheet.clone()];
        texts.into_iter().flatten().find_map(|text| Some((Kind::guess(&text)?, text)))
    }

    /// Returns whether a row is for a size or a topping. The present menu has no say, so that a row always means the same.
    pub(super) fn find_choice_kind(&self) -> Option<Shared> {
        match Kind::guess(&self.read_text(&Column::Kind)).or_else(|| Some(self.guess_kind()?.0))? {
            Kind::Choice(kind) => Some(kind),
            Kind::Pizza | Kind::Side => None,
        }
    }

    /// Copies the name and the category of the row above into a row that only adds a size. A CSV file has no merged cells.
    /// If the row says nothing about allergens, those are copied too.
    pub(super) fn continue_dish(&mut self, above: &Self, is_left_out: bool) {
        let name = self.read_text(&Column::Name);
        let is_repeated = name == above.read_text(&Column::Name) && (is_left_out || self.table.till.is_some());
        if !(name.is_empty() || is_repeated)
            || self.read_text(&Column::Size).is_empty()
            || !Arc::ptr_eq(&above.table, &self.table)
        {
            return;
        }
        let lacks_allergens =
            self.list_cells().all(|(column, _, text)| !column.is_about_allergens() || text.is_empty());
        let is_copied = |column: &Column| {
            matches!(column, Column::Name | Column::Category | Column::Id | Column::Kind)
                || (lacks_allergens && column.is_about_allergens())
        };
        let places = above.list_columns().filter(|(_, column)| is_copied(column)).map(|(at, _)| at);
        for (at, shown) in places.filter_map(|at| Some((at, above.cells.get(&at)?))) {
            self.cells.entry(at).or_insert_with(|| shown.clone());
        }
    }

    pub(super) fn blame(&self, column: &Column, message: Message) -> MenuFinding {
        let at = self.table.find_column(column).or_else(|| self.table.find_column(&Column::Name));
        self.blame_at(at.expect("every table has a column of names"), message)
    }

    pub(super) fn blame_at(&self, at: usize, message: Message) -> MenuFinding {
        let column = self.table.headings.get(&at).map(|heading| heading.text.clone());
        MenuFinding { sheet: self.table.sheet.clone(), row: Some(self.row), column, ..message.into() }
    }

    /// Like `blame`, for the column that holds a recipe's field.
    pub(crate) fn blame_field(&self, field: &str, message: Message) -> MenuFinding {
        let top = field.split('.').next().unwrap_or_default();
        let holds = |column: &&Column| match column {
            Column::Plain(plain) => plain.field.split('.').next() == Some(top),
            Column::Offers(kind) => kind.field() == top,
            Column::Allergens { .. } => top == "allergens",
            Column::Category => top == "category",
            Column::Price => top == "price",
            Column::Id => top == "id",
            _ => false,
        };
        self.blame(self.list_cells().map(|(column, ..)| column).find(holds).unwrap_or(&Column::Name), message)
    }
}
