//! Finds the headings of each sheet, and turns the rows below them into records.

use std::collections::BTreeSet;
use std::sync::Arc;

use brigade_api::Message;
use brigade_api::menu::MenuFinding;

use super::columns::{Column, Kind};
use super::grid::{Row, Sheet, list_texts};
use super::header::find_header;
use super::labels::{count_words, is_sentence};
use super::outline::outline_file;
use super::records::{Findings, Record};
use super::table::{Table, Vocabulary};
use crate::document::Shared;
use crate::list_briefly;
use crate::review::FINDINGS_MAX;
use crate::values::{list_named_allergens, parse_number, split_list};

/// Number of sections, and of hidden rows, that a warning names.
const NAMED_MAX: usize = 50;

/// Returns the records of all sheets.
pub(super) fn list_records(sheets: &[Sheet], mut words: Vocabulary<'_>, findings: &mut Findings) -> Vec<Record> {
    // A column may be headed by a size that the same file defines, so the sizes are collected first.
    let own_sizes = list_sizes(&read_sheets(sheets, &words, &mut Findings::default()));
    words.sizes.extend(own_sizes);
    let mut records = read_sheets(sheets, &words, findings);
    let defines_toppings = records.iter().any(|record| record.find_choice_kind() == Some(Shared::Options));
    for group in records.chunk_by_mut(|a, b| Arc::ptr_eq(&a.table, &b.table)) {
        let table = Arc::new(group[0].table.review(group, defines_toppings, &words, findings));
        group.iter_mut().for_each(|record| record.table = table.clone());
    }
    records.iter().for_each(|record| findings.ledger.claim_record(record));
    findings.ledger.quote_rest(sheets, &records);
    let error = outline_file(sheets, &records, &words, &mut findings.reading);
    if findings.errors.is_empty() {
        findings.errors.extend(error);
    }
    records
}

fn read_sheets(sheets: &[Sheet], words: &Vocabulary<'_>, findings: &mut Findings) -> Vec<Record> {
    let (mut records, mut skipped) = (Vec::new(), Vec::new());
    let has_names = |sheet: &Sheet, row: usize| {
        (row == 0 || sheet.rows.contains_key(&row))
            && Table::read(sheet, row, &[], words).find_column(&Column::Name).is_some()
    };
    let chosen = words.assigned.heading_row;
    if chosen.is_some_and(|row| !sheets.iter().any(|sheet| has_names(sheet, row))) {
        return records;
    }
    for sheet in sheets.iter().filter(|sheet| !sheet.rows.is_empty()) {
        let rows = sheet.rows.iter().map(|(row, cells)| (*row, list_texts(cells).collect()));
        let found = find_header(rows, words.assigned).map(|header| header.row);
        match chosen.into_iter().chain(found).find(|row| has_names(sheet, *row)) {
            Some(row) => records.extend(SheetReader::new(sheet, row, words).read_rows(findings)),
            None => skipped.push(sheet),
        }
    }
    if !records.is_empty() && !skipped.is_empty() {
        let names: Vec<&String> = skipped.iter().flat_map(|sheet| &sheet.name).collect();
        findings.warnings.push(Message::new("warning.sheets_ignored").with("names", list_briefly(&names)).into());
    }
    records
}

fn list_sizes(records: &[Record]) -> BTreeSet<String> {
    let list = |record: &Record| {
        let defined = (record.find_choice_kind() == Some(Shared::Sizes)).then(|| record.read_text(&Column::Name));
        let offered = split_list(record.find_cell(&Column::Offers(Shared::Sizes)).unwrap_or_default());
        let all =
            defined.into_iter().chain(offered.into_iter().map(str::to_owned)).chain([record.read_text(&Column::Size)]);
        all.map(|name| name.to_lowercase()).collect::<Vec<_>>()
    };
    records.iter().flat_map(list).collect()
}

struct SheetReader<'a> {
    sheet: &'a Sheet,
    words: &'a Vocabulary<'a>,
    header: usize,
    table: Arc<Table>,
    /// The rows since the last record. They may qualify the next headings.
    titles: Vec<&'a Row>,
    sections: Vec<String>,
    left_out: Vec<String>,
    records: Vec<Record>,
    /// The row above, if it was left out.
    skipped: Option<Record>,
}

impl<'a> SheetReader<'a> {
    fn new(sheet: &'a Sheet, header: usize, words: &'a Vocabulary<'a>) -> Self {
        let titles: Vec<&Row> = sheet.rows.range(..header).map(|(_, cells)| cells).collect();
        let table = Arc::new(Table::read(sheet, header, &titles, words));
        Self {
            sheet,
            words,
            header,
            table,
            titles,
            sections: Vec::new(),
            left_out: Vec::new(),
            records: Vec::new(),
            skipped: None,
        }
    }

