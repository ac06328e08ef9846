//! The snapshot file format: a magic number, checksummed frames, and an end frame that holds the frame count.
//!
//! Each frame consists of its kind (1 byte), its length, a CRC-32 of the kind and payload, and the payload. The length and CRC are 4 bytes
//! each, little endian. The first frame is a header that describes the snapshot. It is followed by the state rows and then the archive
//! rows, each in key order. At most one frame is held in memory. Snapshots are built, verified, sent and installed in this format.

use std::fs::File;
use std::io::{self, BufReader, BufWriter, ErrorKind, Read, Seek, SeekFrom, Write};

use serde::{Deserialize, Serialize};

use brigade_kitchen::Rules;

use crate::codec;
use crate::types::SnapshotMeta;

const MAGIC: &[u8; 8] = b"BRIGSNP1";
/// Approximate size of each frame that holds rows, in bytes.
const FRAME_BYTES: usize = 256 * 1024;
/// Maximum length of a frame, in bytes. Longer frames are rejected before they are read.
const FRAME_BYTES_MAX: u32 = 64 << 20;

/// Size of a frame's kind, length and checksum, in bytes.
const HEAD_BYTES: u64 = 9;

const HEADER: u8 = b'H';
const ROWS: [u8; 2] = *b"SA";
const END: u8 = b'E';

/// Damage found in a snapshot file.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Damage {
    #[error("a checksum does not match the data")]
    Checksum,
    #[error("the file is truncated")]
    Truncated,
    #[error("this is not a snapshot created by this program: {0}")]
    Foreign(&'static str),
}

impl From<Damage> for io::Error {
    fn from(damage: Damage) -> Self {
        codec::invalid(format!("damaged snapshot: {damage}"))
    }
}

/// The part of a snapshot that a row belongs to: the kitchen's state or the archive.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Part {
    State,
    Archive,
}

#[derive(Serialize, Deserialize)]
struct Header {
    cluster: String,
    meta: SnapshotMeta,
    /// The kitchen's rules version at the time the snapshot was created. A program must not read the rows unless it supports this version.
    #[serde(default)]
    rules: Rules,
}

#[derive(Serialize, Deserialize, PartialEq)]
struct End {
    frames: u64,
}

pub(crate) struct SnapshotWriter<W: Write> {
    file: BufWriter<W>,
    frames: u64,
    part: Part,
    pending: Vec<u8>,
}

impl<W: Write> SnapshotWriter<W> {
    pub(crate) fn new(file: W, cluster: &str, meta: &SnapshotMeta, rules: Rules) -> io::Result<Self> {
        let mut file = BufWriter::new(file);
        file.write_all(MAGIC)?;
        let mut writer = Self { file, frames: 0, part: Part::State, pending: vec![] };
        let header = Header { cluster: cluster.to_owned(), meta: meta.clone(), rules };
        writer.frame(HEADER, &codec::encode(&header))?;
        Ok(writer)
    }

    /// Adds a row. The caller must add the state rows first and then the archive rows, each in key order.
    pub(crate) fn row(&mut self, part: Part, key: &[u8], value: &[u8]) -> io::Result<()> {
        if part != self.part || self.pending.len() >= FRAME_BYTES {
            self.flush_rows()?;
            self.part = part;
        }
        for field in [key, value] {
            self.pending.extend((field.len() as u32).to_le_bytes());
            self.pending.extend(field);
        }
        Ok(())
    }

    /// Writes the end frame. Does not sync.
    pub(crate) fn finish(mut self) -> io::Result<W> {
        self.flush_rows()?;
        let end = End { frames: self.frames };
        self.frame(END, &codec::encode(&end))?;
        self.file.into_inner().map_err(io::IntoInnerError::into_error)
    }

    fn flush_rows(&mut self) -> io::Result<()> {
        let rows = std::mem::take(&mut self.pending);
        if rows.is_empty() { Ok(()) } else { self.frame(ROWS[self.part as usize], &rows) }
    }

