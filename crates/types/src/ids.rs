//! IDs of orders, pizzas, devices, nodes, epochs and instructions.
//!
//! IDs that are visible outside the program consist of 1 to 48 characters from `A-Z a-z 0-9 _ . : -`. This crate never generates
//! random IDs: callers supply them, and the kitchen derives its own from log indexes.
//!
//! `.` and `..` are not IDs, because they have a special meaning in URLs and file paths. Earlier releases accepted them, so they
//! can still be deserialized. Check a deserialized ID with `is_id` before you create an object or a path from it.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

use crate::id_text::IdText;

/// Maximum length of an ID, in characters.
pub const ID_LENGTH_MAX: usize = 48;

/// Error returned when parsing an invalid ID.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error(
    "{text:?} is not a valid {what}: use 1 to {ID_LENGTH_MAX} characters of A-Z a-z 0-9 _ . : -, but not . or .. alone"
)]
pub struct BadId {
    /// The kind of ID that was expected.
    pub what: &'static str,
    /// First characters of the invalid text.
    pub text: String,
}

/// Returns true if `text` consists of 1 to 48 characters from `A-Z a-z 0-9 _ . : -`, and is neither `.` nor `..`.
pub fn is_id(text: &str) -> bool {
    let allowed = |b: u8| b.is_ascii_alphanumeric() || matches!(b, b'_' | b'.' | b':' | b'-');
    (1..=ID_LENGTH_MAX).contains(&text.len()) && text.bytes().all(allowed) && !is_dot_segment(text)
}

/// Returns true for `.` and `..`. These two IDs occur only in data from earlier releases.
pub fn is_dot_segment(text: &str) -> bool {
    matches!(text, "." | "..")
}

fn bad_id(what: &'static str, text: &str) -> BadId {
    BadId { what, text: text.chars().take(ID_LENGTH_MAX + 1).collect() }
}

/// Declares an ID type that contains validated text and is cheap to clone.
macro_rules! text_id {
    ($(#[doc = $doc:literal])* $name:ident, $what:literal) => {
        $(#[doc = $doc])*
        #[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Deserialize)]
        #[serde(try_from = "String")]
        pub struct $name(IdText);

        impl Serialize for $name {
            fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                serializer.serialize_str(self.as_str())
            }
        }

        impl $name {
            #[inline]
            pub fn as_str(&self) -> &str {
                self.0.as_str()
            }
        }

        impl FromStr for $name {
            type Err = BadId;
            fn from_str(text: &str) -> Result<Self, BadId> {
                if is_id(text) { Ok(Self(text.into())) } else { Err(bad_id($what, text)) }
            }
        }

        /// Reads a stored ID. Unlike `parse`, this accepts `.` and `..`.
        impl TryFrom<String> for $name {
            type Error = BadId;
            fn try_from(text: String) -> Result<Self, BadId> {
                if is_dot_segment(&text) { Ok(Self(text.as_str().into())) } else { text.parse() }
            }
        }

        impl utoipa::PartialSchema for $name {
            fn schema() -> utoipa::openapi::RefOr<utoipa::openapi::Schema> {
                let text = utoipa::openapi::ObjectBuilder::new().schema_type(utoipa::openapi::Type::String);
                text.pattern(Some("^[A-Za-z0-9_.:-]{1,48}$")).description(Some(concat!($($doc),*).trim())).into()
            }
        }

        impl utoipa::ToSchema for $name {}

        impl From<$name> for String {
            fn from(id: $name) -> String {
                id.as_str().to_owned()
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str(self.as_str())
            }
        }

        impl fmt::Debug for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                write!(f, "{:?}", self.as_str())
            }
        }
    };
}

text_id!(
    /// ID of an order, chosen by the client that places it.
    OrderId,
    "order id"
);
text_id!(
    /// Name of an oven program.
    ProgramId,
    "oven program"
);
text_id!(
    /// ID of a robot, an oven, a camera or a person with a tablet.
    DeviceId,
    "device id"
);
text_id!(
    /// ID of a recipe on the menu.
    RecipeId,
    "recipe id"
);
text_id!(
    /// ID of an option or a size. Marking an option or size as sold out affects all recipes that use its ID.
    OptionId,
    "option id"
);
text_id!(
    /// ID of an ingredient.
    IngredientId,
    "ingredient id"
);
text_id!(
    /// Short name of an allergen, such as `milk`.
    AllergenId,
    "allergen id"
);
text_id!(
    /// ID of a delivery, chosen by the client that records it.
    DeliveryId,
    "delivery id"
);
text_id!(
    /// ID of an API token. The ID is public; the token itself is secret.
    TokenId,
    "token id"
);

