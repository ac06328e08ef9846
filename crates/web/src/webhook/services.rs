//! Writes an alert as a chat or push service requires it. A text can contain a person's words, which must not become a mention or a link.
//!
//! The fragment of a webhook's URL names the service, as in `#service=slack`. A fragment is never sent.

use reqwest::Url;
use serde_json::json;

/// Precedes the name of the service in a URL's fragment.
pub const SERVICE_PREFIX: &str = "service=";
/// The names of the services.
pub const SERVICES: [&str; 6] = ["slack", "mattermost", "google-chat", "teams", "discord", "ntfy"];

/// Discord refuses more than 2,000 characters, and ntfy turns more than 4,096 bytes into an attachment.
const TEXT_BYTES_MAX: usize = 1_990;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Service {
    Slack,
    Mattermost,
    GoogleChat,
    Teams,
    Discord,
    Ntfy,
}

impl Service {
    /// In the order of `SERVICES`.
    const ALL: [Self; 6] = [Self::Slack, Self::Mattermost, Self::GoogleChat, Self::Teams, Self::Discord, Self::Ntfy];

    /// Returns None if the URL names no service.
    pub(crate) fn find(url: &Url) -> Result<Option<Self>, String> {
        let Some(name) = url.fragment().and_then(|text| text.strip_prefix(SERVICE_PREFIX)) else { return Ok(None) };
        let at = SERVICES.iter().position(|known| *known == name);
        let at = at.ok_or_else(|| format!("url: unknown service: use one of {}", SERVICES.join(", ")))?;
        Ok(Some(Self::ALL[at]))
    }

    /// Without `wait`, Discord reports no error for a message that it has failed to save. Without a version, its `Retry-After` has
    /// milliseconds instead of seconds.
    pub(crate) fn complete_url(self, url: &mut Url) {
        if self != Self::Discord {
            return;
        }
        if url.query_pairs().all(|(name, _)| name != "wait") {
            url.query_pairs_mut().append_pair("wait", "true");
        }
        if let Some(rest) = url.path().strip_prefix("/api/webhooks/") {
            url.set_path(&format!("/api/v10/webhooks/{rest}"));
        }
    }

    pub(crate) fn name_content_type(self) -> &'static str {
        if self == Self::Ntfy { "text/plain; charset=utf-8" } else { "application/json" }
    }

    pub(crate) fn format_body(self, text: &str) -> String {
        let mut text = match self {
            Self::Slack => escape_entities(text),
            // Mattermost also reads Slack's links, and has no way to switch mentions off.
            Self::Mattermost => escape_entities(&escape_markdown(text)).replace('@', "@\u{200b}"),
            // Google Chat has no escapes for its links and mentions.
            Self::GoogleChat => text.replace('<', "‹").replace('>', "›"),
            Self::Discord => escape_markdown(text).replace('<', "\\<"),
            Self::Teams | Self::Ntfy => text.to_owned(),
        };
        if text.len() > TEXT_BYTES_MAX {
            text.truncate(text.floor_char_boundary(TEXT_BYTES_MAX));
            text.push('…');
        }
        match self {
            Self::Slack => json!({ "text": text, "mrkdwn": false }).to_string(),
            // Both refuse the other fields of Brigade's own format.
            Self::Mattermost | Self::GoogleChat => json!({ "text": text }).to_string(),
            Self::Discord => json!({ "content": text, "allowed_mentions": { "parse": [] } }).to_string(),
            Self::Teams => {
                // Unlike a TextBlock, a TextRun has no Markdown.
                let block = json!({ "type": "RichTextBlock", "inlines": [{ "type": "TextRun", "text": text }] });
                let card = json!({ "type": "AdaptiveCard", "version": "1.2", "body": [block] });
                let attachment = json!({ "contentType": "application/vnd.microsoft.card.adaptive", "content": card });
                json!({ "type": "message", "attachments": [attachment] }).to_string()
            }
            Self::Ntfy => text,
        }
    }
}

/// Slack takes these characters for links and mentions.
pub(super) fn escape_entities(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;")
}

fn escape_markdown(text: &str) -> String {
    text.chars().flat_map(|c| "\\`*_~|[]".contains(c).then_some('\\').into_iter().chain([c])).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::Value;

    use super::*;

    fn find(name: &str) -> Result<Option<Service>, String> {
        Service::find(&format!("https://example.org/hook#{name}").parse().unwrap())
    }

    fn format(name: &str, text: &str) -> String {
        find(&format!("service={name}")).unwrap().unwrap().format_body(text)
    }

    #[test]
    fn words_of_a_person_become_no_mention_and_no_link() {
        let words = "@all <!here> [a](b) *";
        let read = |name| serde_json::from_str::<Value>(&format(name, words)).unwrap();
        assert_eq!(read("slack"), json!({ "text": "@all &lt;!here&gt; [a](b) *", "mrkdwn": false }));
        assert_eq!(read("mattermost"), json!({ "text": "@\u{200b}all &lt;!here&gt; \\[a\\](b) \\*" }));
        assert_eq!(read("google-chat"), json!({ "text": "@all ‹!here› [a](b) *" }));
        let content = "@all \\<!here> \\[a\\](b) \\*";
        assert_eq!(read("discord"), json!({ "content": content, "allowed_mentions": { "parse": [] } }));
        let run = json!({ "type": "TextRun", "text": words });
        assert_eq!(read("teams")["attachments"][0]["content"]["body"][0]["inlines"], json!([run]));
        assert_eq!(format("ntfy", words), words);
    }

    #[test]
    fn long_text_is_cut_to_what_discord_and_ntfy_take() {
        let body: Value = serde_json::from_str(&format("discord", &"*".repeat(3_000))).unwrap();
        assert!(body["content"].as_str().unwrap().chars().count() <= 2_000);
        assert!(format("ntfy", &"€".repeat(3_000)).len() <= 4_096);
    }

    #[test]
    fn mistyped_service_is_refused_and_other_fragment_is_ignored() {
        assert!(find("service=slak").unwrap_err().contains("slack"));
        assert_eq!(find("top"), Ok(None));
    }
}
