//! `brigade ctl report` for a chain. It asks each kitchen for its own report, so the figures are those that the kitchen shows.

use std::collections::BTreeMap;

use futures::{StreamExt, stream};
use serde::{Deserialize, Serialize};
use serde_json::json;

use brigade_api::Items;
use brigade_api::kitchen::report::{KitchenReport, ReportTotals};
use brigade_kitchen::prices::format_money;

use super::list_members;
use crate::output::table::table;
use crate::{Failure, Out, Session, text};

/// Number of kitchens that are asked at once.
const CONCURRENCY: usize = 16;

#[derive(Default, Serialize, Deserialize)]
struct Row {
    kitchen: String,
    first_day: Option<String>,
    last_day: Option<String>,
    totals: Option<ReportTotals>,
    /// The value of the orders in each currency, in minor units.
    sales: BTreeMap<String, u64>,
    /// Why the figures are missing or incomplete.
    problem: Option<String>,
}

/// `path` is that of a kitchen's report. The command fails if a kitchen has given none, because the sum is then too low.
pub(crate) async fn run(session: &Session, path: &str, out: Out<'_>) -> Result<(), Failure> {
    let kitchens = Vec::from_iter(list_members(session).await?.into_iter().map(|member| member.summary.id));
    let rows: Vec<Row> =
        stream::iter(kitchens).map(|id| fetch_row(session, id, path)).buffered(CONCURRENCY).collect().await;
    session.print(out, &json!({ "items": rows }), |rows: &Items<Row>| describe(&rows.items))?;
    match rows.iter().filter(|row| row.totals.is_none()).count() {
        0 => Ok(()),
        count => Err(Failure::Node(format!("the sum lacks {count} of {} kitchens: see the table", rows.len()))),
    }
}

async fn fetch_row(session: &Session, kitchen: String, path: &str) -> Row {
    let report = match kitchen.parse() {
        Ok(id) => session.client.relay_to(id).get_as::<KitchenReport>(path).await.map_err(|why| why.summarize()),
        Err(_) => Err("its ID is invalid".to_owned()),
    };
    let report = match report {
        Ok(report) => report,
        Err(why) => return Row { kitchen, problem: Some(why), ..Row::default() },
    };
    let others = report.other_currencies.into_iter().map(|other| (other.currency, other.value));
    Row {
        kitchen,
        first_day: Some(report.first_day),
        last_day: Some(report.last_day),
        sales: report.currency.zip(report.totals.value).into_iter().chain(others).collect(),
        totals: Some(report.totals),
        problem: (!report.is_complete).then(|| "It no longer has all orders of this period.".to_owned()),
    }
}

fn describe(rows: &[Row]) -> String {
    let format_sales = |sales: &BTreeMap<String, u64>| {
        text(Vec::from_iter(sales.iter().map(|(currency, amount)| format_money(*amount, currency))))
    };
    let count = |rows: &[Row], read: fn(&ReportTotals) -> u64| {
        text(rows.iter().filter_map(|row| row.totals.as_ref()).map(read).reduce(u64::saturating_add))
    };
    let to_cells = |name: &str, rows: &[Row], days: String, problem: String| {
        let mut sales = BTreeMap::new();
        for (currency, amount) in rows.iter().flat_map(|row| &row.sales) {
            *sales.entry(currency.clone()).or_default() += amount;
        }
        [
            text(name),
            days,
            count(rows, |totals| totals.orders),
            count(rows, |totals| totals.cancelled_orders),
            count(rows, |totals| totals.late_orders),
            count(rows, |totals| totals.wasted_pizzas),
            format_sales(&sales),
            problem,
        ]
    };
    let each = rows.iter().map(|row| {
        let mut days = Vec::from_iter([&row.first_day, &row.last_day].map(text));
        days.dedup();
        to_cells(&row.kitchen, std::slice::from_ref(row), days.join(".."), text(&row.problem))
    });
    let sum = to_cells("(all)", rows, "-".to_owned(), "-".to_owned());
    table(["KITCHEN", "DAYS", "ORDERS", "CANCELLED", "LATE", "WASTED", "SALES", "PROBLEM"], each.chain([sum]))
}