    fn frame(&mut self, kind: u8, payload: &[u8]) -> io::Result<()> {
        self.file.write_all(&[kind])?;
        self.file.write_all(&(payload.len() as u32).to_le_bytes())?;
        self.file.write_all(&checksum(kind, payload).to_le_bytes())?;
        self.file.write_all(payload)?;
        self.frames += 1;
        Ok(())
    }
}

/// A reader that checks each frame of a snapshot.
pub(crate) struct SnapshotReader {
    file: BufReader<File>,
    frames: u64,
    /// The snapshot's last log ID, and the membership as of that entry.
    pub meta: SnapshotMeta,
    /// The cluster in which the snapshot was created.
    pub cluster: String,
    /// The kitchen's rules version when the snapshot was created.
    pub rules: Rules,
}

impl SnapshotReader {
    pub(crate) fn open(file: File) -> io::Result<Self> {
        let mut file = BufReader::with_capacity(FRAME_BYTES, file);
        let mut magic = [0; 8];
        read(&mut file, &mut magic)?;
        if &magic != MAGIC {
            return Err(Damage::Foreign("wrong first bytes").into());
        }
        let (kind, payload) = frame(&mut file)?;
        if kind != HEADER {
            return Err(Damage::Foreign("no header").into());
        }
        let Header { cluster, meta, rules } = codec::decode(&payload)?;
        Ok(Self { file, frames: 1, meta, cluster, rules })
    }

    /// Returns the rows of the next frame, or None after a valid end frame.
    pub(crate) fn next(&mut self) -> io::Result<Option<(Part, Rows)>> {
        let (kind, payload) = frame(&mut self.file)?;
        let part = match kind {
            END => return self.at_end(&payload),
            b'S' => Part::State,
            b'A' => Part::Archive,
            _ => return Err(Damage::Foreign("unknown frame").into()),
        };
        self.frames += 1;
        Ok(Some((part, Rows { bytes: payload, at: 0 })))
    }

    /// Reads the whole file, and verifies every checksum.
    pub(crate) fn verify(mut self) -> io::Result<SnapshotMeta> {
        while self.next()?.is_some() {}
        Ok(self.meta)
    }

    fn at_end(&mut self, payload: &[u8]) -> io::Result<Option<(Part, Rows)>> {
        if codec::decode::<End>(payload)? != (End { frames: self.frames }) {
            return Err(Damage::Truncated.into());
        }
        match self.file.read(&mut [0])? {
            0 => Ok(None),
            _ => Err(Damage::Foreign("unexpected trailing data").into()),
        }
    }
}

/// Checks that the file ends with a valid end frame, and is therefore complete. Does not read the rest of the file.
pub(crate) fn check_end(file: &mut (impl Read + Seek)) -> io::Result<()> {
    let length = file.seek(SeekFrom::End(0))?;
    let shortest = HEAD_BYTES + codec::encode(&End { frames: 0 }).len() as u64;
    let longest = HEAD_BYTES + codec::encode(&End { frames: u64::MAX }).len() as u64;
    for size in shortest..=longest.min(length) {
        file.seek(SeekFrom::Start(length - size))?;
        if frame(file).is_ok_and(|(kind, payload)| kind == END && payload.len() as u64 + HEAD_BYTES == size) {
            return Ok(());
        }
    }
    Err(Damage::Truncated.into())
}

/// The rows of one frame.
pub(crate) struct Rows {
    bytes: Vec<u8>,
    at: usize,
}

impl Rows {
    fn field(&mut self) -> Option<Vec<u8>> {
        let length: [u8; 4] = self.bytes.get(self.at..self.at + 4)?.try_into().ok()?;
        let from = self.at + 4;
        let field = self.bytes.get(from..from + u32::from_le_bytes(length) as usize)?.to_vec();
        self.at = from + field.len();
        Some(field)
    }
}

impl Iterator for Rows {
    type Item = io::Result<(Vec<u8>, Vec<u8>)>;

