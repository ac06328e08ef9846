//! Raises an alarm if a guest has received a dish that has since gained an allergen which they avoid.

use std::collections::BTreeSet;

use super::{NAMED_MAX, list_undecided};
use crate::allergens::{Cause, Conflict};
use crate::orders::counter;
use crate::orders::intake::changes;
use crate::people::incident::Subject;
use crate::{ArchivedOrder, Kitchen, Question, people};

/// The conflicts are stored with the order, so that the guest's page warns whatever becomes of the recipe.
pub(super) fn warn_served_guest(kitchen: &mut Kitchen, mut served: ArchivedOrder) {
    let is_new = |conflict: &Conflict| {
        conflict.cause != Cause::Unknown && !served.order.allergy.received.iter().any(|known| known.covers(conflict))
    };
    let conflicts: BTreeSet<_> = list_undecided(kitchen, &served).into_iter().filter(is_new).take(NAMED_MAX).collect();
    if conflicts.is_empty() {
        return;
    }
    served.order.allergy.received.extend(conflicts.iter().cloned());
    counter::store_closed(kitchen, &served);
    changes::report_items(kitchen, &served.order, None);
    let incident =
        people::raise_incident(kitchen, Question::AllergenServed { order: served.order.id.clone(), conflicts }, None);
    kitchen.incidents.set_subject(incident, Subject::of(&served.order, None));
}
