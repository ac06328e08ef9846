//! Writes a report's tables as CSV for programs, or as a workbook for people.

use brigade_api::kitchen::report::KitchenReport;
use brigade_api::{Language, Message};
use brigade_kitchen::formula::{escape_cell, starts_formula};
use brigade_kitchen::prices::NO_CURRENCY;
use brigade_menu::xlsx::{self, Cell};

use super::tables::{TABLES, Table, Tables};
use crate::Error;
use crate::wording::{localize, with_value};

/// Returns one table for a program, or all tables for a spreadsheet. These each follow their name, and the file has a byte order mark.
pub fn write_csv(report: &KitchenReport, table: Option<&str>) -> Result<String, Error> {
    let unknown = |name| Error::Query(format!("there is no table \"{name:.40}\": use {}", TABLES.join(", ")));
    let Some(name) = table else {
        let write = |name| Ok(format!("{name}\r\n{}", write_csv(report, Some(name))?));
        return Ok(format!(
            "\u{feff}{}",
            TABLES.into_iter().map(write).collect::<Result<Vec<_>, Error>>()?.join("\r\n")
        ));
    };
    let table = Tables::new(report, Language::En).build(name).ok_or_else(|| unknown(name))?;
    let mut writer = csv::WriterBuilder::new().terminator(csv::Terminator::CRLF).from_writer(Vec::new());
    for row in select_columns(table, |(name, _)| Some(name.to_owned()).filter(|name| !name.is_empty())) {
        writer.write_record(row.iter().map(|cell| escape_text(&cell.to_string()))).map_err(std::io::Error::from)?;
    }
    let bytes = writer.into_inner().map_err(csv::IntoInnerError::into_error)?;
    Ok(String::from_utf8(bytes).expect("all cells are strings"))
}

/// Returns a workbook with the summary, and a sheet for each table that has rows. All times are local.
pub fn write_workbook(report: &KitchenReport, language: Language) -> Vec<u8> {
    let currency = report.currency.as_deref().filter(|code| *code != NO_CURRENCY).unwrap_or_default();
    let say = |key: &str| {
        let text = Message::new(key).with("zone", &report.time_zone).with("currency", currency).translate(language);
        text.trim_end_matches(" ()").to_owned()
    };
    let others = report
        .other_currencies
        .iter()
        .map(|it| with_value(Message::new("report.other_currency"), it.value, &it.currency));
    let gaps = (!report.is_complete).then(|| Message::new("report.incomplete"));
    let messages = report.summary.iter().map(|it| it.message.clone()).chain(others).chain(gaps);
    let sentences =
        [say("sheet.summary")].into_iter().chain(messages.map(|it| localize(it, language).translate(language)));
    let mut sheets = vec![(say("sheet.summary"), sentences.map(|text| vec![Cell::Text(text)]).collect::<Vec<_>>())];
    let tables = Tables::new(report, language);
    for name in TABLES {
        let Some(mut table) = tables.build(name).filter(|table| !table.rows.is_empty()) else { continue };
        // The summary says in words if the report is incomplete.
        table.rows.retain(|row| name != "totals" || row[0] != "is_complete".into());
        let rows = select_columns(table, |(_, key)| (!key.is_empty()).then(|| say(&format!("sheet.column.{key}"))));
        sheets.push((say(&format!("sheet.{name}")), rows));
    }
    xlsx::write_workbook(sheets.iter().map(|(name, rows)| (name.as_str(), rows.as_slice())))
}

/// Returns the columns for which there is a heading, with the headings as the first row.
fn select_columns(table: Table, name: impl Fn((&str, &str)) -> Option<String>) -> Vec<Vec<Cell>> {
    let headings: Vec<Option<String>> = table.columns.into_iter().map(name).collect();
    let select =
        |row: Vec<Cell>| row.into_iter().zip(&headings).filter(|(_, it)| it.is_some()).map(|(cell, _)| cell).collect();
    let first = headings.iter().flatten().cloned().map(Cell::Text).collect();
    [first].into_iter().chain(table.rows.into_iter().map(select)).collect()
}

/// Escapes a formula at the start of a cell, and after each character at which a spreadsheet with other settings starts a cell.
fn escape_text(text: &str) -> String {
    let escape = |(n, part): (usize, &str)| match n {
        0 if !part.starts_with([' ', '"']) => escape_cell(part),
        _ if starts_formula(part.trim_start_matches([' ', '"'])) => format!("'{part}"),
        _ => part.to_owned(),
    };
    text.split_inclusive([';', '\t', '\r', '\n']).enumerate().map(escape).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_separator_starts_a_formula() {
        let escaped = ["jam;=1+1;", "\t=1", "a; \"@b\n+c", "-1.5", "a;b"].map(escape_text);
        assert_eq!(escaped, ["jam;'=1+1;", "\t'=1", "a;' \"@b\n'+c", "-1.5", "a;b"]);
    }
}
