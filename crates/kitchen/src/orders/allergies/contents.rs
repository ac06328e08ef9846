//! The allergens of ordered items, and their conflicts with an allergy. The state machine and the API's views use these.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::allergens::{AllergenDetails, Allergy, Conflict, Statement};
use crate::dish::Allergens;
use crate::item::{Choice, Part, Quantity};
use crate::orders::sides::Side;
use crate::{ArchivedOrder, Item, Kitchen, Order, OrderStatus, Pizza, Recipe};

/// The parts of a pizza's or a side's `Statement` that are not in its list of allergens.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct AllergenRemarks {
    details: AllergenDetails,
    is_unconfirmed: bool,
}

type Stored = (Allergens, Option<Box<AllergenRemarks>>);

fn join_statement((allergens, remarks): Stored) -> Statement {
    let remarks = remarks.map(|boxed| *boxed).unwrap_or_default();
    Statement::new(allergens, remarks.details, remarks.is_unconfirmed)
}

fn split_statement(statement: Statement) -> Stored {
    let remarks = AllergenRemarks { details: statement.details, is_unconfirmed: statement.is_unconfirmed };
    (statement.allergens, (remarks != AllergenRemarks::default()).then(|| Box::new(remarks)))
}

impl Pizza {
    pub fn state_allergens(&self) -> Statement {
        join_statement((self.allergens.clone(), self.allergen_remarks.clone()))
    }
}

impl Side {
    pub fn state_allergens(&self) -> Statement {
        join_statement((self.allergens.clone(), self.allergen_remarks.clone()))
    }
}

impl ArchivedOrder {
    /// Returns the statements of the pizzas, and then of the sides.
    pub(super) fn list_statements(&self) -> Vec<Statement> {
        let of_sides = self.order.sides.iter().map(Side::state_allergens);
        self.pizzas.iter().map(Pizza::state_allergens).chain(of_sides).collect()
    }
}

impl Kitchen {
    /// Adds the present recipe's allergens to those with which an item was made.
    fn extend_statement(&self, item: &Item, mut made: Statement) -> Statement {
        let Some(recipe) = self.recipes.get(&item.recipe) else { return made };
        // A confirmation says nothing about a topping that has left the menu.
        made.is_unconfirmed &= recipe.find_unknown_option(item).is_some();
        made.merge(&recipe.state_item_allergens(item));
        made
    }

    /// Like `extend_statement`, but for the fields of a pizza or a side. Use the default for an item that has not been started.
    pub(in crate::orders) fn extend_allergens(&self, item: &Item, mut made: Stored) -> Stored {
        if self.rules().knows_allergies() {
            return split_statement(self.extend_statement(item, join_statement(made)));
        }
        made.0.extend(self.recipes.get(&item.recipe).into_iter().flat_map(|recipe| recipe.list_allergens(item)));
        made
    }

    pub(in crate::orders) fn extend_pizza(&self, pizza: &mut Pizza) {
        let made = (std::mem::take(&mut pizza.allergens), pizza.allergen_remarks.take());
        (pizza.allergens, pizza.allergen_remarks) = self.extend_allergens(&pizza.item(), made);
    }

    pub(in crate::orders) fn extend_side(&self, side: &mut Side) {
        let made = (std::mem::take(&mut side.allergens), side.allergen_remarks.take());
        (side.allergens, side.allergen_remarks) = self.extend_allergens(&side.item, made);
    }

    /// Adds the allergens of the present recipes to a READY order. Its row lacks them if the order is too old for the list in `counter`.
    pub fn update_allergens(&self, closed: &mut ArchivedOrder) {
        if closed.order.status == OrderStatus::Ready && self.rules().knows_allergies() {
            closed.pizzas.iter_mut().for_each(|pizza| self.extend_pizza(pizza));
            closed.order.sides.iter_mut().for_each(|side| self.extend_side(side));
        }
    }

    /// Returns the conflicts of one item, including the accepted ones. `made` has the allergens with which it was made.
    pub fn list_item_conflicts(&self, allergy: &Allergy, item: &Item, made: Statement) -> Vec<Conflict> {
        let is_undeclared = |recipe: &Recipe| recipe.state_allergens().is_undeclared(recipe.kind);
        let mut statement = self.extend_statement(item, made);
        statement.is_unconfirmed |= self.recipes.get(&item.recipe).is_some_and(is_undeclared);
        allergy.list_conflicts(item, &statement)
    }

    /// Returns the conflicts of an order under the present recipes, including the accepted ones.
    pub fn list_conflicts<'a>(&self, order: &Order, pizzas: impl IntoIterator<Item = &'a Pizza>) -> BTreeSet<Conflict> {
        if order.allergy.is_empty() {
            return BTreeSet::new();
        }
        let sides = order.sides.iter().map(|side| (side.item.clone(), side.state_allergens()));
        let items = pizzas.into_iter().map(|pizza| (pizza.item(), pizza.state_allergens())).chain(sides);
        items.flat_map(|(item, made)| self.list_item_conflicts(&order.allergy, &item, made)).collect()
    }

    /// Returns the conflicts of each plain dish on the menu, and of each topping by itself.
    pub fn list_menu_conflicts(&self, allergy: &Allergy) -> Vec<Conflict> {
        let mut conflicts = Vec::new();
        for recipe in self.recipes() {
            let mut item = Item::from(recipe.id.clone());
            conflicts.extend(self.list_item_conflicts(allergy, &item, Statement::default()));
            for id in recipe.options.keys() {
                item.options = vec![Choice { id: id.clone(), quantity: Quantity::default(), part: Part::Whole }];
                conflicts.extend(allergy.list_conflicts(&item, &recipe.state_option_allergens(id).unwrap_or_default()));
            }
        }
        conflicts
    }
}
