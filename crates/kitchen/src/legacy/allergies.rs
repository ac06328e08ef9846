//! Conflicts under rules version 10. It read an unlisted allergen as absent, and let a decision about traces cover an unknown dish.

use crate::allergens::{Allergy, Conflict, Statement};
use crate::{Item, Recipe};

/// Returns only the most certain conflict with each allergen. `recipe` is the item's present recipe.
pub(crate) fn list_conflicts(
    allergy: &Allergy,
    item: &Item,
    mut statement: Statement,
    recipe: Option<&Recipe>,
) -> Vec<Conflict> {
    statement.unknown.clear();
    statement.is_unconfirmed |= recipe.is_some_and(|recipe| recipe.state_allergens().is_undeclared(recipe.kind));
    let mut conflicts = allergy.list_conflicts(item, &statement);
    conflicts.dedup_by(|later, first| later.allergen == first.allergen);
    conflicts
}

pub(crate) fn has_accepted(allergy: &Allergy, conflict: &Conflict) -> bool {
    allergy.accepted.iter().flat_map(|acceptance| &acceptance.conflicts).any(|known| {
        (&known.recipe, &known.options, &known.allergen) == (&conflict.recipe, &conflict.options, &conflict.allergen)
            && known.cause >= conflict.cause
    })
}

pub(crate) fn merge(allergy: &mut Allergy, other: &Allergy) -> bool {
    let mut is_new = allergy.merge(&Allergy::new(other.avoid.clone()));
    for decision in &other.accepted {
        let open: Vec<_> = decision.conflicts.iter().filter(|own| !has_accepted(allergy, own)).cloned().collect();
        is_new |= !open.is_empty();
        allergy.accept(open, &decision.actor, &decision.reason, decision.wall);
    }
    is_new
}
