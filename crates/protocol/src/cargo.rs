//! The field `cargo`, in which a transfer says what it carries.
//!
//! Released robot programs build the name of a motion from all of `params`, so a recipe there would make them look for another motion.
//! In Rust, `TaskStart` can't gain a field, and the values are in `Params`.

use serde::{Deserialize, Serialize};

use brigade_types::dish::FreeParams;
use brigade_types::ids::OptionId;

use crate::{Act, Action, Id, Params};

#[derive(Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Cargo {
    #[serde(skip_serializing_if = "Option::is_none")]
    recipe: Option<Id>,
    #[serde(skip_serializing_if = "Option::is_none")]
    size: Option<OptionId>,
    #[serde(skip_serializing_if = "FreeParams::is_empty")]
    params: FreeParams,
}

impl Act {
    /// Returns true if the action moves a pizza of an order from one place to another.
    pub fn has_cargo(&self) -> bool {
        matches!(self.known(), Some(Action::Load | Action::Unload | Action::Shelve))
    }
}

impl Cargo {
    /// Takes the cargo out of a task's parameters.
    pub(crate) fn extract(act: &Act, params: &mut Params) -> Option<Self> {
        let take = || Self {
            recipe: params.recipe.take(),
            size: params.size.take(),
            params: std::mem::take(&mut params.recipe_params),
        };
        act.has_cargo().then(take).filter(|cargo| *cargo != Self::default())
    }

    pub(crate) fn insert(cargo: Option<Self>, params: Params) -> Params {
        let Some(cargo) = cargo else { return params };
        Params { recipe: cargo.recipe, size: cargo.size, recipe_params: cargo.params, ..params }
    }
}
