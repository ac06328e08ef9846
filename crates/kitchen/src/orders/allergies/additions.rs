//! Carries an added allergen to the orders that are READY, and asks staff to check every order that has gained one.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::list_undecided;
use crate::allergens::{Cause, Conflict};
use crate::dish::Allergens;
use crate::message::Ending;
use crate::orders::counter;
use crate::orders::intake::changes;
use crate::people::incident::Subject;
use crate::{
    Archive, ArchivedOrder, Incident, Kitchen, Order, OrderId, OrderStatus, Question, Recipe, RecipeId, people,
};

/// Maximum length of each list in the question, so that its row and its event stay small.
const NAMED_MAX: usize = 30;

/// Allergens that orders have gained after they were placed.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct AddedAllergens {
    pub allergens: Allergens,
    pub recipes: BTreeSet<RecipeId>,
    pub orders: BTreeMap<OrderId, Subject>,
    /// True if one of the lists is incomplete.
    pub has_more: bool,
}

impl AddedAllergens {
    pub(crate) fn describe(&self) -> String {
        fn join(names: impl IntoIterator<Item = impl ToString>) -> String {
            names.into_iter().map(|name| name.to_string()).collect::<Vec<_>>().join(", ")
        }
        format!(
            "{} now also declares {}. Tell the guests of {}{}, print their labels again, then choose `resolved`",
            join(&self.recipes),
            join(&self.allergens),
            join(self.orders.keys()),
            if self.has_more { " and of all other waiting orders" } else { "" },
        )
    }

    fn shorten(self) -> Self {
        Self {
            has_more: self.has_more || self.allergens.len().max(self.recipes.len()).max(self.orders.len()) > NAMED_MAX,
            allergens: self.allergens.into_iter().take(NAMED_MAX).collect(),
            recipes: self.recipes.into_iter().take(NAMED_MAX).collect(),
            orders: self.orders.into_iter().take(NAMED_MAX).collect(),
        }
    }
}

/// Notes whether a recipe that is about to be stored has other allergens than before.
pub(crate) fn note_recipe(kitchen: &mut Kitchen, new: &Recipe) {
    let differs = |old: &Recipe| {
        let is_other = |id| old.state_option_allergens(id) != new.state_option_allergens(id);
        old.kind != new.kind || old.state_allergens() != new.state_allergens() || new.options.keys().any(is_other)
    };
    if kitchen.recipes.get(&new.id).is_some_and(differs) {
        kitchen.scratch.allergies.recipes.insert(new.id.clone());
    }
}

/// Notes the allergens that an item of an open order has just gained.
pub(in crate::orders) fn note_contents(kitchen: &mut Kitchen, id: &OrderId, recipe: &RecipeId, added: Allergens) {
    if let Some(order) = kitchen.orders.get(id) {
        note_addition(&mut kitchen.scratch.allergies.added, order, recipe, added);
    }
}

fn note_addition(all: &mut AddedAllergens, order: &Order, recipe: &RecipeId, added: Allergens) {
    if !added.is_empty() {
        all.allergens.extend(added);
        all.recipes.insert(recipe.clone());
        all.orders.insert(order.id.clone(), Subject::of(order, None));
    }
}

/// Completes an entry that has changed allergens. The open orders have them already.
pub(crate) fn spread_added_allergens(kitchen: &mut Kitchen, archive: &dyn Archive) {
    let recipes = std::mem::take(&mut kitchen.scratch.allergies.recipes);
    if recipes.is_empty() {
        return;
    }
    let with_allergy = kitchen.orders.values().filter(|order| !order.allergy.is_empty());
    kitchen.scratch.allergies.orders.extend(with_allergy.map(|order| order.id.clone()));
    let mut added = std::mem::take(&mut kitchen.scratch.allergies.added);
    for id in kitchen.counter.list_with_any(&recipes, kitchen.wall()) {
        let Some(mut ready) = counter::find_closed(kitchen, &id, archive) else { continue };
        if ready.order.status == OrderStatus::Collected {
            warn_served_guest(kitchen, ready);
            continue;
        }
        let before = ready.list_statements();
        kitchen.update_allergens(&mut ready);
        let after = ready.list_statements();
        for (item, (old, new)) in ready.order.list_items().iter().zip(before.iter().zip(&after)) {
            note_addition(&mut added, &ready.order, &item.recipe, new.list_added(old));
        }
        if before != after {
            counter::store_closed(kitchen, &ready);
        }
        kitchen.scratch.allergies.request_review(&ready.order);
    }
    if !added.orders.is_empty() {
        ask_staff(kitchen, added);
    }
}

/// The joined incident gets a new ID, so that an answer to the earlier one can't cover orders that the person has not seen.
fn ask_staff(kitchen: &mut Kitchen, mut new: AddedAllergens) {
    let read = |incident: &Incident| match &incident.question {
        Question::AllergenAdded(added) => Some((incident.id, added.clone())),
        _ => None,
    };
    let earlier = kitchen.incidents.open().find_map(read);
    if let Some((id, old)) = earlier {
        people::close_incident(kitchen, id, Ending::Replaced);
        new.allergens.extend(old.allergens);
        new.recipes.extend(old.recipes);
        new.orders.extend(old.orders);
        new.has_more = old.has_more;
    }
    people::raise_incident(kitchen, Question::AllergenAdded(new.shorten()), None);
}

/// Raises an alarm if a guest has received a dish that has since gained an allergen which they avoid.
///
/// The conflicts are stored with the order, so that the guest's page warns whatever becomes of the recipe.
fn warn_served_guest(kitchen: &mut Kitchen, mut served: ArchivedOrder) {
    let is_new = |conflict: &Conflict| {
        conflict.cause != Cause::Unknown && !served.order.allergy.received.iter().any(|known| known.covers(conflict))
    };
    let conflicts: BTreeSet<_> =
        list_undecided(kitchen, &served).into_iter().filter(is_new).take(super::NAMED_MAX).collect();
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
