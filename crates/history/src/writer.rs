//! Appends facts to a history. Each call is a single write to the end of the file, so several processes can share one file. This is the
//! crate's only I/O; callers provide the timestamps.

use std::fs::{File, OpenOptions};
use std::io::{self, Write};
use std::path::Path;
use std::sync::{Mutex, PoisonError};

use super::Fact;

/// An open history file.
#[derive(Debug)]
pub struct Writer(Mutex<File>);

impl Writer {
    /// Opens a history file, or creates it if it does not exist.
    pub fn append_to(path: &Path) -> io::Result<Self> {
        Ok(Self(Mutex::new(OpenOptions::new().create(true).append(true).open(path)?)))
    }

    /// Appends facts. Panics if the file can't be written, because a history with gaps could hide a violation.
    pub fn write(&self, facts: &[Fact]) {
        let mut lines = Vec::new();
        for fact in facts {
            serde_json::to_writer(&mut lines, fact).expect("all keys in facts are strings");
            lines.push(b'\n');
        }
        let mut file = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        file.write_all(&lines).expect("the history file must be writable");
    }
}
