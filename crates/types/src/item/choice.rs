//! An option that a guest has chosen, with its quantity and the part of the pizza that it covers.

use std::fmt;

use serde::{Deserialize, Serialize};
use serde_json::Number;
use utoipa::ToSchema;
use utoipa::openapi::{Object, ObjectBuilder, Type};

use crate::ids::OptionId;

/// Maximum number of portions of one option.
pub const QUANTITY_MAX: u8 = 10;

/// A chosen option.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Choice {
    /// One of the recipe's `options`.
    pub id: OptionId,
    #[serde(default)]
    #[schema(schema_with = describe_quantity)]
    pub quantity: Quantity,
    /// Part of the pizza. Default: `whole`.
    #[serde(default)]
    pub part: Part,
}

/// A part of a pizza.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum Part {
    #[default]
    Whole,
    Left,
    Right,
}

/// A number of portions, in increments of half a portion. Zero means that the topping is left out.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(try_from = "Number", into = "Number")]
pub struct Quantity {
    halves: u8,
}

impl Choice {
    /// Returns the total amount of this option, in quarter portions. An option that covers only half of the pizza counts for half as much.
    pub(crate) fn count_quarters(&self) -> u64 {
        u64::from(self.quantity.halves) * if self.part == Part::Whole { 2 } else { 1 }
    }

    /// Returns false if the topping is left out.
    pub fn is_added(&self) -> bool {
        self.exceeds(0)
    }

    pub fn exceeds(&self, portions: u8) -> bool {
        self.quantity.halves.div_ceil(2) > portions
    }

    pub(super) fn overlaps(&self, other: &Self) -> bool {
        self.id == other.id && (self.part == other.part || [self.part, other.part].contains(&Part::Whole))
    }
}

impl fmt::Display for Choice {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.describe(self.id.as_str()))
    }
}

impl Choice {
    /// Returns a text such as `2 x Olives (left half)`, in which the option is called `name`.
    pub fn describe(&self, name: &str) -> String {
        let part = match self.part {
            Part::Whole => "",
            Part::Left => " (left half)",
            Part::Right => " (right half)",
        };
        match self.quantity.halves {
            0 => format!("no {name}{part}"),
            2 => format!("{name}{part}"),
            _ => format!("{} x {name}{part}", self.quantity),
        }
    }
}

impl Default for Quantity {
    fn default() -> Self {
        Self { halves: 2 }
    }
}

impl fmt::Display for Quantity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}", self.halves / 2, if self.halves % 2 == 1 { ".5" } else { "" })
    }
}

impl TryFrom<Number> for Quantity {
    type Error = String;
    fn try_from(number: Number) -> Result<Self, String> {
        let text = number.to_string();
        let mut all = (0..=2 * QUANTITY_MAX).map(|halves| Self { halves });
        all.find(|quantity| quantity.to_string() == text.trim_end_matches(".0"))
            .ok_or_else(|| format!("quantity is {text}: use 0 to {QUANTITY_MAX}, in steps of 0.5"))
    }
}

impl From<Quantity> for Number {
    fn from(quantity: Quantity) -> Self {
        quantity.to_string().parse().expect("a quantity is displayed as a number")
    }
}

fn describe_quantity() -> Object {
    let number = ObjectBuilder::new().schema_type(Type::Number).minimum(Some(0)).maximum(Some(QUANTITY_MAX));
    let text = "Number of portions to add. 0 leaves the topping out. Default: 1.";
    number.multiple_of(Some(0.5)).description(Some(text)).build()
}
