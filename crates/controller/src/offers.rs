//! Builds the menu that shops see, for the API and for reports to the backend.

use std::collections::BTreeMap;

use brigade_kitchen::allergens::ASK_STAFF;
use brigade_kitchen::dish::{Amounts, RESERVE_AHEAD_MS, RecipeOption, RecipeSize};
use brigade_kitchen::item::{Choice, Part, Quantity};
use brigade_kitchen::menu::{Article, Mark, Unavailable};
use brigade_kitchen::{Item, Kitchen, Recipe};
use brigade_protocol::Id;
use brigade_protocol::offer::{Consumption, Offer, OptionOffer, SoldOut, Stock};

pub(crate) fn list_offers(kitchen: &Kitchen) -> BTreeMap<Id, Offer> {
    let reserved = kitchen.sum_reserved();
    kitchen.recipes().map(|recipe| (Id::from(&recipe.id), build_offer(kitchen, recipe, &reserved))).collect()
}

/// Maximum size of the dishes in a report. The backend accepts a request of 2 MiB, which also holds outcomes and log lines.
pub(crate) const REPORTED_BYTES_MAX: usize = 1 << 20;

/// Returns the offers that fit into a report, in the order of their IDs. The backend can't order the other dishes.
pub(crate) fn list_reported_offers(kitchen: &Kitchen) -> BTreeMap<Id, Offer> {
    /// Size of a recipe's quote and its count of remaining pizzas, with their keys.
    const QUOTE_BYTES: usize = 100;
    let (reserved, counted, mut bytes) = (kitchen.sum_reserved(), kitchen.list_free_stock(), 0);
    let fit = |recipe: &Recipe| {
        let mut offer = build_offer(kitchen, recipe, &reserved);
        mark_incomplete_lists(&mut offer, recipe);
        let consumption = (!counted.is_empty()).then(|| describe_consumption(recipe, &counted));
        bytes += QUOTE_BYTES + serde_json::to_vec(&(&offer, consumption)).map_or(0, |json| json.len());
        (bytes <= REPORTED_BYTES_MAX).then(|| (Id::from(&recipe.id), offer))
    };
    kitchen.recipes().map_while(fit).collect()
}

/// A report has only lists. A backend must not take one for complete before it has read the whole menu.
fn mark_incomplete_lists(offer: &mut Offer, recipe: &Recipe) {
    let tag = ASK_STAFF.parse().ok();
    offer.allergens.extend(tag.clone().filter(|_| !recipe.state_allergens().unknown.is_empty()));
    for id in recipe.list_unknown_in_toppings().keys() {
        offer.options.get_mut(id).into_iter().for_each(|option| option.allergens.extend(tag.clone()));
    }
}

fn build_offer(kitchen: &Kitchen, recipe: &Recipe, reserved: &Amounts) -> Offer {
    let plain = || Item::from(recipe.id.clone());
    let check = |item: Item| {
        kitchen.check_available(recipe, &item, reserved).err().map(|why| match why {
            Unavailable::SoldOut(cause) => describe_sold_out(&cause.article, cause.mark),
            Unavailable::NoOven(misfit) => SoldOut {
                no_oven: Some(misfit.describe(&recipe.id)),
                ..describe_sold_out(&Article::Recipe(recipe.id.clone()), None)
            },
        })
    };
    let sizes = recipe.sizes.iter().map(|(id, size)| {
        let sold_out = check(Item { size: Some(id.clone()), ..plain() });
        let (title, surcharge, discount) = (size.title.clone(), size.surcharge, size.discount);
        (id.clone(), OptionOffer { title, surcharge, discount, quantity_max: 1, sold_out, ..OptionOffer::default() })
    });
    let options = recipe.options.clone().into_iter().map(|(id, option)| {
        let options = vec![Choice { id: id.clone(), quantity: Quantity::default(), part: Part::Whole }];
        let (sold_out, quantity_max) = (check(Item { options, ..plain() }), option.quantity_max);
        let RecipeOption { title, surcharge, allergens, .. } = option;
        (id, OptionOffer { title, surcharge, discount: None, allergens, quantity_max, sold_out })
    });
    Offer {
        title: recipe.title.clone(),
        kind: recipe.kind,
        category: recipe.category.clone(),
        price: recipe.price.clone(),
        allergens: recipe.state_allergens().list_tags(),
        sold_out: check(plain()),
        left: kitchen.count_pizzas_left(&recipe.uses, reserved).map(|(pizzas, _)| pizzas),
        sizes: sizes.collect(),
        options: options.collect(),
    }
}

pub(crate) fn describe_sold_out(article: &Article, mark: Option<Mark>) -> SoldOut {
    let (kind, id) = article.split();
    let until = mark.and_then(|mark| mark.until_wall).map(brigade_api::rfc3339);
    SoldOut { kind: kind.to_owned(), id: id.to_owned(), marked: mark.is_some(), until, no_oven: None }
}

/// Returns the ingredients that are left for new orders, or None if the kitchen counts none. `offers` are those in the report.
pub(crate) fn describe_stock(kitchen: &Kitchen, offers: &BTreeMap<Id, Offer>) -> Option<Stock> {
    let free = Some(kitchen.list_free_stock()).filter(|free| !free.is_empty())?;
    let reserving = kitchen.orders().filter(|order| order.promised_at <= kitchen.now() + RESERVE_AHEAD_MS);
    let assigned = reserving.filter(|order| order.assignment.is_some());
    let describe = |recipe: &Recipe| Some((Id::from(&recipe.id), describe_consumption(recipe, &free)?));
    Some(Stock {
        counted: assigned.map(|order| crate::names::to_backend_id(&order.id)).collect(),
        recipes: kitchen.recipes().take(offers.len()).filter_map(describe).collect(),
        free,
    })
}

/// Returns the amounts of the counted ingredients in a recipe, or None if it uses none of them.
fn describe_consumption(recipe: &Recipe, counted: &Amounts) -> Option<Consumption> {
    let narrow =
        |uses: &Amounts| -> Amounts { uses.clone().into_iter().filter(|(id, _)| counted.contains_key(id)).collect() };
    let size = |size: &RecipeSize| RecipeSize {
        uses_pct: size.uses_pct,
        uses: narrow(&size.uses),
        surcharge: size.surcharge,
        ..RecipeSize::default()
    };
    let option =
        |option: &RecipeOption| RecipeOption { title: String::new(), uses: narrow(&option.uses), ..option.clone() };
    let sizes: BTreeMap<_, _> = recipe.sizes.iter().map(|(id, one)| (id.clone(), size(one))).collect();
    let options = recipe.options.iter().map(|(id, one)| (id.clone(), option(one)));
    let (uses, options) =
        (narrow(&recipe.uses), options.filter(|(_, one)| !one.uses.is_empty()).collect::<BTreeMap<_, _>>());
    let is_counted = !uses.is_empty() || !options.is_empty() || sizes.values().any(|size| !size.uses.is_empty());
    is_counted.then_some(Consumption { uses, sizes, options })
}
