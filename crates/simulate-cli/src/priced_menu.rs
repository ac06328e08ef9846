//! Builds a menu on which each pizza of an export has the size and the price of its row. Shared by `simulate --report` and `demo --replay`.

use std::collections::BTreeMap;

use anyhow::{Context, Result};

use brigade_kitchen::dish::{Price, RecipeSize};
use brigade_kitchen::ids::OptionId;
use brigade_kitchen::prices::NO_CURRENCY;
use brigade_kitchen::{Item, Recipe, RecipeId};
use brigade_simulate::order_file::{Order, WrittenPrice, derive_id};

/// Maximum number of sizes of a recipe. A dish with more prices gets a further recipe of the same name.
const SIZES_MAX: usize = 40;

/// A dish, its size as written, and the amount and currency of its price.
type Offer = (RecipeId, String, Option<(u32, String)>);

pub struct PricedMenu {
    /// The recipes that the orders need.
    pub recipes: Vec<Recipe>,
    /// The items of each order.
    pub orders: Vec<Vec<Item>>,
    /// The first price that could not be read, if any. Such a pizza has no price.
    pub unread: Option<String>,
}

impl PricedMenu {
    /// `currency` is that of the prices which name none. The default is the menu's.
    pub fn build(orders: &[Order], menu: &[Recipe], currency: Option<&str>) -> Result<Self> {
        let of_menu = menu.iter().find_map(|recipe| recipe.price.as_ref()).map(|price| price.currency.as_str());
        let currency = currency.or(of_menu).unwrap_or(NO_CURRENCY);
        let has_prices = orders.iter().flat_map(|order| &order.prices).any(|price| !price.text.is_empty());
        let mut built = Self { recipes: Vec::new(), orders: Vec::new(), unread: None };
        let mut offers = BTreeMap::<Offer, Item>::new();
        for order in orders {
            let mut items = Vec::new();
            for (n, dish) in order.arrival.items.iter().enumerate() {
                let price = order.prices.get(n).and_then(|written| {
                    let position = order.prices[..n].iter().rev().take_while(|before| *before == written).count();
                    built.read_price(written, position as u64, currency)
                });
                let offer = (dish.clone(), order.sizes.get(n).cloned().unwrap_or_default(), price);
                if !offers.contains_key(&offer) {
                    offers.insert(offer.clone(), built.add_offer(&offer, &offers, menu, has_prices)?);
                }
                items.push(offers[&offer].clone());
            }
            built.orders.push(items);
        }
        Ok(built)
    }

    pub fn price_order(&self, items: &[Item]) -> Option<Price> {
        let price = |item: &Item| self.recipes.iter().find(|recipe| recipe.id == item.recipe)?.price_item(item);
        Price::sum(items.iter().map(price))
    }

    /// Returns the price of the pizza at this position in its row. The prices of a row add up to its total, to the cent.
    fn read_price(&mut self, written: &WrittenPrice, position: u64, currency: &str) -> Option<(u32, String)> {
        let Some(price) = brigade_menu::read_price(&written.text, currency) else {
            self.unread = self.unread.take().or(Some(written.text.clone()).filter(|text| !text.is_empty()));
            return None;
        };
        let sum = |pizzas: u64| {
            (u64::from(price.amount) * 1_000 * pizzas + written.thousandths / 2).checked_div(written.thousandths)
        };
        let amount = sum(position + 1)? - sum(position)?;
        Some((amount.try_into().ok()?, price.currency))
    }

    /// Without prices in the file, a dish keeps those of the menu.
    fn add_offer(
        &mut self,
        offer: &Offer,
        known: &BTreeMap<Offer, Item>,
        menu: &[Recipe],
        has_prices: bool,
    ) -> Result<Item> {
        let (dish, title, price) = offer;
        let original =
            menu.iter().find(|recipe| recipe.id == *dish).with_context(|| format!("{dish} is not on the menu"))?;
        let base = match has_prices {
            true => price.as_ref().map(|(_, currency)| Price { amount: 0, currency: currency.clone() }),
            false => original.price.clone(),
        };
        let is_of_dish = |id: &RecipeId| known.iter().any(|((own, ..), item)| own == dish && item.recipe == *id);
        let has_room =
            |recipe: &Recipe| is_of_dish(&recipe.id) && recipe.price == base && recipe.sizes.len() < SIZES_MAX;
        let position = self.recipes.iter().position(has_room).unwrap_or(self.recipes.len());
        if position == self.recipes.len() {
            let is_taken = |id: &str| menu.iter().chain(&self.recipes).any(|recipe| recipe.id.as_str() == id);
            let id = if is_of_dish(dish) { derive_id(dish.as_str(), is_taken).parse()? } else { dish.clone() };
            self.recipes.push(Recipe { id, price: base, sizes: BTreeMap::new(), ..original.clone() });
        }
        let recipe = &mut self.recipes[position];
        if title.is_empty() && price.is_none() {
            return Ok(recipe.id.clone().into());
        }
        let is_named = |(id, size): &(&OptionId, &RecipeSize)| {
            [id.as_str(), &size.title].iter().any(|it| it.eq_ignore_ascii_case(title))
        };
        let mut size = match original.sizes.iter().find(is_named) {
            Some((_, size)) => size.clone(),
            None => RecipeSize {
                title: if title.is_empty() { "-" } else { title }.to_owned(),
                uses_pct: 100,
                ..RecipeSize::default()
            },
        };
        if let Some((amount, _)) = price {
            size.surcharge = Some(*amount);
            size.discount = None;
        }
        let id: OptionId = derive_id(title, |id| recipe.sizes.keys().any(|own| own.as_str() == id)).parse()?;
        recipe.sizes.insert(id.clone(), size);
        Ok(Item { size: Some(id), ..recipe.id.clone().into() })
    }
}

/// Reads the value of `--currency`.
pub fn parse_currency(text: &str) -> Result<String, String> {
    let price = Price { amount: 0, currency: text.to_uppercase() };
    if price.is_valid() { Ok(price.currency) } else { Err("use a code of three letters, such as EUR".to_owned()) }
}
