//! API representation of the menu and of the stock.

use brigade_api::fields::Extensible::Known;
pub use brigade_api::kitchen::menu::{IngredientView, MenuView, OfferView};
use brigade_api::kitchen::order::describe_details;
use brigade_kitchen::Kitchen;
use brigade_kitchen::menu::Outlook;
use brigade_protocol::offer::Offer;

use crate::offers::{describe_sold_out, list_offers};

pub fn describe_menu(kitchen: &Kitchen) -> MenuView {
    let items = kitchen.recipes().zip(list_offers(kitchen).into_values()).map(|(recipe, offer)| {
        let statement = recipe.state_allergens();
        let options = recipe.option_allergen_details.clone().into_iter();
        OfferView {
            recipe: recipe.id.to_string(),
            offer: Offer { allergens: statement.allergens, ..offer },
            allergen_details: describe_details(statement.details),
            allergens_unconfirmed: statement.is_unconfirmed,
            option_allergen_details: options.map(|(id, details)| (id, Known(details))).collect(),
            allergens_unknown: statement.unknown,
            option_allergens_unknown: recipe.list_unknown_in_toppings(),
        }
    });
    let marks = kitchen.marks().map(|(article, mark)| describe_sold_out(article, Some(*mark)));
    MenuView { items: items.collect(), marks: marks.collect() }
}

pub(crate) fn describe_stock(outlook: Outlook) -> IngredientView {
    let Outlook { id, level, hoppers, reserved, low, runs_out_in_ms, hoppers_empty_in_ms } = outlook;
    let hoppers = hoppers.into_iter().map(|(device, level)| (device.into(), level)).collect();
    IngredientView {
        id: id.into(),
        level,
        hoppers,
        reserved,
        low,
        runs_out_in_ms,
        hoppers_empty_in_ms,
        unit: String::new(),
    }
}
