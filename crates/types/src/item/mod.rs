//! An item of an order: one pizza with its size, options and note. Notes are free text from guests, and the software must never interpret
//! them.

mod choice;
mod format;
mod note;

use std::fmt;
use std::str::FromStr;

use crate::Flaw;
use crate::ids::{BadId, OptionId, RecipeId};

pub use choice::{Choice, Part, QUANTITY_MAX, Quantity};
pub use format::{read_items, read_optional_items};
pub use note::{NOTE_CHARS_MAX, check_note, shorten_note, validate_note};

/// Maximum number of options per item. This limit and `NOTE_BYTES_MAX` ensure that an instruction never exceeds 4,096 bytes, the most that
/// devices accept.
pub const OPTIONS_MAX: usize = 12;
/// Maximum size of an order's items and note as JSON. The whole order must fit into a log entry of 64 KiB.
const ORDER_BYTES_MAX: usize = 56_500;

/// One pizza of an order.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Item {
    pub recipe: RecipeId,
    pub size: Option<OptionId>,
    /// The chosen options, sorted so that equivalent items compare equal.
    pub options: Vec<Choice>,
    /// The guest's note, or an empty string if there is none.
    pub note: String,
}

impl Item {
    /// Returns true if two items differ at most in their notes, and so have the same price.
    pub fn is_same_dish(&self, other: &Self) -> bool {
        (&self.recipe, &self.size, &self.options) == (&other.recipe, &other.size, &other.options)
    }

    /// Returns true if the item consists only of a recipe.
    pub fn is_plain(&self) -> bool {
        self.size.is_none() && self.options.is_empty() && self.note.is_empty()
    }

    /// Validates the item. Skips checks that require the menu.
    pub fn check(&self) -> Result<(), String> {
        self.validate().map_err(|flaw| flaw.to_string())
    }

    /// Like `check`, but with a typed error.
    pub fn validate(&self) -> Result<(), Flaw> {
        self.validate_options().and_then(|()| validate_note(&self.note))
    }

    /// Like `validate`, but without the note.
    pub fn validate_options(&self) -> Result<(), Flaw> {
        if self.options.len() > OPTIONS_MAX {
            return Err(Flaw::TooManyOptions { options: self.options.len(), max: OPTIONS_MAX });
        }
        for (n, choice) in self.options.iter().enumerate() {
            if self.options[..n].iter().any(|earlier| earlier.overlaps(choice)) {
                return Err(Flaw::RepeatedOption { option: choice.id.clone() });
            }
        }
        Ok(())
    }

    /// Returns the size and the options as text, such as `large, 2 x olives (left half)`.
    pub fn describe_extras(&self) -> String {
        describe_extras(self.size.as_ref(), &self.options)
    }
}

/// Formats a size and options as text.
pub fn describe_extras(size: Option<&OptionId>, options: &[Choice]) -> String {
    let words: Vec<_> =
        size.map(ToString::to_string).into_iter().chain(options.iter().map(Choice::to_string)).collect();
    words.join(", ")
}

/// Validates an order's items and note. Skips checks that require the menu.
pub fn check_order(items: &[Item], note: &str) -> Result<(), String> {
    for (n, item) in items.iter().enumerate() {
        item.check().map_err(|why| format!("item {}: {why}", n + 1))?;
    }
    check_note(note)?;
    let bytes = serde_json::to_vec(items).map_or(0, |json| json.len()) + note::count_json_bytes(note);
    if bytes > ORDER_BYTES_MAX {
        return Err(format!(
            "items and note have {bytes} bytes in JSON: use at most {ORDER_BYTES_MAX}, or split the order"
        ));
    }
    Ok(())
}

/// Returns true if an order has no sizes, options or notes, and is therefore compatible with earlier releases.
pub fn is_plain_order(items: &[Item], note: &str) -> bool {
    note.is_empty() && items.iter().all(Item::is_plain)
}

pub fn list_recipes(items: &[Item]) -> Vec<RecipeId> {
    items.iter().map(|item| item.recipe.clone()).collect()
}

impl From<RecipeId> for Item {
    fn from(recipe: RecipeId) -> Self {
        Self { recipe, size: None, options: Vec::new(), note: String::new() }
    }
}

/// Parses a recipe ID.
impl FromStr for Item {
    type Err = BadId;
    fn from_str(text: &str) -> Result<Self, BadId> {
        text.parse::<RecipeId>().map(Self::from)
    }
}

/// Omits the note, which may contain personal data.
impl fmt::Display for Item {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.describe_extras().as_str() {
            "" => write!(f, "{}", self.recipe),
            extras => write!(f, "{} [{extras}]", self.recipe),
        }
    }
}
