//! Serves the records together with their pizzas' numbers and allergens, which are not part of the hash chain.

use axum::response::Response;
use serde_json::{Map, Value};

use brigade_api::Language;
use brigade_kitchen::allergens::Statement;
use brigade_report::{PizzaFinder, write_inspector_workbook};

use super::Range;
use super::reader::Reader;
use crate::http::extract::Consistency;
use crate::http::problems::{Kind, Problem};
use crate::http::routes::reports::files::attach_workbook;
use crate::http::state::Api;

/// A workbook is built in memory, within a request's time limit.
const WORKBOOK_RECORDS_MAX: usize = 20_000;

type Item = Map<String, Value>;

/// Adds `daily_number` and `allergens` to the items of a page.
pub(super) async fn add_facts(api: &Api, mut items: Vec<Item>) -> Result<Vec<Item>, Problem> {
    let added = api.read_past(Consistency::Stale, move |source| {
        let mut finder = PizzaFinder::new(source);
        for item in &mut items {
            let Some(facts) = finder.find(item["line"].as_str().unwrap_or_default())? else { continue };
            // A pizza's row does not say what it is free of, so an empty list must not become "none".
            let format = |own: Statement| {
                if own == Statement::default() { String::new() } else { brigade_menu::format_allergens(&own) }
            };
            let allergens = facts.packed.map(|pizza| format(pizza.state_allergens()));
            let fields =
                [("daily_number", facts.daily_number.map(|number| number.to_string())), ("allergens", allergens)];
            item.extend(fields.into_iter().filter_map(|(name, text)| Some((name.to_owned(), text?.into()))));
        }
        Ok(items)
    });
    Ok(added.await?.body)
}

pub(super) async fn write_workbook(
    api: &Api,
    range: Range,
    limit: Option<usize>,
    language: Language,
) -> Result<Response, Problem> {
    let count =
        usize::try_from(range.last.saturating_sub(range.after)).unwrap_or(usize::MAX).min(limit.unwrap_or(usize::MAX));
    if count > WORKBOOK_RECORDS_MAX {
        let detail =
            format!("a workbook has at most {WORKBOOK_RECORDS_MAX} records: choose a shorter period, or use CSV");
        return Err(Problem::new(Kind::BadQuery, detail));
    }
    let lines: Vec<String> = Reader::new(api).page(range, count).await?.into_iter().map(|record| record.line).collect();
    let zone = api.read_calendar().zone;
    let written =
        api.read_past(Consistency::Stale, move |source| write_inspector_workbook(source, &lines, &zone, language));
    Ok(attach_workbook("food-safety", written.await?.body))
}
