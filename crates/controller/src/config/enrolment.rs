//! The settings of a node that `brigade init` or `brigade join` has set up.

use std::path::PathBuf;

use serde::{Deserialize, Serialize};

/// The `[enrolment]` section.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Options {
    /// Directory with the node's keys (see `enrolment::keys`).
    pub dir: PathBuf,
}
