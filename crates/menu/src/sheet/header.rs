//! Finds the row that has the headings. A dish's row must never be taken for it, because the errors that follow would hide the cause.

use super::columns::{Column, Kind};
use super::headings::{Assignments, Heading};
use super::marks::Mark;
use crate::values::{is_one_of, parse_money};

/// Number of filled rows among which the headings are expected. A title may precede them.
pub(super) const HEADER_ROWS_MAX: usize = 50;
/// Headings of a column of running numbers. The first is `#`.
const NUMBER_HEADINGS: &str = "|nr|no|number|nummer|pos|sku|plu|code";

/// A row that may hold the headings.
pub(super) struct Header {
    pub row: usize,
    /// Number of columns that it names.
    pub columns: usize,
    /// Number of its filled cells.
    pub width: usize,
    /// False if it may also be a title such as "Pizzas".
    pub is_certain: bool,
}

/// Returns true for a price or a mark.
pub(super) fn is_value(text: &str) -> bool {
    parse_money(text, "").is_ok()
        || matches!(Mark::read(text), Some(Mark::Tick | Mark::Letter | Mark::Cross))
        || is_one_of(text, "true|false|yes")
}

/// Reads a row as headings. Returns None unless one of them is for the names. Also returns the kind that a heading such as `Drink` gives.
pub(super) fn read_headings<'a>(
    cells: impl Iterator<Item = &'a str>,
    assigned: &Assignments,
) -> Option<(Vec<Heading>, Option<Kind>)> {
    let mut headings: Vec<Heading> = cells.map(|text| Heading::read(text, assigned)).collect();
    if headings.iter().any(|heading| heading.column == Some(Column::Name)) || assigned.has_unheaded_names() {
        return Some((headings, None));
    }
    let is_word = |heading: &Heading| !heading.is_assigned && !heading.text.contains([' ', ',', ';', '|', '\t']);
    let at = headings.iter().position(|heading| is_word(heading) && Kind::guess(&heading.text).is_some())?;
    let kind = Kind::guess(&headings[at].text);
    // In "Pies, Toppings, Price", the names are in the column that is not understood.
    let may_have_names = |heading: &Heading| {
        heading.column.is_none() && !heading.is_assigned && !is_one_of(&heading.text, NUMBER_HEADINGS)
    };
    if matches!(kind, Some(Kind::Choice(_))) && headings[..at].iter().any(may_have_names) {
        return None;
    }
    headings[at].column = Some(Column::Name);
    Some((headings, kind))
}

/// Returns the first row that names several columns, or else the first that names one.
pub(super) fn find_header<'a>(
    rows: impl Iterator<Item = (usize, Vec<&'a str>)>,
    assigned: &Assignments,
) -> Option<Header> {
    let rows: Vec<_> = rows.take(HEADER_ROWS_MAX).collect();
    let widths: Vec<usize> =
        rows.iter().map(|(_, cells)| cells.iter().filter(|text| !text.is_empty()).count()).collect();
    let mut first: Option<Header> = None;
    for (n, (row, cells)) in rows.iter().enumerate() {
        let Some((headings, kind)) = read_headings(cells.iter().copied().filter(|text| !text.is_empty()), assigned)
        else {
            continue;
        };
        if kind.is_some() && is_dish_or_title(&headings, &widths[..n], &widths[n + 1..]) {
            continue;
        }
        let columns = headings.iter().filter(|heading| heading.column.is_some()).count();
        let header = Header { row: *row, columns, width: widths[n], is_certain: columns > 1 };
        if header.is_certain {
            return Some(header);
        }
        if first.as_ref().is_none_or(|first| first.width <= 1 && header.width > 1) {
            first = Some(header);
        }
    }
    first
}

/// Checks a row that has a word such as "Pizza" instead of "Name". `above` and `below` are the widths of the other rows.
fn is_dish_or_title(headings: &[Heading], above: &[usize], below: &[usize]) -> bool {
    let is_sure = |heading: &Heading| {
        heading.is_assigned || matches!(heading.column, Some(Column::Price | Column::Allergens { .. }))
    };
    match headings.len() {
        1 => above.iter().chain(below).any(|width| *width > 1),
        _ if headings.iter().any(is_sure) => false,
        3.. if headings
            .iter()
            .all(|heading| heading.column.as_ref().is_some_and(|column| !column.is_about_allergens())) =>
        {
            false
        }
        own => headings.iter().any(|heading| is_value(&heading.text)) || above.iter().any(|width| *width >= own),
    }
}
