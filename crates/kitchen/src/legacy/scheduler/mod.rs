//! The scheduler of rules versions 1 to 5. It chooses one load or preparation at a time, by a weighted cost. `schedule::outlook` has
//! replaced it.
//!
//! Files:
//! - `line`: when slots and robots become free
//! - `plan`: how a pizza would be loaded, baked and unloaded
//! - `choose`: which pizza has the lowest cost
//! - `spare`: whether the loss of a robot can be tolerated
//! - `load`, `prep`, `shelve`: the decisions
//! - `forecast`: quotes for new orders
//! - `explain`: the reasons for waiting. Later versions use them too, for a pizza that is not in the stored plan.

mod choose;
mod explain;
mod forecast;
mod line;
mod load;
mod plan;
mod prep;
mod shelve;
mod spare;

// Entry points for other folders.
pub(crate) use explain::{explain_next_load, explain_next_prep};
pub(crate) use forecast::quote;
pub(crate) use load::reserve_slots;
pub(crate) use prep::begin_preps;
pub(crate) use shelve::shelving_prevents_burn;
