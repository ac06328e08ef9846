//! Accounts for every cell. A cell is unread unless a reader has claimed it, so a row or a column that is skipped can't be forgotten.

use std::collections::{BTreeMap, HashSet};

use brigade_api::Message;
use brigade_api::menu::MenuFinding;
use brigade_api::menu_reading::{Reading, UnreadText};

use super::columns::{Column, Form, Kind};
use super::grid::Sheet;
use super::headings::Heading;
use super::labels::{has_brackets, is_plain_label, may_negate};
use super::marks::Mark;
use super::records::Record;
use super::table::Table;
use crate::document::Shared;
use crate::list_briefly;
use crate::values::{is_none, is_one_of, parse_number};

/// Limits for the size of a preview.
const UNREAD_MAX: usize = 1_000;
const QUOTED_CHARS_MAX: usize = 1_000;
const WARNINGS_MAX: usize = 20;
/// The names that programs give to a sheet, without their numbers, and those that only say that it is the menu.
const SHEET_NAMES: &str = "sheet|worksheet|table|tabelle|tabellenblatt|blatt|feuil|foglio|hoja|blad|items|menu|speisekarte|allergens|allergene";

#[derive(Default)]
pub(super) struct Ledger {
    /// The sheet, row and column of each cell that was understood.
    claimed: HashSet<(usize, usize, usize)>,
    unread: Vec<UnreadText>,
    more: usize,
    /// True if a text may apply to any dish in the file.
    pub doubts_all: bool,
}

impl Ledger {
    pub(crate) fn claim(&mut self, table: &Table, row: usize, column: usize) {
        self.claimed.insert((table.sheet_number, row, column));
    }

    pub(crate) fn claim_headings(&mut self, table: &Table) {
        let is_understood = |heading: &Heading| match &heading.column {
            _ if heading.role.is_some() => true,
            None => false,
            Some(Column::PriceOf(_)) if heading.find_doubtful_size().is_some() => false,
            // Assigning "Gluten free" to gluten does not say which way round the marks are.
            Some(column) if heading.is_assigned && column.is_about_allergens() && may_negate(heading) => false,
            // Assigning "Dish (x = free from)" says nothing about the legend in it.
            Some(column) if heading.is_assigned || *column == Column::Name => is_plain_label(&heading.strip_units()),
            Some(column) => !(column.is_about_allergens() && points_elsewhere(&heading.text)),
        };
        for (at, _) in table.headings.iter().filter(|(_, heading)| is_understood(heading)) {
            self.claim(table, table.row, *at);
        }
    }

    /// Claims the cells of a row that is imported.
    pub(crate) fn claim_record(&mut self, record: &Record) {
        let is_choice = record.find_choice_kind().is_some();
        self.claim_cells(record, |column, text| is_used(record, is_choice, column, text));
    }

    /// Claims a row that is unused, a total or no longer sold. No reader checks its cells, so only short ones count.
    pub(crate) fn claim_skipped(&mut self, record: &Record) {
        self.claim_cells(record, |column, text| {
            let is_value =
                Mark::read(text).is_some() || parse_number(text).is_some() || (column.is_price() && is_amount(text));
            let is_own = column.is_about_allergens() && crate::values::read_allergens(text).is_ok();
            is_value || ((record.is_archived() || *column == Column::Name) && (is_own || is_plain_label(text)))
        });
    }

    fn claim_cells(&mut self, record: &Record, is_used: impl Fn(&Column, &str) -> bool) {
        for (at, heading) in &record.table.headings {
            let text = record.read_at(*at);
            let is_read = || match &heading.column {
                Some(column) => is_used(column, text),
                None => heading.role.is_some_and(|role| role.explains(text)),
            };
            if !text.is_empty() && is_read() {
                self.claim(&record.table, record.row, *at);
            }
        }
    }

    /// Quotes everything in the file that has not been claimed. Titles and footnotes come first, so that no limit drops them.
    pub(crate) fn quote_rest(&mut self, sheets: &[Sheet], records: &[Record]) {
        let records: BTreeMap<_, _> =
            records.iter().map(|record| ((record.table.sheet_number, record.row), record)).collect();
        let mut in_records = Vec::new();
        for sheet in sheets {
            let name = sheet.name.as_ref().filter(|name| !sheet.rows.is_empty() && !is_usual_sheet_name(name));
            name.into_iter().for_each(|name| self.quote(&sheet.name, None, name));
            sheet.remarks.iter().for_each(|(row, text)| self.quote(&sheet.name, *row, text));
            for (row, cells) in &sheet.rows {
                let own = cells.iter().filter(|(at, cell)| {
                    !cell.joins_left && !cell.joins_above && !self.claimed.contains(&(sheet.number, *row, **at))
                });
                let texts: Vec<(usize, &str)> = own.map(|(at, cell)| (*at, cell.show())).collect();
                match records.get(&(sheet.number, *row)) {
                    Some(record) => in_records.extend(texts.into_iter().map(|(at, text)| (*record, at, text))),
                    None if texts.is_empty() => {}
                    None => self.quote(
                        &sheet.name,
                        Some(*row),
                        &Vec::from_iter(texts.iter().map(|(_, text)| *text)).join(" | "),
                    ),
                }
            }
        }
        self.doubts_all |= !in_records.is_empty();
        in_records.into_iter().for_each(|(record, at, text)| self.quote_cell(record, at, text));
    }

