//! Checks orders against the kitchens' menus, and merges those menus. The reported menus can be out of date, so each kitchen repeats the
//! check. If a kitchen can't make an order, it returns the order to the backend.

use std::collections::BTreeMap;

use brigade_api::parse_rfc3339;
use brigade_protocol::dish::RESERVE_AHEAD_MS;
use brigade_protocol::exchange::Report;
use brigade_protocol::ids::OptionId;
use brigade_protocol::item::is_plain_order;
use brigade_protocol::offer::{Offer, OptionOffer, SoldOut};
use brigade_protocol::{Id, Item};

use super::explain::Exclusion;
use super::routing::Wanted;
use crate::kitchens::directory::Listing;

/// Like `check_menu`. For a kitchen that reports no menu, also checks the recipes that it has last quoted.
pub(super) fn check_offers(wanted: &Wanted<'_>, kitchen: &Listing<'_>) -> Result<(), Exclusion> {
    let quoted = Some(&kitchen.row.menu).filter(|quoted| kitchen.report.menu.is_empty() && !quoted.is_empty());
    let mut recipes = wanted.items.iter().map(|item| Id::from(&item.recipe));
    match quoted.and_then(|quoted| recipes.find(|recipe| !quoted.contains(recipe))) {
        Some(recipe) => Err(Exclusion::NotOffered(recipe)),
        None => check_menu(wanted, kitchen.report),
    }
}

/// Checks that a kitchen offers all items, and that none of them is sold out.
pub(crate) fn check_menu(wanted: &Wanted<'_>, report: &Report) -> Result<(), Exclusion> {
    // Without a menu, only the quotes say what the kitchen makes.
    if report.menu.is_empty() {
        return if is_plain_order(wanted.items, wanted.note) { Ok(()) } else { Err(Exclusion::NotReported) };
    }
    let mut counts = BTreeMap::new();
    for item in wanted.items {
        let recipe = Id::from(&item.recipe);
        let offer = report.menu.get(&recipe).ok_or(Exclusion::NotOffered(recipe))?;
        let chosen = find_chosen(item, offer).ok_or_else(|| Exclusion::UnknownOption(item.to_string()))?;
        let count = *counts.entry(&item.recipe).and_modify(|count| *count += 1).or_insert(1);
        let mut reasons = chosen.iter().flat_map(|option| &option.sold_out).chain(&offer.sold_out);
        let is_too_many = needs_stock(wanted) && offer.left.is_some_and(|left| left < count);
        if is_too_many || reasons.any(|reason| applies_to(reason, wanted)) {
            return Err(Exclusion::SoldOut(item.to_string()));
        }
    }
    Ok(())
}

/// Looks up the item's size and extras in the offer. Returns None if the offer does not include the chosen size or options, or if a
/// quantity exceeds its limit.
fn find_chosen<'a>(item: &Item, offer: &'a Offer) -> Option<Vec<&'a OptionOffer>> {
    let mut chosen: Vec<_> = item.size.iter().map(|id| offer.sizes.get(id)).collect::<Option<_>>()?;
    for choice in &item.options {
        let option = offer.options.get(&choice.id).filter(|option| !choice.exceeds(option.quantity_max))?;
        chosen.extend(choice.is_added().then_some(option));
    }
    Some(chosen)
}

fn needs_stock(wanted: &Wanted<'_>) -> bool {
    wanted.promise_ms <= RESERVE_AHEAD_MS
}

fn applies_to(reason: &SoldOut, wanted: &Wanted<'_>) -> bool {
    if reason.marked {
        return wanted.due_wall.is_none_or(|due| due < find_end(reason));
    }
    reason.no_oven.is_some() || needs_stock(wanted)
}

fn find_end(reason: &SoldOut) -> u64 {
    reason.until.as_deref().and_then(parse_rfc3339).unwrap_or(u64::MAX)
}

/// Merges another kitchen's offer into `all`. The result lists the allergens of both offers, because an order may go to any kitchen.
pub(crate) fn merge_offer(all: &mut Offer, other: Offer) {
    if all.title.is_empty() {
        all.title = other.title;
    }
    // The order could go to any of these kitchens, so show the highest price.
    all.price = all.price.take().into_iter().chain(other.price).max_by_key(|price| price.amount);
    all.allergens.extend(other.allergens);
    all.left = all.left.zip(other.left).map(|(a, b)| a.max(b));
    merge_sold_out(&mut all.sold_out, other.sold_out);
    merge_options(&mut all.sizes, other.sizes);
    merge_options(&mut all.options, other.options);
}

fn merge_options(all: &mut BTreeMap<OptionId, OptionOffer>, others: BTreeMap<OptionId, OptionOffer>) {
    for (id, other) in others {
        let option = all.entry(id).or_insert_with(|| other.clone());
        option.allergens.extend(other.allergens);
        option.surcharge = option.surcharge.max(other.surcharge);
        option.discount = option.discount.min(other.discount);
        option.quantity_max = option.quantity_max.max(other.quantity_max);
        merge_sold_out(&mut option.sold_out, other.sold_out);
    }
}

fn merge_sold_out(all: &mut Option<SoldOut>, other: Option<SoldOut>) {
    *all = all.take().zip(other).map(|(a, b)| std::cmp::min_by_key(a, b, find_end));
}
