//! Collects what kitchens would lose if head office's recipes replaced the ones that they serve.

use std::collections::{BTreeMap, BTreeSet};

use brigade_api::Message;
use brigade_api::menu::MenuFinding;
use brigade_kitchen::Recipe;
use brigade_protocol::Id;
use brigade_protocol::offer::Offer;

use crate::changes::compare_recipes;
use crate::review::FINDINGS_MAX;
use crate::warnings::{ALLERGEN_DISHES_MAX, list_lost_allergens, list_lost_limits, rank_warning};
use crate::{list_names, name_recipe};

/// Number of kitchens that a warning names.
const KITCHENS_MAX: usize = 20;
/// Fields that have warnings of their own, or that a kitchen may set for itself.
const UNLISTED_FIELDS: [&str; 10] = [
    "allergens",
    "allergens_unconfirmed",
    "sizes",
    "options",
    "kind",
    "price",
    "surcharge",
    "title",
    "category",
    "quantity_max",
];

type Key = ((bool, bool), String, BTreeMap<String, String>);

/// For each loss, the kitchens of each dish.
#[derive(Default)]
#[non_exhaustive]
pub struct Losses(BTreeMap<Key, BTreeMap<String, BTreeSet<Id>>>);

impl Losses {
    /// Adds the allergens, sizes and toppings of a kitchen's offer that `new` lacks. If the kitchen applies only the changes since `base`,
    /// it keeps whatever that lacks too.
    pub fn compare_offer(&mut self, kitchen: &Id, offer: &Offer, base: Option<&Recipe>, new: &Recipe) {
        let mut offer = offer.clone();
        if let Some(base) = base {
            offer.allergens.retain(|tag| base.allergens.contains(tag));
            offer.sizes.retain(|id, _| base.sizes.contains_key(id));
            offer.options.retain(|id, own| {
                base.options.get(id).inspect(|sent| own.allergens.retain(|tag| sent.allergens.contains(tag))).is_some()
            });
        }
        let of_options = offer.options.iter().map(|(id, option)| (id, &option.allergens));
        let sizes = offer
            .sizes
            .iter()
            .filter(|(id, _)| !new.sizes.contains_key(*id))
            .map(|size| ("warning.size_removed", size));
        let options = offer.options.iter().filter(|(id, _)| !new.options.contains_key(*id));
        let choices =
            sizes.chain(options.map(|option| ("warning.option_removed", option))).map(|(key, (id, choice))| {
                Message::new(key).with("name", if choice.title.is_empty() { id.as_str() } else { &choice.title })
            });
        for message in list_lost_allergens(&offer.allergens, of_options, new).into_iter().chain(choices) {
            self.add(message, new, std::slice::from_ref(kitchen));
        }
    }

    /// Adds the limits of `served` that `new` lacks, and the kitchens' own values that it replaces. `old` is head office's last version.
    pub fn compare_limits(&mut self, kitchens: &[Id], served: &Recipe, old: Option<&Recipe>, new: &Recipe) {
        let known = old.map(|old| compare_recipes(old, new)).unwrap_or_default();
        let replaced = compare_recipes(served, new).into_iter().filter(|change| !known.contains(change));
        let describe = |[part, field, before, after]: [String; 4]| {
            let is_removed_limit = after.is_empty() && ["holding_ms", "bake_temp_c"].contains(&field.as_str());
            if UNLISTED_FIELDS.contains(&field.as_str())
                || field.starts_with("gates.")
                || is_removed_limit
                || before.is_empty()
            {
                return None;
            }
            let message = Message::new(if part.is_empty() { "warning.own_value" } else { "warning.own_value_of" });
            let after = if after.is_empty() { "–" } else { &after };
            Some(message.with("name", part).with("field", field).with("before", before).with("after", after))
        };
        for message in list_lost_limits(served, new).into_iter().chain(replaced.filter_map(describe)) {
            self.add(message, new, kitchens);
        }
    }

    /// Adds a warning whose text has the placeholder `dishes`.
    pub fn add(&mut self, Message { key, values }: Message, dish: &Recipe, kitchens: &[Id]) {
        let dishes = self.0.entry((rank_warning(&key), key, values)).or_default();
        dishes.entry(name_recipe(dish).to_owned()).or_default().extend(kitchens.iter().cloned());
    }

    /// Returns one warning for each loss, such as "Satay, Thai (k1, k2): …". Removed allergens come first.
    pub fn into_findings(self) -> Vec<MenuFinding> {
        let describe =
            |((_, key, values), dishes): (Key, _)| Message { key, values }.with("dishes", name_places(&dishes)).into();
        self.0.into_iter().take(FINDINGS_MAX).map(describe).collect()
    }
}

fn name_places(dishes: &BTreeMap<String, BTreeSet<Id>>) -> String {
    let mut by_kitchens = BTreeMap::<&BTreeSet<Id>, Vec<&String>>::new();
    dishes.iter().for_each(|(dish, kitchens)| by_kitchens.entry(kitchens).or_default().push(dish));
    let name = |(kitchens, dishes): (&BTreeSet<Id>, Vec<&String>)| {
        let kitchens: Vec<&str> = kitchens.iter().map(Id::as_str).collect();
        format!("{} ({})", list_names(&dishes, ALLERGEN_DISHES_MAX), list_names(&kitchens, KITCHENS_MAX))
    };
    by_kitchens.into_iter().map(name).collect::<Vec<_>>().join("; ")
}
