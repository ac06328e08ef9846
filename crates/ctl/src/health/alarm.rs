//! Shows the kitchen's alarm if a command fails because no replica is in charge.

use std::io::{IsTerminal, stderr};
use std::time::Duration;

use brigade_api::Message;
use brigade_api::kitchen::headline::{Headline, Level};

use crate::client::Client;
use crate::{Session, text};

/// Timeout for each request.
const TIMEOUT: Duration = Duration::from_secs(2);

/// Prints the headline to standard error if no replica is ready. On a terminal, the text is shown in red.
pub async fn raise(session: &Session) {
    let mut headline = None;
    for url in session.client.urls() {
        // Unlike `/v1/headline`, this route tells callers with any token whether an election is in progress.
        let Some(readiness) = session.client.read_readiness(url, TIMEOUT).await else { continue };
        if readiness.ready {
            return;
        }
        headline = headline.or(readiness.headline.map(text));
    }
    let has_colours = stderr().is_terminal() && std::env::var_os("NO_COLOR").is_none_or(|value| value.is_empty());
    let (red, plain) = if has_colours { ("\x1b[1;31m", "\x1b[0m") } else { ("", "") };
    eprintln!("{red}{}{plain}", headline.unwrap_or_else(describe_outage));
}

/// Fetches one replica's headline (its status summary). Returns None if the replica does not respond, or if its release does not support
/// headlines.
pub(crate) async fn read_headline(client: &Client, url: &str) -> Option<Headline> {
    serde_json::from_str(&client.read(url, "/v1/headline", TIMEOUT).await.ok()?).ok()
}

/// Returns the text for a replica that is not ready or reports an alarm. Only the replica can tell an outage from an election.
pub fn describe(headline: Option<&Headline>) -> String {
    match headline {
        Some(headline) if headline.level == Level::Alarm => text(&headline.text),
        Some(headline) if headline.messages.iter().any(|message| message.key.starts_with("headline.cut_off")) => {
            text(&headline.text)
        }
        Some(_) => Message::new("headline.switching").to_english(),
        None => describe_outage(),
    }
}

/// Returns the alarm for a kitchen in which no replica provides a headline.
fn describe_outage() -> String {
    ["headline.unreachable", "headline.look"].map(|key| Message::new(key).to_english()).join(" ")
}
