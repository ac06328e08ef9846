//! The figures of one business day, as a kitchen counts them and head office adds them up. docs/operate/reports.md defines them.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// Amounts in minor units, by currency.
pub type Sales = BTreeMap<String, u64>;

/// The results of one business day.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default)]
#[non_exhaustive]
pub struct DayFigures {
    /// Pizzas that were packed.
    pub packed: u64,
    /// Discarded pizzas that had been started.
    pub wasted: u64,
    /// Orders that became ready in time.
    pub kept: u64,
    /// Orders that became ready late.
    pub broken: u64,
    /// Value of the ready orders in minor units, by currency.
    #[schema(value_type = BTreeMap<String, u64>)]
    pub sales: Sales,
}

impl DayFigures {
    pub fn add(&mut self, other: &Self) {
        self.combine(other, u64::saturating_add);
    }

    pub fn subtract(&mut self, other: &Self) {
        self.combine(other, u64::saturating_sub);
    }

    fn combine(&mut self, other: &Self, operation: fn(u64, u64) -> u64) {
        self.packed = operation(self.packed, other.packed);
        self.wasted = operation(self.wasted, other.wasted);
        self.kept = operation(self.kept, other.kept);
        self.broken = operation(self.broken, other.broken);
        for (currency, amount) in &other.sales {
            let sum = self.sales.entry(currency.clone()).or_default();
            *sum = operation(*sum, *amount);
        }
    }
}

/// Returns the share of `part` in the sum of both, rounded to the nearest thousandth. None if both are zero.
pub fn compute_permille(part: u64, rest: u64) -> Option<u64> {
    let whole = u128::from(part) + u128::from(rest);
    (u128::from(part) * 1_000 + whole / 2).checked_div(whole).map(|permille| permille as u64)
}
