//! Alarm raised when no replica is in charge of the kitchen. It is shown by `ctl top` and by any command that fails for this
//! reason.

use std::io::{IsTerminal, stderr};
use std::time::Duration;

use serde_json::Value;

use super::{Session, items, text};

/// Timeout for each request.
const TIMEOUT: Duration = Duration::from_secs(2);

/// Prints the alarm if no replica is ready.
pub async fn raise(session: &Session) {
    let mut devices = Value::Null;
    for url in session.client.urls() {
        if session.client.read(url, "/readyz", TIMEOUT).await.is_ok() {
            return;
        }
        let seen = session.client.read(url, "/v1/devices?consistency=stale", TIMEOUT).await;
        if let Some(seen) = seen.ok().and_then(|text| serde_json::from_str(&text).ok()) {
            devices = seen;
        }
    }
    print(&devices);
}

/// Prints the alarm to standard error, in red on a terminal.
pub fn print(devices: &Value) {
    let has_colours = stderr().is_terminal() && std::env::var_os("NO_COLOR").is_none_or(|value| value.is_empty());
    let (red, plain) = if has_colours { ("\x1b[1;31m", "\x1b[0m") } else { ("", "") };
    eprintln!("{red}{}{plain}", lines(devices).join("\n"));
}

/// Returns the alarm text, which lists the ovens last reported as occupied or about to be loaded (`/v1/devices`).
pub fn lines(devices: &Value) -> [String; 2] {
    let holds_something = |d: &&Value| {
        let lanes = d["lanes"].as_array().into_iter().flatten();
        d["kind"] == "oven"
            && lanes.into_iter().any(|lane| lane["content"].is_string() || lane["attempts"][0].is_string())
    };
    let full: Vec<String> = items(devices).iter().filter(holds_something).map(|d| text(d, "/id")).collect();
    let ovens = match full.is_empty() {
        true => "Check the ovens, and empty them by hand.".to_owned(),
        false => format!("Take the pizzas out of {} by hand.", full.join(", ")),
    };
    ["NOBODY CONTROLS THE KITCHEN. Stop robots at the machine.".to_owned(), ovens]
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn alarm_lists_occupied_ovens() {
        let oven = |id: &str, content: Value| json!({ "id": id, "kind": "oven", "lanes": [{ "lane": 0, "content": content }] });
        let robot = json!({ "id": "robot3", "kind": "robot.after_oven", "lanes": [{ "lane": 0, "content": "7.0.0" }] });
        let devices = json!({ "items": [oven("oven1", json!("8.0.0")), oven("oven2", Value::Null), robot] });
        assert_eq!(lines(&devices)[1], "Take the pizzas out of oven1 by hand.");
        let loading =
            json!({ "id": "oven3", "kind": "oven", "lanes": [{ "content": null, "attempts": ["9.0.0-load#1"] }] });
        assert_eq!(lines(&json!({ "items": [loading] }))[1], "Take the pizzas out of oven3 by hand.");
        assert_eq!(lines(&Value::Null)[1], "Check the ovens, and empty them by hand.");
    }
}
