//! Replays the logs of both rules versions, and compares the state hashes with those recorded at release time.

use std::fs::File;
use std::io::Read;
use std::path::{Path, PathBuf};

use brigade_host::secret::hex;
use brigade_kitchen::state::rows;
use brigade_kitchen::state::rows::{InMemory, decode};
use brigade_kitchen::{Entry, Kitchen, Rules};
use flate2::read::GzDecoder;
use sha2::{Digest, Sha256};

/// Number of entries between hashes.
const EVERY: u64 = 250;
/// Length of an unapplied part of a log. Real ones have a few entries.
const TAIL_ENTRIES: usize = 300;

/// Each frame has a four-byte little-endian length prefix.
fn split_frames(mut rest: &[u8]) -> Vec<Vec<u8>> {
    let mut frames = Vec::new();
    while let Some((length, behind)) = rest.split_first_chunk::<4>() {
        let (frame, behind) = behind.split_at(u32::from_le_bytes(*length) as usize);
        frames.push(frame.to_vec());
        rest = behind;
    }
    frames
}

pub fn read_frames(path: &Path) -> Vec<Vec<u8>> {
    let mut bytes = Vec::new();
    let file = File::open(path).expect("the file exists");
    GzDecoder::new(file).read_to_end(&mut bytes).expect("the file is complete");
    split_frames(&bytes)
}

/// Reads a frame in which keys and values alternate.
pub fn read_rows(frame: &[u8]) -> InMemory {
    split_frames(frame).as_chunks().0.iter().map(|[key, value]| (key.clone(), value.clone())).collect()
}

pub fn load_kitchen(frame: &[u8]) -> Kitchen {
    Kitchen::from_rows(read_rows(frame)).expect("the rows are valid")
}

/// Returns the path and the name of each file `PREFIX-NAME.gz` of a release.
pub fn list_files(release: &Path, prefix: &str) -> Vec<(PathBuf, String)> {
    let name = |path: &Path| Some(path.file_name()?.to_str()?.strip_prefix(prefix)?.strip_suffix(".gz")?.to_owned());
    let files = std::fs::read_dir(release).expect("the release exists").filter_map(|entry| Some(entry.ok()?.path()));
    files.filter_map(|path| Some((path.clone(), name(&path)?))).collect()
}

/// A recorded log, from the point at which this release can apply it.
pub struct Recording {
    pub kitchen: Kitchen,
    pub archive: InMemory,
    /// The remaining entries with their indices, which start at 1, because Raft itself uses entry 0 of a real log.
    pub entries: Vec<(u64, Entry)>,
    /// Hash of every row and event so far.
    effects: Sha256,
}

impl Recording {
    pub fn open(rules: Rules, name: &str) -> Self {
        let release = &super::releases()[rules.0 as usize - 1];
        let start = super::find_migrations(release).join(format!("start-{name}.gz"));
        let frames = if start.exists() { read_frames(&start) } else { vec![Vec::new(); 3] };
        let kitchen = load_kitchen(&frames[0]);
        let log = read_frames(&release.join(format!("log-{name}.gz")));
        let read = |(index, bytes): (u64, &Vec<u8>)| (index, decode(bytes).expect("the entry can be decoded"));
        let entries = (1..).zip(&log).skip(kitchen.index() as usize).map(read).collect();
        Self { kitchen, archive: read_rows(&frames[1]), entries, effects: Sha256::new_with_prefix(&frames[2]) }
    }

    /// Returns the SHA-256 hash of all rows in the state and the archive, including their keys.
    fn hash_state(&self) -> String {
        let mut hasher = Sha256::new();
        for (key, value) in self.kitchen.rows().iter().map(|(k, v)| (k, v)).chain(&self.archive) {
            for field in [key, value] {
                hasher.update((field.len() as u64).to_le_bytes());
                hasher.update(field);
            }
        }
        hex(&hasher.finalize())
    }

    /// Applies the entries, and hashes the state at intervals and after the last entry. Returns one `INDEX STATE EFFECTS` line per hash.
    /// EFFECTS also shows a difference that a later entry has overwritten.
    fn replay(&mut self) -> Vec<String> {
        let entries = std::mem::take(&mut self.entries);
        let last = entries.last().map(|(index, _)| *index);
        let mut lines = Vec::new();
        for (index, entry) in entries {
            let applied = self.kitchen.apply(index, &entry, &self.archive);
            rows::write(&mut self.archive, &applied.archive);
            self.effects.update(rows::encode(&applied.events));
            for row in [&self.kitchen.first_row()].into_iter().chain(&applied.rows).chain(&applied.archive) {
                self.effects.update(&row.key);
                self.effects.update(row.value.as_deref().unwrap_or_default());
            }
            if index.is_multiple_of(EVERY) || Some(index) == last {
                lines.push(format!("{index} {} {}", self.hash_state(), hex(&self.effects.clone().finalize())));
            }
        }
        lines
    }
}

#[test]
fn replaying_logs_of_both_rules_versions_yields_recorded_states() {
    for rules in [Rules::OLDEST, Rules::NEWEST] {
        let release = &super::releases()[rules.0 as usize - 1];
        for (log, name) in list_files(release, "log-") {
            let mut recording = Recording::open(rules, &name);
            assert!(recording.entries.len() > 500, "{} is too short", log.display());
            let now = recording.replay();
            let expected_file = release.join(format!("states-{name}.txt"));
            if std::env::var_os("NEW_RELEASE").is_some() && !expected_file.exists() {
                std::fs::write(&expected_file, now.join("\n") + "\n").expect("the golden file can be written");
            }
            let then = std::fs::read_to_string(&expected_file).expect("the file with the state hashes exists");
            for (now, then) in now.iter().zip(then.lines()) {
                assert_eq!(
                    now,
                    then,
                    "{}: `apply` treats one of the last {EVERY} entries differently than before. Make the change depend on the rules version (docs/develop/rules-versions.md)",
                    log.display()
                );
            }
            assert_eq!(now.len(), then.lines().count());
            let loaded = Kitchen::from_rows(recording.kitchen.rows()).expect("the rows are valid");
            assert!(loaded == recording.kitchen, "{}: the state does not reload from its rows", log.display());
        }
    }
}

/// Any entry of an old log could be in the part that its release has not applied.
#[test]
fn entries_of_every_old_rules_version_can_be_imported() {
    for release in &super::releases()[..Rules::OLDEST.0 as usize - 1] {
        for (path, name) in list_files(&super::find_migrations(release), "switch-") {
            let frames = read_frames(&path);
            // The last switch but one is in the middle of the log.
            let (mut kitchen, mut archive) =
                (load_kitchen(&frames[frames.len() - 8]), read_rows(&frames[frames.len() - 7]));
            let log = read_frames(&release.join(format!("log-{name}.gz")));
            let entries: Vec<Entry> =
                log.iter().map(|bytes| decode(bytes).expect("the entry can be decoded")).collect();
            for (index, entry) in (1..).zip(&entries).skip(kitchen.index() as usize).take(TAIL_ENTRIES) {
                let applied = kitchen.import(index, entry, &archive);
                rows::write(&mut archive, &applied.archive);
                assert_eq!(
                    brigade_kitchen::state::invariants::check(&kitchen),
                    Ok(()),
                    "{}, entry {index}",
                    path.display()
                );
            }
        }
    }
}
