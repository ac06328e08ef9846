//! The reasons for refusing an order or a cancellation, and the checks that need no particular kitchen.

use brigade_protocol::allergens::Conflict;
use brigade_protocol::{Id, Item, Millis};
use brigade_types::booking::check_time;
use brigade_types::handover::Destination;

use super::explain::Other;
use super::new_order::NewOrder;
use super::order::State;
use crate::input::ReservedId;
use crate::kitchens::directory::Directory;
use crate::store::{Error, OrderRow};

/// The words before and after the conflicts in `PlaceError::AllergenConflict`.
const CONFLICT: &str = "the order conflicts with the guest's allergy: ";
const ADVICE: &str = ". Choose other dishes, or set accept_allergen_conflicts";

/// Why an order was rejected. Rejected orders are not stored.
#[derive(Debug, thiserror::Error)]
pub enum PlaceError {
    #[error(transparent)]
    BadId(#[from] ReservedId),
    /// The ID is already used by another owner's order. The error must not reveal whether the two orders have the same content.
    #[error("the ID {0} is already used by another order: use a new ID for a new order")]
    Reused(Id),
    /// The same owner has already placed an order with this ID, but with a different value for `field`.
    #[error("order {order} exists and is {state}, but differs in {field}: use a new ID for a new order")]
    Differs { order: Id, state: State, field: &'static str },
    /// The ID belongs to an earlier order. That order ended so long ago that this request can't be a retry.
    #[error(
        "the ID {order} belongs to an earlier order that is {state}: use a new ID, and put numbers that repeat in display_number"
    )]
    Ended { order: Id, state: State },
    /// `ready_at` is in the past or too far ahead.
    #[error("{0}")]
    BadTime(String),
    /// The chain has several kitchens, and the order does not say enough to choose the right one.
    #[error("the chain has several kitchens, so {why}")]
    Unplaceable { field: &'static str, why: &'static str },
    /// No kitchen has room at the requested time.
    #[error("every kitchen is fully booked around that time: choose another ready_at, or order fewer pizzas")]
    FullyBooked,
    /// One of the recipes is not on any kitchen's menu.
    #[error("no kitchen offers the recipe {0}: see /v1/menu")]
    UnknownRecipe(Id),
    /// One of the items has a size or options that no kitchen offers.
    #[error("no kitchen offers {0}: see /v1/menu")]
    UnknownOption(String),
    /// At every kitchen that offers these items, at least one of the items is sold out.
    #[error("{0} is sold out: see /v1/menu")]
    SoldOut(String),
    /// The order names a kitchen that is not registered.
    #[error("kitchen is {0}, but no such kitchen is registered")]
    UnknownKitchen(Id),
    /// The guest is outside the area of every kitchen that the order allows.
    #[error("no kitchen delivers to this place: check lat and lon, or order for pickup with kitchen instead of place")]
    OutOfReach,
    /// Every kitchen that could serve the order is closed at that time.
    #[error("the kitchen is closed at that time, or its last order time has passed{}", opens_wall.map(|wall| format!(": order for {} or later", brigade_api::rfc3339(wall))).unwrap_or_default())]
    Closed {
        /// The first later time for which the order would be accepted.
        opens_wall: Option<u64>,
    },
    /// Every kitchen that could serve the order has refused it.
    #[error("the kitchen has refused this order")]
    Refused,
    /// No kitchen can currently take the order.
    #[error("no kitchen can make this order at the moment: try again later")]
    NoKitchen(Vec<Other>),
    /// No kitchen can deliver the order in time.
    #[error("no kitchen can deliver in time: the order could arrive in {} s at the earliest. Allow more time, or try again later", earliest_ms / 1_000)]
    TooLate {
        /// Earliest possible delivery time, in milliseconds from now.
        earliest_ms: Millis,
    },
    /// A database operation failed.
    #[error(transparent)]
    Store(#[from] Error),
    /// Dishes conflict with the guest's allergy in every kitchen that could make them. Contains the conflicts.
    #[error("{CONFLICT}{0}{ADVICE}")]
    AllergenConflict(String),
}

/// Why an order was not cancelled.
#[derive(Debug, thiserror::Error)]
pub enum CancelError {
    /// The order does not exist.
    #[error("there is no order {0}: if it arrives within a day, it will be cancelled")]
    Unknown(Id),
    /// The order is closed.
    #[error("order {} is {}: it can no longer be cancelled", .0.id, .0.standing.state)]
    TooLate(Box<OrderRow>),
    /// A database operation failed.
    #[error(transparent)]
    Store(#[from] Error),
}

/// Returns the conflicts in the stored text of a `PlaceError::AllergenConflict`.
pub(crate) fn extract_conflicts(reason: &str) -> Option<&str> {
    Some(reason.strip_prefix(CONFLICT)?.trim_end_matches(ADVICE))
}

/// Reads the conflicts that `describe_conflicts` has named. A refused import keeps only that text.
pub(crate) fn parse_conflicts(text: &str) -> Vec<Conflict> {
    text.split("; ").filter_map(|named| named.parse().ok()).collect()
}

pub(super) fn check_ready_time(ready_wall: Option<u64>, wall: u64) -> Result<(), PlaceError> {
    ready_wall.map_or(Ok(()), |ready_wall| check_time(ready_wall, wall).map(drop).map_err(PlaceError::BadTime))
}

/// Refuses an order that could go to a kitchen in the wrong town.
pub(super) fn check_destination(directory: &Directory, order: &NewOrder) -> Result<(), PlaceError> {
    if order.kitchen.is_some() || directory.count() < 2 {
        return Ok(());
    }
    let (field, why) = match (order.to_handover().destination, &order.place) {
        (Some(Destination::Delivery), None) => ("place", "a delivery needs a place, or must name its kitchen"),
        (Some(to), _) if to != Destination::Delivery => ("kitchen", "a pickup or a table must name its kitchen"),
        (_, Some(_)) if !directory.has_locations() => {
            ("kitchen", "a delivery must name its kitchen until head office has given the kitchens their locations")
        }
        _ => return Ok(()),
    };
    Err(PlaceError::Unplaceable { field, why })
}

pub(crate) fn check_recipes(directory: &Directory, items: &[Item]) -> Result<(), PlaceError> {
    let unknown = items.iter().map(|item| Id::from(&item.recipe)).find(|recipe| !directory.knows(recipe));
    unknown.map_or(Ok(()), |recipe| Err(PlaceError::UnknownRecipe(recipe)))
}
