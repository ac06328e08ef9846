//! Decides whether items can be ordered. The published menu uses the same functions, so it always matches what the kitchen accepts.

use super::demand::{add_amounts, amount_of, subtract_amounts};
use super::{Article, Mark, stock};
use crate::dish::{Amounts, RESERVE_AHEAD_MS};
use crate::ids::IngredientId;
use crate::message::{Denial, Violation};
use crate::{Item, Kitchen, Millis, Misfit, PizzaId, Recipe, Refusal, devices};

/// The reason why an item is sold out.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SoldOutCause {
    pub article: Article,
    /// The sold-out mark, if a person has marked the item as sold out. None if the item is sold out because an ingredient has run out.
    pub mark: Option<Mark>,
}

/// The reason why an item can't be ordered.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Unavailable {
    NoOven(Misfit),
    SoldOut(SoldOutCause),
}

impl Unavailable {
    fn into_denial(self, recipe: &Recipe) -> Denial {
        match self {
            Self::NoOven(misfit) => Violation::NoOven { recipe: recipe.id.clone(), misfit }.into(),
            Self::SoldOut(SoldOutCause { article, mark }) => Refusal::SoldOut {
                recipe: recipe.id.clone(),
                article,
                until_wall: mark.and_then(|mark| mark.until_wall),
            }
            .into(),
        }
    }
}

/// Checks that an item can be ordered. This one check decides both what the menu offers and which orders are accepted.
pub(crate) fn check_available(
    kitchen: &Kitchen,
    recipe: &Recipe,
    item: &Item,
    reserved: &Amounts,
    due_in_ms: Millis,
) -> Result<(), Unavailable> {
    let timed = find_timed(kitchen, recipe, item);
    let no_path = || {
        devices::find_missing_path(
            kitchen,
            timed,
            due_in_ms <= crate::booking::SOON_MS.max(kitchen.settings().promise_ms),
        )
    };
    let no_oven = devices::find_misfit(kitchen, timed).or_else(no_path).map(Unavailable::NoOven);
    let sold_out = || find_sold_out_cause(kitchen, recipe, item, reserved, due_in_ms).map(Unavailable::SoldOut);
    no_oven.or_else(sold_out).map_or(Ok(()), Err)
}

/// Returns the recipe with the times of the item's size.
fn find_timed<'a>(kitchen: &'a Kitchen, recipe: &'a Recipe, item: &Item) -> &'a Recipe {
    item.size.as_ref().and_then(|_| kitchen.recipes.for_item(item)).unwrap_or(recipe)
}

/// Checks whether the kitchen can accept `items`, which are due in `due_in_ms` milliseconds. `replaced` lists the queued pizzas that
/// these items replace. The ingredients reserved for those pizzas are treated as available.
pub(crate) fn admit_items(
    kitchen: &Kitchen,
    items: &[Item],
    replaced: &[PizzaId],
    due_in_ms: Millis,
) -> Result<(), Denial> {
    let find = |item: &Item| {
        kitchen.recipe(&item.recipe).ok_or_else(|| Refusal::UnknownRecipe { recipe: item.recipe.clone() })
    };
    let recipes: Vec<&Recipe> = items.iter().map(find).collect::<Result<_, _>>()?;
    // A fault in any item is reported before a shortage.
    for (item, recipe) in items.iter().zip(&recipes) {
        devices::check_bake(kitchen, find_timed(kitchen, recipe, item))?;
        item.validate_options()?;
        crate::item::validate_note(&item.note)?;
        check_options(item, recipe)?;
    }
    let mut reserved = stock::sum_reserved(kitchen);
    replaced
        .iter()
        .filter_map(|id| kitchen.pizzas.get(id))
        .for_each(|pizza| subtract_amounts(&mut reserved, &pizza.uses));
    for (item, recipe) in items.iter().zip(recipes) {
        check_available(kitchen, recipe, item, &reserved, due_in_ms).map_err(|why| why.into_denial(recipe))?;
        add_amounts(&mut reserved, &recipe.sum_ingredients(item));
    }
    Ok(())
}

/// Returns the reason why an item is sold out. If several sold-out marks apply, uses the one that expires last.
pub(crate) fn find_sold_out_cause(
    kitchen: &Kitchen,
    recipe: &Recipe,
    item: &Item,
    reserved: &Amounts,
    due_in_ms: Millis,
) -> Option<SoldOutCause> {
    let uses = recipe.sum_ingredients(item);
    let options = item.options.iter().filter(|choice| choice.is_added()).map(|choice| &choice.id).chain(&item.size);
    let articles = options.cloned().map(Article::Option).chain(uses.keys().cloned().map(Article::Ingredient));
    let marks = articles.chain([Article::Recipe(recipe.id.clone())]).filter_map(|a| Some((*kitchen.marks.get(&a)?, a)));
    let marks = marks.filter(|(mark, _)| mark.holds_at(kitchen.wall().saturating_add(due_in_ms)));
    if let Some((mark, article)) = marks.max_by_key(|(mark, _)| mark.until_wall.unwrap_or(u64::MAX)) {
        return Some(SoldOutCause { article, mark: Some(mark) });
    }
    let (pizzas, scarcest) = count_pizzas_left(kitchen, &uses, reserved)?;
    (pizzas == 0 && due_in_ms <= RESERVE_AHEAD_MS)
        .then(|| SoldOutCause { article: Article::Ingredient(scarcest.clone()), mark: None })
}

/// Returns how many more pizzas can be ordered, and which ingredient limits that number. Returns None if there is no limit.
pub(crate) fn count_pizzas_left<'a>(
    kitchen: &Kitchen,
    uses: &'a Amounts,
    reserved: &Amounts,
) -> Option<(u64, &'a IngredientId)> {
    let count = |id, amount| {
        stock::find_usable_level(kitchen, id, amount)?.saturating_sub(amount_of(reserved, id)).checked_div(amount)
    };
    uses.iter().filter_map(|(id, amount)| Some((count(id, *amount)?, id))).min()
}

fn check_options(item: &Item, recipe: &Recipe) -> Result<(), Denial> {
    if let Some(option) = recipe.find_unknown_option(item) {
        return Err(Refusal::UnknownOption { recipe: recipe.id.clone(), option: option.clone() }.into());
    }
    for choice in &item.options {
        if let Some(option) = recipe.options.get(&choice.id).filter(|option| choice.exceeds(option.quantity_max)) {
            return Err(Violation::Quantity {
                option: choice.id.clone(),
                quantity: choice.quantity,
                max: option.quantity_max,
            }
            .into());
        }
    }
    Ok(())
}
