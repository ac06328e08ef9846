//! Adds up prices, for kitchens and the backend. The counter's basket calculates in the same way (assets/page/counter/line.js).

use crate::Item;
use crate::dish::Price;
use crate::ids::OptionId;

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
