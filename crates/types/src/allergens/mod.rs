//! The allergens that dishes declare, those that guests avoid, and the conflicts between them. Kitchen and backend share these rules.
//!
//! No function here says that a dish is safe, because robots and ovens are shared.

mod allergy;
mod statement;
pub mod vocabulary;

pub use allergy::{AVOIDED_MAX, Acceptance, Allergy, Cause, Conflict, describe_conflicts, read_avoided};
pub use statement::{ASK_STAFF, AllergenDetails, Kinds, Statement};
