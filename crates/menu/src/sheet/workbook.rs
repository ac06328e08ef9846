//! Reads the visible sheets of an xlsx workbook as they are shown. A hidden sheet is only quoted.

use std::collections::BTreeSet;
use std::io::{self, Cursor, Read};
use std::sync::Arc;

use calamine::{DataRef, Reader, SheetType, SheetVisible, Style, Xlsx};

use brigade_api::Message;
use brigade_api::menu::MenuFinding;

use super::grid::{Budget, Cell, Sheet, Shown, UNPACKED_BYTES_MAX, Unread, clean_cell};
use super::package::Package;
use crate::values::find_symbol;

/// Maximum number of visible sheets. Many sheets could refer to the same large part.
const SHEETS_MAX: usize = 50;

/// Number of cells that are quoted from a hidden sheet. It may be far larger than a menu.
const HIDDEN_CELLS_MAX: usize = 50;

type Workbook<'a> = Xlsx<Cursor<&'a [u8]>>;

pub(super) fn refuse_workbook<E>(_: E) -> Box<MenuFinding> {
    Box::new(Message::new("import.unreadable").into())
}

pub(super) fn read_workbook(bytes: &[u8]) -> Result<Vec<Sheet>, Box<MenuFinding>> {
    check_unpacked_size(bytes)?;
    let mut workbook = Xlsx::new(Cursor::new(bytes)).map_err(refuse_workbook)?;
    let shown = workbook
        .sheets_metadata()
        .iter()
        .filter(|sheet| sheet.visible == SheetVisible::Visible && sheet.typ == SheetType::WorkSheet);
    let names: Vec<String> = shown.map(|sheet| sheet.name.clone()).collect();
    let package = Package::open(bytes).filter(|_| names.len() <= SHEETS_MAX);
    let (mut package, mut budget) = (package.ok_or_else(|| refuse_workbook(()))?, Budget::default());
    let mut sheets = names
        .iter()
        .map(|name| read_sheet(&mut workbook, &mut package, name, &mut budget))
        .collect::<Result<Vec<_>, _>>()?;
    for (n, name) in workbook.sheet_names().iter().filter(|name| !names.contains(name)).take(SHEETS_MAX + 1).enumerate()
    {
        let text =
            quote_hidden(&mut workbook, name).ok().filter(|_| n < SHEETS_MAX).unwrap_or_else(|| clean_cell(name));
        let remarks = Vec::from_iter((!text.is_empty()).then_some((None, text)));
        sheets.push(Sheet { name: Some(format!("{:.40}", clean_cell(name))), remarks, ..Sheet::default() });
    }
    Ok(sheets.into_iter().enumerate().map(|(number, sheet)| Sheet { number, ..sheet }).collect())
}

fn quote_hidden(workbook: &mut Workbook<'_>, name: &str) -> Result<String, calamine::XlsxError> {
    let mut cells = workbook.worksheet_cells_reader(name)?;
    let mut texts = Vec::new();
    while let Some(cell) = cells.next_cell()? {
        if texts.len() == HIDDEN_CELLS_MAX {
            texts.push("…".to_owned());
            break;
        }
        texts.extend(
            Some(clean_cell(&format!("{:.1000}", format_cell(cell.get_value())))).filter(|text| !text.is_empty()),
        );
    }
    Ok(texts.join(" | "))
}

fn read_sheet(
    workbook: &mut Workbook<'_>,
    package: &mut Package<'_>,
    name: &str,
    budget: &mut Budget,
) -> Result<Sheet, Box<MenuFinding>> {
    let (hidden_rows, hidden_columns) = package.list_hidden(name).ok_or_else(|| refuse_workbook(()))?;
    let mut sheet =
        Sheet { name: Some(format!("{:.40}", clean_cell(name))), hidden_rows, hidden_columns, ..Sheet::default() };
    sheet.remarks = package.list_remarks(name).ok_or_else(|| refuse_workbook(()))?;
    let uncalculated = list_uncalculated(workbook, name, package.is_calculated_on_load).map_err(refuse_workbook)?;
    let place = |(row, column): (u32, u32)| (row as usize + 1, column as usize);
    {
        let mut cells = workbook.worksheet_cells_reader(name).map_err(refuse_workbook)?;
        let symbols: Vec<_> = cells.styles().iter().map(find_currency).collect();
        let mut wordings: Vec<_> = cells.styles().iter().map(find_wording).collect();
        let signs: Vec<_> = cells.styles().iter().map(find_signs).collect();
        while let Some((cell, style)) = cells.next_cell_with_style_id().map_err(refuse_workbook)? {
            let mut read = match uncalculated.contains(&cell.get_position()) {
                true => Cell::of(Err(Unread::NoResult)),
                false => read_cell(cell.get_value(), symbols.get(style).copied().flatten()),
            };
            if let (Ok(shown), Some([of_text, of_number])) = (&mut read.content, signs.get(style)) {
                shown.wording = if shown.is_number { of_number } else { of_text }.clone();
            }
            let wording =
                wordings.get_mut(style).filter(|_| *cell.get_value() != DataRef::Empty).and_then(Option::take);
            sheet.remarks.extend(wording.map(|text| (Some(place(cell.get_position()).0), text)));
            sheet.add_cell(budget, place(cell.get_position()), read)?;
        }
    }
    for range in workbook.merge_cells_by_sheet_name(name).map_err(refuse_workbook)? {
        sheet.merge(budget, place(range.start), place(range.end))?;
    }
    Ok(sheet)
}

