//! A size of a dish, with its own amounts, price and times.

use std::borrow::Cow;

use serde::{Deserialize, Serialize};
use utoipa::openapi::{RefOr, Schema};
use utoipa::{PartialSchema, ToSchema};

use crate::Millis;
use crate::dish::Amounts;
use crate::ids::IngredientId;

/// A size in which a recipe can be ordered. In JSON, the times are fields of the size, and a discount is a negative `surcharge`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "Fields", into = "Fields")]
pub struct RecipeSize {
    /// Display name.
    pub title: String,
    /// Scale factor for ingredient amounts, as a percentage.
    pub uses_pct: u16,
    /// Exact amounts, which replace the scaled amounts of the same ingredients.
    pub uses: Amounts,
    /// Amount that the size adds to the recipe's price.
    pub surcharge: Option<u32>,
    /// Amount that the size takes off the recipe's price.
    pub discount: Option<u32>,
    pub times: Times,
}

/// Times that replace those of a recipe, in the order of `NAMES`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Times(pub [Option<Millis>; 6]);

impl Times {
    pub const NAMES: [&str; 6] = ["prep_ms", "transfer_ms", "bake_ms", "window_ms", "stale_ms", "finish_ms"];

    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

impl RecipeSize {
    /// Returns the surcharge, which is negative for a discount.
    pub fn signed_surcharge(&self) -> Option<i64> {
        self.discount.map(|amount| -i64::from(amount)).or(self.surcharge.map(i64::from))
    }

    /// Sets the surcharge, or the discount if the amount is negative.
    pub(crate) fn with_surcharge(self, amount: Option<i64>) -> Result<Self, String> {
        let Some(amount) = amount else { return Ok(Self { surcharge: None, discount: None, ..self }) };
        let size = u32::try_from(amount.unsigned_abs()).map_err(|_| format!("the surcharge {amount} is too large"))?;
        Ok(Self { surcharge: (amount >= 0).then_some(size), discount: (amount < 0).then_some(size), ..self })
    }
}

/// A size in which a recipe can be ordered.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct Fields {
    /// Display name.
    #[schema(max_length = 100)]
    title: String,
    /// Scale factor for ingredient amounts, as a percentage. A value of 100 leaves the recipe's amounts unchanged. An amount of 1 is a
    /// single piece, such as a dough or a box, and is not scaled.
    #[schema(minimum = 1, maximum = 1_000)]
    uses_pct: u16,
    /// Exact amounts for this size. They replace the recipe's scaled amounts of the same ingredients.
    #[serde(default, skip_serializing_if = "Amounts::is_empty")]
    #[schema(value_type = BTreeMap<IngredientId, u64>, required = false)]
    uses: Amounts,
    /// Amount that the size adds to the recipe's price. It is negative for a size that costs less.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    surcharge: Option<i64>,
    /// Replaces the recipe's `prep_ms`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 1, maximum = 14_400_000)]
    prep_ms: Option<u64>,
    /// Replaces the recipe's `transfer_ms`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 1, maximum = 14_400_000)]
    transfer_ms: Option<u64>,
    /// Replaces the recipe's `bake_ms`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 1, maximum = 14_400_000)]
    bake_ms: Option<u64>,
    /// Replaces the recipe's `window_ms`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 1, maximum = 14_400_000)]
    window_ms: Option<u64>,
    /// Replaces the recipe's `stale_ms`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 1, maximum = 14_400_000)]
    stale_ms: Option<u64>,
    /// Replaces the recipe's `finish_ms`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 1, maximum = 14_400_000)]
    finish_ms: Option<u64>,
}

impl TryFrom<Fields> for RecipeSize {
    type Error = String;

    fn try_from(fields: Fields) -> Result<Self, String> {
        let Fields { title, uses_pct, uses, surcharge, prep_ms, transfer_ms, bake_ms, window_ms, stale_ms, finish_ms } =
            fields;
        let times = Times([prep_ms, transfer_ms, bake_ms, window_ms, stale_ms, finish_ms]);
        Self { title, uses_pct, uses, times, ..Self::default() }.with_surcharge(surcharge)
    }
}

impl From<RecipeSize> for Fields {
    fn from(size: RecipeSize) -> Self {
        let (surcharge, RecipeSize { title, uses_pct, uses, times, .. }) = (size.signed_surcharge(), size);
        let [prep_ms, transfer_ms, bake_ms, window_ms, stale_ms, finish_ms] = times.0;
        Self { title, uses_pct, uses, surcharge, prep_ms, transfer_ms, bake_ms, window_ms, stale_ms, finish_ms }
    }
}

impl PartialSchema for RecipeSize {
    fn schema() -> RefOr<Schema> {
        Fields::schema()
    }
}

impl ToSchema for RecipeSize {
    fn name() -> Cow<'static, str> {
        Cow::Borrowed("RecipeSize")
    }

    fn schemas(schemas: &mut Vec<(String, RefOr<Schema>)>) {
        Fields::schemas(schemas);
    }
}
