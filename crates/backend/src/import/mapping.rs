//! Maps a platform's products and modifiers to recipes, sizes and options. A product or modifier is dropped only if it is listed in
//! `ignore`.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use serde::{Deserialize, Serialize};
use serde_json::json;

use brigade_api::Timestamp;
use brigade_types::Millis;
use brigade_types::allergens::Allergy;
use brigade_types::allergens::words::find_named;
use brigade_types::handover::{Destination, PHONE_CHARS_MAX, TABLE_CHARS_MAX};
use brigade_types::ids::{OptionId, RecipeId};
use brigade_types::item::{Choice, NOTE_CHARS_MAX};
use brigade_types::text::{clean_line, is_control};

use super::line::Line;
use super::{Catalogue, Group, ImportError, Intent, Statuses, refuse};
use crate::orders::new_order::ITEMS_MAX;

const DELIVERY_MS: Millis = 20 * 60_000;

/// The `imports.PLATFORM` table in the configuration. Its keys are PLUs for Deliverect, and names for the other platforms. An unlisted key
/// is looked up in `menu`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Mapping {
    /// Pizzas and sides.
    pub recipes: BTreeMap<String, RecipeId>,
    pub sizes: BTreeMap<String, OptionId>,
    pub options: BTreeMap<String, Choice>,
    /// The meaning of each group of options, unless its name is plain.
    pub groups: BTreeMap<String, Group>,
    /// Products and modifiers that the kitchen does not hand out, such as a delivery fee.
    pub ignore: BTreeSet<String>,
    /// The kitchen for each of the platform's locations. If two shops use the same location IDs, write `SHOP/LOCATION` with the name of
    /// each shop's token.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub locations: BTreeMap<String, brigade_protocol::Id>,
    /// Whether to accept unpaid Square orders, for guests who pay on collection.
    pub accept_unpaid: bool,
    /// Time zone for timestamps without a UTC offset, such as `Europe/Rome`. Only TastyIgniter needs this.
    pub time_zone: Option<String>,
    /// Whether to make Deliverect's test orders.
    pub accept_test_orders: bool,
    /// Whether to make a Square delivery at once if Square withholds its time.
    pub accept_untimed_deliveries: bool,
    /// Time to drive, if an order says only when it must arrive. Default: 20 minutes.
    pub delivery_ms: Option<Millis>,
    /// A pre-order that arrives later than this after its time waits for an operator. Default: 2 hours.
    pub overdue_ms_max: Option<Millis>,
    /// TastyIgniter's status IDs.
    pub statuses: Statuses,
    /// For each shop's name, the file with the secret that signs its webhooks.
    pub secret_files: BTreeMap<String, PathBuf>,
    /// The menu of the order's kitchen. The configuration does not have it.
    #[serde(skip)]
    pub menu: Catalogue,
}

/// An order that still uses the platform's product names.
pub(super) struct ForeignOrder {
    pub reference: String,
    pub number: String,
    pub guest_name: Option<String>,
    pub destination: Option<Destination>,
    pub table: Option<String>,
    pub phone: Option<String>,
    pub note: Option<String>,
    /// Time at which the food must be ready. None means as soon as possible.
    pub ready_wall: Option<u64>,
    pub lines: Vec<Line>,
}

impl Mapping {
    /// Returns the kitchen of an order's location. `owner` is the name of the shop's token.
    pub(crate) fn find_kitchen(&self, owner: &str, origin: &super::Origin) -> Option<&brigade_protocol::Id> {
        let location = origin.location.as_ref()?;
        self.locations.get(&format!("{owner}/{location}")).or_else(|| self.locations.get(location))
    }

    /// Returns when the food must be ready, if it must arrive at `wall`.
    pub(super) fn subtract_drive(&self, wall: u64) -> u64 {
        wall.saturating_sub(self.delivery_ms.unwrap_or(DELIVERY_MS))
    }

    pub(super) fn translate_order(&self, order: ForeignOrder) -> Result<Intent, ImportError> {
        let mut items = Vec::new();
        for line in order.lines.iter().filter(|line| !self.ignore.contains(&line.product)) {
            if line.count > ITEMS_MAX - items.len() {
                return Err(refuse(format!("the order has more than {ITEMS_MAX} pizzas: split it")));
            }
            // Validate the item before making `line.count` copies of it, because it could still be arbitrarily large.
            let item = self.translate_line(line)?;
            item.check().map_err(refuse)?;
            items.extend(std::iter::repeat_n(item, line.count));
        }
        // An ignored product may carry the answers.
        let ignored = order.lines.iter().filter(|line| self.ignore.contains(&line.product));
        let notes = order
            .note
            .iter()
            .map(|note| self.mark_answers(note))
            .chain(ignored.flat_map(|line| self.list_answers(line)));
        let note = clean_text(Some(&Vec::from_iter(notes.filter(|note| !note.trim().is_empty())).join("; ")));
        // A value that is mapped to a topping is in no note, but may still name an allergen.
        let answers = order.lines.iter().flat_map(|line| self.list_answers(line));
        let mut allergy = Allergy::new(answers.flat_map(|answer| find_named(&answer)).collect());
        allergy.read_notes(&format!("{note:.NOTE_CHARS_MAX$}"), &items);
        // Long names are truncated. Long notes are rejected instead, because a note may mention an allergy.
        let shorten = |text: Option<&str>, max| clean_text(text).chars().take(max).collect::<String>();
        let table = order.table.filter(|_| order.destination.is_none_or(|it| it == Destination::Table));
        let phone =
            Some(shorten(order.phone.as_deref(), PHONE_CHARS_MAX)).filter(|phone| phone.contains(char::is_numeric));
        Ok(Intent::Place(serde_json::from_value(json!({
            "items": items,
            "avoid_allergens": allergy.avoid,
            "note": note,
            "display_number": shorten(Some(&order.number), 16),
            "guest_name": shorten(order.guest_name.as_deref(), 100),
            "destination": order.destination,
            "table": shorten(table.as_deref(), TABLE_CHARS_MAX),
            "phone": phone.unwrap_or_default(),
            "reference": order.reference,
            "ready_at": order.ready_wall.map(Timestamp),
        }))?))
    }
}

/// Like `clean_line`, but also replaces the characters that an API would refuse. A platform does not correct a refused order.
pub(super) fn clean_text(text: Option<&str>) -> String {
    clean_line(text.unwrap_or_default()).replace(is_control, " ").split_whitespace().collect::<Vec<_>>().join(" ")
}
