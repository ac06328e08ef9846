//! Parameters of actions. All actions share one set of optional fields, and each action requires some of them.

use serde::{Deserialize, Serialize};

use super::id::Id;
use brigade_types::dish::FreeParams;
use brigade_types::ids::OptionId;
use brigade_types::item::Choice;
use brigade_types::{Action, DeviceId, Lane, Millis};

/// Parameters of an action. Unused parameters are omitted.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Params {
    /// Duration in milliseconds. It is exact for `bake`, and an estimate for all other actions.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ms: Option<Millis>,
    /// Recipe to follow (`prep`, `finish`), to check (`inspect`), or of the pizza that is carried (`load`, `unload`, `shelve`).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub recipe: Option<Id>,
    /// Oven to load, unload or clear (`load`, `unload`, `discard`).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub oven: Option<DeviceId>,
    /// Oven slot (`load`, `unload`, `discard`), or shelf position (`shelve`).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub slot: Option<Lane>,
    /// How long the pizza may stay in the slot after the bake, in milliseconds (`bake`).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub window_ms: Option<Millis>,
    /// Travel time that the controller assumes for a conveyor oven, in milliseconds (`bake`).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub travel_ms: Option<Millis>,
    /// Name of the oven program (`bake`).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub program: Option<Id>,
    /// Device that holds the pizza (`inspect`).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub station: Option<DeviceId>,
    /// Lane of `station` that holds the pizza (`inspect`).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lane: Option<Lane>,
    /// Stage to inspect: `prep`, `bake` or `finish`. Used by the `inspect` action.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stage: Option<Id>,
    /// Shelf to use (`shelve`).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub shelf: Option<Id>,
    /// Size that the guest ordered. This parameter and those below apply to `prep`, `bake`, `finish` and `inspect`. Transfers
    /// get `size` and `recipe_params`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub size: Option<OptionId>,
    /// Options that the guest ordered.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub options: Vec<Choice>,
    /// The guest's note for this pizza. Treat it as untrusted input.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub note: Option<String>,
    /// The guest's note for the whole order. Treat it as untrusted input.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub order_note: Option<String>,
    /// The recipe's `params`, unchanged.
    #[serde(skip_serializing_if = "FreeParams::is_empty")]
    pub recipe_params: FreeParams,
}

impl Params {
    /// Returns the name of the first required parameter that is missing for this action.
    pub fn missing(&self, action: Action) -> Option<&'static str> {
        let oven_slot = [("oven", self.oven.is_some()), ("slot", self.slot.is_some())];
        let needed: &[(&'static str, bool)] = match action {
            Action::Prep | Action::Finish | Action::Shelve => &[],
            Action::Load | Action::Unload => &oven_slot,
            Action::Bake => &[("ms", self.ms.is_some()), ("window_ms", self.window_ms.is_some())],
            Action::Discard => &[("slot", self.oven.is_none() || self.slot.is_some())],
            Action::Inspect => &[("station", self.station.is_some()), ("stage", self.stage.is_some())],
        };
        needed.iter().find(|(_, is_there)| !is_there).map(|(name, _)| *name)
    }
}
