//! The allergens that dishes declare, those that guests avoid, and the conflicts between them. Kitchen and backend share these rules.
//!
//! No function here says that a dish is safe, because robots and ovens are shared.

mod allergy;
mod coverage;
mod exemptions;
mod statement;
pub mod vocabulary;
pub mod words;

pub use allergy::{AVOIDED_MAX, Acceptance, Allergy, Cause, Conflict, describe_conflicts};
pub use coverage::Law;
pub use exemptions::Exemptions;
pub use statement::{ASK_STAFF, AllergenDetails, Kinds, Statement};
