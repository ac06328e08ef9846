//! The allergens of ordered items, and their conflicts with an allergy. The state machine and the API's views use these.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::allergens::{AllergenDetails, Allergy, Conflict, Statement};
use crate::dish::Allergens;
use crate::item::{Choice, Part, Quantity};
use crate::orders::counter::sides::Side;
use crate::{ArchivedOrder, Item, Kitchen, Order, OrderStatus, Pizza};

/// The parts of a pizza's or a side's `Statement` that are not in its list of allergens.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct AllergenRemarks {
    details: AllergenDetails,
    is_unconfirmed: bool,
}

/// An item of an order, compared with the allergy of the guest who gets it.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct JudgedItem {
    pub statement: Statement,
    pub avoided: Allergens,
    /// Includes the accepted ones.
    pub conflicts: Vec<Conflict>,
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
    /// Adds the present recipe's allergens to those with which an item was made. Only the recipe says which ones are unknown.
    fn extend_statement(&self, item: &Item, mut made: Statement) -> Statement {
        let Some(recipe) = self.recipes.get(&item.recipe) else { return made.with_free_of(&Allergens::new()) };
        // A confirmation says nothing about a topping that has left the menu.
        made.is_unconfirmed &= recipe.find_unknown_option(item).is_some();
        made.merge(&recipe.state_item_allergens(item));
        for choice in item.options.iter().filter(|choice| choice.is_added() && !recipe.options.contains_key(&choice.id))
        {
            // The dish no longer offers this topping, so only other dishes can have its corrections.
            self.recipes()
                .filter_map(|other| other.state_option_allergens(&choice.id))
                .for_each(|own| made.merge(&own));
            made = made.with_free_of(&Allergens::new());
        }
        made
    }

    /// Like `extend_statement`, but for the fields of a pizza or a side. Use the default for an item that has not been started.
    pub(in crate::orders) fn extend_allergens(&self, item: &Item, made: Stored) -> Stored {
        split_statement(self.extend_statement(item, join_statement(made)))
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
        if closed.order.status == OrderStatus::Ready {
            self.add_present_allergens(closed);
        }
    }

    /// Like `update_allergens`, also for an order that has been handed out.
    pub fn add_present_allergens(&self, closed: &mut ArchivedOrder) {
        closed.pizzas.iter_mut().for_each(|pizza| self.extend_pizza(pizza));
        closed.order.sides.iter_mut().for_each(|side| self.extend_side(side));
    }

    /// Returns the conflicts of one item, including the accepted ones. `made` has the allergens with which it was made.
    pub(crate) fn list_item_conflicts(&self, allergy: &Allergy, item: &Item, made: Statement) -> Vec<Conflict> {
        allergy.list_conflicts(item, &self.extend_statement(item, made))
    }

    /// Compares each item of an order with its guest's allergy, in the order of `Order::list_items`.
    pub fn judge_items<'a>(&self, order: &Order, pizzas: impl IntoIterator<Item = &'a Pizza>) -> Vec<JudgedItem> {
        let pizzas: BTreeMap<_, _> = pizzas.into_iter().map(|pizza| (pizza.id, pizza)).collect();
        // A discarded pizza may have no row.
        let made = order.pizzas.iter().map(|id| pizzas.get(id).map(|pizza| pizza.state_allergens()));
        let made = made.chain(order.sides.iter().map(|side| Some(side.state_allergens())));
        let items = order.list_items();
        let judge = |((item, made), avoided): ((&Item, Option<Statement>), Allergens)| {
            let allergy = Allergy::new(avoided);
            let present = self.extend_statement(item, made.clone().unwrap_or_default());
            let compare = |_| allergy.list_conflicts(item, &present);
            let conflicts = made.as_ref().map(compare).unwrap_or_default();
            let mut statement = made.unwrap_or_else(|| present.clone());
            statement.unknown = present.unknown;
            JudgedItem { statement, avoided: allergy.avoid, conflicts }
        };
        items.iter().zip(made).zip(order.allergy.list_avoided(&items)).map(judge).collect()
    }

    /// Like `judge_items`, for one pizza. Returns None if it has left the order.
    pub fn judge_pizza(&self, order: &Order, pizza: &Pizza) -> Option<JudgedItem> {
        self.judge_items(order, [pizza]).into_iter().nth(order.find_position(pizza.id)?)
    }

    /// Returns the conflicts of an order under the present recipes, including the accepted ones.
    pub fn list_conflicts<'a>(&self, order: &Order, pizzas: impl IntoIterator<Item = &'a Pizza>) -> BTreeSet<Conflict> {
        if order.allergy.is_empty() {
            return BTreeSet::new();
        }
        self.judge_items(order, pizzas).into_iter().flat_map(|judged| judged.conflicts).collect()
    }

    /// Returns the conflicts of each plain dish on the menu, and of each topping by itself.
    pub fn list_menu_conflicts(&self, allergy: &Allergy) -> Vec<Conflict> {
        let mut conflicts = Vec::new();
        for recipe in self.recipes() {
            let mut item = Item::from(recipe.id.clone());
            conflicts.extend(self.list_item_conflicts(allergy, &item, Statement::default()));
            for (id, _) in recipe.options.iter().filter(|(_, option)| option.quantity_max > 0) {
                item.options = vec![Choice { id: id.clone(), quantity: Quantity::default(), part: Part::Whole }];
                let own = recipe.state_option_allergens(id).unwrap_or_default();
                conflicts.extend(allergy.list_conflicts(&item, &own));
            }
        }
        conflicts
    }
}
