//! Serialises and deserialises items. A plain item is written as just its recipe ID, as in earlier releases.

use std::fmt;

use serde::de::value::MapAccessDeserializer;
use serde::de::{Error, MapAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use utoipa::openapi::{OneOfBuilder, RefOr, Schema};
use utoipa::{PartialSchema, ToSchema};

use super::{Choice, Item};
use crate::ids::{OptionId, RecipeId};

/// A pizza with a size, options or a note.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct Fields {
    /// Recipe ID.
    recipe: RecipeId,
    /// One of the recipe's `sizes`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    size: Option<OptionId>,
    /// Chosen options. The same option may appear twice, once for each half of the pizza.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(max_items = 12)]
    options: Vec<Choice>,
    /// The guest's note for this pizza: one line of at most 500 bytes.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    #[schema(max_length = 500)]
    note: String,
}

impl Serialize for Item {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if self.is_plain() {
            return self.recipe.serialize(serializer);
        }
        let Self { recipe, size, options, note } = self.clone();
        Fields { recipe, size, options, note }.serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Item {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(ItemVisitor)
    }
}

/// A visitor is used instead of an untagged enum, so that error messages identify the invalid field.
struct ItemVisitor;

impl<'de> Visitor<'de> for ItemVisitor {
    type Value = Item;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a recipe ID, or an object with the field `recipe`")
    }

    fn visit_str<E: Error>(self, text: &str) -> Result<Item, E> {
        RecipeId::try_from(text.to_owned()).map(Item::from).map_err(E::custom)
    }

    fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<Item, A::Error> {
        let Fields { recipe, size, mut options, note } = Fields::deserialize(MapAccessDeserializer::new(map))?;
        options.sort();
        Ok(Item { recipe, size, options, note })
    }
}

impl PartialSchema for Item {
    fn schema() -> RefOr<Schema> {
        let forms = OneOfBuilder::new().item(RecipeId::schema()).item(Fields::schema());
        forms.description(Some("One pizza: a recipe ID, or an object.")).into()
    }
}

impl ToSchema for Item {
    fn schemas(schemas: &mut Vec<(String, RefOr<Schema>)>) {
        Fields::schemas(schemas);
    }
}
