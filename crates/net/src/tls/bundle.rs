//! Edits a text with several CA certificates. Its first certificate belongs to the CA whose key is stored beside it.

use std::path::Path;

use super::authority::Summary;
use super::trust::is_own_authority;

const END: &str = "-----END CERTIFICATE-----";

/// Returns the certificates of all the texts, in this order and without repetitions.
pub fn join_bundles(texts: &[&str]) -> String {
    let mut joined = String::new();
    for certificate in texts.iter().flat_map(|text| split_bundle(text)) {
        if !joined.contains(&certificate) {
            joined += &certificate;
        }
    }
    joined
}

/// Returns the certificates of the CAs that Brigade has not created, such as a public CA that an operator has added.
pub fn list_foreign(text: &str) -> String {
    let read = |pem: &str| Summary::of(&super::parse_certificates(pem.as_bytes(), Path::new("")).ok()?[0]).ok();
    split_bundle(text).filter(|pem| read(pem).is_some_and(|ca| !is_own_authority(ca.subject.as_bytes()))).collect()
}

pub(super) fn split_bundle(text: &str) -> impl Iterator<Item = String> {
    text.split_inclusive(END).filter(|part| part.ends_with(END)).map(|part| format!("{}\n", part.trim()))
}