    fn next(&mut self) -> Option<Self::Item> {
        if self.at == self.bytes.len() {
            return None;
        }
        let row = self.field().and_then(|key| Some((key, self.field()?)));
        if row.is_none() {
            self.at = self.bytes.len();
        }
        Some(row.ok_or_else(|| Damage::Foreign("truncated rows").into()))
    }
}

fn frame(file: &mut impl Read) -> io::Result<(u8, Vec<u8>)> {
    let mut head = [0; 9];
    read(file, &mut head)?;
    let [kind, l0, l1, l2, l3, c0, c1, c2, c3] = head;
    let length = u32::from_le_bytes([l0, l1, l2, l3]);
    if length > FRAME_BYTES_MAX {
        return Err(Damage::Checksum.into());
    }
    // Don't trust the length field: allocate memory only for the bytes that the file actually contains.
    let mut payload = Vec::new();
    file.take(length.into()).read_to_end(&mut payload)?;
    if payload.len() < length as usize {
        return Err(Damage::Truncated.into());
    }
    if checksum(kind, &payload) != u32::from_le_bytes([c0, c1, c2, c3]) {
        return Err(Damage::Checksum.into());
    }
    Ok((kind, payload))
}

fn read(file: &mut impl Read, into: &mut [u8]) -> io::Result<()> {
    file.read_exact(into).map_err(|error| match error.kind() {
        ErrorKind::UnexpectedEof => Damage::Truncated.into(),
        _ => error,
    })
}

pub(crate) fn checksum(kind: u8, payload: &[u8]) -> u32 {
    let mut crc = crc32fast::Hasher::new();
    crc.update(&[kind]);
    crc.update(payload);
    crc.finalize()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn written() -> Vec<u8> {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("s");
        let mut writer =
            SnapshotWriter::new(File::create(&path).unwrap(), "c", &SnapshotMeta::default(), Rules::OLDEST).unwrap();
        for n in 0..2_000u32 {
            writer.row(Part::State, &n.to_be_bytes(), &[7; 300]).unwrap();
        }
        writer.row(Part::Archive, b"k", b"v").unwrap();
        writer.finish().unwrap();
        std::fs::read(path).unwrap()
    }

    fn open(bytes: &[u8]) -> io::Result<SnapshotReader> {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("s");
        std::fs::write(&path, bytes).unwrap();
        SnapshotReader::open(File::open(path).unwrap())
    }

    #[test]
    fn reader_returns_rows_in_written_order() {
        let mut reader = open(&written()).unwrap();
        let mut rows = vec![];
        while let Some((part, frame)) = reader.next().unwrap() {
            rows.extend(frame.map(|row| (part, row.unwrap())));
        }
        assert_eq!(rows.len(), 2_001);
        assert_eq!(rows[1_999], (Part::State, (1_999u32.to_be_bytes().to_vec(), vec![7; 300])));
        assert_eq!(rows[2_000], (Part::Archive, (b"k".to_vec(), b"v".to_vec())));
    }

    #[test]
    fn flipped_or_missing_byte_is_detected() {
        let good = written();
        open(&good).unwrap().verify().unwrap();
        for at in (0..good.len()).step_by(997).chain([good.len() - 1]) {
            let mut bad = good.clone();
            bad[at] ^= 1;
            assert!(open(&bad).and_then(SnapshotReader::verify).is_err(), "flipped byte {at}");
            assert!(open(&good[..at]).and_then(SnapshotReader::verify).is_err(), "cut at {at}");
        }
        let ends = |bytes: &[u8]| check_end(&mut io::Cursor::new(bytes)).is_ok();
        assert!(ends(&good) && !ends(&good[..good.len() - 1]) && !ends(&good[..good.len() / 2]) && !ends(b""));
        let longer = [good.as_slice(), b"x"].concat();
        assert!(!ends(&longer));
        assert!(open(&longer).and_then(SnapshotReader::verify).is_err());
    }
}
