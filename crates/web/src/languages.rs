//! Reads the owner's language files, and serves the added languages to the pages.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use axum::http::header;
use axum::response::IntoResponse;

use brigade_api::languages::{LanguageFile, export_added};

pub const PATH: &str = "/text/added.json";

/// The value of the key `site.language_files`: a file for each language's code.
pub type LanguageFiles = BTreeMap<String, PathBuf>;

fn read_file(code: &str, path: &Path) -> Result<LanguageFile, String> {
    let json = brigade_host::input::read_text(path).map_err(|error| error.to_string());
    let file = json.and_then(|json| LanguageFile::parse(code, &json));
    file.map_err(|why| format!("site.language_files.{code}: {}: {why}", path.display()))
}

pub fn list_faults(files: &LanguageFiles) -> Vec<String> {
    files.iter().filter_map(|(code, path)| read_file(code, path).err()).collect()
}

/// An unusable text is only a warning, because a release may change its keys, and an upgrade must not stop for that.
pub fn install(files: &LanguageFiles) {
    for (code, path) in files {
        match read_file(code, path) {
            Ok(file) => {
                if !file.ignored.is_empty() {
                    let (path, keys) = (path.display(), file.ignored.join(", "));
                    tracing::warn!(
                        "{path} has texts whose keys or placeholders are not those of en.json, so they stay English: {keys}"
                    );
                }
                file.install();
            }
            Err(why) => tracing::warn!("{why}"),
        }
    }
}

pub(crate) async fn serve() -> impl IntoResponse {
    ([(header::CONTENT_TYPE, "application/json"), (header::CACHE_CONTROL, "no-cache")], export_added())
}
