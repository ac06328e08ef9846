//! The precautions of a recipe: its allergens and those of its toppings, its holding limit, and its temperatures.

use std::collections::BTreeSet;
use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

use crate::allergens::{AllergenDetails, Statement};
use crate::dish::TemperatureRange;
use crate::ids::{AllergenId, OptionId};
use crate::recipe::HOLDING_MS;
use crate::{Millis, Recipe};

/// A part of a recipe that protects a guest. It is written as the path of its field, such as `options/pesto/allergens/nuts`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub enum Precaution {
    /// `option` is None for the dish itself.
    Allergen {
        option: Option<OptionId>,
        allergen: AllergenId,
    },
    HoldingLimit,
    Temperature,
}

/// The value that a recipe has for one precaution.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Setting {
    /// `details` has only this allergen's entries.
    Allergen {
        is_listed: bool,
        is_free: bool,
        details: AllergenDetails,
    },
    HoldingLimit(Option<Millis>),
    Temperature(Option<TemperatureRange>),
}

impl Recipe {
    /// Returns the precautions that `new` lacks, or has in a weaker form. A topping that `new` does not offer needs none.
    pub fn list_loosened(&self, new: &Self) -> BTreeSet<Precaution> {
        let mut loosened = BTreeSet::new();
        for option in self.options.keys().map(Some).chain([None]) {
            let Some((old, new)) = self.find_statement(option).zip(new.find_statement(option)) else { continue };
            let name = |allergen| Precaution::Allergen { option: option.cloned(), allergen };
            loosened.extend(old.list_added(&new).into_iter().map(name));
        }
        let is_longer = new.holding_ms.unwrap_or(HOLDING_MS) > self.holding_ms.unwrap_or(HOLDING_MS);
        loosened.extend(is_longer.then_some(Precaution::HoldingLimit));
        let [old, new] = [self, new].map(|recipe| recipe.bake_temp_c.unwrap_or_default());
        loosened.extend((new.min < old.min || new.max > old.max).then_some(Precaution::Temperature));
        loosened
    }

    fn find_statement(&self, option: Option<&OptionId>) -> Option<Statement> {
        option.map_or_else(|| Some(self.state_allergens()), |id| self.state_option_allergens(id))
    }

    pub(super) fn read_precaution(&self, precaution: &Precaution) -> Setting {
        match precaution {
            Precaution::Allergen { option, allergen } => {
                let mut own = self.find_statement(option.as_ref()).unwrap_or_default();
                let is_free = own.list_free().contains(allergen);
                own.details.retain(|tag| tag == allergen);
                Setting::Allergen { is_listed: own.allergens.contains(allergen), is_free, details: own.details }
            }
            Precaution::HoldingLimit => Setting::HoldingLimit(self.holding_ms),
            Precaution::Temperature => Setting::Temperature(self.bake_temp_c),
        }
    }

    /// Makes one precaution at least as strict as it is in `old`. Whatever this recipe has added to it stays.
    pub(super) fn keep_precaution(&mut self, old: &Self, precaution: &Precaution) {
        let setting = match precaution {
            Precaution::Allergen { option, allergen } => {
                let mut both = self.find_statement(option.as_ref()).unwrap_or_default();
                both.merge(&old.find_statement(option.as_ref()).unwrap_or_default());
                both.details.retain(|tag| tag == allergen);
                Setting::Allergen { is_listed: true, is_free: false, details: both.details }
            }
            Precaution::HoldingLimit => Setting::HoldingLimit(old.holding_ms),
            Precaution::Temperature => {
                let [before, new] = [old, &*self].map(|recipe| recipe.bake_temp_c.unwrap_or_default());
                let both = TemperatureRange { min: before.min.max(new.min), max: before.max.min(new.max) };
                Setting::Temperature(if both.min < both.max && both != before { Some(both) } else { old.bake_temp_c })
            }
        };
        self.write_precaution(precaution, setting);
        // A list that lacks an allergen is outdated or incomplete, so it frees the dish of no other.
        if let Precaution::Allergen { option, .. } = precaution
            && let Some((own, old)) = self.find_statement(option.as_ref()).zip(old.find_statement(option.as_ref()))
        {
            let free = &own.list_free() & &old.list_free();
            self.write_statement(option.as_ref(), own, free);
        }
    }

    pub(super) fn write_precaution(&mut self, precaution: &Precaution, setting: Setting) {
        match (precaution, setting) {
            (Precaution::Allergen { option, allergen }, Setting::Allergen { is_listed, is_free, details }) => {
                let Some(mut own) = self.find_statement(option.as_ref()) else { return };
                let mut free = own.list_free();
                free.remove(allergen);
                free.extend(is_free.then(|| allergen.clone()));
                own.allergens.remove(allergen);
                own.allergens.extend(is_listed.then(|| allergen.clone()));
                own.details.retain(|tag| tag != allergen);
                own.details.contains.extend(details.contains);
                own.details.may_contain.extend(details.may_contain);
                self.write_statement(option.as_ref(), own, free);
            }
            (_, Setting::HoldingLimit(ms)) => self.holding_ms = ms,
            (_, Setting::Temperature(range)) => self.bake_temp_c = range,
            (Precaution::HoldingLimit | Precaution::Temperature, Setting::Allergen { .. }) => {}
        }
    }

    /// A list says that a dish is free of the law's other allergens, but an empty one says nothing. So `free_of` is written if the new
    /// list alone would say more or less than `free`.
    fn write_statement(&mut self, option: Option<&OptionId>, own: Statement, free: crate::dish::Allergens) {
        let Some(id) = option else {
            (self.allergens, self.allergen_details) = (own.allergens, own.details);
            if self.free_of.is_some() || self.state_allergens().list_free() != free {
                self.free_of = Some(free);
            }
            return;
        };
        self.options.entry(id.clone()).and_modify(|option| option.allergens = own.allergens);
        self.option_allergen_details.insert(id.clone(), own.details);
        self.option_allergen_details.retain(|_, details| !details.is_empty());
        if self.option_free_of.contains_key(id)
            || self.find_statement(option).is_some_and(|own| own.list_free() != free)
        {
            self.option_free_of.insert(id.clone(), free);
        }
    }
}

impl fmt::Display for Precaution {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Allergen { option: None, allergen } => write!(f, "allergens/{allergen}"),
            Self::Allergen { option: Some(option), allergen } => write!(f, "options/{option}/allergens/{allergen}"),
            Self::HoldingLimit => f.write_str("holding_ms"),
            Self::Temperature => f.write_str("bake_temp_c"),
        }
    }
}

impl FromStr for Precaution {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let parse = || {
            Some(match Vec::from_iter(text.split('/'))[..] {
                ["holding_ms"] => Self::HoldingLimit,
                ["bake_temp_c"] => Self::Temperature,
                ["allergens", tag] => Self::Allergen { option: None, allergen: tag.parse().ok()? },
                ["options", id, "allergens", tag] => {
                    Self::Allergen { option: Some(id.parse().ok()?), allergen: tag.parse().ok()? }
                }
                _ => return None,
            })
        };
        parse().ok_or_else(|| {
            format!("unknown precaution \"{text:.100}\": use allergens/TAG, options/ID/allergens/TAG, holding_ms or bake_temp_c")
        })
    }
}

impl TryFrom<String> for Precaution {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        text.parse()
    }
}

impl From<Precaution> for String {
    fn from(precaution: Precaution) -> Self {
        precaution.to_string()
    }
}
