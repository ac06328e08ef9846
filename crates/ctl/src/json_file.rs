//! Sends a user's JSON file, and relates a refusal to the lines of that file.

use std::path::{Path, PathBuf};

use reqwest::Method;
use serde_json::Value;

use brigade_api::json;

use super::{Failure, Session};

pub(super) struct JsonFile {
    path: PathBuf,
    text: String,
    pub body: Value,
    /// The start of each field's path in the file, if `body` is only a part of it.
    prefix: String,
}

impl JsonFile {
    pub(crate) fn read(path: &Path) -> Result<Self, Failure> {
        let fail = |why| Failure::File { path: path.to_owned(), why };
        let text = brigade_host::input::read_text(path).map_err(fail)?;
        let body = json::parse(text.as_bytes()).map_err(|why| fail(why.into()))?;
        Ok(Self { path: path.to_owned(), text, body, prefix: String::new() })
    }

    /// Takes the value of `key` as the body, if the file has this key.
    pub(crate) fn enter(mut self, key: &str) -> Self {
        match self.body.get_mut(key).map(Value::take) {
            Some(body) => Self { body, prefix: format!("{key}."), ..self },
            None => self,
        }
    }

    pub(crate) async fn put(self, session: &Session, route: &str) -> Result<Value, Failure> {
        let mut answer = session.client.send(Method::PUT, route, self.body).await;
        if let Err(Failure::Refused(refused)) = &mut answer
            && matches!(refused.word.as_str(), "invalid" | "unknown-field")
        {
            let detail = format!("{}{}", self.prefix, refused.problem["detail"].as_str().unwrap_or_default());
            let detail = json::add_line(&detail, self.text.as_bytes());
            refused.problem["detail"] = detail.strip_prefix(&self.prefix).into();
            refused.problem["file"] = self.path.to_string_lossy().into();
        }
        answer
    }
}
