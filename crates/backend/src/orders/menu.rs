//! Builds the menu that shops see: of one kitchen, of the kitchens that deliver to a place, or of all.

use std::collections::{BTreeMap, BTreeSet};

use brigade_api::backend::menu::{MenuView, OfferView};
use brigade_api::fields::Extensible::Known;
use brigade_api::hours::HoursView;
use brigade_api::kitchen::order::describe_details;
use brigade_protocol::Id;
use brigade_protocol::allergens::Statement;
use brigade_protocol::ids::OptionId;
use brigade_protocol::offer::Offer;

use super::Routing;
use super::new_order::{PROMISE_MS, Place};
use super::offers::merge_offer;
use super::refusals::PlaceError;
use super::serving::delivers_to;
use crate::kitchens::directory::Listing;

/// The allergens of one recipe in several kitchens.
#[derive(Default)]
struct Statements {
    dish: Statement,
    options: BTreeMap<OptionId, Statement>,
}

impl Statements {
    fn add_kitchen(&mut self, kitchen: &Listing<'_>, recipe: &Id, offer: &Offer) {
        self.dish.merge(&kitchen.state_dish(recipe));
        for (id, _) in offer.options.iter().filter(|(_, option)| !option.allergens.is_empty()) {
            self.options.entry(id.clone()).or_default().merge(&kitchen.state_option(recipe, id));
        }
    }

    fn describe_offer(self, mut view: OfferView) -> OfferView {
        view.offer.allergens = self.dish.allergens;
        let mut option_allergens_unknown = BTreeMap::new();
        for (id, own) in &self.options {
            view.offer.options.get_mut(id).into_iter().for_each(|option| option.allergens.clone_from(&own.allergens));
            let unknown = if own.is_unconfirmed { &own.list_free() | &own.unknown } else { own.unknown.clone() };
            option_allergens_unknown.extend((!unknown.is_empty()).then(|| (id.clone(), unknown)));
        }
        let details = self.options.into_iter().map(|(id, statement)| (id, statement.details));
        OfferView {
            allergens_unconfirmed: self.dish.is_unconfirmed,
            allergen_details: describe_details(self.dish.details),
            allergens_unknown: self.dish.unknown,
            option_allergens_unknown,
            option_allergen_details: details
                .filter(|(_, details)| !details.is_empty())
                .map(|(id, details)| (id, Known(details)))
                .collect(),
            ..view
        }
    }
}

impl Routing {
    /// Returns the menu of one kitchen, whatever its state, because it may take orders for later.
    pub(crate) fn show_menu_of(&self, id: &Id) -> Result<MenuView, PlaceError> {
        let (directory, now) = (self.directory(), self.core.now());
        let kitchen =
            directory.find(id, self.core.options(), now).ok_or_else(|| PlaceError::UnknownKitchen(id.clone()))?;
        let hours = kitchen.report.hours.as_ref().map(|hours| HoursView::of(Some(hours), now.wall));
        Ok(MenuView { hours, ..merge_menus([kitchen], now.wall) })
    }

    /// Returns the combined menu of the kitchens that are working or closed, and deliver to `place`.
    pub(crate) fn show_menu_at(&self, place: Option<Place>) -> MenuView {
        let (directory, now) = (self.directory(), self.core.now());
        let place = place.filter(|_| directory.has_locations());
        let serves = |kitchen: &Listing<'_>| {
            place.is_none_or(|place| delivers_to(kitchen, &place, PROMISE_MS, self.core.options()))
                && (kitchen.is_working() || !kitchen.is_open_at(now.wall))
        };
        merge_menus(self.list_at(&directory, place, PROMISE_MS).into_iter().filter(serves), now.wall)
    }
}

fn merge_menus<'a>(kitchens: impl IntoIterator<Item = Listing<'a>>, wall: u64) -> MenuView {
    let (mut items, mut currencies) = (BTreeMap::<&Id, (OfferView, Statements)>::new(), BTreeSet::new());
    for kitchen in kitchens {
        let (report, is_cooking) = (kitchen.report, kitchen.is_working() && kitchen.is_open_at(wall));
        let unlisted = report.quotes.keys().filter(|recipe| !report.menu.contains_key(*recipe));
        for recipe in report.menu.keys().chain(unlisted) {
            let offer = report.menu.get(recipe).cloned().unwrap_or_default();
            currencies.extend(offer.price.as_ref().map(|price| price.currency.clone()));
            let new = || OfferView { recipe: recipe.to_string(), offer: offer.clone(), ..OfferView::default() };
            let (item, statements) = items.entry(recipe).or_insert_with(|| (new(), Statements::default()));
            statements.add_kitchen(&kitchen, recipe, &offer);
            if offer.sold_out.is_none() {
                let quote = report.quotes.get(recipe).filter(|_| is_cooking).map(|quote| quote.p95_ms);
                item.kitchens += 1;
                item.ready_in_ms = quote.into_iter().chain(item.ready_in_ms).min();
            }
            merge_offer(&mut item.offer, offer);
        }
    }
    if currencies.len() > 1 {
        items.values_mut().for_each(|(item, _)| remove_prices(&mut item.offer));
        currencies.clear();
    }
    let offers = items.into_values().map(|(view, statements)| statements.describe_offer(view));
    let (items, sold_out) = offers.partition(|offer| offer.kitchens > 0);
    MenuView { items, sold_out, currency: currencies.pop_first(), hours: None }
}

fn remove_prices(offer: &mut Offer) {
    offer.price = None;
    offer
        .sizes
        .values_mut()
        .chain(offer.options.values_mut())
        .for_each(|option| (option.surcharge, option.discount) = (None, None));
}
