//! Notices a server whose name its own CA does not permit, for `doctor` and `join`. Brigade's programs ignore that, but others don't.

use std::path::Path;

use brigade_host::input::read_text;
use brigade_net::tls::constraints::is_outside_constraints;
use brigade_net::tls::{CA, NODE};

use super::Finding;

pub(crate) fn warn_of_constraints(keys: &Path) {
    if let Some(Finding { text, fix, .. }) = check_constraints(keys) {
        eprintln!("\nWarning: {text}.\nFix: {fix}.\n");
    }
}

pub(super) fn check_constraints(keys: &Path) -> Option<Finding> {
    is_outside_constraints(&read_text(keys.join(NODE)).ok()?, &read_text(keys.join(CA)).ok()?).then(|| {
        let text = "the CA does not permit this machine's name, so browsers and Prometheus refuse it";
        Finding::warning(
            "certificates",
            text,
            "in a kitchen, `brigade rotate-keys` makes a CA for all its nodes. See docs/operate/tls.md",
        )
    })
}
