//! Reads the files that users write, whichever editor saved them. No function reads more than its limit, even from an endless file.

use std::fs::File;
use std::io::{self, ErrorKind, Read};
use std::path::Path;

use brigade_types::encoding::decode;
use brigade_types::text::is_control;

/// Maximum size of a configuration, a JSON document, a certificate or a secret.
pub const TEXT_BYTES_MAX: usize = 8 << 20;

/// Reads a file of at most `bytes_max` bytes, which is a whole number of MiB.
pub fn read_bytes(path: impl AsRef<Path>, bytes_max: usize) -> io::Result<Vec<u8>> {
    let (mut file, mut bytes) = (File::open(path)?, Vec::new());
    let is_large = file.metadata()?.len() > bytes_max as u64
        || ((&mut file).take(bytes_max as u64).read_to_end(&mut bytes)? == bytes_max && file.read(&mut [0])? > 0);
    if is_large {
        return Err(refuse(format!("the file is larger than the limit of {} MiB", bytes_max >> 20)));
    }
    Ok(bytes)
}

/// Reads a file in UTF-8, or in UTF-16 with a byte-order mark. The text has no such mark, and `\n` as line end.
pub fn read_text(path: impl AsRef<Path>) -> io::Result<String> {
    let bytes = read_bytes(path, TEXT_BYTES_MAX)?;
    let (text, is_assumed) = decode(&bytes);
    let is_damaged = text.contains(char::REPLACEMENT_CHARACTER) && std::str::from_utf8(&bytes).is_err();
    if is_assumed || is_damaged {
        let line = 1 + bytes.utf8_chunks().next().map_or(0, |chunk| chunk.valid().matches('\n').count());
        return Err(refuse(format!("line {line} is not valid UTF-8: save the file as UTF-8")));
    }
    Ok(text)
}

/// Reads a token, a password or a key, without the spaces and invisible marks around it.
pub fn read_secret(path: impl AsRef<Path>) -> io::Result<String> {
    let text = read_text(path)?;
    match trim_secret(&text) {
        secret if secret.contains(is_control) => {
            Err(refuse("the file must contain one line, without invisible characters".to_owned()))
        }
        secret => Ok(secret.to_owned()),
    }
}

/// Removes the spaces and invisible marks that come along when a secret is pasted.
pub fn trim_secret(text: &str) -> &str {
    text.trim_matches(|c: char| c.is_whitespace() || is_control(c))
}

/// Returns an error message if the path in `key` relies on `~`, which only a shell expands. A path that exists is accepted.
pub fn find_tilde(key: &str, path: &Path) -> Option<String> {
    (path.starts_with("~") && !path.exists())
        .then(|| format!("{key} begins with ~, which is not expanded: write the full path"))
}

fn refuse(why: String) -> io::Error {
    io::Error::new(ErrorKind::InvalidData, why)
}
