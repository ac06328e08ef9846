//! Encodes the records that are stored or sent to other replicas: one version byte, then MessagePack with field names.
//!
//! Without field names, a record could be silently decoded as the wrong type. Invalid input never causes a panic.

use std::io;

use serde::Serialize;
use serde::de::DeserializeOwned;

use brigade_kitchen::Entry;
use brigade_kitchen::state::rows::from_message_pack;

/// Version byte at the start of every record. Readers reject any other version.
const VERSION: u8 = 1;

/// Most records fit into a buffer of this size, which then need not grow.
const RECORD_BYTES: usize = 512;

pub(crate) fn encode<T: Serialize>(value: &T) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(RECORD_BYTES);
    bytes.push(VERSION);
    rmp_serde::encode::write_named(&mut bytes, value).expect("records contain only types that MessagePack supports");
    bytes
}

/// Returns the length of the encoded entry, without allocating it. A generic function would be compiled in each crate that proposes.
pub(crate) fn encoded_len(entry: &Entry) -> usize {
    let mut count = Count(1);
    rmp_serde::encode::write_named(&mut count, entry).expect("records contain only types that MessagePack supports");
    count.0
}

/// A writer that only counts bytes.
struct Count(usize);

impl io::Write for Count {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0 += bytes.len();
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

pub(crate) fn decode<T: DeserializeOwned>(bytes: &[u8]) -> io::Result<T> {
    match bytes.split_first() {
        Some((&VERSION, rest)) => from_message_pack(rest).map_err(invalid),
        Some((other, _)) => Err(invalid(format!("record version {other}, expected {VERSION}"))),
        None => Err(invalid("empty record")),
    }
}

/// Returns an error for malformed data.
pub(crate) fn invalid(why: impl Into<Box<dyn std::error::Error + Send + Sync>>) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, why)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn decode_rejects_wrong_version_or_type() {
        let bytes = encode(&("a", 1u64));
        assert_eq!(decode::<(String, u64)>(&bytes).unwrap(), ("a".to_owned(), 1));
        assert!(decode::<(u64, String)>(&bytes).is_err());
        assert!(decode::<(String, u64)>(&bytes[1..]).is_err());
        assert!(decode::<(String, u64)>(&[]).is_err());
    }
}