/// Implements string conversions for an ID with numeric components.
macro_rules! numbers_as_text {
    ($name:ident) => {
        impl TryFrom<String> for $name {
            type Error = BadId;
            fn try_from(text: String) -> Result<Self, BadId> {
                text.parse()
            }
        }

        impl From<$name> for String {
            fn from(id: $name) -> String {
                id.to_string()
            }
        }

        impl fmt::Debug for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                write!(f, "{self}")
            }
        }
    };
}

/// ID of a pizza, written as `17.2.0`: order number, item within the order, and generation. Each remake increases the generation
/// by one. Pizza IDs sort by the time at which their orders arrived.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct PizzaId {
    /// Order number: the index of the log entry that accepted the order.
    pub order: u64,
    /// Position in the order, starting at 0.
    pub item: u16,
    /// Number of times that the item has been remade.
    pub generation: u16,
}

impl PizzaId {
    /// Returns the ID of the pizza that replaces this one.
    pub fn remade(self) -> Self {
        Self { generation: self.generation + 1, ..self }
    }
}

impl fmt::Display for PizzaId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}.{}", self.order, self.item, self.generation)
    }
}

impl FromStr for PizzaId {
    type Err = BadId;
    fn from_str(text: &str) -> Result<Self, BadId> {
        let parse = || {
            let mut parts = text.split('.');
            let id = Self {
                order: parts.next()?.parse().ok()?,
                item: parts.next()?.parse().ok()?,
                generation: parts.next()?.parse().ok()?,
            };
            (parts.next().is_none() && id.to_string() == text).then_some(id)
        };
        parse().ok_or_else(|| bad_id("pizza id", text))
    }
}

numbers_as_text!(PizzaId);

/// ID of an instruction, written as `1042-0`: the index of the log entry that created it, and a sequence number within that
/// entry.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct InstructionId {
    /// Index of the log entry that created the instruction.
    pub index: u64,
    /// Sequence number within that entry.
    pub n: u32,
}

impl fmt::Display for InstructionId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}", self.index, self.n)
    }
}

impl FromStr for InstructionId {
    type Err = BadId;
    fn from_str(text: &str) -> Result<Self, BadId> {
        let parse = || {
            let (index, n) = text.split_once('-')?;
            let id = Self { index: index.parse().ok()?, n: n.parse().ok()? };
            (id.to_string() == text).then_some(id)
        };
        parse().ok_or_else(|| bad_id("instruction id", text))
    }
}

numbers_as_text!(InstructionId);

/// The epoch of a tenure, computed as incarnation × 2^40 + index. The index is that of the log entry that put the node in charge. Each
/// tenure has a higher epoch than the previous one. An epoch is used only after a majority of the replicas has stored that log entry. A
/// device remembers the highest epoch that it has seen, and rejects instructions with a lower one.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Epoch(pub u64);

impl Epoch {
    /// Returns the epoch for a node that takes charge at log index `index`.
    pub fn new(incarnation: u32, index: u64) -> Self {
        Self((u64::from(incarnation) << 40) + index)
    }

    /// Returns the incarnation, which increases each time the cluster is bootstrapped or restored.
    pub fn incarnation(self) -> u32 {
        (self.0 >> 40) as u32
    }
}

impl fmt::Display for Epoch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.0)
    }
}

impl fmt::Debug for Epoch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{self}")
    }
}

/// ID of a controller replica: a number set in its configuration.
pub type NodeId = u64;

/// A gripper, an oven slot or a camera view, numbered from 0 within its device.
pub type Lane = u8;

/// Milliseconds: a duration, or a point in the kitchen's replicated time.
pub type Millis = u64;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ids_round_trip_through_text() {
        let pizza = PizzaId { order: 17, item: 2, generation: 1 };
        assert_eq!(pizza.to_string().parse(), Ok(pizza));
        let instruction = InstructionId { index: 1042, n: 3 };
        assert_eq!(instruction.to_string().parse(), Ok(instruction));
        assert_eq!("robot1".parse::<DeviceId>().unwrap().as_str(), "robot1");
    }

    #[test]
    fn invalid_ids_are_rejected() {
        for text in ["", "a b", "ä", &"x".repeat(49), "a/b"] {
            let error = text.parse::<OrderId>().unwrap_err();
            assert!(error.to_string().contains("1 to 48 characters"), "{error}");
        }
        for text in ["1.2", "1.2.3.4", "01.2.3", "1.2.x", "-1.2.3"] {
            assert!(text.parse::<PizzaId>().is_err(), "{text}");
        }
    }

    #[test]
    fn later_incarnation_has_higher_epochs() {
        assert!(Epoch::new(2, 1) > Epoch::new(1, (1 << 40) - 1));
        assert_eq!(Epoch::new(7, 99).incarnation(), 7);
    }
}
