//! Maps a platform's products and modifiers to recipes, sizes and options. A product or modifier is dropped only if it is listed in
//! `ignore`.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use serde_json::{Number, Value, json};

use brigade_types::ids::{OptionId, RecipeId, is_id};
use brigade_types::item::{Choice, Part};
use brigade_types::text::is_control;

use super::{ImportError, Intent, refuse};
use crate::orders::new_order::ITEMS_MAX;

/// The `imports.PLATFORM` table in the configuration. Its keys are PLUs for Deliverect, and names for the other platforms. An unlisted key
/// is converted to an ID by lowercasing it and replacing spaces with hyphens.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Mapping {
    /// Pizzas and sides.
    pub recipes: BTreeMap<String, RecipeId>,
    pub sizes: BTreeMap<String, OptionId>,
    pub options: BTreeMap<String, Choice>,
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
}

/// An order that still uses the platform's product names.
pub(super) struct ForeignOrder {
    pub reference: String,
    pub number: String,
    pub guest_name: Option<String>,
    pub note: Option<String>,
    /// Requested time (RFC 3339). None means as soon as possible.
    pub ready_at: Option<String>,
    pub lines: Vec<Line>,
}

pub(super) struct Line {
    pub product: String,
    pub count: usize,
    pub size: Option<String>,
    /// Key and quantity of each modifier, per unit of the product.
    pub modifiers: Vec<(String, f64)>,
    pub note: Option<String>,
}

impl Mapping {
    pub(super) fn lists_modifier(&self, key: &str) -> bool {
        self.options.contains_key(key) || self.sizes.contains_key(key)
    }

    pub(super) fn translate_order(&self, order: ForeignOrder) -> Result<Intent, ImportError> {
        let mut items = Vec::new();
        for line in order.lines.into_iter().filter(|line| !self.ignore.contains(&line.product)) {
            if line.count > ITEMS_MAX - items.len() {
                return Err(refuse(format!("the order has more than {ITEMS_MAX} pizzas: split it")));
            }
            // Validate the item before making `line.count` copies of it, because it could still be arbitrarily large.
            let item: brigade_protocol::Item = serde_json::from_value(self.translate_line(&line)?)?;
            item.check().map_err(refuse)?;
            items.extend(std::iter::repeat_n(item, line.count));
        }
        // Long names are truncated. Long notes are rejected instead, because a note may mention an allergy.
        let shorten = |text: Option<&str>, max| join_lines(text).chars().take(max).collect::<String>();
        Ok(Intent::Place(serde_json::from_value(json!({
            "items": items,
            "note": join_lines(order.note.as_deref()),
            "display_number": shorten(Some(&order.number), 16),
            "guest_name": shorten(order.guest_name.as_deref(), 100),
            "reference": order.reference,
            "ready_at": order.ready_at,
        }))?))
    }

    fn translate_line(&self, line: &Line) -> Result<Value, ImportError> {
        let modifiers = line.modifiers.iter().filter(|(key, _)| !self.ignore.contains(key));
        let (sizes, options): (Vec<_>, Vec<_>) = modifiers.partition(|(key, _)| self.sizes.contains_key(key));
        let chosen = sizes.iter().filter(|(_, quantity)| *quantity > 0.0).map(|(key, _)| key);
        let mut sizes = line.size.iter().filter(|key| !self.ignore.contains(*key)).chain(chosen);
        let (size, None) = (sizes.next(), sizes.next()) else {
            return Err(refuse("an item has two sizes: send only one"));
        };
        Ok(json!({
            "recipe": find_id(&line.product, self.recipes.get(&line.product))?,
            "size": size.map(|key| find_id(key, self.sizes.get(key))).transpose()?,
            "options": self.translate_options(&options)?,
            "note": join_lines(line.note.as_deref()),
        }))
    }

    /// Converts modifiers to options. A platform may list a modifier twice to indicate a double portion.
    fn translate_options(&self, modifiers: &[&(String, f64)]) -> Result<Value, ImportError> {
        let mut sums = BTreeMap::<(String, Part), f64>::new();
        for (key, quantity) in modifiers {
            let choice = self.options.get(key);
            let portions = choice.and_then(|choice| Number::from(choice.quantity).as_f64()).unwrap_or(1.0);
            let option = (find_id(key, choice.map(|c| &c.id))?, choice.map_or(Part::Whole, |c| c.part));
            *sums.entry(option).or_default() += quantity * portions;
        }
        Ok(sums
            .into_iter()
            .map(|((id, part), quantity)| json!({ "id": id, "part": part, "quantity": quantity }))
            .collect())
    }
}

fn find_id(key: &str, listed: Option<&impl ToString>) -> Result<String, ImportError> {
    let id = listed.map_or_else(|| key.trim().to_lowercase().replace(' ', "-"), ToString::to_string);
    let shown: String = key.chars().take(100).collect();
    if is_id(&id) {
        Ok(id)
    } else {
        Err(refuse(format!("{shown:?} is unknown: list it under `imports` in the configuration")))
    }
}

/// Replaces line breaks and other control characters with spaces.
fn join_lines(text: Option<&str>) -> String {
    text.unwrap_or_default().replace(is_control, " ").split_whitespace().collect::<Vec<_>>().join(" ")
}
