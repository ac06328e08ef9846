//! Explains why a kitchen was chosen for an order. `choose_kitchen` returns the explanation, which is stored in the order's history.

use serde::{Deserialize, Serialize};

use brigade_protocol::{Id, Millis};

/// Why a kitchen was chosen.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Explanation {
    /// The chosen kitchen.
    pub kitchen: Id,
    /// Number of kitchens that could have taken the order.
    pub able: u64,
    /// Estimates for the chosen kitchen.
    #[serde(flatten)]
    pub numbers: Numbers,
    /// Up to five other kitchens, and why each was not chosen.
    pub others: Vec<Other>,
}

/// The estimates used to compare kitchens, all in milliseconds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Numbers {
    /// How much later than promised the order would arrive; 0 if it would be on time.
    pub late_ms: Millis,
    /// Cost: the time until the order is ready, plus the travel time, plus one minute if the kitchen is degraded.
    pub cost_ms: Millis,
    /// Time until the order is ready in the kitchen (95th percentile).
    pub ready_ms: Millis,
    /// Median time until the order is ready. It is 0 in records written by earlier releases.
    #[serde(default)]
    pub ready_p50_ms: Millis,
    /// Travel time to the customer.
    pub travel_ms: Millis,
    /// The kitchen's recent load, expressed as the time needed to make the pizzas that were recently assigned to it.
    pub share_ms: Millis,
}

/// A kitchen that was not chosen.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Other {
    pub kitchen: Id,
    /// Why the kitchen was not chosen.
    pub why_not: String,
}

/// Why a kitchen can't take an order.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Exclusion {
    /// The kitchen has not made contact recently.
    #[error("unreachable")]
    Unreachable,
    /// One of the kitchen's stages has no working device.
    #[error("out of order")]
    OutOfOrder,
    /// The kitchen does not accept new orders.
    #[error("draining")]
    Draining,
    /// The kitchen has not sent a report yet.
    #[error("has not reported yet")]
    NotReported,
    /// The kitchen can't make one of the items at the moment.
    #[error("does not offer {0}")]
    NotOffered(Id),
    /// The kitchen's recipe does not offer the requested size or option, or does not allow the requested quantity.
    #[error("does not offer {0}")]
    UnknownOption(String),
    /// An item is sold out in the kitchen.
    #[error("{0} is sold out")]
    SoldOut(String),
    /// The backend refuses the kitchen's exchanges, because its release or its rules version is too old.
    #[error("must be upgraded")]
    Outdated,
    /// The kitchen has just returned this order to the backend.
    #[error("returned this order")]
    Returned,
    /// The kitchen has refused this order, or returned it several times.
    #[error("has refused this order")]
    Refused,
    /// The guest is outside the kitchen's delivery area.
    #[error("does not deliver there")]
    OutOfReach,
    /// Other kitchens have a location, but this one has none, so its distance from the guest is unknown.
    #[error("has no location")]
    NoLocation,
    /// The order is outside the kitchen's hours. Contains the first later time for which the kitchen would take it.
    #[error("closed")]
    Closed(Option<u64>),
    /// Other orders for later have used up the kitchen's capacity at the requested time.
    #[error("fully booked")]
    FullyBooked,
    /// Contains the conflicts. The text omits them, because an order's history outlives the guest's data.
    #[error("has a conflict with the guest's allergy")]
    AllergenConflict(String),
}

impl Other {
    /// Creates the entry for an excluded kitchen.
    pub(crate) fn excluded(kitchen: &Id, reason: Exclusion) -> Self {
        Self { kitchen: kitchen.clone(), why_not: reason.to_string() }
    }

    /// Creates the entry for a kitchen that could have taken the order, but was not the best choice.
    pub(crate) fn scored(kitchen: &Id, own: Numbers, chosen: &Numbers) -> Self {
        let why_not = if own.late_ms > chosen.late_ms {
            format!("{} s later than promised", own.late_ms / 1_000)
        } else if own.cost_ms > chosen.cost_ms {
            format!("{} s later", (own.cost_ms - chosen.cost_ms) / 1_000)
        } else if own.share_ms > chosen.share_ms {
            "equally good, but was assigned more work recently".to_owned()
        } else {
            "equally good".to_owned()
        };
        Self { kitchen: kitchen.clone(), why_not }
    }
}
