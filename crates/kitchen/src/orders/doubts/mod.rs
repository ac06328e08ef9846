//! The one gate between the kitchen and a guest: an order leaves only if `Kitchen::list_doubts` finds nothing.
//!
//! Doubts are computed from the order, never stored, so the gate holds even if a question is missing or has expired. A doubt ends with
//! evidence, or with a person's decision.

mod bakes;
mod confirmation;
mod waiting;

pub use confirmation::{Confirmation, Confirmed};

pub(crate) use bakes::{follow_bake_decision, remake_unconfirmed, replace_rejected};
pub(super) use confirmation::confirm_order;
pub(crate) use confirmation::{LastRestore, doubt_restored_orders};
pub(super) use waiting::finish_order;
pub(crate) use waiting::{WaitingOrders, review_waiting_orders};

use std::collections::BTreeSet;

use super::allergies;
use super::counter::late_hand_outs;
use super::intake::changes;
use crate::allergens::Conflict;
use crate::message::{Denial, Hint};
use crate::{ArchivedOrder, Kitchen, Millis, Order, Pizza, PizzaId, PizzaState, Question, Refusal};

/// A reason why an order may not leave the kitchen.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Doubt {
    /// Dishes conflict with the guest's allergy.
    AllergyConflict(BTreeSet<Conflict>),
    /// Nobody has read words that may be about an allergy.
    AllergyUnread,
    /// A packed pizza is past its holding limit.
    HoldingLimit(PizzaId),
    /// Neither an oven nor a camera has confirmed the bake of a packed pizza.
    BakeUnconfirmed(PizzaId),
    /// A pizza was found to be bad after its order had become READY.
    PizzaRejected(PizzaId),
    /// The guest has an allergy, and the menu may lack the allergens that were added after its backup.
    MenuRestored,
    /// The order comes from a backup, which may be older than the guest's word about an allergy.
    AnyAllergy,
    /// Nobody has read the guest's notes.
    NoteUnread,
}

impl Doubt {
    /// Returns the name used on the wire.
    pub fn as_str(&self) -> &'static str {
        match self {
            Self::AllergyConflict(_) => "allergy_conflict",
            Self::AllergyUnread => "allergy_unread",
            Self::HoldingLimit(_) => "holding_limit",
            Self::BakeUnconfirmed(_) => "bake_unconfirmed",
            Self::PizzaRejected(_) => "pizza_rejected",
            Self::MenuRestored => "menu_restored",
            Self::AnyAllergy => "any_allergy",
            Self::NoteUnread => "note_unread",
        }
    }

    /// Returns true if the food may have to be made again. No shop and no guest is then told that the order is ready. The other doubts
    /// are settled at the hand-out.
    pub fn is_about_food(&self) -> bool {
        match self {
            Self::AllergyConflict(_) | Self::HoldingLimit(_) | Self::BakeUnconfirmed(_) | Self::PizzaRejected(_) => {
                true
            }
            Self::AllergyUnread | Self::MenuRestored | Self::AnyAllergy | Self::NoteUnread => false,
        }
    }

    fn refuse(self, order: &Order) -> Denial {
        let hint = match self {
            Self::AllergyConflict(conflicts) => return allergies::refuse_conflicts(conflicts, true),
            Self::AllergyUnread => return Refusal::AllergyUnread { order: order.id.clone() }.into(),
            Self::HoldingLimit(pizza) => Hint::PastHoldingLimit { pizza },
            Self::BakeUnconfirmed(pizza) => Hint::BakeUnconfirmed { pizza },
            Self::PizzaRejected(pizza) => Hint::PizzaRejected { pizza },
            Self::MenuRestored => Hint::MenuRestored,
            Self::AnyAllergy => Hint::AnyAllergy,
            Self::NoteUnread => Hint::NoteUnread,
        };
        changes::refuse(order, hint)
    }
}

impl Kitchen {
    /// Returns the doubts of an order at the kitchen time `now`. An order that can no longer reach its guest has none.
    pub fn list_doubts<'a>(
        &self,
        order: &Order,
        pizzas: impl IntoIterator<Item = &'a Pizza>,
        now: Millis,
    ) -> Vec<Doubt> {
        if !order.awaits_hand_out() {
            return Vec::new();
        }
        let pizzas: Vec<&Pizza> = pizzas.into_iter().collect();
        let packed = || pizzas.iter().copied().filter(|pizza| pizza.state == PizzaState::Packed);
        let conflicts = self.list_undecided(order, pizzas.iter().copied());
        let mut doubts = Vec::new();
        doubts.extend((!conflicts.is_empty()).then_some(Doubt::AllergyConflict(conflicts)));
        doubts.extend((!order.allergy.unread.is_empty()).then_some(Doubt::AllergyUnread));
        let expired = packed().find(|pizza| late_hand_outs::needs_release(self, order, pizza, now));
        doubts.extend(expired.map(|pizza| Doubt::HoldingLimit(pizza.id)));
        if !self.rules().settles_doubts() {
            return doubts;
        }
        // An order that was READY before the rules asked for this has no evidence either way.
        let unconfirmed = packed().find(|pizza| order.status.is_open() && !pizza.is_bake_confirmed());
        doubts.extend(unconfirmed.map(|pizza| Doubt::BakeUnconfirmed(pizza.id)));
        doubts.extend(self.incidents.open().find_map(|incident| match incident.question {
            Question::RemoveFromCounter { pizza } if order.pizzas.contains(&pizza) => Some(Doubt::PizzaRejected(pizza)),
            _ => None,
        }));
        doubts.extend((!order.allergy.avoid.is_empty() && self.has_restored_menu()).then_some(Doubt::MenuRestored));
        doubts.extend(self.must_ask_for_allergy(order).then_some(Doubt::AnyAllergy));
        doubts.extend((!self.list_unread_notes(order).is_empty()).then_some(Doubt::NoteUnread));
        doubts
    }

    pub(crate) fn has_restored_menu(&self) -> bool {
        self.incidents.open().any(|incident| matches!(incident.question, Question::MenuRestored { .. }))
    }
}

/// Refuses to hand out an order that has a doubt.
///
/// Unlike other refusals, this one may change the state: it has an expired question asked again, because staff could otherwise never decide.
pub(super) fn check_hand_out(
    kitchen: &mut Kitchen,
    ArchivedOrder { order, pizzas }: &ArchivedOrder,
) -> Result<(), Denial> {
    kitchen.scratch.allergies.request_review(order);
    let Some(doubt) = kitchen.list_doubts(order, pizzas, kitchen.now()).into_iter().next() else { return Ok(()) };
    if matches!(doubt, Doubt::HoldingLimit(_)) {
        late_hand_outs::watch_expired(kitchen, order, pizzas);
    }
    Err(doubt.refuse(order))
}
