//! Turns the name by which a person knows an order into its ID: `22` for today's number, or `22@yesterday` and `22@2026-07-28`.

use brigade_api::Items;
use brigade_api::kitchen::order::OrderView;

use super::{escape, path};
use crate::{Failure, Session, text};

/// Returns the order's ID. Any name other than a known number is returned as it is, so that the request itself reports the error.
pub(crate) async fn resolve_order(session: &Session, name: &str) -> Result<String, Failure> {
    let (number, day) = name.split_once('@').map_or((name, None), |(number, day)| (number, Some(day)));
    let Ok(number) = number.trim_start_matches('#').parse::<u32>() else { return Ok(name.to_owned()) };
    let may_be_id = is_numeric(name);
    if may_be_id && !is_unknown(session.client.get(&path(name)).await)? {
        return Ok(name.to_owned());
    }
    let day = day.unwrap_or("today");
    let found =
        session.client.get_as::<Items<OrderView>>(&format!("/v1/order-numbers/{number}?day={}", escape(day))).await;
    let found: Vec<String> = match found {
        // The backend has no such route, and a shop may not use it.
        Err(Failure::Refused(_)) if may_be_id => Vec::new(),
        found => found?.items.into_iter().map(|order| order.id).collect(),
    };
    match found.as_slice() {
        // Where a shop's IDs are numbers, a script that names an unknown ID must never act on another order.
        _ if may_be_id && found.iter().all(|id| is_numeric(id)) => Ok(name.to_owned()),
        [id] => Ok(id.clone()),
        [] => Err(Failure::Node(format!(
            "no order had the number {number} on this day ({day}). Name another day, as in {number}@yesterday or {number}@2027-03-14"
        ))),
        ids => {
            Err(Failure::Node(format!("several orders have the number {number}. Use one of these IDs: {}", text(ids))))
        }
    }
}

fn is_numeric(text: &str) -> bool {
    text.bytes().all(|byte| byte.is_ascii_digit())
}

fn is_unknown<T>(answer: Result<T, Failure>) -> Result<bool, Failure> {
    match answer {
        Err(Failure::Refused(refused)) => Ok(refused.word == "unknown-order"),
        answer => answer.map(|_| false),
    }
}
