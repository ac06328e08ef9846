//! Records the first values that this node's file has given to the kitchen. `comparison` does not report those as differences, even after
//! `ctl config set` has replaced them.
//!
//! Only files from `init` or `join` get this exemption, because a restore writes them anew. A restore would reuse the outdated values in a
//! handwritten file.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use tracing::warn;

use brigade_host::files;
use brigade_host::secret::digest;
use brigade_kitchen::enrolment::NodeSettings;

const FILE: &str = "given-settings.json";

pub(super) struct Given {
    path: PathBuf,
    /// The hash of each value, because one of them is a token.
    digests: BTreeMap<String, String>,
}

impl Given {
    /// If the record is missing or damaged, the headline reports replaced values as differences.
    pub(super) fn load(data_dir: &Path) -> Self {
        let path = data_dir.join(FILE);
        let digests = serde_json::from_slice(&std::fs::read(&path).unwrap_or_default()).unwrap_or_default();
        Self { path, digests }
    }

    /// Records the values in `own` that the kitchen has stored.
    pub(super) fn note(&mut self, own: &NodeSettings, stored: &NodeSettings) {
        let before = self.digests.clone();
        let taken = own.iter().filter(|(key, value)| stored.get(*key) == Some(value));
        self.digests.extend(taken.map(|(key, value)| (key.clone(), digest(value))));
        if self.digests != before
            && let Err(error) = files::replace(&self.path, serde_json::json!(self.digests).to_string(), files::PRIVATE)
        {
            warn!(%error, "Could not store which settings this node has given to the kitchen: {error}");
        }
    }

    /// Returns the keys that still have the value which the kitchen has taken.
    pub(super) fn list_keys(&self, own: &NodeSettings) -> BTreeSet<String> {
        let given = own.iter().filter(|(key, value)| self.digests.get(*key) == Some(&digest(value)));
        given.map(|(key, _)| key.clone()).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn value_counts_as_given_across_restarts_until_the_file_is_edited() {
        let dir = tempfile::tempdir().unwrap();
        let days = |count: &str| NodeSettings::from([("guests_keep_days".to_owned(), count.to_owned())]);
        Given::load(dir.path()).note(&days("90"), &days("90"));
        let mut given = Given::load(dir.path());
        let counts = ["90", "7"].map(|own| {
            given.note(&days(own), &days("30"));
            given.list_keys(&days(own)).len()
        });
        assert_eq!(counts, [1, 0]);
    }
}
