//! Reasons why the kitchen refuses a request. A refusal is a normal reply, not an internal error. The refused request changes
//! nothing, and the text of the refusal says what to do next.
//!
//! The audit log stores these texts in the replicated state, so rewording one requires a new rules version.

use serde::{Deserialize, Serialize};

use super::ids::{DeviceId, Epoch, Millis, OrderId, PizzaId, RecipeId, TokenId};
use super::vocabulary::DeviceKind;

/// Reason why the kitchen refused a command.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[serde(tag = "refusal", rename_all = "kebab-case")]
pub enum Refusal {
    /// The order contains a recipe that is not on the menu.
    #[error("recipe {recipe} is not on the menu: see /v1/recipes")]
    UnknownRecipe { recipe: RecipeId },
    /// The ID is already in use by an order with different content.
    #[error("order {order} exists with another content: use a new id for a new order")]
    IdempotencyKeyReused { order: OrderId },
    /// No open or archived order has this ID.
    #[error("there is no order {order}")]
    UnknownOrder { order: OrderId },
    /// The order can no longer be cancelled.
    #[error("order {order} is {status}: it can't be cancelled any more")]
    PointOfNoReturn { order: OrderId, status: String },
    /// The order can't be collected, because it is not ready.
    #[error("order {order} is {status}, not READY: collect it when it is ready")]
    NotReady { order: OrderId, status: String },
    /// No open or archived order has a pizza with this ID.
    #[error("there is no pizza {pizza}: an order names its pizzas")]
    UnknownPizza { pizza: PizzaId },
    /// The pizza can't be remade: it has not been started, or its order is finished.
    #[error("pizza {pizza} is {state}: {hint}")]
    NothingToRemake {
        pizza: PizzaId,
        /// State of the pizza, or of its order.
        state: String,
        /// Suggestion for the caller.
        hint: String,
    },
    /// No device has this ID.
    #[error("there is no device {device}: see /v1/devices")]
    UnknownDevice { device: DeviceId },
    /// The directive is invalid in the device's current state.
    #[error("device {device} is {state}: {hint}")]
    DeviceState {
        device: DeviceId,
        state: String,
        /// Suggestion for the caller.
        hint: String,
    },
    /// The request would end another person's hold or maintenance.
    #[error("{target} is held by \"{}\": ask them to resume it, or name each owner as an override and give a reason", .owners.join("\" and \""))]
    HeldByOther { target: String, owners: Vec<String> },
    /// The device now declares a different kind than when it was adopted.
    #[error(
        "device {device} was adopted as {adopted} and now says {claimed}: retire it first, or give the new one an id of its own"
    )]
    KindChanged {
        device: DeviceId,
        /// Kind declared at adoption.
        adopted: DeviceKind,
        /// Newly declared kind.
        claimed: DeviceKind,
    },
    /// The kitchen is draining and accepts no new orders.
    #[error("the kitchen is draining: it takes no new orders")]
    Draining,
    /// Too many pizzas are open.
    #[error("{open} pizzas are open of at most {max}: try again later")]
    CapacityExceeded {
        /// Number of open pizzas.
        open: u32,
        /// Value of the `open_pizzas_max` setting.
        max: u32,
    },
    /// The order would be ready much later than promised.
    #[error("it would be ready in {} minutes, and is promised in {}: promise more time, or try again later", .ready_in_ms.div_ceil(60_000), .promise_ms.div_ceil(60_000))]
    TooMuchAhead {
        /// Expected time until the order is ready.
        ready_in_ms: Millis,
        /// Promised time until the order is ready.
        promise_ms: Millis,
    },
    /// The tenure in which the command was proposed has ended.
    #[error("epoch {epoch} is over: {current} is in charge")]
    StaleEpoch {
        /// Epoch of the proposer.
        epoch: Epoch,
        current: Epoch,
    },
    /// No open incident has this ID.
    #[error("there is no open incident {incident}: see /v1/incidents")]
    UnknownIncident { incident: u64 },
    /// No token has this ID.
    #[error("there is no token {token}: see /v1/tokens")]
    UnknownToken { token: TokenId },
    /// The ID is already in use by a different token.
    #[error("token {token} exists with another content: use a new id for a new token")]
    TokenKeyReused { token: TokenId },
    /// This is the last admin token that never expires. Revoking it could lock out all administrators.
    #[error("token {token} is the last admin's that never ends: add another one first")]
    LastAdmin { token: TokenId },
    /// The request is invalid.
    #[error("{what}")]
    Invalid {
        /// Description of the problem and how to fix it.
        what: String,
    },
}
