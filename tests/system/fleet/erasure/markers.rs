//! Gives each personal field a unique marker, and finds the markers in bytes and on disks.

use std::collections::BTreeSet;
use std::io::{Cursor, Read};
use std::path::Path;

use brigade_sealing::{RecoveryKey, is_sealed};
use sha2::{Digest, Sha256};

pub const FIELDS: [&str; 19] = [
    "name",
    "phone",
    "street",
    "note",
    "item note",
    "refused edit",
    "refused import",
    "backend's staff note",
    "kitchen's staff note",
    "header's reason",
    "refused request",
    "answer",
    "remake",
    "write-off",
    "hand-out",
    "undo",
    "kitchen's cancellation",
    "backend's cancellation",
    "latitude",
];

/// A guest, whose name begins the IDs of their orders.
#[derive(Clone, Copy)]
pub struct Guest(pub &'static str);

impl Guest {
    pub fn mark(self, field: &str) -> String {
        assert!(FIELDS.contains(&field), "{field}");
        let (first, count) = if ["phone", "latitude"].contains(&field) { (b'1', 9) } else { (b'g', 20) };
        Sha256::digest(format!("{} {field}", self.0))[..12]
            .iter()
            .map(|byte| char::from(first + byte % count))
            .collect()
    }

    /// Returns the fields whose markers occur.
    ///
    /// RocksDB compresses its tables with LZ4, which keeps the first occurrence of a text in each block as it is. Only the ends of a marker
    /// can merge with their neighbours, so they are not searched for.
    pub fn find_in(self, bytes: &[u8], keys: &[RecoveryKey]) -> BTreeSet<&'static str> {
        let text = String::from_utf8_lossy(&unpack(bytes, keys)).into_owned();
        FIELDS.into_iter().filter(|field| text.contains(&self.mark(field)[1..10])).collect()
    }

    /// Returns each file below `path` that has a marker, with the fields.
    pub fn find_on_disk(self, path: &Path, keys: &[RecoveryKey]) -> Vec<String> {
        if let Ok(entries) = std::fs::read_dir(path) {
            return entries.flatten().flat_map(|entry| self.find_on_disk(&entry.path(), keys)).collect();
        }
        // A running server may have deleted the file.
        let fields = self.find_in(&std::fs::read(path).unwrap_or_default(), keys);
        Vec::from_iter((!fields.is_empty()).then(|| format!("{}: {fields:?}", path.display())))
    }
}

/// Opens a sealed file or a workbook.
fn unpack(bytes: &[u8], keys: &[RecoveryKey]) -> Vec<u8> {
    let mut plain = Vec::new();
    if is_sealed(bytes).unwrap() {
        let mut opened = keys.iter().find_map(|key| key.unseal(bytes).ok()).expect("one of the keys fits");
        opened.read_to_end(&mut plain).unwrap();
    } else if bytes.starts_with(b"PK\x03\x04") {
        let mut archive = zip::ZipArchive::new(Cursor::new(bytes)).unwrap();
        for n in 0..archive.len() {
            archive.by_index(n).unwrap().read_to_end(&mut plain).unwrap();
        }
    } else {
        plain.extend(bytes);
    }
    plain
}
