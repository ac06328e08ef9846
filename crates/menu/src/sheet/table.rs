//! The headings above some rows, and the check that no column is lost unnoticed.

use std::collections::{BTreeMap, BTreeSet};

use brigade_api::Message;
use brigade_api::menu::MenuFinding;

use super::columns::{Column, Form, Kind};
use super::grid::{Cell, Row, Sheet, list_texts, name_column};
use super::header::read_headings;
use super::headings::{Assignments, Heading, is_traces_heading};
use super::marks::Convention;
use super::records::{Findings, Record};
use super::tills::Catalogue;
use crate::document::Shared;
use crate::values::{Names, has_only_fillers, is_none, is_one_of, split_list, weaken_statement};

#[derive(Clone)]
pub(super) struct Table {
    pub sheet: Option<String>,
    pub sheet_number: usize,
    /// The row of the headings, or 0 if there is none.
    pub row: usize,
    pub till: Option<Catalogue>,
    pub headings: BTreeMap<usize, Heading>,
    /// The last column that has a heading in the file.
    pub last_headed: usize,
    /// The kind that the heading of the names suggests.
    pub kind: Option<Kind>,
    pub marks: Convention,
    hidden: BTreeSet<usize>,
}

/// The names that the file and the menu have for columns, sizes and toppings.
pub(super) struct Vocabulary<'a> {
    pub assigned: &'a Assignments,
    /// The names of sizes, in lower case.
    pub sizes: BTreeSet<String>,
    pub toppings: &'a Names,
}

impl Table {
    /// Reads the headings in a row. `titles` are the rows directly above it.
    pub(crate) fn read(sheet: &Sheet, row: usize, titles: &[&Row], words: &Vocabulary<'_>) -> Self {
        let none = Row::new();
        let cells = sheet.rows.get(&row).unwrap_or(&none);
        let (list, kind) = read_headings(list_texts(cells), words.assigned)
            .unwrap_or_else(|| (list_texts(cells).map(|text| Heading::read(text, words.assigned)).collect(), None));
        let places = cells.iter().filter(|(_, cell)| !cell.joins_left && cell.text().is_some()).map(|(at, _)| *at);
        let mut headings: BTreeMap<usize, Heading> = places.zip(list).collect();
        for (at, heading) in headings.iter_mut().filter(|(_, heading)| !heading.is_assigned) {
            if heading.column.is_none() && words.sizes.contains(&heading.text.to_lowercase()) {
                (heading.column, heading.is_assigned) = (Some(Column::PriceOf(heading.text.clone())), true);
            }
            titles
                .iter()
                .filter_map(|cells| cells.range(..=at).next_back()?.1.text())
                .for_each(|title| heading.qualify(title));
        }
        // A merged heading "Allergens" stands above several lists.
        for at in cells.iter().filter(|(_, cell)| cell.joins_left).map(|(at, _)| *at) {
            let left = headings.get(&(at - 1)).filter(|left| matches!(left.column, Some(Column::Allergens { .. })));
            headings.extend(left.cloned().map(|heading| (at, heading)));
        }
        let last_headed = headings.keys().next_back().copied().unwrap_or(sheet.width);
        let (marks, hidden) = (Convention::default(), sheet.hidden_columns.clone());
        let mut table = Self {
            sheet: sheet.name.clone(),
            sheet_number: sheet.number,
            till: None,
            row,
            headings,
            last_headed,
            kind,
            marks,
            hidden,
        };
        table.name_unheaded(sheet, words.assigned);
        table.recognise_till(sheet, words.assigned.location.as_deref());
        table
    }

    /// Names each column without a heading by its letters, so that it is checked and can be assigned like any other.
    fn name_unheaded(&mut self, sheet: &Sheet, assigned: &Assignments) {
        for at in (0..sheet.width).filter(|at| !self.headings.contains_key(at)).collect::<Vec<_>>() {
            let heading = Heading::read(&format!("({})", name_column(at)), assigned);
            let column = heading.column.filter(|_| heading.is_assigned);
            self.headings.insert(at, Heading { column, is_unheaded: true, ..heading });
        }
    }

    pub(crate) fn find_column(&self, column: &Column) -> Option<usize> {
        self.headings.iter().find(|(_, heading)| heading.column.as_ref() == Some(column)).map(|(at, _)| *at)
    }

    /// Returns true if a row repeats the headings, continues them, or begins another table.
    pub(crate) fn is_followed_by(&self, cells: &Row, assigned: &Assignments) -> bool {
        let headed = self.headings.values().filter(|heading| !heading.is_unheaded).map(|heading| heading.text.as_str());
        let name = self.find_column(&Column::Name).map(|at| (&self.headings[&at], cells.get(&at)));
        let continues = name.is_some_and(|(heading, cell)| {
            cell.is_some_and(|cell: &Cell| {
                cell.joins_above && cell.text().is_some_and(|text| text.replace('\n', " ") == heading.text)
            })
        });
        let read = |text: &str| Heading::read(text, assigned).column;
        let is_new = || {
            self.find_column(&Column::Kind).is_none()
                && list_texts(cells).all(|text| read(text).is_some() || Kind::guess(text).is_some())
                && list_texts(cells).any(|text| read(text) == Some(Column::Price))
                && list_texts(cells).count() > 1
        };
        (list_texts(cells).eq(headed) || continues || is_new()) && read_headings(list_texts(cells), assigned).is_some()
    }

