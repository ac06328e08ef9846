//! Serialises and deserialises items. A plain item is written as just its recipe ID, as in earlier releases.

use std::fmt;

use serde::de::value::MapAccessDeserializer;
use serde::de::{Error, MapAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use utoipa::openapi::{OneOfBuilder, RefOr, Schema};
use utoipa::{PartialSchema, ToSchema};

use super::{Choice, Item};
use crate::ids::{OptionId, RecipeId};

/// Maximum number of items in a list, once the quantities are multiplied out.
const ITEMS_MAX: usize = 1_000;

/// A dish with a size, options, a note or a quantity.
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
    /// The guest's note for this pizza. Line breaks become spaces.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    #[schema(max_length = 3_000)]
    note: String,
    /// Number of such dishes. Default: 1. Responses list each of them as an item of its own.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 1, maximum = 1_000)]
    quantity: Option<u16>,
}

/// An item with its quantity.
struct Line(Item, u16);

/// Reads the items of a request, and cleans their notes. An item with a quantity becomes that many items.
pub fn read_items<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<Item>, D::Error> {
    multiply_out(Vec::deserialize(deserializer)?)
}

/// Like `read_items`, for a list that may be null.
pub fn read_optional_items<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Vec<Item>>, D::Error> {
    Option::deserialize(deserializer)?.map(multiply_out).transpose()
}

fn multiply_out<E: Error>(lines: Vec<Line>) -> Result<Vec<Item>, E> {
    let mut items = Vec::with_capacity(lines.len());
    for Line(mut item, quantity) in lines {
        item.note = crate::text::clean_line(&item.note);
        if quantity != 1 {
            // An item that is yet to be checked could be arbitrarily large.
            item.check().map_err(E::custom)?;
            if quantity == 0 || items.len() + usize::from(quantity) > ITEMS_MAX {
                return Err(E::custom(format!("quantity is {quantity}: order 1 to {ITEMS_MAX} dishes in all")));
            }
        }
        items.extend(std::iter::repeat_n(item, quantity.into()));
    }
    Ok(items)
}

impl Serialize for Item {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if self.is_plain() {
            return self.recipe.serialize(serializer);
        }
        let Self { recipe, size, options, note } = self.clone();
        Fields { recipe, size, options, note, quantity: None }.serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Item {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        match Line::deserialize(deserializer)? {
            Line(item, 1) => Ok(item),
            Line(..) => Err(D::Error::custom("quantity is not allowed here: list the item several times")),
        }
    }
}

impl<'de> Deserialize<'de> for Line {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(ItemVisitor)
    }
}

/// A visitor is used instead of an untagged enum, so that error messages identify the invalid field.
struct ItemVisitor;

impl<'de> Visitor<'de> for ItemVisitor {
    type Value = Line;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a recipe ID, or an object with the field `recipe`")
    }

    fn visit_str<E: Error>(self, text: &str) -> Result<Line, E> {
        RecipeId::try_from(text.to_owned()).map(|recipe| Line(recipe.into(), 1)).map_err(E::custom)
    }

    fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<Line, A::Error> {
        let Fields { recipe, size, mut options, note, quantity } =
            Fields::deserialize(MapAccessDeserializer::new(map))?;
        options.sort();
        Ok(Line(Item { recipe, size, options, note }, quantity.unwrap_or(1)))
    }
}

impl PartialSchema for Item {
    fn schema() -> RefOr<Schema> {
        let forms = OneOfBuilder::new().item(RecipeId::schema()).item(Fields::schema());
        forms.description(Some("A pizza or a side: a recipe ID, or an object.")).into()
    }
}

impl ToSchema for Item {
    fn schemas(schemas: &mut Vec<(String, RefOr<Schema>)>) {
        Fields::schemas(schemas);
    }
}
