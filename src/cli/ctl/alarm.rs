//! Shows the kitchen's alarm if a command fails because no replica is in charge.

use std::io::{IsTerminal, stderr};
use std::time::Duration;

use serde_json::Value;

use brigade_web::Message;

use super::client::Client;
use super::{Session, text};

/// Timeout for each request.
const TIMEOUT: Duration = Duration::from_secs(2);

/// Prints the alarm to standard error if no replica is ready. On a terminal, the text is shown in red.
pub async fn raise(session: &Session) {
    let mut headline = Value::Null;
    for url in session.client.urls() {
        if session.client.read(url, "/readyz", TIMEOUT).await.is_ok() {
            return;
        }
        if headline.is_null() {
            headline = read_headline(&session.client, url).await;
        }
    }
    let has_colours = stderr().is_terminal() && std::env::var_os("NO_COLOR").is_none_or(|value| value.is_empty());
    let (red, plain) = if has_colours { ("\x1b[1;31m", "\x1b[0m") } else { ("", "") };
    eprintln!("{red}{}{plain}", describe(&headline));
}

/// Fetches one replica's headline (its status summary). Returns null if the replica does not respond, or if its release does not support
/// headlines.
pub async fn read_headline(client: &Client, url: &str) -> Value {
    let text = client.read(url, "/v1/headline", TIMEOUT).await;
    text.ok().and_then(|text| serde_json::from_str(&text).ok()).unwrap_or_default()
}

/// Returns the text of a replica's alarm, or a generic alarm text if the replica has not reported one.
pub fn describe(headline: &Value) -> String {
    let general = ["headline.nobody", "headline.stop_robots", "headline.check_ovens"];
    match headline["level"].as_str() {
        Some("alarm") => text(headline, "/text"),
        _ => general.map(|key| Message::new(key).to_english()).join(" "),
    }
}
