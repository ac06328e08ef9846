//! Adds up prices, for kitchens and the backend. The counter's basket calculates in the same way (assets/page/counter/line.js).

use crate::Item;
use crate::dish::Price;
use crate::ids::OptionId;

/// The code that ISO 4217 has for an amount whose currency is not known.
pub const NO_CURRENCY: &str = "XXX";

impl Price {
    /// Adds the surcharges of an item's size and toppings. A topping on one half costs half as much, rounded up. None if the sum overflows.
    pub fn add_extras(
        &self,
        size: i64,
        item: &Item,
        find_surcharge: impl Fn(&OptionId) -> Option<u32>,
    ) -> Option<Self> {
        let quarters = item
            .options
            .iter()
            .filter_map(|choice| Some(choice.count_quarters() * u64::from(find_surcharge(&choice.id)?)));
        let total = quarters.map(|amount| amount.div_ceil(4)).sum::<u64>() + u64::from(self.amount);
        Some(Self { amount: total.saturating_add_signed(size).try_into().ok()?, currency: self.currency.clone() })
    }

    /// Returns None unless all prices are present, and have the same currency.
    pub fn sum(mut prices: impl Iterator<Item = Option<Self>>) -> Option<Self> {
        let first = prices.next()??;
        prices.try_fold(first, |total, price| {
            let amount = total.amount.checked_add(price.filter(|price| price.currency == total.currency)?.amount)?;
            Some(Self { amount, ..total })
        })
    }
}

/// Formats an amount in minor units as a plain number, such as `-12.50`. All programs write money with this function.
pub fn format_amount(amount: impl Into<i128>, currency: &str) -> String {
    format_decimal(amount.into(), crate::dish::count_minor_digits(currency))
}

/// Formats a number of units, tenths, hundredths and so on.
pub fn format_decimal(amount: i128, digits: u32) -> String {
    let digits = digits as usize;
    let number = format!("{:01$}", amount.unsigned_abs(), digits + 1);
    let (whole, fraction) = number.split_at(number.len() - digits);
    format!("{}{whole}{}{fraction}", if amount < 0 { "-" } else { "" }, if digits > 0 { "." } else { "" })
}

/// Formats an amount for a person, such as `12.50 EUR`.
pub fn format_money(amount: impl Into<i128>, currency: &str) -> String {
    let number = format_amount(amount, currency);
    if currency == NO_CURRENCY { number } else { format!("{number} {currency}") }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn price(amount: u32, currency: &str) -> Option<Price> {
        Some(Price { amount, currency: currency.to_owned() })
    }

    #[test]
    fn half_topping_costs_half_and_omitted_one_nothing() {
        let options = r#"[{"id": "a", "part": "left"}, {"id": "b", "quantity": 2}, {"id": "c", "quantity": 0}]"#;
        let item = serde_json::from_str(&format!(r#"{{"recipe": "funghi", "options": {options}}}"#)).unwrap();
        assert_eq!(price(900, "EUR").unwrap().add_extras(-200, &item, |_| Some(75)), price(700 + 38 + 150, "EUR"));
    }

    #[test]
    fn total_is_unknown_with_missing_price_or_second_currency() {
        let sum = |second| Price::sum([price(5, "EUR"), second].into_iter());
        assert_eq!(
            [price(7, "EUR"), price(7, "CHF"), None, price(u32::MAX, "EUR")].map(sum),
            [price(12, "EUR"), None, None, None]
        );
    }
}
