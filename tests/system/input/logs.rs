//! Tests that text from the network can't forge log lines.

use serde_json::json;

use crate::input::process::{Kitchen, wait_for};
use crate::input::{TestClient, facts};

#[test]
fn control_characters_from_network_are_escaped_in_logs() {
    for format in ["text", "json"] {
        let settings = format!("[log]\nformat = {format:?}\nfilter = \"warn,mqtt5=debug\"\n");
        let kitchen = Kitchen::open_with(|node| node.more += &settings);
        let _stranger = TestClient::at(&kitchen, "a\nFORGED-ID");
        let kind = "a\nFORGED-KIND\r\u{1b}[2J\u{9b}\u{2028}\u{202e}";
        TestClient::at(&kitchen, "liar").send(&kitchen, "k1/liar/facts", facts(kind, json!([0]), 1_000));
        let is_complete =
            |log: &String| log.contains("FORGED-ID") && log.contains("FORGED-KIND") && log.ends_with('\n');
        let log = wait_for("both log lines", || Some(kitchen.log_text()).filter(is_complete));
        assert!(
            !log.contains("\nFORGED") && !log.contains(['\r', '\u{1b}', '\u{9b}', '\u{2028}', '\u{202e}']),
            "{log:?}"
        );
        assert!(format == "text" || log.lines().all(|line| line.parse::<serde_json::Value>().is_ok()), "{log}");
    }
}
