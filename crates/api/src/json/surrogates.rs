//! Repairs the escape of half an emoji, which JavaScript writes when it has cut a text to length. serde_json would refuse the document.

use std::borrow::Cow;

const REPLACEMENT: &[u8] = br"\ufffd";

/// Replaces each escaped surrogate that has no partner. All positions stay the same.
pub(super) fn replace_unpaired(json: &[u8]) -> Cow<'_, [u8]> {
    // `contains` searches many bytes at a time.
    if !json.contains(&b'\\') {
        return Cow::Borrowed(json);
    }
    let (mut repaired, mut at) = (Cow::Borrowed(json), 0);
    while let Some(distance) = json.get(at..).and_then(|rest| rest.iter().position(|byte| *byte == b'\\')) {
        at += distance;
        match (read_escape(json, at), read_escape(json, at + REPLACEMENT.len())) {
            (Some(0xd800..=0xdbff), Some(0xdc00..=0xdfff)) => at += REPLACEMENT.len(),
            (Some(0xd800..=0xdfff), _) => repaired.to_mut()[at..][..REPLACEMENT.len()].copy_from_slice(REPLACEMENT),
            _ => {}
        }
        // Also skip the escaped character, which may be a backslash.
        at += 2;
    }
    repaired
}

fn read_escape(json: &[u8], at: usize) -> Option<u16> {
    let digits = json.get(at..at + REPLACEMENT.len())?.strip_prefix(br"\u")?;
    u16::from_str_radix(str::from_utf8(digits).ok()?, 16).ok()
}
