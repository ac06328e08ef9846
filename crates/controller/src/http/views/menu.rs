//! API representation of the menu and of the stock.

use std::collections::BTreeMap;

use serde::Serialize;
use utoipa::ToSchema;

use brigade_kitchen::Kitchen;
use brigade_kitchen::menu::Outlook;
use brigade_protocol::offer::SoldOut;

use crate::offers::{describe_sold_out, list_offers};

pub use brigade_api::kitchen::menu::OfferView;

brigade_api::define_menu_views!();

impl MenuView {
    pub fn of(kitchen: &Kitchen) -> Self {
        let items = list_offers(kitchen).into_iter().map(|(id, offer)| OfferView { recipe: id.into(), offer });
        let marks = kitchen.marks().map(|(article, mark)| describe_sold_out(article, Some(*mark)));
        Self { items: items.collect(), marks: marks.collect() }
    }
}

impl IngredientView {
    pub fn of(outlook: Outlook) -> Self {
        let Outlook { id, level, hoppers, reserved, low, runs_out_in_ms, hoppers_empty_in_ms } = outlook;
        let hoppers = hoppers.into_iter().map(|(device, level)| (device.into(), level)).collect();
        Self { id: id.into(), level, hoppers, reserved, low, runs_out_in_ms, hoppers_empty_in_ms, unit: String::new() }
    }
}
