//! The two ways in which a robot shows that it is out of the way: the action `home`, and the measurement `ArmClear`.
//!
//! Device programs match `Action` exhaustively, so `home` is an `Act::Other`. Only a device that lists it in its facts ever receives it.

use brigade_types::Millis;
use brigade_types::homing::HOME;

use crate::{Act, ActionFacts, CancelClass, Facts, State, TaskState};

/// The key in `telem` that is true while a robot is outside every oven, shelf and station, and false while it is inside one.
pub const ARM_CLEAR: &str = "ArmClear";

impl Act {
    /// Returns the action with which a robot leaves the place where it has stopped.
    pub fn home() -> Self {
        Self::Other(HOME.parse().expect("the constant is a valid ID"))
    }

    pub fn is_home(&self) -> bool {
        self.as_str() == HOME
    }
}

impl Facts {
    /// Declares the action `home`, with its typical duration and its time limit.
    #[must_use]
    pub fn with_home(mut self, typ_ms: Millis, max_ms: Millis) -> Self {
        self.actions.retain(|action| !action.name.is_home());
        self.actions.push(ActionFacts { name: Act::home(), idem: true, cancel: CancelClass::Always, typ_ms, max_ms });
        self
    }

    /// Like `action`, but also finds a robot's `home`.
    pub fn find_act(&self, act: &Act) -> Option<&ActionFacts> {
        let is_defined = act.known().is_some() || (act.is_home() && self.kind.is_robot());
        self.actions.iter().find(|action| is_defined && action.name == *act)
    }
}

impl State {
    /// Returns true if a robot says that it is out of the way, and has no task that could change that.
    pub fn is_clear(&self) -> bool {
        let reading = self.telem.as_ref().and_then(|telem| telem.get(ARM_CLEAR));
        reading.is_some_and(|value| *value == true) && self.tasks.iter().all(|task| task.st.is_over())
    }

    /// Returns true if a robot says that it is inside a place, and has begun no task that could explain that.
    pub fn is_in_the_way(&self) -> bool {
        let reading = self.telem.as_ref().and_then(|telem| telem.get(ARM_CLEAR));
        let is_at_work = self.tasks.iter().any(|task| matches!(task.st, TaskState::Running | TaskState::Paused));
        reading.is_some_and(|value| *value == false) && !is_at_work
    }
}
