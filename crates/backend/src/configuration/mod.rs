//! Recipes and settings, for all kitchens or for a single one. The backend checks, stores and versions them, and each kitchen checks them
//! again against its own ovens.

pub(crate) mod allergens;
mod checking;
mod difference;
pub(crate) mod editor;
pub(crate) mod impact;
mod menu;
mod progress;
pub(crate) mod rollout;
pub(crate) mod served;
mod steps;

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use brigade_api::backend::rollout::RolloutState;
use brigade_protocol::Id;
use brigade_protocol::exchange::Configuration;

use super::store::StoredConfiguration;
use rollout::Rollout;

pub(crate) use checking::ConfigurationError;
pub(crate) use menu::list_warnings;

/// Recipes and settings. The format is the same as in the kitchen's own API. A new document replaces the old one completely.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Document {
    /// Recipes by name; at most 500. Null removes a recipe from the menu.
    #[schema(value_type = BTreeMap<Id, Value>)]
    pub recipes: BTreeMap<Id, Value>,
    /// Settings by name.
    #[schema(value_type = BTreeMap<String, Value>)]
    pub settings: BTreeMap<String, Value>,
    /// A single kitchen's own prices, by recipe. They apply to the recipes that the backend sends, including later changes of them.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub prices: BTreeMap<Id, PriceList>,
}

/// A kitchen's prices for one recipe, in the currency's minor unit.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PriceList {
    /// Base price.
    pub amount: u32,
    /// ISO 4217 code, such as `CZK`.
    #[schema(pattern = "^[A-Z]{3}$")]
    pub currency: String,
    /// Surcharges by size or option. If the currency differs from the recipe's, each of the recipe's surcharges must be listed.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub surcharges: BTreeMap<String, u32>,
    /// Amounts that sizes take off the base price. They replace the recipe's negative surcharges.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub discounts: BTreeMap<String, u32>,
}

/// Everything that makes up one kitchen's configuration. The global document yields to a trial, and both yield to the kitchen's own.
#[derive(Clone, Debug, Default)]
pub(crate) struct Layers {
    pub version: u64,
    pub all: Document,
    /// The rollouts that are on trial anywhere, or have been rolled back.
    pub rollouts: Vec<Rollout>,
    /// The kitchen's groups. Those that never had a trial may be missing.
    pub groups: BTreeSet<Id>,
    pub own: Document,
}

impl Document {
    /// Returns the document with `2.0` written as `2`. Kitchens read only the latter.
    pub(crate) fn with_whole_numbers(mut self) -> Self {
        self.recipes.values_mut().chain(self.settings.values_mut()).for_each(brigade_api::json::make_numbers_whole);
        self
    }

    /// Replaces the recipes and settings that `change` names.
    fn apply(&mut self, change: &Self) {
        self.recipes.extend(change.recipes.clone());
        self.settings.extend(change.settings.clone());
    }
}

impl PriceList {
    /// Writes the prices into a recipe. Returns the sizes and options whose surcharges were dropped, because they are in another currency.
    fn apply_to(&self, recipe: &mut Value) -> Vec<String> {
        let Some(fields) = recipe.as_object_mut() else { return Vec::new() };
        let before = fields.insert("price".to_owned(), json!({ "amount": self.amount, "currency": self.currency }));
        let is_foreign =
            before.is_some_and(|price| price["currency"].as_str().is_some_and(|code| code != self.currency));
        let lists = fields.iter_mut().filter(|(name, _)| matches!(name.as_str(), "sizes" | "options"));
        let mut dropped = Vec::new();
        for (id, extra) in lists.filter_map(|(_, list)| list.as_object_mut()).flatten() {
            let Some(extra) = extra.as_object_mut() else { continue };
            let discount = self.discounts.get(id).map(|amount| -i64::from(*amount));
            match self.surcharges.get(id).map(|amount| i64::from(*amount)).or(discount) {
                Some(amount) => drop(extra.insert("surcharge".to_owned(), json!(amount))),
                None if is_foreign
                    && extra
                        .get("surcharge")
                        .is_some_and(|amount| amount.as_i64().is_some_and(|amount| amount != 0)) =>
                {
                    extra.remove("surcharge");
                    dropped.push(id.clone());
                }
                None => {}
            }
        }
        dropped
    }
}

impl Layers {
    /// Returns the recipes that a rollback since the version `followed` has given their present value.
    pub(crate) fn list_rolled_back(&self, followed: u64) -> Vec<Id> {
        let is_new = |rollout: &&Rollout| rollout.state == RolloutState::RolledBack && rollout.version > followed;
        let is_replaced = |id: &Id, rollout: &Rollout| {
            // A kitchen that was out of reach may get a rollback and a later change together.
            let returned = rollout.replaced.as_ref().map(|replaced| replaced.recipes.get(id));
            let is_tried =
                |other: &Rollout| other.is_on_trial_in(&self.groups) && other.change.recipes.contains_key(id);
            returned.is_some_and(|recipe| recipe != self.all.recipes.get(id)) || self.rollouts.iter().any(is_tried)
        };
        let list = |rollout: &Rollout| {
            Vec::from_iter(rollout.change.recipes.keys().filter(|id| !is_replaced(id, rollout)).cloned())
        };
        let rolled_back = self.rollouts.iter().filter(is_new).filter(|rollout| rollout.concerns(&self.groups));
        Vec::from_iter(BTreeSet::from_iter(rolled_back.flat_map(list)))
    }

    /// Returns the configuration to send. A recipe or setting that a rollout named, and that no layer has now, is to be restored.
    pub(crate) fn merge(self) -> Configuration {
        let mut document = self.all;
        let trials = self.rollouts.iter().filter(|rollout| rollout.is_on_trial_in(&self.groups));
        trials.map(|rollout| &rollout.change).chain([&self.own]).for_each(|change| document.apply(change));
        let Document { mut recipes, settings, .. } = document;
        for (id, prices) in &self.own.prices {
            if let Some(recipe) = recipes.get_mut(id) {
                prices.apply_to(recipe);
            }
        }
        let changes = || self.rollouts.iter().filter(|rollout| rollout.version > 0).map(|rollout| &rollout.change);
        let restore_recipes = list_missing(changes().flat_map(|change| change.recipes.keys()), &recipes);
        let restore_settings = list_missing(changes().flat_map(|change| change.settings.keys()), &settings);
        Configuration {
            version: self.version,
            recipes,
            settings,
            restore_recipes,
            restore_settings,
            rolled_back_recipes: Vec::new(),
        }
    }
}

fn list_missing<'a, K: Ord + Clone + 'a>(names: impl Iterator<Item = &'a K>, present: &BTreeMap<K, Value>) -> Vec<K> {
    names.filter(|name| !present.contains_key(name)).cloned().collect::<BTreeSet<K>>().into_iter().collect()
}

/// Returns a kitchen's effective configuration: the global document merged with the kitchen's overrides.
pub fn effective(all: StoredConfiguration, own: StoredConfiguration) -> Configuration {
    Layers { version: all.version.max(own.version), all: all.document, own: own.document, ..Layers::default() }.merge()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn per_kitchen_setting_overrides_global_setting() {
        let document = |value: u64| Document {
            settings: [("lease_ms".to_owned(), Value::from(value))].into(),
            ..Document::default()
        };
        let all = StoredConfiguration { version: 7, document: document(1) };
        let own = StoredConfiguration { version: 4, document: document(2) };
        let both = effective(all, own);
        assert_eq!((both.version, both.settings["lease_ms"].as_u64()), (7, Some(2)));
    }
}