/// Returns the positions of the formulas that have no result. Programs that write workbooks without calculating them store nothing or 0,
/// and ask for a calculation on loading.
fn list_uncalculated(
    workbook: &mut Workbook<'_>,
    name: &str,
    is_calculated_on_load: bool,
) -> Result<BTreeSet<(u32, u32)>, calamine::XlsxError> {
    let (mut cells, mut found) = (workbook.worksheet_cells_reader(name)?, BTreeSet::new());
    while let Some(cell) = cells.next_cell_with_formula_metadata()? {
        let is_placeholder = is_calculated_on_load && matches!(format_cell(&cell.value).as_str(), "" | "0");
        found.extend((cell.formula.is_some() && (cell.value == DataRef::Empty || is_placeholder)).then_some(cell.pos));
    }
    Ok(found)
}

/// Returns the currency in a number format such as `[$CHF-807] #,##0.00`.
fn find_currency(style: &Style) -> Option<&'static str> {
    find_symbol(&style.number_format.as_ref()?.format_code.replace("[$", " ").replace('\\', ""))
}

/// Returns a format that adds words to a cell's text, such as `@" free"`.
fn find_wording(style: &Style) -> Option<String> {
    let for_text = style.number_format.as_ref()?.format_code.split(';').find(|section| section.contains('@'))?;
    for_text.contains(char::is_alphabetic).then(|| clean_cell(for_text))
}

/// Returns a format if it shows words or signs for a text, and if it does for a number. `"free";;"contains"` reverses 1 and 0.
fn find_signs(style: &Style) -> [Option<Arc<str>>; 2] {
    let code = style.number_format.as_ref().map_or("", |format| &format.format_code);
    let has_signs = |section: &str| {
        // An underscore leaves a gap as wide as the character after it.
        let mut shown = section.split('_').enumerate().flat_map(|(n, part)| part.chars().skip(n.min(1)));
        !section.eq_ignore_ascii_case("general") && shown.any(|c| !"0#?.,@ ".contains(c))
    };
    let sections = || code.split(';').enumerate().map(|(n, section)| (n >= 3 || section.contains('@'), section));
    [true, false].map(|is_text| {
        sections().any(|(for_text, section)| for_text == is_text && has_signs(section)).then(|| clean_cell(code).into())
    })
}

fn read_cell(value: &DataRef<'_>, symbol: Option<&'static str>) -> Cell {
    let text = format_cell(value);
    match value {
        DataRef::Error(_) => Cell::of(Err(Unread::Error(text))),
        DataRef::Int(_) | DataRef::Float(_) => Cell::of(Ok(Shown { text, is_number: true, symbol, wording: None })),
        _ => Cell::of_text(&text),
    }
}

/// Unpacks the archive once without keeping it, because the sizes that it declares may be false. This also checks its checksums.
fn check_unpacked_size(bytes: &[u8]) -> Result<(), Box<MenuFinding>> {
    let (mut archive, mut left) =
        (zip::ZipArchive::new(Cursor::new(bytes)).map_err(refuse_workbook)?, UNPACKED_BYTES_MAX);
    for index in 0..archive.len() {
        let part = archive.by_index(index).map_err(refuse_workbook)?;
        let size = io::copy(&mut part.take(left + 1), &mut io::sink()).map_err(refuse_workbook)?;
        let too_large =
            || MenuFinding::from(Message::new("import.unpacked_too_large").with("max", UNPACKED_BYTES_MAX >> 20));
        left = left.checked_sub(size).ok_or_else(too_large)?;
    }
    Ok(())
}

fn format_cell(value: &DataRef<'_>) -> String {
    match value {
        DataRef::String(text) | DataRef::DateTimeIso(text) | DataRef::DurationIso(text) => text.clone(),
        DataRef::SharedString(text) => (*text).to_owned(),
        DataRef::Int(number) => number.to_string(),
        // The result of a formula is often off in its last binary digit.
        DataRef::Float(number) => ((number * 1e6).round() / 1e6).to_string(),
        DataRef::Bool(is_true) => if *is_true { "yes" } else { "no" }.to_owned(),
        DataRef::DateTime(time) if time.is_duration() || time.as_f64() < 1.0 => {
            let seconds = (time.as_f64() * 86_400.0).round() as u64;
            format!("{}:{:02}:{:02}", seconds / 3_600, seconds / 60 % 60, seconds % 60)
        }
        DataRef::DateTime(time) => {
            let (year, month, day, ..) = time.to_ymd_hms_milli();
            format!("{year}-{month:02}-{day:02}")
        }
        DataRef::Error(error) => error.to_string(),
        DataRef::Empty => String::new(),
    }
}
