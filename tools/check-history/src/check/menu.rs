//! Checks that the API calls that affect each recipe are linearizable. A recipe is checked only if a client changes its availability or
//! stock. The check covers calls that mark the recipe as sold out, change its stock, or order a single pizza of that recipe.

use std::collections::BTreeSet;

use super::Violation;
use super::linearizable::{Model, can_affect_result, judge_calls};
use crate::orders::list_all_calls;
use crate::{Answer, Ask, Call, History, MenuAsk};

/// Sequential specification of a recipe. Initially, the recipe is on the menu, with no sold-out mark or stock count.
#[derive(Clone, Default, PartialEq, Eq, Hash)]
struct Dish {
    is_marked: bool,
    is_removed: bool,
    level: Option<u64>,
    deliveries: BTreeSet<String>,
    /// True if an order for the dish may have been accepted. From then on, the stock count in `level` is only an upper bound, because
    /// remakes also use ingredients.
    is_ordered: bool,
}

pub(super) fn linearizable_menu(history: &History) -> Result<(), Violation> {
    let calls: Vec<_> = list_all_calls(history).into_iter().filter(can_affect_result).collect();
    let managed = calls.iter().filter(|call| matches!(call.ask, Ask::Menu { .. })).filter_map(find_recipe);
    managed.collect::<BTreeSet<_>>().into_iter().try_for_each(|recipe| {
        let own: Vec<_> = calls.iter().filter(|call| find_recipe(call) == Some(recipe)).cloned().collect();
        judge_calls::<Dish>(&format!("recipe {recipe}"), &own)
    })
}

fn find_recipe<'a>(call: &Call<'a>) -> Option<&'a String> {
    match call.ask {
        Ask::Menu { recipe, .. } => Some(recipe),
        Ask::Place { items, .. } if items.len() == 1 => items.first(),
        _ => None,
    }
}

impl Model for Dish {
    fn follow_call(&self, call: &Call<'_>) -> Option<Self> {
        let is_sold_out = self.is_marked || self.level == Some(0);
        let ordered = Self { is_ordered: true, ..self.clone() };
        let is_possible = match (call.ask, call.answer) {
            (_, Some(Answer::Shown { number, status, .. })) => self.may_show(status, *number),
            (_, Some(Answer::Refused { problem, .. })) => match problem.as_str() {
                "sold-out" => is_sold_out || (self.is_ordered && self.level.is_some()),
                "unknown-recipe" => self.is_removed,
                _ => true,
            },
            (Ask::Menu { ask, .. }, _) => return Some(self.clone().apply_change(ask)),
            (_, Some(Answer::Placed { created: true, .. })) if is_sold_out || self.is_removed => false,
            _ => return Some(ordered),
        };
        is_possible.then(|| self.clone())
    }
}

impl Dish {
    fn may_show(&self, status: &str, left: u64) -> bool {
        match self.level {
            _ if self.is_removed => status == "REMOVED",
            _ if self.is_marked => status == "MARKED",
            None => status == "UNLIMITED",
            Some(level) => status == "COUNTED" && (left == level || (self.is_ordered && left < level)),
        }
    }

    fn apply_change(mut self, ask: &MenuAsk) -> Self {
        match ask {
            MenuAsk::MarkSoldOut => self.is_marked = true,
            MenuAsk::MarkAvailable => self.is_marked = false,
            MenuAsk::Remove => self.is_removed = true,
            MenuAsk::Count { level } => self.level = Some(*level),
            MenuAsk::ForgetCount => (self.level, self.deliveries) = (None, BTreeSet::new()),
            MenuAsk::Deliver { id, amount } if self.deliveries.insert(id.clone()) => {
                self.level = Some(self.level.unwrap_or(0).saturating_add(*amount));
            }
            MenuAsk::Deliver { .. } | MenuAsk::Show => {}
        }
        self
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{call, history, place, placed, refused, unknown};

    fn about(ask: MenuAsk) -> Ask {
        Ask::Menu { recipe: "quick".to_owned(), ask }
    }

    fn holds(calls: Vec<(Ask, Answer)>) -> bool {
        let facts = (1..).zip(calls).flat_map(|(n, (ask, answer))| call(n, 2 * n, 2 * n + 1, ask, answer));
        linearizable_menu(&history(facts.collect::<Vec<_>>())).is_ok()
    }

    #[test]
    fn accepting_order_for_sold_out_recipe_is_detected() {
        let check = |mark, order| holds(vec![(about(MenuAsk::MarkSoldOut), mark), (place("quick"), order)]);
        assert!(check(Answer::Done, refused("sold-out", None)) && check(unknown(), placed(true)));
        assert!(!check(Answer::Done, placed(true)));
    }

    #[test]
    fn duplicated_or_lost_stock_delivery_is_detected() {
        let deliver = |answer| (about(MenuAsk::Deliver { id: "d1".to_owned(), amount: 5 }), answer);
        let show =
            |number| (about(MenuAsk::Show), Answer::Shown { number, status: "COUNTED".to_owned(), items: Vec::new() });
        let check = |left| holds(vec![deliver(unknown()), deliver(Answer::Done), show(left)]);
        assert_eq!([0, 5, 10].map(check), [false, true, false]);
    }
}
