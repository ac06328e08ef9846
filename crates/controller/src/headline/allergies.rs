//! The sentences for staff about a guest's allergy and about added allergens.

use std::collections::BTreeSet;

use brigade_api::Message;
use brigade_kitchen::allergens::{Cause, Conflict};
use brigade_kitchen::orders::allergies::AddedAllergens;
use brigade_kitchen::{Kitchen, Question};

use super::question::join;
use crate::names::{find_number, name_option, name_recipe};

/// Describes a question about one order's allergy without the allergy, because the wall, the alerts and the logs show this too. The caller
/// adds the order's number.
pub(super) fn describe_question(question: &Question) -> Message {
    Message::new(if matches!(question, Question::AllergenServed { .. }) {
        "question.warn_guest"
    } else {
        "question.stop_order"
    })
}

/// Turns the message from `describe_question` into the one for staff. Returns the message of any other question unchanged.
pub(crate) fn name_allergy(plain: Message, question: &Question, kitchen: &Kitchen) -> Message {
    let is_certain = |conflict: &Conflict| conflict.cause == Cause::Contains;
    let (key, conflicts) = match question {
        Question::AllergyUnread { .. } => return Message { key: "question.allergy_unread".to_owned(), ..plain },
        Question::AllergenServed { conflicts, .. } if !conflicts.is_empty() => ("question.allergen_served", conflicts),
        Question::AllergyConflict { conflicts, .. } if conflicts.iter().any(is_certain) => {
            ("question.allergy_conflict", conflicts)
        }
        Question::AllergyConflict { conflicts, .. } if !conflicts.is_empty() => ("question.allergy_doubt", conflicts),
        _ => return plain,
    };
    let name = |Conflict { recipe, options, .. }: &Conflict| {
        let toppings = options.iter().map(|id| format!(" + {}", name_option(&recipe.clone().into(), id, kitchen)));
        name_recipe(recipe, kitchen) + &toppings.collect::<String>()
    };
    Message { key: key.to_owned(), ..plain }
        .with("dishes", join(conflicts.iter().map(name).collect::<BTreeSet<_>>()))
        .with("allergen", join(conflicts.iter().map(|conflict| &conflict.allergen).collect::<BTreeSet<_>>()))
}

pub(super) fn describe_addition(added: &AddedAllergens, kitchen: &Kitchen) -> Message {
    let mut orders: Vec<_> = added.orders.iter().collect();
    orders.sort_by_key(|(_, subject)| subject.daily_number);
    let numbers = orders.iter().map(|(id, subject)| find_number(subject).unwrap_or_else(|| id.to_string()));
    Message::new(if added.has_more { "question.allergen_added_to_many" } else { "question.allergen_added" })
        .with("dishes", join(added.recipes.iter().map(|id| name_recipe(id, kitchen))))
        .with("allergen", join(&added.allergens))
        .with("orders", join(numbers))
}
