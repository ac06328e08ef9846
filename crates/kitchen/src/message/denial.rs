//! Refusals as the state machine passes them on and stores them: without text.

use brigade_types::Flaw;
use serde::{Deserialize, Serialize};

use super::Violation;
use crate::{DeviceId, HoldTarget, OrderId, OrderStatus, PizzaId, Refusal};

/// The reason why a command is refused. `Kitchen::apply` turns it into a `Refusal` for the reply.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Denial {
    /// A refusal whose fields contain no sentence. The other variants stand for the refusals of the same name.
    Plain(Refusal),
    Invalid(Violation),
    OrderState {
        order: OrderId,
        status: OrderStatus,
        hint: Hint,
    },
    NothingToRemake {
        pizza: PizzaId,
        state: String,
        hint: Hint,
    },
    DeviceState {
        device: DeviceId,
        state: String,
        hint: Hint,
    },
    HeldByOther {
        target: HoldTarget,
        owners: Vec<String>,
    },
}

/// Advice for a caller whose request does not suit the state of an order, a pizza or a device.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Hint {
    #[error("its items differ from previous_items, so read the order again")]
    StaleItems,
    #[error("it differs from previous, so read the order again")]
    StaleValues,
    #[error("pizza {pizza} has been started, so keep its item or cancel that pizza")]
    PizzaStarted { pizza: PizzaId },
    #[error("it has been changed too often, so place a new order")]
    ChangedTooOften,
    #[error("only a hand-out in the last {minutes} minutes can be undone")]
    UndoExpired { minutes: u64 },
    #[error("it can no longer be changed, so place a new order")]
    NoLongerChangeable,
    #[error("it has been started, so its time and note can no longer be changed")]
    OrderStarted,
    #[error("it has been started, so its time, its number and its names can no longer be changed")]
    TimeFixed,
    #[error("the allergy was NOT recorded. If the guest has the food, warn them now")]
    TooLateForAllergy,
    #[error(
        "a new one would have the same conflict. Correct the recipe first, or choose write_off and order another dish"
    )]
    RemakeWouldConflict,
    #[error(
        "its guest is still needed. Erase them once the order is handed out or cancelled, and has no open question"
    )]
    GuestStillNeeded,
    #[error("it has gone back to the main backend, so erase its guest there")]
    ErasedAtBackend,
    #[error("its guest has been erased, so their allergy is unknown. Place a new order")]
    GuestErased,
    #[error("work on it has not started")]
    NotStarted,
    #[error("work on it has not started: decide incident {incident}")]
    Parked { incident: u64 },
    #[error("the order has left the kitchen: place a new order for a replacement")]
    OrderGone,
    #[error("its order is already closed")]
    OrderClosed,
    #[error("it was removed from its order: order the item again")]
    ItemRemoved,
    #[error("the menu no longer has one of its sizes, options or dishes as it was ordered, so place a new order")]
    MenuDiffers,
    #[error("that pizza has been remade, so look up the new one")]
    PizzaRemade,
    #[error("pizza {pizza} is past its holding limit, so decide its holding_limit incident")]
    PastHoldingLimit { pizza: PizzaId },
    #[error(
        "nothing has confirmed the bake of pizza {pizza}. Wait for its oven, or decide its bake_unconfirmed incident"
    )]
    BakeUnconfirmed { pizza: PizzaId },
    #[error("pizza {pizza} is not for the guest, so decide its remove_from_counter incident")]
    PizzaRejected { pizza: PizzaId },
    #[error(
        "its guest has an allergy, and the menu is from a backup. Check the menu, and decide the menu_restored incident"
    )]
    MenuRestored,
    #[error("it is from a backup, which may lack an allergy. Ask the guest, then hand it out with allergy_asked")]
    AnyAllergy,
    #[error(
        "nobody has read its guest's notes, which may name an allergy. Read its unread_notes, then hand it out with them as read_notes"
    )]
    NoteUnread,
    #[error("only a pending device can be adopted; use resume")]
    NotPending,
    #[error("it is busy: drain it first, and wait until its work has ended")]
    Busy,
    #[error("draining would end its maintenance: resume it first")]
    InMaintenance,
    #[error("it is not in quarantine")]
    NotInQuarantine,
    #[error("heat-off applies only to ovens")]
    NotAnOven,
    #[error("it can't be reached: switch it off by hand")]
    Unreachable,
    #[error("it does not belong to the kitchen: adopt it first")]
    NotAdopted,
}

impl From<Denial> for Refusal {
    fn from(denial: Denial) -> Self {
        match denial {
            Denial::Plain(refusal) => refusal,
            Denial::Invalid(violation) => Self::Invalid { what: violation.to_string() },
            Denial::OrderState { order, status, hint } => {
                Self::OrderState { order, status: status.as_str().to_owned(), hint: hint.to_string() }
            }
            Denial::NothingToRemake { pizza, state, hint } => {
                Self::NothingToRemake { pizza, state, hint: hint.to_string() }
            }
            Denial::DeviceState { device, state, hint } => Self::DeviceState { device, state, hint: hint.to_string() },
            Denial::HeldByOther { target, owners } => Self::HeldByOther { target: target.to_string(), owners },
        }
    }
}

impl From<Refusal> for Denial {
    fn from(refusal: Refusal) -> Self {
        Self::Plain(refusal)
    }
}

impl From<Violation> for Denial {
    fn from(violation: Violation) -> Self {
        Self::Invalid(violation)
    }
}

impl From<Flaw> for Denial {
    fn from(flaw: Flaw) -> Self {
        Self::Invalid(Violation::Order(flaw))
    }
}
