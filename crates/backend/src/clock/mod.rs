//! The backend's time, and the checks that notice a wrong clock.

pub(crate) mod chain;
pub(crate) mod clock_watch;
pub(crate) mod doubt;
