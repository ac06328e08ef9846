//! Reads the price in a cell, and finds its currency.

use brigade_api::Message;
use brigade_api::menu::Fields;
use brigade_types::dish::{Price, count_minor_digits};
use brigade_types::prices::format_amount;

use super::columns::Column;
use super::import::Import;
use super::records::Record;
use crate::values::{find_symbol, is_none, is_not_available, is_symbol_of, parse_money, take_currency};

/// A currency without a minor unit. It reads an amount that is in cents already.
const WHOLE_UNITS: &str = "JPY";

impl Import {
    /// Returns the currency of a row's prices. `entry` is the dish as it was.
    pub(crate) fn find_currency(&self, record: &Record, entry: &Fields) -> Result<String, Message> {
        let own = entry.get("price").and_then(|price| price["currency"].as_str()).map(str::to_owned);
        let currency =
            find_named_currency(record).or(self.asked_currency.clone()).or(own).or(self.usual_currency.clone());
        let price = Price { amount: 0, currency: currency.ok_or_else(|| Message::new("import.no_currency"))? };
        let refuse = || Message::new("import.bad_currency").with("text", format!("{:.40}", price.currency));
        if price.is_valid() { Ok(price.currency.clone()) } else { Err(refuse()) }
    }

    /// Returns the amount in a column, or None if its cell is empty.
    pub(crate) fn read_money(
        &mut self,
        record: &Record,
        column: &Column,
        entry: &Fields,
    ) -> Result<Option<i64>, Message> {
        let is_empty = |text: &str| is_none(text) && !is_not_available(text);
        let Some((shown, heading)) = record.find_shown(column).filter(|(shown, _)| !is_empty(&shown.text)) else {
            return Ok(None);
        };
        // Only a dish's price needs a currency, so only a dish reports that there is none.
        let (currency, name) = (self.find_currency(record, entry).unwrap_or_default(), record.read_text(&Column::Name));
        let symbol = shown.symbol.or_else(|| find_symbol(&shown.text));
        if let Some(symbol) = symbol.filter(|symbol| !currency.is_empty() && !is_symbol_of(symbol, &currency)) {
            self.doubt(Message::new("warning.other_currency").with("shown", symbol).with("currency", &currency), &name);
        }
        if heading.is_minor {
            let refuse = |_| Message::new("import.bad_cents").with("text", format!("{:.40}", shown.text));
            return parse_money(&shown.text, WHOLE_UNITS).map(Some).map_err(refuse);
        }
        let Some(number) = shown.text.parse::<f64>().ok().filter(|_| shown.is_number) else {
            return parse_money(&shown.text, &currency).map(Some);
        };
        // Rounding to millionths first removes the error of binary fractions.
        let scale = 10_f64.powi(count_minor_digits(&currency) as i32);
        let exact = (number * scale * 1e6).round() / 1e6;
        let rounded = format_amount(exact.round() as i64, &currency);
        if exact.fract() != 0.0 {
            self.doubt(Message::new("warning.price_rounded"), &format!("{name} {rounded}"));
        }
        parse_money(&rounded, &currency).map(Some)
    }
}

/// Returns the currency that a row names: in its own column, beside a price, or in the heading of a price.
pub(super) fn find_named_currency(record: &Record) -> Option<String> {
    let own = Some(record.read_text(&Column::Currency)).filter(|text| !text.is_empty());
    let own = own.map(|text| take_currency(&text).1.map_or_else(|| text.to_ascii_uppercase(), str::to_owned));
    let prices = || record.list_cells().filter(|(column, ..)| column.is_price());
    let beside = prices()
        .find_map(|(.., text)| take_currency(text).1)
        .or_else(|| prices().find_map(|(_, heading, _)| heading.currency));
    own.or(beside.map(str::to_owned))
}