    /// Quotes a text that belongs to no dish, and so may apply to all.
    pub(crate) fn quote(&mut self, sheet: &Option<String>, row: Option<usize>, text: &str) {
        self.doubts_all = true;
        self.add(sheet, row, text);
    }

    pub(crate) fn quote_cell(&mut self, record: &Record, at: usize, text: &str) {
        if let Some(unread) = self.add(&record.table.sheet, Some(record.row), text) {
            unread.column = record.table.headings.get(&at).map(|heading| heading.text.clone());
            unread.name = Some(shorten(&record.read_text(&Column::Name), 100));
        }
    }

    fn add(&mut self, sheet: &Option<String>, row: Option<usize>, text: &str) -> Option<&mut UnreadText> {
        if self.unread.len() == UNREAD_MAX {
            self.more += 1;
            return None;
        }
        let mut unread = UnreadText::default();
        unread.text = shorten(text, QUOTED_CHARS_MAX);
        unread.sheet.clone_from(sheet);
        unread.row = row;
        self.unread.push(unread);
        self.unread.last_mut()
    }

    /// Moves the unread texts into `reading`. Returns a warning for each row outside the table, and for each column.
    pub(crate) fn report(self, reading: &mut Reading) -> Vec<MenuFinding> {
        let mut groups = BTreeMap::<_, Vec<&UnreadText>>::new();
        for unread in &self.unread {
            groups
                .entry((&unread.column, &unread.sheet, unread.row.filter(|_| unread.column.is_none())))
                .or_default()
                .push(unread);
        }
        let warn = |group: &Vec<&UnreadText>| {
            let mut texts: Vec<String> =
                group.iter().map(|unread| format!("\"{}\"", shorten(&unread.text, 200))).collect();
            texts.dedup();
            let message = Message::new("warning.unread").with("texts", list_briefly(&texts));
            let row = group[0].row.filter(|row| group.iter().all(|unread| unread.row == Some(*row)));
            MenuFinding { sheet: group[0].sheet.clone(), row, column: group[0].column.clone(), ..message.into() }
        };
        let mut warnings: Vec<MenuFinding> = groups.values().take(WARNINGS_MAX).map(warn).collect();
        let more = self.more + groups.values().skip(WARNINGS_MAX).map(Vec::len).sum::<usize>();
        warnings.extend((more > 0).then(|| Message::new("warning.unread_more").with("number", more).into()));
        reading.unread = self.unread;
        reading.more_unread = self.more;
        warnings
    }
}

/// Returns true if the import refuses the cell unless it understands it, or keeps it as a label. `labels` checks the latter.
fn is_used(record: &Record, is_choice: bool, column: &Column, text: &str) -> bool {
    match column {
        Column::Name => record.is_surely_entry(),
        Column::Kind => {
            Kind::is_named(text)
                || (!is_choice && record.find_cell(&Column::Category).is_none() && record.section.is_empty())
        }
        Column::ForDish => is_choice,
        Column::Size | Column::Offers(Shared::Sizes | Shared::Options) => {
            !is_choice || is_none(text) || record.table.till.is_some()
        }
        Column::Price | Column::PriceOf(_) | Column::Currency => is_amount(text),
        Column::Archived | Column::Available => Mark::read(text).is_some(),
        // "Mozzarella (7)" is more likely an allergen's number than an amount.
        Column::Plain(plain) => plain.form != Form::Amounts || !has_brackets(text),
        Column::Allergens { .. } | Column::Mark(_) => !points_elsewhere(text),
        Column::Id | Column::Category => true,
    }
}

/// Returns true if a text refers to a footnote, or is unfinished.
fn points_elsewhere(text: &str) -> bool {
    (text.contains('*') && text != "*") || text.contains("..")
}

/// Returns true if a text has no word besides a currency.
fn is_amount(text: &str) -> bool {
    let letters: String = text.chars().filter(|c| c.is_alphabetic()).collect();
    is_none(text) || (letters.len() <= 3 && !has_brackets(text)) || is_one_of(&letters, "euro")
}

fn is_usual_sheet_name(name: &str) -> bool {
    Kind::is_named(name) || is_one_of(name.trim_end_matches(|c: char| c.is_ascii_digit()), SHEET_NAMES)
}

/// Returns a text on one line, with an ellipsis if it has more than `max` characters.
pub(super) fn shorten(text: &str, max: usize) -> String {
    format!("{text:.max$}{}", if text.chars().nth(max).is_some() { "…" } else { "" }).replace('\n', " ")
}
