//! Reads the operator's API token from a file or the environment. The token is never passed as an argument, because command lines are
//! visible to all local users.

use std::path::Path;

use reqwest::header::{AUTHORIZATION, HeaderMap, HeaderValue};

use crate::Failure;

/// Returns the token from the file, or else from the environment. Returns None if neither is given.
pub fn find(file: Option<&Path>, env: Option<String>) -> Result<Option<String>, Failure> {
    let unusable = |path: &Path, why: String| Failure::TokenFile { path: path.to_owned(), why };
    let (token, place) = match file {
        Some(path) => (Some(brigade_host::input::read_text(path).map_err(|e| unusable(path, e.to_string()))?), path),
        None => (env, Path::new("BRIGADE_TOKEN")),
    };
    let Some(token) = token.map(|token| brigade_host::input::trim_secret(&token).to_owned()) else { return Ok(None) };
    match (token.is_empty(), file) {
        (false, _) if token.bytes().all(|b| b.is_ascii_graphic()) => Ok(Some(token)),
        (true, None) => Ok(None),
        _ => Err(unusable(place, "it must contain a single token, without spaces".to_owned())),
    }
}

/// Returns the header that carries the token.
pub fn headers(token: Option<&str>) -> HeaderMap {
    let mut headers = HeaderMap::new();
    if let Some(mut value) = token.and_then(|token| HeaderValue::from_str(&format!("Bearer {token}")).ok()) {
        // Keep the token out of debug output.
        value.set_sensitive(true);
        headers.insert(AUTHORIZATION, value);
    }
    headers
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn find_prefers_file_and_allows_missing_token() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("token");
        std::fs::write(&path, "from-the-file\n").unwrap();
        let env = || Some("from-the-environment".to_owned());
        assert_eq!(find(Some(&path), env()).unwrap().as_deref(), Some("from-the-file"));
        assert_eq!(find(None, env()).unwrap().as_deref(), Some("from-the-environment"));
        assert_eq!((find(None, None).unwrap(), find(None, Some(" ".to_owned())).unwrap()), (None, None));
        for wrong in ["", "two words", "ünicode"] {
            std::fs::write(&path, wrong).unwrap();
            assert!(find(Some(&path), env()).unwrap_err().to_string().contains("a single token"), "{wrong}");
        }
        assert!(find(Some(Path::new("/no/such/file")), env()).is_err());
    }

    #[test]
    fn headers_hide_token_in_debug_output() {
        let headers = headers(Some("secret"));
        assert_eq!(headers[AUTHORIZATION], "Bearer secret");
        assert!(!format!("{headers:?}").contains("secret"));
    }
}
