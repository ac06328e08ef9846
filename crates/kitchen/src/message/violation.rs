//! Reasons why a request is invalid. Callers receive their text in `Refusal::Invalid`.

use brigade_types::Flaw;
use serde::{Deserialize, Serialize};

use crate::ids::OptionId;
use crate::item::Quantity;
use crate::{Action, DeviceId, DeviceKind, HoldTarget, Millis, Misfit, OrderId, Question, RecipeId};

/// The reason why a request is invalid.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Violation {
    #[error("\"{id}\" is not a valid ID: choose another")]
    DotId { id: String },
    #[error("{0}")]
    Order(Flaw),
    #[error("promise_ms must not exceed one day: {max}")]
    LongPromise { max: Millis },
    #[error("an order must have 1 to {max} pizzas, this one has {items}")]
    ItemCount { items: usize, max: u32 },
    #[error("the quantity of {option} is {quantity}: use at most {max}")]
    Quantity { option: OptionId, quantity: Quantity, max: u8 },
    #[error("{}", .misfit.describe(.recipe))]
    NoOven { recipe: RecipeId, misfit: Misfit },
    #[error("recipe {recipe} {flaw}")]
    Recipe { recipe: RecipeId, flaw: RecipeFlaw },
    #[error("{field} of recipe {recipe} is {ms}: use 1 to {max} ms")]
    RecipeTime { recipe: RecipeId, field: String, ms: Millis, max: Millis },
    #[error("title or oven_program of recipe {recipe} is too long: use at most 200 and 100 bytes")]
    LongRecipeText { recipe: RecipeId },
    #[error("order {order} needs {option}: mark it as sold out, and remove it once the order is closed")]
    OptionInUse { order: OrderId, option: OptionId },
    #[error("order {order} has {recipe}: change its kind once the order is closed")]
    KindInUse { order: OrderId, recipe: RecipeId },
    #[error("{ingredient} has not been counted: give its level too")]
    NotCounted { ingredient: crate::ids::IngredientId },
    #[error("a unit must have at most {max} printable characters")]
    Unit { max: usize },
    #[error("until is in the past or more than a year ahead: correct it, or leave it out")]
    MarkExpiry,
    #[error("level or low is too high: use at most {max}")]
    StockLevel { max: u64 },
    #[error("amount is {amount}: use at least 1, and keep the level within {max}")]
    DeliveryAmount { amount: u64, max: u64 },
    #[error("setting {name} is {value}: use {min} to {max}")]
    Setting { name: String, value: u64, min: u64, max: u64 },
    #[error("setting {name} is {value}: use {min} or more, or 0 to keep all")]
    RetentionSetting { name: String, value: u32, min: u32 },
    #[error("the opening hours exceed a limit: use fewer periods or exceptions")]
    Hours,
    #[error("the earlier value of setting {name} no longer fits the other settings: set it by hand")]
    OriginalSetting { name: String },
    #[error("use at most 8 shelves, with 1 to 16 slots each")]
    Shelves,
    #[error(
        "label_printer is not an address: use a host with an optional port, such as 192.168.1.50 or printer.lan:9100"
    )]
    Printer,
    #[error("device {device} {flaw}")]
    Facts { device: DeviceId, flaw: FactsFlaw },
    #[error("device {device} is a conveyor oven: upgrade all replicas first")]
    ConveyorUnsupported { device: DeviceId },
    #[error("a token's name must have 1 to {max} letters, digits and _ . @ -")]
    TokenName { max: usize },
    #[error("a token's lifetime must be 1000 to {max} ms, or unlimited")]
    TokenLifetime { max: Millis },
    #[error("the kitchen keeps at most {max} tokens: revoke some")]
    TooManyTokens { max: usize },
    #[error("this token already exists with another ID: generate a new one")]
    DuplicateToken,
    #[error("there are already {max} webhooks: remove one first")]
    TooManyWebhooks { max: usize },
    #[error("{target} already has {max} holds, so yours was not added: ask an owner to end theirs")]
    TooManyHolds { target: HoldTarget, max: usize },
    #[error("a zone's name must have at most 48 bytes")]
    LongZoneName,
    #[error("an emergency stop holds {target}: reset it, then resolve incident {incident}")]
    HeldByEmergencyStop { target: HoldTarget, incident: u64 },
    #[error("{device} still reports an emergency stop: reset it by hand first")]
    EmergencyStopPressed { device: DeviceId },
    #[error("{}", .question.text())]
    WrongDecision { question: Box<Question> },
}

/// The reason why a recipe is invalid. The text follows the recipe's ID.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[serde(rename_all = "snake_case")]
pub(crate) enum RecipeFlaw {
    #[error("has too many allergens, ingredients, sizes or options: use at most {max} each")]
    TooManyEntries { max: usize },
    #[error("has an invalid entry in uses: give an ID and an amount of 1 to {max}")]
    Uses { max: u64 },
    #[error("has an invalid uses_pct: use 1 to 1000")]
    UsesPct,
    #[error("has an invalid quantity_max: use 0 to {max}")]
    QuantityMax { max: u8 },
    #[error("has an invalid currency: use three capital letters, such as EUR")]
    Currency,
    #[error("has a size or option with a long title: use at most 100 bytes")]
    LongOptionTitle,
    #[error("has an invalid bake_temp_c: use 0 <= min <= max <= {max}")]
    Temperature { max: i32 },
    #[error("has a size that costs less than nothing: raise the price, or the size's surcharge")]
    NegativePrice,
    #[error("has a long category: use at most {max} characters")]
    LongCategory { max: usize },
}

/// The reason why a device's facts are invalid. The text follows the device's ID.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[serde(rename_all = "snake_case")]
pub(crate) enum FactsFlaw {
    #[error("is a {kind}, so it can't declare the action {action}")]
    ForeignAction { kind: DeviceKind, action: Action },
    #[error("is a {kind} and declares a conveyor: only an oven can have one")]
    ConveyorWithoutOven { kind: DeviceKind },
    #[error("{0}")]
    Conveyor(Flaw),
    #[error("{0}")]
    Layout(brigade_types::LayoutFlaw),
    #[error("declares a layout, which needs rules version 8: upgrade all replicas")]
    LayoutUnsupported,
    #[error("declares {lanes} lanes: use 1 to 16")]
    Lanes { lanes: usize },
    #[error("declares a heartbeat interval of {ms} ms: use 20 to 60000")]
    Heartbeat { ms: Millis },
    #[error("starts tasks {ms} ms after its last lease: use at most {max}")]
    OrphanTime { ms: Millis, max: Millis },
    #[error("exceeds a limit: use a zone of at most 48 bytes, 8 stages and 32 actions")]
    TooLarge,
    #[error("needs {ms} ms to {action}: use at most {max}")]
    ActionTime { action: Action, ms: Millis, max: Millis },
    #[error("needs {ms} ms to go home: use at most {max}")]
    HomeTime { ms: Millis, max: Millis },
}
