//! An index of the ingredients needed by queued pizzas. With this index, the kitchen can accept an order without scanning the whole queue.

use std::collections::BTreeMap;

use crate::dish::Amounts;
use crate::ids::IngredientId;
use crate::{Millis, Pizza, PizzaId, PizzaState};

#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Demand {
    due_times: BTreeMap<PizzaId, Millis>,
    by_due_time: BTreeMap<(Millis, PizzaId), Amounts>,
    total: Amounts,
}

impl Demand {
    pub(crate) fn update(&mut self, pizza: &Pizza) {
        self.remove(pizza.id);
        if pizza.state == PizzaState::Queued && !pizza.uses.is_empty() {
            self.due_times.insert(pizza.id, pizza.promised_at);
            self.by_due_time.insert((pizza.promised_at, pizza.id), pizza.uses.clone());
            add_amounts(&mut self.total, &pizza.uses);
        }
    }

    pub(crate) fn remove(&mut self, id: PizzaId) {
        if let Some(uses) = self.due_times.remove(&id).and_then(|at| self.by_due_time.remove(&(at, id))) {
            subtract_amounts(&mut self.total, &uses);
        }
    }

    /// Returns the total ingredients needed for the pizzas that are due by this kitchen time.
    pub(super) fn sum_until(&self, time: Millis) -> Amounts {
        let mut sum = self.total.clone();
        self.list().rev().take_while(|(at, ..)| *at > time).for_each(|(.., uses)| subtract_amounts(&mut sum, uses));
        sum
    }

    /// Returns the pizzas, sorted by promised time.
    pub(super) fn list(&self) -> impl DoubleEndedIterator<Item = (Millis, PizzaId, &Amounts)> {
        self.by_due_time.iter().map(|((at, id), uses)| (*at, *id, uses))
    }
}

pub(super) fn amount_of(amounts: &Amounts, id: &IngredientId) -> u64 {
    amounts.get(id).copied().unwrap_or(0)
}

pub(super) fn add_amounts(sum: &mut Amounts, amounts: &Amounts) {
    amounts.iter().for_each(|(id, amount)| *sum.entry(id.clone()).or_default() += amount);
}

pub(super) fn subtract_amounts(sum: &mut Amounts, amounts: &Amounts) {
    for (id, amount) in amounts {
        match amount_of(sum, id).saturating_sub(*amount) {
            0 => sum.remove(id),
            rest => sum.insert(id.clone(), rest),
        };
    }
}
