//! The task that sends a robot home. It concerns no pizza, and `Job` can't gain a variant, so the task has a reserved ID.

use crate::{Job, PizzaId, TaskId};

/// The name of the action, and the text form of `TaskId::HOME`.
pub const HOME: &str = "home";

impl TaskId {
    /// The task of leaving the place in which a robot has stopped. No order has the number 0. The job has no meaning, so
    /// ask `is_home` before you read it.
    pub const HOME: Self = Self { pizza: PizzaId { order: 0, item: 0, generation: 0 }, job: Job::Discard };

    pub fn is_home(self) -> bool {
        self == Self::HOME
    }
}