    fn read_rows(mut self, findings: &mut Findings) -> Vec<Record> {
        for (row, cells) in self.sheet.rows.range(self.header..) {
            if *row == self.header || self.table.is_followed_by(cells, self.words.assigned) {
                self.read_headings(*row, cells, findings);
            } else if self.is_remark(cells) {
                // Nothing claims it, so the ledger quotes it.
            } else if let Some(section) = self.find_section(cells) {
                // Any other text may be a legend as well as a category.
                if list_texts(cells).all(Kind::is_named) {
                    cells.keys().for_each(|at| findings.ledger.claim(&self.table, *row, *at));
                }
                self.sections.push(section);
            } else if findings.errors.len() < FINDINGS_MAX {
                self.titles.clear();
                self.read_record(*row, cells, findings);
            }
        }
        for (key, names) in [("warning.sections", &self.sections), ("warning.rows_left_out", &self.left_out)] {
            let message = Message::new(key).with("names", names[..names.len().min(NAMED_MAX)].join(", "));
            findings
                .warnings
                .extend((!names.is_empty()).then(|| MenuFinding { sheet: self.sheet.name.clone(), ..message.into() }));
        }
        self.records
    }

    /// Returns true for a row with one text that should become neither a category nor a dish.
    fn is_remark(&self, cells: &Row) -> bool {
        let mut own = cells.values().filter(|cell| !cell.joins_left);
        let Some(text) = own.next().filter(|_| own.next().is_none()).and_then(|cell| cell.text()) else { return false };
        let names_allergen = count_words(text) > 2 && !list_named_allergens(text).is_empty();
        if self.find_section(cells).is_some() {
            return text.contains('=') || (names_allergen && is_sentence(text));
        }
        let used: Vec<&Column> = self.table.headings.values().filter_map(|heading| heading.column.as_ref()).collect();
        let has_prices = used.iter().any(|column| column.is_price());
        // A list of allergens without a name may continue the row above, so it stays an error.
        let is_list = crate::values::parse_allergens(text).is_ok()
            && self.table.find_column(&Column::Name).is_some_and(|at| !cells.contains_key(&at));
        used.len() > 1 && !is_list && (is_sentence(text) || (has_prices && names_allergen))
    }

    fn read_headings(&mut self, row: usize, cells: &'a Row, findings: &mut Findings) {
        let recent = &self.titles[self.titles.len().saturating_sub(NAMED_MAX)..];
        let table = Table::read(self.sheet, row, recent, self.words);
        if table.find_column(&Column::Name).is_none() {
            return findings.errors.push(MenuFinding {
                sheet: table.sheet,
                row: Some(row),
                ..Message::new("import.no_name").into()
            });
        }
        findings.ledger.claim_headings(&table);
        self.table = Arc::new(table);
        self.titles.push(cells);
        for (at, why) in cells.iter().filter_map(|(at, cell)| Some((at, cell.content.as_ref().err()?))) {
            findings.errors.push(MenuFinding {
                sheet: self.sheet.name.clone(),
                row: Some(row),
                ..why.describe(row, *at).into()
            });
        }
    }

    fn read_record(&mut self, row: usize, cells: &Row, findings: &mut Findings) {
        let (mut record, unread) =
            Record::read(&self.table, row, cells, self.sections.last().map_or("", String::as_str));
        let is_identity = |at: usize| {
            [Column::Name, Column::Size, Column::Id].iter().any(|column| self.table.find_column(column) == Some(at))
        };
        if (record.is_blank() && !unread.iter().any(|(at, _)| is_identity(*at))) || record.is_total() {
            return findings.ledger.claim_skipped(&record);
        }
        let skipped = self.skipped.take();
        if let Some(above) = skipped.as_ref().or(self.records.last()) {
            record.continue_dish(above, skipped.is_some());
        }
        let is_extra = |at: &usize| {
            (!self.sheet.is_even || parse_number(cells[at].show()).is_some())
                && *at > self.table.last_headed
                && self.table.headings.get(at).is_none_or(|heading| !heading.is_assigned)
        };
        if self.sheet.hidden_rows.contains(&row) || record.is_archived() {
            let name = [Column::Name, Column::Size].map(|column| record.read_text(&column)).join(" ");
            self.left_out.push(format!("{:.60} ({row})", name.trim()));
            if record.is_archived() {
                findings.ledger.claim_skipped(&record);
            }
            self.skipped = Some(record);
        } else if self.sheet.name.is_none() && cells.keys().any(is_extra) {
            findings.errors.push(MenuFinding { row: Some(row), ..Message::new("import.extra_cells").into() });
        } else if unread.is_empty() {
            self.records.push(record);
        } else {
            findings.errors.extend(unread.into_iter().map(|(at, message)| record.blame_at(at, message)));
        }
    }

    /// Returns the row's text if it is a heading between the dishes: a cell that is merged across the table, or a lone name in a table with
    /// prices and without kinds.
    fn find_section(&self, cells: &Row) -> Option<String> {
        let mut own = cells.iter().filter(|(_, cell)| !cell.joins_left);
        let (at, cell) = own.next().filter(|_| own.next().is_none())?;
        let used = || self.table.headings.iter().filter_map(|(at, heading)| Some((at, heading.column.as_ref()?)));
        let is_across = used().filter(|(at, _)| cells.contains_key(at)).count() > 1;
        let is_name = self.table.find_column(&Column::Name) == Some(*at);
        let is_labelled = used().any(|(_, column)| matches!(column, Column::Kind | Column::Category));
        let is_first =
            self.table.headings.iter().find(|(_, heading)| !heading.is_unheaded).is_some_and(|(first, _)| at <= first);
        let is_lone = used().any(|(_, column)| column.is_price()) && if is_name { !is_labelled } else { is_first };
        cell.text().filter(|_| is_across || is_lone).map(|text| format!("{:.60}", text.replace('\n', " ")))
    }
}
