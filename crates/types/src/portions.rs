//! Computes how much of each ingredient an item takes from the stock. The kitchen and the backend use the same rules.

use std::collections::BTreeMap;

use crate::Item;
use crate::dish::{Amounts, RecipeOption, RecipeSize};
use crate::ids::{IngredientId, OptionId};
use crate::item::Part;

/// Quarter portions in a whole portion.
const WHOLE: u64 = 4;

/// The parts of a recipe that state ingredients.
#[derive(Clone, Copy, Debug)]
pub struct Portions<'a> {
    pub uses: &'a Amounts,
    pub sizes: &'a BTreeMap<OptionId, RecipeSize>,
    pub options: &'a BTreeMap<OptionId, RecipeOption>,
}

impl Portions<'_> {
    /// Returns the ingredient amounts for an item, rounded up.
    pub fn sum_ingredients(&self, item: &Item) -> Amounts {
        let size = item.size.as_ref().and_then(|id| self.sizes.get(id));
        let scale = |amount: u64, quarters: u64| {
            // An amount of 1 is a piece, such as a dough or a box. A larger pizza takes a larger piece, not more of them.
            let pct = size.filter(|_| amount > 1).map_or(100, |size| u64::from(size.uses_pct));
            (amount * quarters * pct).div_ceil(100 * WHOLE)
        };
        let mut sum: Amounts = self.uses.iter().map(|(id, amount)| (id.clone(), scale(*amount, WHOLE))).collect();
        sum.extend(size.into_iter().flat_map(|size| size.uses.clone()));
        sum = sum.into_iter().map(|(id, amount)| self.deduct_omitted(item, id, amount, scale)).collect();
        sum.retain(|_, amount| *amount > 0);
        let added = item.options.iter().filter(|choice| choice.is_added());
        for (choice, option) in added.filter_map(|choice| Some((choice, self.options.get(&choice.id)?))) {
            for (id, amount) in &option.uses {
                *sum.entry(id.clone()).or_default() += scale(*amount, choice.count_quarters());
            }
        }
        sum
    }

    /// Returns what remains of an ingredient on the plain pizza once the guest's omitted toppings are left out. An option that is named
    /// like the ingredient stands for all of it. Any other option stands for one portion of the amounts that it lists.
    fn deduct_omitted(
        &self,
        item: &Item,
        id: IngredientId,
        amount: u64,
        scale: impl Fn(u64, u64) -> u64,
    ) -> (IngredientId, u64) {
        let mut omitted_halves = 0;
        for choice in item.options.iter().filter(|choice| !choice.is_added()) {
            let portion = self.options.get(&choice.id).and_then(|option| option.uses.get(&id));
            let on_whole_pizza =
                if choice.id.as_str() == id.as_str() { amount } else { portion.map_or(0, |n| scale(*n, WHOLE)) };
            omitted_halves += on_whole_pizza * if choice.part == Part::Whole { 2 } else { 1 };
        }
        (id, amount.saturating_sub(omitted_halves / 2))
    }
}
