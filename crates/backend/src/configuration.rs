//! Recipes and settings, for all kitchens or for a single one. The backend stores and versions them; kitchens validate them.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::Value;

use brigade_protocol::Id;
use brigade_protocol::exchange::Configuration;

use super::store::StoredConfiguration;

/// Recipes and settings. The format is the same as in the kitchen's own API. A new document replaces the old one completely.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Document {
    /// Recipes by name. Null removes a recipe from the menu.
    #[schema(value_type = BTreeMap<Id, Value>)]
    pub recipes: BTreeMap<Id, Value>,
    /// Settings by name.
    #[schema(value_type = BTreeMap<String, Value>)]
    pub settings: BTreeMap<String, Value>,
}

/// Returns a kitchen's effective configuration: the global document merged with the kitchen's overrides.
pub fn effective(all: StoredConfiguration, own: StoredConfiguration) -> Configuration {
    let version = all.version.max(own.version);
    let (mut recipes, mut settings) = (all.document.recipes, all.document.settings);
    recipes.extend(own.document.recipes);
    settings.extend(own.document.settings);
    Configuration { version, recipes, settings }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn per_kitchen_setting_overrides_global_setting() {
        let document = |value: u64| Document {
            recipes: BTreeMap::new(),
            settings: [("lease_ms".to_owned(), Value::from(value))].into(),
        };
        let all = StoredConfiguration { version: 7, document: document(1) };
        let own = StoredConfiguration { version: 4, document: document(2) };
        let both = effective(all, own);
        assert_eq!((both.version, both.settings["lease_ms"].as_u64()), (7, Some(2)));
    }
}
