//! Says what a task is for. The released `TaskId` can name only a pizza and a job, so going home is stored under a reserved ID. Read a
//! task through `Purpose` wherever it could be that one.

use crate::{Job, TaskId};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Purpose {
    /// A step in making a pizza. Its job is never `Job::Discard`.
    Step(Job),
    /// Throws away a pizza, which may already have left the state.
    Discard,
    /// Takes a stopped robot out of the way. It concerns no pizza.
    Home,
}

impl Purpose {
    pub(crate) fn of(task: TaskId) -> Self {
        match task.job {
            _ if task.is_home() => Self::Home,
            Job::Discard => Self::Discard,
            job => Self::Step(job),
        }
    }

    /// Returns true if the task makes sense only while its pizza is in the state.
    pub(crate) fn needs_pizza(self) -> bool {
        match self {
            Self::Step(_) => true,
            Self::Discard | Self::Home => false,
        }
    }

    /// Returns true if the task takes a pizza out of an oven's slot that it touches.
    pub(crate) fn empties_slot(self) -> bool {
        match self {
            Self::Step(job) => job == Job::Unload,
            Self::Discard => true,
            Self::Home => false,
        }
    }
}
