//! Requests that change the stock, or mark dishes as sold out.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use brigade_protocol::Id;
use brigade_types::ids::{DeliveryId, IngredientId};

use crate::Moment;

/// A request to set an ingredient's stock level after a stock count.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct CountBody {
    /// Total amount in the kitchen, including the contents of the hoppers.
    #[schema(maximum = 1_000_000_000)]
    pub level: u64,
    /// Low-stock warning threshold. Default: the previous threshold, or five portions if none was set.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(maximum = 1_000_000_000)]
    pub low: Option<u64>,
    /// Your name.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(max_length = 100)]
    pub actor: Option<String>,
    /// Reason for the request.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(max_length = 200)]
    pub reason: Option<String>,
}

/// The result of counting several ingredients.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({ "counts": { "cheese": { "level": 12_000, "unit": "g" } } })))]
pub struct CountsBody {
    /// Up to 400 counts, by ingredient.
    #[schema(value_type = BTreeMap<IngredientId, IngredientCount>)]
    pub counts: BTreeMap<IngredientId, IngredientCount>,
}

/// The count of one ingredient. An omitted field stays as it is.
#[derive(Default, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct IngredientCount {
    /// Total amount in the kitchen. Required for an ingredient that has not been counted yet.
    #[schema(maximum = 1_000_000_000)]
    pub level: Option<u64>,
    /// Low-stock warning threshold.
    #[schema(maximum = 1_000_000_000)]
    pub low: Option<u64>,
    /// Name of the unit that the recipes use, such as `g`. It is only displayed.
    #[schema(max_length = 16)]
    pub unit: Option<String>,
}

/// A delivery of an ingredient.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct DeliveryBody {
    /// A delivery ID of your choice, such as the number on the delivery note. The request is ignored if one of the ingredient's last 32
    /// deliveries has the same ID.
    pub id: DeliveryId,
    /// Amount to add.
    #[schema(minimum = 1, maximum = 1_000_000_000)]
    pub amount: u64,
    /// Your name.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(max_length = 100)]
    pub actor: Option<String>,
    /// Reason for the request.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(max_length = 200)]
    pub reason: Option<String>,
}

/// A request to mark a recipe, option or ingredient as sold out.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({ "kind": "recipe", "id": "funghi" })))]
pub struct SoldOutBody {
    /// Whether `id` refers to a recipe, an option (including sizes) or an ingredient.
    pub kind: ArticleKind,
    /// ID of the recipe, option, size or ingredient.
    pub id: Id,
    /// Time when the recipe, option or ingredient becomes available again, at most a year ahead. By default, it stays sold out until it is
    /// marked as available.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Moment>)]
    pub until: Option<String>,
    /// Your name.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(max_length = 100)]
    pub actor: Option<String>,
    /// Reason for the request.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(max_length = 200)]
    pub reason: Option<String>,
}

/// A request to mark a recipe, option or ingredient as available again.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct AvailableBody {
    /// Whether `id` refers to a recipe, an option (including sizes) or an ingredient.
    pub kind: ArticleKind,
    /// ID of the recipe, option, size or ingredient.
    pub id: Id,
    /// Your name.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(max_length = 100)]
    pub actor: Option<String>,
    /// Reason for the request.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(max_length = 200)]
    pub reason: Option<String>,
}

/// Whether an ID refers to a recipe, an option or an ingredient. Sizes are treated as options.
#[derive(Clone, Copy, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum ArticleKind {
    Recipe,
    Option,
    Ingredient,
}
