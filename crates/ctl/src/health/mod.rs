//! The commands that show whether a kitchen is well.

pub mod alarm;
pub mod status;
pub mod top;
