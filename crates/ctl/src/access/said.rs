//! The actor and reason that are sent with every request, to be recorded in the kitchen's audit log.

use clap::Args;
use reqwest::header::{HeaderMap, HeaderName, HeaderValue};

/// Actor and reason for the audit log.
#[derive(Clone, Debug, Args)]
pub struct AuditArgs {
    /// Name to record in the audit log alongside the token name. [env: BRIGADE_ACTOR] [default: ctl]
    #[arg(long, value_name = "NAME", global = true, help_heading = "Audit log")]
    actor: Option<String>,
    /// Reason to record in the audit log.
    #[arg(
        long,
        default_value = "",
        value_name = "TEXT",
        hide_default_value = true,
        global = true,
        help_heading = "Audit log"
    )]
    pub reason: String,
}

impl AuditArgs {
    /// Returns the actor's name from the command line or the environment, or `ctl`.
    pub fn actor(&self) -> String {
        let given = self.actor.clone().or_else(|| std::env::var("BRIGADE_ACTOR").ok());
        given.filter(|actor| !actor.trim().is_empty()).unwrap_or_else(|| "ctl".to_owned())
    }

    /// Returns the headers that carry the actor and the reason. Control characters are replaced with spaces.
    pub fn headers(&self) -> HeaderMap {
        let named = [("brigade-actor", self.actor()), ("brigade-reason", self.reason.clone())];
        let said = named.into_iter().filter(|(_, text)| !text.trim().is_empty());
        said.filter_map(|(name, text)| Some((HeaderName::from_static(name), value(&text)?))).collect()
    }
}

fn value(text: &str) -> Option<HeaderValue> {
    let text: String = text.chars().map(|c| if c.is_control() { ' ' } else { c }).collect();
    HeaderValue::from_bytes(text.trim().as_bytes()).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn headers_keep_umlauts_and_replace_newlines() {
        let headers = AuditArgs { actor: Some(" jürgen".into()), reason: "oven\n3 rattles".into() }.headers();
        assert_eq!(headers["brigade-actor"].as_bytes(), "jürgen".as_bytes());
        assert_eq!(headers["brigade-reason"], "oven 3 rattles");
        let nothing = AuditArgs { actor: Some(" ".into()), reason: String::new() }.headers();
        assert_eq!((nothing.len(), &nothing["brigade-actor"]), (1, &HeaderValue::from_static("ctl")));
    }
}
