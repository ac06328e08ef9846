use serde_json::json;

use super::*;
use brigade_protocol::Verdict;

fn read_output(output: &str) -> Result<Vec<Message>, Failure> {
    let (id, mut reader, mut messages) = ("arm".parse().unwrap(), Reader::default(), Vec::new());
    for line in output.lines() {
        if let Some(Reading::Message(message)) = reader.read_line(&id, line)? {
            messages.push(*message);
        }
    }
    reader.finish().map(|()| messages)
}

#[test]
fn failing_verdict_is_read_in_any_spelling() {
    let lines =
        ["Fail", "\"FAIL\"", "FAILED.", "FAIL: burnt", "result=failed", "\x1b[1;31mFAIL\x1b[0m", "\u{feff}fail"];
    for line in lines.into_iter().chain([r#"{"VERDICT": "fail"}"#]) {
        assert_eq!(read_output(line).unwrap()[0].verdict, Some(Verdict::Fail), "{line}");
    }
}

#[test]
fn log_output_is_no_message() {
    let outputs = [
        "pass 2",
        "pass the dough",
        "Failed to reach the time server",
        "{arm} moving",
        "{'x': 1,\n 'y': 2}",
        r#"reply: {"failed": null}"#,
        r#"{"level": "warn", "error": "retrying"}"#,
        "\u{fffd}",
    ];
    for output in outputs {
        assert_eq!(read_output(output), Ok(Vec::new()), "{output}");
    }
}

#[test]
fn unclear_refusal_is_error() {
    let outputs = [
        "{failed: JAMMED}",
        "{\n\"failed\": \"JAMMED\"",
        r#"working...{"failed": "JAMMED"}"#,
        r#"{"pct": 5}{"failed": "JAMMED"}"#,
        r#"{"Failed": true}"#,
        r#"{"verdict": "burnt"}"#,
        r#"{"verdict": "FAIL", "verdict": "PASS"}"#,
        r#"{"estop": false, "eStop": true}"#,
        r#"{"status": "error", "detail": "jam"}"#,
        r#"{"done": true, "ok": false}"#,
        "F\0A\0I\0L\0",
    ];
    for output in outputs {
        assert_eq!(read_output(output).map_err(|failure| failure.code), Err("BAD_OUTPUT".to_owned()), "{output}");
    }
}

#[test]
fn broken_readings_are_dropped_and_result_is_kept() {
    let line =
        r#"{"done": true, "pct": "half", "Mode": "eco", "temp_dc": nan, "telem": {"a": -Infinity, "b": "\"NaN {"}}"#;
    let telem = json!({ "b": "\"NaN {" }).as_object().cloned();
    assert_eq!(read_output(line), Ok(vec![Message { done: Some(true), telem, ..Message::default() }]));
    let oversized = json!({ "done": true, "telem": { "a": "x".repeat(3_000) } }).to_string();
    assert_eq!(read_output(&oversized), Ok(vec![Message { done: Some(true), ..Message::default() }]));
}

#[test]
fn fuzzed_device_output_never_panics() {
    let samples = [
        "\u{feff}{\"failed\": \"JAMMED\", \"detail\": \"21°C\", \"holds\": true}",
        "moving\n{\n\"done\": true,\n\"telem\": {\"t\": NaN}, \"temp_dc\": 3150, \"hoppers\": {\"ham\": 9.5}\n}",
        "\x1b[1;31mFAIL\x1b[0m 0.93\nresult=pass",
        "{\"eStop\": true, \"mode\": \"manual\", \"occupied\": [0, 1], \"pct\": 50}",
    ];
    brigade_testkit::fuzz::fuzz(samples.map(Vec::from).into(), |bytes| {
        let text = String::from_utf8_lossy(bytes);
        read_output(&text).is_ok() | read_body(&"arm".parse().unwrap(), &text).is_ok()
    });
}
