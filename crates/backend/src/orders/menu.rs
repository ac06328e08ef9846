//! Builds the menu that shops see: of one kitchen, of the kitchens that deliver to a place, or of all.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;
use utoipa::ToSchema;

use brigade_api::backend::menu::OfferView;
use brigade_api::hours::HoursView;
use brigade_protocol::Id;
use brigade_protocol::allergens::{AllergenDetails, Statement};
use brigade_protocol::dish::Allergens;
use brigade_protocol::ids::OptionId;
use brigade_protocol::offer::Offer;

use super::Routing;
use super::new_order::{PROMISE_MS, Place};
use super::offers::merge_offer;
use super::refusals::PlaceError;
use super::serving::delivers_to;
use crate::kitchens::directory::Listing;

/// Recipes that can currently be ordered.
#[derive(Serialize, ToSchema)]
pub(crate) struct MenuView {
    /// Recipes, ordered by name.
    items: Vec<DetailedOffer>,
    /// Recipes that are sold out in all open kitchens.
    sold_out: Vec<DetailedOffer>,
    /// Currency of all prices. Omitted if there are none. If the kitchens use several currencies, all prices are omitted: ask for the menu
    /// of one kitchen or one place.
    #[serde(skip_serializing_if = "Option::is_none")]
    currency: Option<String>,
    /// Opening hours of the kitchen that the request named. Omitted if it is always open.
    #[serde(skip_serializing_if = "Option::is_none")]
    hours: Option<HoursView>,
}

/// A recipe with the details of its allergens. They are at least as cautious as those of each kitchen.
#[derive(Serialize, ToSchema)]
pub(crate) struct DetailedOffer {
    #[serde(flatten)]
    view: OfferView,
    /// True if the allergens of the dish or its options may be wrong. Show "ask staff" instead.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    allergens_unconfirmed: bool,
    /// The kinds of the allergens, and those that the dish only may contain.
    #[serde(default, skip_serializing_if = "AllergenDetails::is_empty")]
    allergen_details: AllergenDetails,
    /// The same for each option.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    option_allergen_details: BTreeMap<OptionId, AllergenDetails>,
    /// Allergens that are not stated as present or absent. The dish may contain them.
    #[serde(default, skip_serializing_if = "Allergens::is_empty")]
    #[schema(value_type = Vec<String>)]
    allergens_unknown: Allergens,
    /// The same for each option that a guest can add.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schema(value_type = BTreeMap<OptionId, Vec<String>>)]
    option_allergens_unknown: BTreeMap<OptionId, Allergens>,
}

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

    fn describe_offer(self, mut view: OfferView) -> DetailedOffer {
        view.offer.allergens = self.dish.allergens;
        let mut option_allergens_unknown = BTreeMap::new();
        for (id, own) in &self.options {
            view.offer.options.get_mut(id).into_iter().for_each(|option| option.allergens.clone_from(&own.allergens));
            let unknown = if own.is_unconfirmed { &own.list_free() | &own.unknown } else { own.unknown.clone() };
            option_allergens_unknown.extend((!unknown.is_empty()).then(|| (id.clone(), unknown)));
        }
        let details = self.options.into_iter().map(|(id, statement)| (id, statement.details));
        DetailedOffer {
            view,
            allergens_unconfirmed: self.dish.is_unconfirmed,
            allergen_details: self.dish.details,
            allergens_unknown: self.dish.unknown,
            option_allergens_unknown,
            option_allergen_details: details.filter(|(_, details)| !details.is_empty()).collect(),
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
            let new = || OfferView { recipe: recipe.to_string(), kitchens: 0, ready_in_ms: None, offer: offer.clone() };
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
    let (items, sold_out) = offers.partition(|offer| offer.view.kitchens > 0);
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
