//! Limits what an operator's token for one group of kitchens may do. Any operation that is not listed here is refused.

use axum::http::request::Parts;

use brigade_protocol::Id;

use crate::access::Caller;
use crate::api::problems::{Kind, Problem};

/// Operations on the kitchen in the path, which must be in the group.
const ON_ONE_KITCHEN: [&str; 7] = [
    "relay_request",
    "show_kitchen",
    "show_kitchen_menu",
    "change_kitchen",
    "retire_kitchen",
    "show_kitchen_configuration",
    "put_kitchen_configuration",
];

/// Operations whose handlers keep to the group, or that reveal nothing about any kitchen.
const FILTERED: [&str; 23] = [
    "acknowledge_escalation",
    "cancel_order",
    "change_order",
    "decide_order",
    "edit_order",
    "erase_guest",
    "export_order",
    "export_orders",
    "finish_kitchen_upgrades",
    "follow_order",
    "issue_guest_link",
    "list_escalations",
    "list_kitchen_problems",
    "list_kitchens",
    "list_logs",
    "list_orders",
    "place_order",
    "quote_order",
    "show_configuration",
    "show_menu",
    "show_order",
    "show_order_history",
    "show_overview",
];

/// Refuses an operation that the caller's token does not allow because it is limited to a group.
pub(crate) async fn check_operation(caller: &Caller, action: &str, parts: &mut Parts) -> Result<(), Problem> {
    let Some(group) = caller.group() else { return Ok(()) };
    if ON_ONE_KITCHEN.contains(&action) {
        return check_kitchen(caller, brigade_web::extract::id(parts, &()).await.ok().as_ref());
    }
    let detail = format!("this token is limited to the group {group}: use a token for all kitchens");
    if FILTERED.contains(&action) { Ok(()) } else { Err(Problem::new(Kind::Forbidden, detail)) }
}

/// Fails if the caller's token is limited to a group, and the request does not name one of the group's kitchens.
pub(crate) fn check_kitchen(caller: &Caller, kitchen: Option<&Id>) -> Result<(), Problem> {
    match caller.group().filter(|_| !kitchen.is_some_and(|kitchen| caller.covers(kitchen))) {
        Some(group) => Err(Problem::new(
            Kind::Forbidden,
            format!("this token is limited to the group {group}: name one of its kitchens"),
        )),
        None => Ok(()),
    }
}
