//! Optional prices of devices and of late orders, all in the same currency.

use serde::{Deserialize, Serialize};

use crate::LinePlan;

use super::Stage;

const PRICE_MAX: f64 = 1e12;

#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Prices {
    pub prep: Option<f64>,
    pub oven: Option<f64>,
    pub finish: Option<f64>,
    /// Cost of one late order.
    pub late: Option<f64>,
}

impl Prices {
    /// Returns the cost of the devices that must be bought to expand the layout `owned` to the layout `line`. Returns None if the price of
    /// any of those devices is unknown.
    pub(crate) fn price_change(&self, owned: Option<LinePlan>, line: LinePlan) -> Option<f64> {
        self.prep.or(self.oven).or(self.finish)?;
        let price_stage = |(stage, price): (Stage, Option<f64>)| match stage.count_new(owned, line) {
            0 => Some(0.0),
            count => Some(f64::from(count) * price?),
        };
        Stage::ALL.into_iter().zip([self.prep, self.oven, self.finish]).map(price_stage).sum()
    }

    /// Sorts `items` by the cost of their line layouts, cheapest first. If any price is unknown, falls back to sorting by the number of
    /// devices that must be bought.
    pub fn sort_by_cost<T>(&self, owned: Option<LinePlan>, items: &mut [T], line_of: impl Fn(&T) -> LinePlan) {
        let are_priced = items.iter().all(|item| self.price_change(owned, line_of(item)).is_some());
        items.sort_by_cached_key(|item| {
            let line = line_of(item);
            let cents = self.price_change(owned, line).filter(|_| are_priced).map(|price| (price * 100.0) as u64);
            let new: u32 = Stage::ALL.iter().map(|stage| stage.count_new(owned, line)).sum();
            (cents, new, line.before + line.ovens + line.after)
        });
    }

    /// Rejects negative and absurdly high prices.
    pub fn check(self) -> Result<Self, String> {
        let mut prices = [self.prep, self.oven, self.finish, self.late].into_iter().flatten();
        let are_valid = prices.all(|price| (0.0..=PRICE_MAX).contains(&price));
        are_valid.then_some(self).ok_or_else(|| format!("use prices from 0 to {PRICE_MAX}"))
    }
}

impl std::str::FromStr for Prices {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let mut prices = Self::default();
        for part in text.split(',') {
            let invalid = || format!("{part:?} is not a price: use prep=30000,oven=9000,finish=25000,late=5");
            let (name, amount) = part.trim().split_once('=').ok_or_else(invalid)?;
            let price = match name {
                "prep" => &mut prices.prep,
                "oven" => &mut prices.oven,
                "finish" => &mut prices.finish,
                "late" => &mut prices.late,
                _ => return Err(invalid()),
            };
            reject_thousands_separator(amount)?;
            *price = Some(amount.parse().map_err(|_| invalid())?);
        }
        prices.check()
    }
}

/// Rejects an amount such as `30.000`, which means 30000 in many countries.
fn reject_thousands_separator(amount: &str) -> Result<(), String> {
    match amount.split_once('.') {
        Some((whole, rest)) if rest.len() == 3 && matches!(whole.parse(), Ok(1..1_000)) => {
            Err(format!("the dot in {amount:?} is ambiguous: write {whole}{rest}, or use two decimals"))
        }
        Some(_) | None => Ok(()),
    }
}
