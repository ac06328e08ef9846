//! Compares the migration of old rows with the results of release 0.6.0, which still had the rules of every earlier release.

use std::collections::BTreeSet;

use brigade_kitchen::Rules;
use brigade_kitchen::state::invariants;
use brigade_kitchen::state::rows;
use brigade_kitchen::state::rows::InMemory;

use super::log::{list_files, load_kitchen, read_frames, read_rows};

/// Returns the keys whose rows differ.
fn list_differences(actual: &InMemory, expected: &InMemory) -> BTreeSet<String> {
    let keys = actual.keys().chain(expected.keys());
    keys.filter(|key| actual.get(*key) != expected.get(*key)).map(|key| key.escape_ascii().to_string()).collect()
}

#[test]
fn rows_of_every_old_rules_version_are_migrated_as_recorded() {
    for release in &super::releases()[..Rules::OLDEST.0 as usize - 1] {
        let files = list_files(&super::find_migrations(release), "switch-");
        assert_eq!(files.len(), list_files(release, "log-").len(), "{} lacks a switch", release.display());
        for (path, _) in files {
            let frames = read_frames(&path);
            let (switches, []) = frames.as_chunks::<4>() else { panic!("{} is incomplete", path.display()) };
            assert!(switches.len() >= 2, "{} is too short", path.display());
            for [state, archive, expected_state, expected_archive] in switches {
                let (mut kitchen, mut archive) = (load_kitchen(state), read_rows(archive));
                assert!(kitchen.is_outdated());
                let index = kitchen.index() + 1;
                let applied = kitchen.migrate(index, &archive);
                rows::write(&mut archive, &applied.archive);
                let differences = [
                    list_differences(&InMemory::from_iter(kitchen.rows()), &read_rows(expected_state)),
                    list_differences(&archive, &read_rows(expected_archive)),
                ];
                assert_eq!(differences, <[BTreeSet<_>; 2]>::default(), "{}, entry {index}", path.display());
                assert_eq!(invariants::check(&kitchen), Ok(()), "{}, entry {index}", path.display());
            }
        }
    }
}
