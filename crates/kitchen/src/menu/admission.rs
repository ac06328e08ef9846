//! Decides whether items can be ordered. The published menu uses the same functions, so it agrees with the replies to orders.

use super::demand::{add_amounts, amount_of, subtract_amounts};
use super::{Article, Mark};
use crate::dish::{Amounts, RESERVE_AHEAD_MS};
use crate::ids::IngredientId;
use crate::{Item, Kitchen, Millis, PizzaId, Recipe, Refusal};

/// The reason why an item is sold out.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Lack {
    pub article: Article,
    /// None if the ingredient has run out.
    pub mark: Option<Mark>,
}

impl Kitchen {
    /// Checks items that are to be made in `due_in_ms`. They may use the ingredients of the queued pizzas in `replaced`.
    pub fn admit_items(&self, items: &[Item], replaced: &[PizzaId], due_in_ms: Millis) -> Result<(), Refusal> {
        let find = |item: &Item| {
            self.recipe(&item.recipe).ok_or_else(|| Refusal::UnknownRecipe { recipe: item.recipe.clone() })
        };
        let recipes: Vec<&Recipe> = items.iter().map(find).collect::<Result<_, _>>()?;
        for (item, recipe) in items.iter().zip(&recipes) {
            self.check_bake(recipe)?;
            check_options(item, recipe)?;
        }
        let mut reserved = self.sum_reserved();
        replaced
            .iter()
            .filter_map(|id| self.pizzas.get(id))
            .for_each(|pizza| subtract_amounts(&mut reserved, &pizza.uses));
        for (item, recipe) in items.iter().zip(recipes) {
            if let Some(Lack { article, mark }) = self.find_lack(recipe, item, &reserved, due_in_ms) {
                let until_wall = mark.and_then(|mark| mark.until_wall);
                return Err(Refusal::SoldOut { recipe: recipe.id.clone(), article, until_wall });
            }
            add_amounts(&mut reserved, &recipe.sum_ingredients(item));
        }
        Ok(())
    }

    /// Returns the reason why an item is sold out. If several marks apply, returns the one that expires last.
    pub fn find_lack(&self, recipe: &Recipe, item: &Item, reserved: &Amounts, due_in_ms: Millis) -> Option<Lack> {
        let uses = recipe.sum_ingredients(item);
        let options = item.options.iter().filter(|choice| choice.is_added()).map(|choice| &choice.id).chain(&item.size);
        let articles = options.cloned().map(Article::Option).chain(uses.keys().cloned().map(Article::Ingredient));
        let marks =
            articles.chain([Article::Recipe(recipe.id.clone())]).filter_map(|a| Some((*self.marks.get(&a)?, a)));
        let marks = marks.filter(|(mark, _)| mark.holds_at(self.meta.wall.saturating_add(due_in_ms)));
        if let Some((mark, article)) = marks.max_by_key(|(mark, _)| mark.until_wall.unwrap_or(u64::MAX)) {
            return Some(Lack { article, mark: Some(mark) });
        }
        let (pizzas, scarcest) = self.count_pizzas_left(&uses, reserved)?;
        (pizzas == 0 && due_in_ms <= RESERVE_AHEAD_MS)
            .then(|| Lack { article: Article::Ingredient(scarcest.clone()), mark: None })
    }

    /// Returns the number of pizzas that can still be ordered, and the ingredient that limits it. None if there is no limit.
    pub fn count_pizzas_left<'a>(&self, uses: &'a Amounts, reserved: &Amounts) -> Option<(u64, &'a IngredientId)> {
        let count = |id, amount| {
            self.find_usable_level(id, amount)?.saturating_sub(amount_of(reserved, id)).checked_div(amount)
        };
        uses.iter().filter_map(|(id, amount)| Some((count(id, *amount)?, id))).min()
    }
}

fn check_options(item: &Item, recipe: &Recipe) -> Result<(), Refusal> {
    item.check().map_err(|what| Refusal::Invalid { what })?;
    if let Some(option) = recipe.find_unknown_option(item) {
        return Err(Refusal::UnknownOption { recipe: recipe.id.clone(), option: option.clone() });
    }
    for choice in &item.options {
        if let Some(option) = recipe.options.get(&choice.id).filter(|option| choice.exceeds(option.quantity_max)) {
            let what =
                format!("the quantity of {} is {}: use at most {}", choice.id, choice.quantity, option.quantity_max);
            return Err(Refusal::Invalid { what });
        }
    }
    Ok(())
}
