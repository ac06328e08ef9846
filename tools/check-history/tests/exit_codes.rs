//! Runs the command and checks its exit codes.

use std::process::Command;

use serde_json::Value;

#[test]
fn exit_code_distinguishes_valid_invalid_and_inconclusive_runs() {
    let dir = tempfile::tempdir().expect("a temporary directory can be created");
    let file = dir.path().join("history.jsonl");
    let judge = |lines: &[&str], more: &[&str]| {
        std::fs::write(&file, lines.join("\n") + "\n").expect("the file can be written");
        let judged = Command::new(env!("CARGO_BIN_EXE_brigade-check-history")).arg(&file).args(more).output();
        let judged = judged.expect("the program was built with the test");
        (judged.status.code(), String::from_utf8_lossy(&judged.stdout).into_owned())
    };
    let start = r#"{"t_ms":1,"device":"robot1","event":"started","pizza":"5.0.0","task":"5.0.0-prep","att":1}"#;
    let kill = r#"{"t_ms":2,"fault":"kill","nodes":[1],"in_charge":true}"#;
    let good = judge(&[start, kill], &[]);
    assert_eq!((good.0, good.1.contains("OK      2-executed-once")), (Some(0), true), "{}", good.1);
    let broken = judge(&[start, kill, start], &["--needs", "kill"]);
    assert_eq!(broken.0, Some(1), "{}", broken.1);
    assert!(broken.1.contains(&format!("        3: {start}")), "the line is shown: {}", broken.1);
    let nothing = judge(&[start, kill], &["--needs", "kill,stale-command"]);
    assert_eq!(nothing.0, Some(3), "{}", nothing.1);
    assert!(nothing.1.contains("did not occur: kill, stale-command"), "{}", nothing.1);
    let json = judge(&[start], &["--json"]);
    assert!(serde_json::from_str::<Value>(&json.1).is_ok_and(|v| v["facts"] == 1), "{}", json.1);
    assert_eq!(judge(&["no history"], &[]).0, Some(1));
}
