//! The meaning of a group of options, such as "Remove toppings". A name with any unknown word has no meaning, because a wrong guess
//! could add a topping that the guest is allergic to.

use serde::{Deserialize, Serialize};

use brigade_types::item::Part;

const REMOVING: &str = "remove removals removed no without exclude omit ohne entfernen weglassen senza sans sin zonder";
const ADDING: &str = "add extra extras additional addon addons";
const LEFT: &str = "left links linke";
const RIGHT: &str = "right rechts rechte";
const HALF: &str = "half hälfte";
const NEUTRAL: &str = "topping toppings ingredient ingredients option options size sizes crust base dough sauce sauces cheese meat \
                       meats vegetables veggies pizza whole side zutaten belag beläge größe teig";
/// Words that mean nothing by themselves.
const JOINING: &str = "choose select your a the to on ons";
/// Words that mark a question which the guest answers in their own words.
const ASKING: &str = "note notes comment comments instruction instructions request requests message name allergies notiz anmerkung \
                      anmerkungen bemerkung hinweis hinweise kommentar nachricht wunsch wünsche allergien";

/// The effect of choosing a value in a group.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[schema(as = GroupMeaning)]
#[serde(rename_all = "snake_case")]
pub enum Group {
    Add,
    Left,
    Right,
    Remove,
    RemoveLeft,
    RemoveRight,
    /// The value is added to the item's note.
    Note,
    Ignore,
    /// Like `note`, and the guest avoids the allergens that the value names.
    Allergy,
}

impl Group {
    /// Returns the meaning of a group that the configuration does not list, if its name leaves no doubt.
    pub(super) fn infer(name: &str) -> Option<Self> {
        let words = split_words(name);
        let is_known = |word: &String| {
            [REMOVING, ADDING, LEFT, RIGHT, HALF, NEUTRAL, JOINING].iter().any(|list| contains(list, word))
        };
        let has = |list| words.iter().any(|word| contains(list, word));
        if words.iter().all(|word| contains(JOINING, word))
            || !words.iter().all(is_known)
            || (has(REMOVING) && has(ADDING))
        {
            return None;
        }
        let (add, remove) = match (has(LEFT), has(RIGHT), has(HALF) || has("side")) {
            (true, false, _) => (Self::Left, Self::RemoveLeft),
            (false, true, _) => (Self::Right, Self::RemoveRight),
            (false, false, false) => (Self::Add, Self::Remove),
            (true, true, _) | (false, false, true) => return None,
        };
        Some(if has(REMOVING) { remove } else { add })
    }

    /// Returns the meaning of a group inside another one, such as "Vegetables" inside "Remove". Returns None if they contradict.
    pub(super) fn within(self, outer: Self) -> Option<Self> {
        let (add, remove) = match (self.find_half(), outer.find_half()) {
            _ if outer == Self::Ignore || self == Self::Ignore => return Some(Self::Ignore),
            _ if outer == Self::Allergy || self == Self::Allergy => return Some(Self::Allergy),
            _ if outer == Self::Note || self == Self::Note => return Some(Self::Note),
            (Some(own), Some(other)) if own != other => return None,
            (Some(Part::Left), _) | (_, Some(Part::Left)) => (Self::Left, Self::RemoveLeft),
            (Some(Part::Right), _) | (_, Some(Part::Right)) => (Self::Right, Self::RemoveRight),
            (None | Some(Part::Whole), None | Some(Part::Whole)) => (Self::Add, Self::Remove),
        };
        Some(if self.removes() || outer.removes() { remove } else { add })
    }

    pub(super) fn removes(self) -> bool {
        matches!(self, Self::Remove | Self::RemoveLeft | Self::RemoveRight)
    }

    pub(super) fn find_half(self) -> Option<Part> {
        match self {
            Self::Left | Self::RemoveLeft => Some(Part::Left),
            Self::Right | Self::RemoveRight => Some(Part::Right),
            Self::Add | Self::Remove | Self::Note | Self::Ignore | Self::Allergy => None,
        }
    }
}

/// Returns true for a name such as "Special instructions".
pub(super) fn is_question(name: &str) -> bool {
    split_words(name).iter().any(|word| contains(ASKING, word))
}

/// Returns true if a modifier's own name, such as "No onions", asks for a removal.
pub(super) fn names_removal(name: &str) -> bool {
    split_words(name).iter().any(|word| contains(REMOVING, word))
}

/// A symbol such as a cross or a leading minus counts as an unknown word.
fn split_words(name: &str) -> Vec<String> {
    name.to_lowercase()
        .replace("add-on", "addon")
        .replace(" - ", " ")
        .split(|c: char| c.is_whitespace() || "():,.?!".contains(c))
        .filter(|word| !word.is_empty())
        .map(str::to_owned)
        .collect()
}

fn contains(list: &str, word: &str) -> bool {
    list.split(' ').any(|known| known == word)
}
