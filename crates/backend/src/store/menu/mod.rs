//! The tables for head office's recipes and settings, and for the kitchens' menus.

pub(crate) mod configurations;
pub(crate) mod kitchen_menus;
pub(crate) mod rollouts;
