//! Derives a pizza's ingredients, allergens and device parameters from its item and its recipe.

use brigade_types::portions::Portions;
use serde::{Deserialize, Serialize};

use super::Recipes;
use crate::dish::{AMOUNT_MAX, Amounts, FreeParams, Price};
use crate::ids::{OptionId, is_id};
use crate::item::QUANTITY_MAX;
use crate::message::{Denial, RecipeFlaw, Violation};
use crate::{Action, Item, Kitchen, Pizza, PizzaId, Recipe, Rules};

/// Maximum length of each list in a recipe. The limit is needed because every report to the backend includes the whole menu.
const ENTRIES_MAX: usize = 48;
/// Maximum length of a category, in characters.
const CATEGORY_MAX: usize = 60;

/// The part of a task's parameters that describes the pizza.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Details {
    pub item: Item,
    pub order_note: String,
    pub recipe_params: FreeParams,
}

impl Recipe {
    /// Returns the oldest rules version that supports this recipe.
    pub fn since(&self) -> Rules {
        if self.remove_precautions.is_empty() { Rules::OLDEST } else { Rules::KEPT_PRECAUTIONS }
    }

    pub(crate) fn check_dish(&self) -> Result<(), RecipeFlaw> {
        let require = |holds: bool, fault: RecipeFlaw| if holds { Ok(()) } else { Err(fault) };
        let allergens = self.options.values().map(|option| option.allergens.len());
        let own = [self.allergens.len(), self.sizes.len(), self.options.len()];
        let is_short = self.list_portions().map(Amounts::len).chain(allergens).chain(own).all(|n| n <= ENTRIES_MAX);
        require(is_short, RecipeFlaw::TooManyEntries { max: ENTRIES_MAX })?;
        let has_amounts =
            self.list_portions().flatten().all(|(id, n)| is_id(id.as_str()) && (1..=AMOUNT_MAX).contains(n));
        require(has_amounts, RecipeFlaw::Uses { max: AMOUNT_MAX })?;
        let has_sizes = self.sizes.values().all(|size| (1..=1_000).contains(&size.uses_pct));
        require(has_sizes, RecipeFlaw::UsesPct)?;
        let has_quantities = self.options.values().all(|option| option.quantity_max <= QUANTITY_MAX);
        require(has_quantities, RecipeFlaw::QuantityMax { max: QUANTITY_MAX })?;
        let has_currency = self.price.as_ref().is_none_or(Price::is_valid);
        require(has_currency, RecipeFlaw::Currency)?;
        let covers = |amount: u32| self.price.as_ref().is_none_or(|price| amount <= price.amount);
        require(self.sizes.values().filter_map(|size| size.discount).all(covers), RecipeFlaw::NegativePrice)?;
        require(self.category.chars().count() <= CATEGORY_MAX, RecipeFlaw::LongCategory { max: CATEGORY_MAX })?;
        let has_titles = self.list_option_titles().all(|title| title.len() <= 100);
        require(has_titles, RecipeFlaw::LongOptionTitle)
    }

    pub(crate) fn list_option_titles(&self) -> impl Iterator<Item = &String> {
        self.sizes.values().map(|size| &size.title).chain(self.options.values().map(|option| &option.title))
    }

    /// Returns the ingredient amounts for one portion of each option, followed by those of the sizes and of the plain pizza.
    pub(crate) fn list_portions(&self) -> impl Iterator<Item = &Amounts> {
        let sizes = self.sizes.values().map(|size| &size.uses);
        self.options.values().map(|option| &option.uses).chain(sizes).chain([&self.uses])
    }

    pub(crate) fn find_unknown_option<'a>(&self, item: &'a Item) -> Option<&'a OptionId> {
        let option = item.options.iter().map(|choice| &choice.id).find(|id| !self.options.contains_key(id));
        item.size.as_ref().filter(|id| !self.sizes.contains_key(id)).or(option)
    }

    /// Returns the ingredient amounts for an item, rounded up.
    pub(crate) fn sum_ingredients(&self, item: &Item) -> Amounts {
        let portions = Portions { uses: &self.uses, sizes: &self.sizes, options: &self.options };
        portions.sum_ingredients(item)
    }
}

impl Recipes {
    pub(crate) fn sum_uses(&self, pizza: &Pizza) -> Amounts {
        self.get(&pizza.recipe).map(|recipe| recipe.sum_ingredients(&pizza.item())).unwrap_or_default()
    }
}

/// Refuses a recipe update that would remove an option used by an open order. Without the option, the kitchen could no longer determine
/// that order's allergens.
pub(super) fn check_ordered_options(kitchen: &Kitchen, recipe: &Recipe) -> Result<(), Denial> {
    let mut pizzas = kitchen.pizzas.list_of(&recipe.id);
    match pizzas.find_map(|pizza| Some((&pizza.order, recipe.find_unknown_option(pizza.custom.as_ref()?)?))) {
        None => Ok(()),
        Some((order, option)) => Err(Violation::OptionInUse { order: order.clone(), option: option.clone() }.into()),
    }
}

/// Refuses to turn a pizza into a side, or the reverse, while an open order has it.
pub(super) fn check_ordered_kind(kitchen: &Kitchen, recipe: &Recipe) -> Result<(), Denial> {
    if kitchen.recipes.get(&recipe.id).is_none_or(|before| before.kind == recipe.kind) {
        return Ok(());
    }
    let with_side =
        kitchen.orders.list_with_sides().find(|order| order.sides.iter().any(|side| side.item.recipe == recipe.id));
    match kitchen.pizzas.list_of(&recipe.id).map(|pizza| &pizza.order).next().or(with_side.map(|order| &order.id)) {
        None => Ok(()),
        Some(order) => Err(Violation::KindInUse { order: order.clone(), recipe: recipe.id.clone() }.into()),
    }
}

/// Returns the pizza details to send with a task. Returns None if the pizza has no details, or if the action only moves the pizza.
pub(crate) fn find_details(kitchen: &Kitchen, id: PizzaId, action: Action) -> Option<Box<Details>> {
    let pizza = match action {
        Action::Prep | Action::Bake | Action::Finish | Action::Inspect => kitchen.pizzas.get(&id)?,
        Action::Load | Action::Unload | Action::Shelve | Action::Discard => return None,
    };
    let (note, params) = (&kitchen.orders.get(&pizza.order)?.note, &kitchen.recipes.get(&pizza.recipe)?.params);
    (pizza.custom.is_some() || !note.is_empty() || !params.is_empty())
        .then(|| Box::new(Details { item: pizza.item(), order_note: note.clone(), recipe_params: params.clone() }))
}
