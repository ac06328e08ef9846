//! The allergies and destinations of orders, which the exchange carries in lists beside the orders.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use brigade_types::allergens::Allergy;
use brigade_types::handover::Handover;

use super::Id;
use super::exchange::Held;

/// Maximum size of one order's decisions as JSON. They share a kitchen's log entry with the largest order.
const DECISIONS_BYTES_MAX: usize = 4_096;

/// The destination of one order, and its guest's phone number.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct OrderHandover {
    pub order: Id,
    pub handover: Handover,
}

impl OrderHandover {
    /// Returns None if there is nothing to send.
    pub fn of(order: &Id, handover: &Handover) -> Option<Self> {
        (!handover.is_empty()).then(|| Self { order: order.clone(), handover: handover.clone() })
    }

    /// The result is empty if the list has no valid entry for the order.
    pub fn find(list: Option<&[Self]>, order: &Id) -> Handover {
        let entry = list.unwrap_or_default().iter().find(|entry| entry.order == *order);
        entry.map(|entry| entry.handover.clone()).filter(|handover| handover.check().is_ok()).unwrap_or_default()
    }
}

/// The allergy of one order. The receiver adds it to its own copy.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct OrderAllergy {
    pub order: Id,
    pub assignment: u64,
    pub allergy: Allergy,
}

impl OrderAllergy {
    /// Returns one entry for each assignment with an allergy. A decision that does not fit is left out, so its conflicts stay open.
    /// So are exemptions and texts. The receiver then checks every dish, and reads the notes itself.
    pub fn collect(allergies: impl IntoIterator<Item = (Held, Allergy)>) -> Vec<Self> {
        let mut merged = BTreeMap::<Held, Allergy>::new();
        for (held, allergy) in allergies.into_iter().filter(|(_, allergy)| !allergy.is_empty()) {
            merged.entry(held).or_default().merge(&allergy);
        }
        let shorten = |(Held { order, assignment }, mut allergy): (Held, Allergy)| {
            let mut room = DECISIONS_BYTES_MAX;
            allergy.staff_notes.retain(|note| take_room(&mut room, note));
            allergy.received.retain(|conflict| take_room(&mut room, conflict));
            if !allergy.exemptions.is_unused() && !take_room(&mut room, &allergy.exemptions) {
                allergy.exemptions.clear();
            }
            allergy.accepted.retain(|decision| take_room(&mut room, decision));
            allergy.unread.retain(|words| take_room(&mut room, words));
            Self { order, assignment, allergy }
        };
        merged.into_iter().map(shorten).collect()
    }

    /// Returns the allergy of an assignment. It is empty if the list has none.
    pub fn find(list: &[Self], order: &Id, assignment: u64) -> Allergy {
        let mut found = Allergy::default();
        for entry in list.iter().filter(|entry| entry.order == *order && entry.assignment == assignment) {
            found.merge(&entry.allergy);
        }
        found
    }
}

/// Returns false if `part` does not fit in `room` bytes.
fn take_room(room: &mut usize, part: &impl Serialize) -> bool {
    let left = serde_json::to_vec(part).ok().and_then(|json| room.checked_sub(json.len()));
    *room = left.unwrap_or(*room);
    left.is_some()
}