    /// Returns the table as its rows must be read. Reports each column that is repeated, hidden or ignored.
    pub(crate) fn review(
        &self,
        records: &[Record],
        defines_toppings: bool,
        words: &Vocabulary<'_>,
        findings: &mut Findings,
    ) -> Self {
        let mut table = self.clone();
        let (mut ignored, mut hidden, mut seen) = (Vec::new(), Vec::new(), Vec::new());
        for (at, heading) in &mut table.headings {
            let cells: Vec<&str> =
                records.iter().map(|record| record.read_at(*at)).filter(|text| !text.is_empty()).collect();
            let (text, is_assigned) = (heading.text.clone(), heading.is_assigned);
            heading
                .column
                .take_if(|column| !is_assigned && is_description(column, &cells, defines_toppings, words.toppings));
            let place = |message| self.place(Some(text.clone()), message);
            if let Some(size) = heading.find_doubtful_size().filter(|size| !words.sizes.contains(&size.to_lowercase()))
            {
                findings.warnings.push(place(Message::new("warning.size_column").with("name", size)));
            }
            match &heading.column {
                None if is_assigned || (heading.is_unheaded && cells.is_empty()) => {}
                None if heading.role.is_some_and(|role| cells.iter().all(|text| role.explains(text))) => {}
                None => ignored.push(text.clone()),
                Some(column) if seen.contains(column) && !column.is_about_allergens() => {
                    findings.errors.push(place(Message::new("import.column_twice")));
                }
                Some(column) => {
                    cells
                        .iter()
                        .filter(|_| matches!(column, Column::Mark(_)))
                        .for_each(|text| table.marks.note(*at, text));
                    hidden.extend(self.hidden.contains(at).then(|| text.clone()));
                    seen.push(column.clone());
                }
            }
        }
        for (key, names) in [("warning.columns_ignored", ignored), ("warning.columns_hidden", hidden)] {
            // The page offers to assign each of `headings`.
            let message = Message::new(key).with("names", names.join(", ")).with("headings", names.join("\n"));
            findings.warnings.extend((!names.is_empty()).then(|| self.place(None, message)));
        }
        match self.check_till() {
            Ok(warnings) => findings.warnings.extend(warnings.into_iter().map(|message| self.place(None, message))),
            Err(error) => findings.errors.push(self.place(None, error)),
        }
        self.quote_unmarked(records, findings);
        self.quote_wordings(records, findings);
        table
    }

    /// Quotes the headings of allergens if no cell below them is filled. The table then probably uses colours or pictures.
    fn quote_unmarked(&self, records: &[Record], findings: &mut Findings) {
        let marks: Vec<_> =
            self.headings.iter().filter(|(_, heading)| matches!(heading.column, Some(Column::Mark(_)))).collect();
        let has_answer = |record: &Record| {
            record.list_cells().any(|(column, _, text)| column.is_about_allergens() && !text.is_empty())
        };
        if !marks.is_empty() && !records.iter().any(has_answer) {
            let texts: Vec<&str> = marks.iter().map(|(_, heading)| heading.text.as_str()).collect();
            findings.ledger.quote(&self.sheet, Some(self.row), &texts.join(" | "));
        }
    }

    /// Quotes each number format that shows something else than the stored value of an allergen's cell.
    fn quote_wordings(&self, records: &[Record], findings: &mut Findings) {
        let mut seen = BTreeSet::new();
        for record in records {
            let places = record.list_columns().filter(|(_, column)| column.is_about_allergens());
            for wording in places.filter_map(|(at, _)| record.find_wording(at)).filter(|wording| seen.insert(*wording))
            {
                findings.ledger.quote(&self.sheet, Some(record.row), wording);
            }
        }
    }

    fn place(&self, column: Option<String>, message: Message) -> MenuFinding {
        MenuFinding { sheet: self.sheet.clone(), row: Some(self.row).filter(|row| *row > 0), column, ..message.into() }
    }
}

impl Heading {
    /// Applies the title "May contain" above the heading of an allergen.
    fn qualify(&mut self, title: &str) {
        if let Some(Column::Mark(named)) = &mut self.column
            && is_traces_heading(title)
            && has_only_fillers(title, "")
        {
            named.has_traces = true;
            named.statement = weaken_statement(&named.statement);
        }
    }
}

/// Returns true for a column of ingredients without any amount, and for one of toppings that are never defined. Both describe a dish to
/// guests.
fn is_description(column: &Column, cells: &[&str], defines_toppings: bool, toppings: &Names) -> bool {
    let is_prose = |text: &&str| match column {
        Column::Plain(plain) if plain.form == Form::Amounts => !text.contains(|c: char| c.is_ascii_digit()),
        Column::Offers(Shared::Options) => {
            !defines_toppings
                && !is_one_of(text, "all|alle")
                && split_list(text).iter().all(|name| !toppings.knows(name))
        }
        _ => false,
    };
    let mut filled = cells.iter().filter(|text| !is_none(text)).peekable();
    filled.peek().is_some() && filled.all(is_prose)
}
