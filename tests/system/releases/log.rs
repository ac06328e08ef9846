//! Replays each release's logs, and compares the state hashes with those recorded at release time.

use std::fs::File;
use std::io::Read;
use std::path::{Path, PathBuf};

use brigade::kitchen::rows::{self, InMemory, decode};
use brigade::kitchen::{Entry, Kitchen};
use brigade_net::secret::hex;
use flate2::read::GzDecoder;
use sha2::{Digest, Sha256};

/// Returns the entries in a log file. Each entry has a four-byte little-endian length prefix.
pub fn entries(path: &Path) -> Vec<Vec<u8>> {
    let mut bytes = Vec::new();
    let file = File::open(path).expect("the log exists");
    GzDecoder::new(file).read_to_end(&mut bytes).expect("the log is complete");
    let mut rest = bytes.as_slice();
    let mut entries = Vec::new();
    while let Some((length, behind)) = rest.split_first_chunk::<4>() {
        let (entry, behind) = behind.split_at(u32::from_le_bytes(*length) as usize);
        entries.push(entry.to_vec());
        rest = behind;
    }
    entries
}

/// Returns the path of each log of a release, together with the path of its expected state hashes.
fn logs(release: &Path) -> Vec<(PathBuf, PathBuf)> {
    let named = |path: &Path| Some(path.file_name()?.to_str()?.strip_prefix("log-")?.strip_suffix(".gz")?.to_owned());
    let files = std::fs::read_dir(release).expect("the release exists").filter_map(|entry| Some(entry.ok()?.path()));
    files.filter_map(|path| Some((path.clone(), release.join(format!("states-{}.txt", named(&path)?))))).collect()
}

/// Returns the SHA-256 hash of all rows in the state and the archive, including their keys.
fn hash(kitchen: &Kitchen, archive: &InMemory) -> String {
    let mut hasher = Sha256::new();
    for (key, value) in kitchen.rows().iter().map(|(k, v)| (k, v)).chain(archive) {
        for field in [key, value] {
            hasher.update((field.len() as u64).to_le_bytes());
            hasher.update(field);
        }
    }
    hex(&hasher.finalize())
}

/// Applies the entries, and hashes the state at intervals of `every` entries and after the last entry. Returns one `INDEX STATE EFFECTS`
/// line per hash. EFFECTS covers every row and event so far, so it also shows a difference that a later entry has overwritten.
fn states(entries: &[Vec<u8>], every: usize) -> Vec<String> {
    let (mut kitchen, mut archive, mut lines) = (Kitchen::default(), InMemory::default(), Vec::new());
    let mut effects = Sha256::new();
    for (n, bytes) in entries.iter().enumerate() {
        let entry: Entry = decode(bytes).unwrap_or_else(|why| panic!("entry {n} can't be read: {why}"));
        // Start at index 1, because Raft itself uses entry 0 of a real log.
        let applied = kitchen.apply(n as u64 + 1, &entry, &archive);
        rows::write(&mut archive, &applied.archive);
        effects.update(rows::encode(&applied.events));
        for row in [&kitchen.first_row()].into_iter().chain(&applied.rows).chain(&applied.archive) {
            effects.update(&row.key);
            effects.update(row.value.as_deref().unwrap_or_default());
        }
        if (n + 1) % every == 0 || n + 1 == entries.len() {
            lines.push(format!("{} {} {}", n + 1, hash(&kitchen, &archive), hex(&effects.clone().finalize())));
        }
    }
    lines
}

/// Number of entries between hashes.
const EVERY: usize = 250;

#[test]
fn replaying_logs_of_every_release_yields_recorded_states() {
    for (log, expected_file) in super::releases().iter().flat_map(|release| logs(release)) {
        let entries = entries(&log);
        assert!(entries.len() > 500, "{} is too short", log.display());
        let now = states(&entries, EVERY);
        if std::env::var_os("NEW_RELEASE").is_some() && !expected_file.exists() {
            std::fs::write(&expected_file, now.join("\n") + "\n").expect("the golden file can be written");
        }
        let then = std::fs::read_to_string(&expected_file).expect("the file with the state hashes exists");
        for (now, then) in now.iter().zip(then.lines()) {
            // The oldest recordings have no hash of the effects.
            let has_effects = then.split(' ').count() > 2;
            let now = if has_effects { now } else { now.rsplit_once(' ').expect("the line has three words").0 };
            assert_eq!(
                now,
                then,
                "{}: `apply` treats one of the last {EVERY} entries differently than before. Make the change depend on the rules version (docs/develop/rules-versions.md)",
                log.display()
            );
        }
        assert_eq!(now.len(), then.lines().count());
    }
}

#[test]
fn state_from_every_release_reloads_from_rows() {
    for (log, _) in super::releases().iter().flat_map(|release| logs(release)) {
        let (mut kitchen, mut archive) = (Kitchen::default(), InMemory::default());
        for (n, bytes) in entries(&log).iter().enumerate() {
            let entry: Entry = decode(bytes).expect("the entry can be decoded");
            let applied = kitchen.apply(n as u64 + 1, &entry, &archive);
            rows::write(&mut archive, &applied.archive);
        }
        let loaded = Kitchen::from_rows(kitchen.rows()).expect("the rows are valid");
        assert!(loaded == kitchen, "{}", log.display());
    }
}
