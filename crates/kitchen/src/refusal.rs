//! Reasons why the kitchen refuses a request. A refusal is a normal reply, not an internal error. The refused request changes
//! nothing, and the text of the refusal says what to do next.
//!
//! The state machine stores a refusal as a `message::Denial`, so these texts can be reworded in any release.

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
    /// The recipe does not offer this size or option.
    #[error("recipe {recipe} does not offer {option}: see /v1/menu")]
    UnknownOption { recipe: RecipeId, option: crate::ids::OptionId },
    /// An item needs something that is sold out.
    #[error("{recipe} can't be ordered, because {article} is sold out: see /v1/menu")]
    SoldOut { recipe: RecipeId, article: crate::menu::Article, until_wall: Option<u64> },
    /// The menu has no such recipe, option or ingredient.
    #[error("the menu has no {article}: see /v1/recipes")]
    NotOnMenu { article: crate::menu::Article },
    /// Another change of the menu came first.
    #[error("the menu has changed since you read it: read it again, then repeat your change")]
    MenuChanged,
    /// This delivery ID has already been used for an ingredient delivery, and that delivery had a different amount.
    #[error("delivery {delivery} was entered with another amount: use a new ID for a new delivery")]
    DeliveryKeyReused { delivery: crate::ids::DeliveryId },
    /// The ID is already in use by an order with different content.
    #[error("order {order} already exists with different content: use a new ID for a new order")]
    IdempotencyKeyReused { order: OrderId },
    /// The ID is already in use by an order that differs in `field`.
    #[error("order {order} exists and is {status}, but differs in {field}: use a new ID for a new order")]
    OrderDiffers { order: OrderId, status: String, field: String },
    /// The ID belongs to an order that was closed long ago, so this request can't be a retry.
    #[error(
        "the ID {order} belongs to an earlier order that is {status}: use a new ID, and put numbers that repeat in display_number"
    )]
    OrderEnded { order: OrderId, status: String },
    /// The order's state does not allow the change.
    #[error("order {order} is {status}: {hint}")]
    OrderState { order: OrderId, status: String, hint: String },
    /// Other scheduled orders have used up the line's capacity at the requested time.
    #[error("the kitchen is fully booked around that time: choose another ready_at, or order fewer pizzas")]
    FullyBooked,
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
    #[error("there is no pizza {pizza}: each order lists the IDs of its pizzas")]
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
    /// The request would override a hold or a maintenance request that belongs to another person.
    #[error("{target} is held by \"{}\": ask them to resume it, or name each owner as an override and give a reason", .owners.join("\" and \""))]
    HeldByOther { target: String, owners: Vec<String> },
    /// The kind that the device now declares differs from its kind at adoption.
    #[error(
        "device {device} was adopted as {adopted} and now says {claimed}: retire it first, or give the new device a different ID"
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
    /// The order is outside the opening hours. `opens_wall` is the first later time for which it would be accepted.
    #[error("the kitchen is closed at that time, or its last order time has passed")]
    Closed { opens_wall: Option<u64> },
    /// The kitchen has too many pizzas in open orders.
    #[error("{open} pizzas are open, and the limit is {max}: try again later")]
    CapacityExceeded {
        /// Number of open pizzas.
        open: u32,
        /// The `open_pizzas_max` setting, or the fixed limit for scheduled orders.
        max: u32,
    },
    /// The order would be ready much later than promised.
    #[error("it would be ready in {} minutes, and is promised in {}: increase promise_ms, or try again later", .ready_in_ms.div_ceil(60_000), .promise_ms.div_ceil(60_000))]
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
    /// An invitation can't be added or used.
    #[error("{why}")]
    Enrolment { why: crate::enrolment::EnrolmentRefusal },
    /// No webhook has this ID.
    #[error("there is no webhook {webhook}: see /v1/webhooks")]
    UnknownWebhook { webhook: String },
    /// The webhook's log has no delivery with this number.
    #[error("this webhook has no delivery {number}: see its delivery log")]
    UnknownDelivery { number: u64 },
    /// The ID is already in use by a different token.
    #[error("token {token} already exists with different content: use a new ID for a new token")]
    TokenKeyReused { token: TokenId },
    /// Of the admin tokens that never expire, this is the only one left. Revoking it could lock out all administrators.
    #[error("token {token} is the last admin token without an expiry: add another one first")]
    LastAdmin { token: TokenId },
    /// The request is invalid.
    #[error("{what}")]
    Invalid {
        /// Description of the problem and how to fix it.
        what: String,
    },
    /// Dishes conflict with the guest's allergy.
    #[error("the guest has an allergy, but {}. {}", crate::allergens::describe_conflicts(.conflicts), advise_on_conflicts(*.is_hand_out))]
    AllergenConflict { conflicts: std::collections::BTreeSet<crate::allergens::Conflict>, is_hand_out: bool },
    /// Nobody has read words that may be about an allergy.
    #[error(
        "the guest of order {order} has written something that may be about an allergy. Read their words, and decide the order's allergy_unread incident"
    )]
    AllergyUnread { order: OrderId },
}

fn advise_on_conflicts(is_hand_out: bool) -> &'static str {
    match is_hand_out {
        true => "Ask the guest, and decide the order's allergy_conflict incident",
        false => {
            "Choose other dishes, or ask the guest and send these as accepted_conflicts, or set accept_allergen_conflicts"
        }
    }
}
