//! Stores the figures that each kitchen has counted for its past business days.

use std::collections::BTreeMap;

use sqlx::{AnyConnection, AssertSqlSafe};

use brigade_protocol::Id;
use brigade_protocol::exchange::PastDays;
use brigade_types::figures::DayFigures;

use crate::store::{Error, Store, id, int, number, text};

/// A kitchen keeps fewer days than this, and sells in fewer currencies.
const DAYS_MAX: usize = 40;
const CURRENCIES_MAX: usize = 8;
/// Larger numbers are cut, so that no sum overflows.
const NUMBER_MAX: u64 = 1 << 48;

impl Store {
    /// Returns each kitchen's sums from a day on.
    pub(crate) async fn sum_kitchen_days(&self, first_day: u64) -> Result<BTreeMap<Id, DayFigures>, Error> {
        let sums =
            ["sales", "packed", "wasted", "kept", "broken"].map(|it| format!("CAST(SUM({it}) AS BIGINT) AS {it}"));
        let sql = format!(
            "SELECT kitchen, currency, {} FROM kitchen_days WHERE day >= $1 GROUP BY kitchen, currency",
            sums.join(", ")
        );
        let mut kitchens = BTreeMap::<Id, DayFigures>::new();
        for row in sqlx::query(AssertSqlSafe(sql)).bind(int(first_day)).fetch_all(&self.read).await? {
            let figures = kitchens.entry(id(&text(&row, "kitchen")?)?).or_default();
            let currency = text(&row, "currency")?;
            if currency.is_empty() {
                figures.packed = number(&row, "packed")?;
                figures.wasted = number(&row, "wasted")?;
                figures.kept = number(&row, "kept")?;
                figures.broken = number(&row, "broken")?;
            } else {
                figures.sales.insert(currency, number(&row, "sales")?);
            }
        }
        Ok(kitchens)
    }
}

/// Replaces all days of a kitchen.
pub(crate) async fn put_kitchen_days(
    connection: &mut AnyConnection,
    kitchen: &Id,
    days: &PastDays,
) -> Result<(), Error> {
    sqlx::query("DELETE FROM kitchen_days WHERE kitchen = $1").bind(kitchen.as_str()).execute(&mut *connection).await?;
    let mut rows = Vec::new();
    for (day, figures) in days.range(..NUMBER_MAX).rev().take(DAYS_MAX) {
        let [packed, wasted, kept, broken] =
            [figures.packed, figures.wasted, figures.kept, figures.broken].map(|count| count.min(NUMBER_MAX));
        rows.push(format!("($1, {day}, '', 0, {packed}, {wasted}, {kept}, {broken})"));
        for (currency, amount) in figures.sales.iter().filter(|(currency, _)| is_code(currency)).take(CURRENCIES_MAX) {
            rows.push(format!("($1, {day}, '{currency}', {}, 0, 0, 0, 0)", amount.min(&NUMBER_MAX)));
        }
    }
    if !rows.is_empty() {
        // The values are numbers, and codes of three capital letters. Each such statement is used once, so it is not kept.
        let sql = format!("INSERT INTO kitchen_days VALUES {}", rows.join(", "));
        sqlx::query(AssertSqlSafe(sql)).persistent(false).bind(kitchen.as_str()).execute(connection).await?;
    }
    Ok(())
}

pub(crate) fn is_code(currency: &str) -> bool {
    currency.len() == 3 && currency.bytes().all(|byte| byte.is_ascii_uppercase())
}
