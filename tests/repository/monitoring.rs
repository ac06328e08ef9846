//! Tests the files in cluster/monitoring/. The alerts and the dashboard may use only metrics that the program exports, and promtool must
//! accept every file.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use brigade_testkit::process;
use process::Kitchen;
use serde_json::{Value, json};

const FILES: [&str; 5] =
    ["alerts.yml", "alerts_test.yml", "backup_alerts_test.yml", "device_alerts_test.yml", "grafana-kitchen.json"];

fn directory() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("cluster/monitoring")
}

fn text(name: &str) -> String {
    std::fs::read_to_string(directory().join(name)).expect("the file exists")
}

/// Returns all metric names that occur in `text`, without histogram suffixes.
fn metrics_in(text: &str) -> BTreeSet<String> {
    let is_name_character = |c: char| c.is_ascii_alphanumeric() || c == '_';
    let words = text.split(|c: char| !is_name_character(c)).filter(|word| word.starts_with("brigade_"));
    let plain = |word: &str| {
        ["_bucket", "_sum", "_count"].iter().fold(word.to_owned(), |w, s| w.trim_end_matches(s).to_owned())
    };
    words.map(plain).collect()
}

/// Returns the source code of the program and all crates.
fn sources() -> String {
    let mut found = String::new();
    ["src", "crates"].iter().for_each(|dir| read_all(&Path::new(env!("CARGO_MANIFEST_DIR")).join(dir), &mut found));
    found
}

fn read_all(dir: &Path, found: &mut String) {
    for entry in std::fs::read_dir(dir).expect("the sources are readable") {
        let path = entry.expect("the sources are readable").path();
        match path.is_dir() {
            true => read_all(&path, found),
            false => found.push_str(&std::fs::read_to_string(path).expect("the sources are readable")),
        }
    }
}

#[test]
fn alerts_and_dashboard_use_existing_metrics() {
    let exported = metrics_in(&sources());
    for file in FILES {
        let missing: Vec<String> = metrics_in(&text(file)).difference(&exported).cloned().collect();
        assert!(missing.is_empty(), "{file} uses {missing:?}, which the program does not export");
    }
}

#[test]
fn every_recorded_metric_is_described() {
    let sources = sources();
    let described = std::fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join("crates/web/src/telemetry.rs"));
    let described = described.expect("telemetry.rs is readable");
    let macros = ["counter!(", "gauge!(", "histogram!("];
    let recorded = macros.iter().flat_map(|m| sources.split(&format!("metrics::{m}")).skip(1).collect::<Vec<_>>());
    let names: BTreeSet<&str> =
        recorded.filter_map(|text| text.split('"').nth(1)).filter(|n| n.starts_with("brigade_")).collect();
    assert!(names.len() > 5);
    for name in names {
        assert!(described.contains(&format!("\"{name}\",")), "{name} has no description in RECORDED");
    }
}

#[test]
fn every_alert_has_severity_summary_and_action() {
    let alerts = text("alerts.yml");
    for alert in alerts.split("- alert: ").skip(1) {
        let name = alert.lines().next().unwrap_or_default();
        let has_severity = alert.contains("severity: page") || alert.contains("severity: ticket");
        assert!(
            has_severity && alert.contains("summary:") && alert.contains("action:"),
            "{name} must have a severity, a summary and an action"
        );
    }
}

#[test]
fn runbook_covers_every_alert() {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("docs/operate/runbook.md");
    let runbook = std::fs::read_to_string(path).expect("the file exists");
    for alert in text("alerts.yml").split("- alert: ").skip(1) {
        let name = alert.lines().next().unwrap_or_default().trim();
        assert!(runbook.contains(&format!("`{name}`")), "docs/operate/runbook.md has no instructions for {name}");
    }
}

/// Returns a command that runs promtool, or None if it is not installed. `make long-monitoring` installs it.
fn promtool(args: &[&str]) -> Option<Command> {
    let path = std::env::var("BRIGADE_NEEDS_PROMTOOL").ok();
    let mut command = Command::new(path.as_deref().unwrap_or("promtool"));
    let found =
        Command::new(command.get_program()).arg("--version").stdout(Stdio::null()).stderr(Stdio::null()).status();
    assert!(found.is_ok() || path.is_none(), "promtool is not installed");
    found.ok()?;
    command.args(args).current_dir(directory());
    Some(command)
}

fn assert_promtool_accepts(args: &[&str], input: &str) {
    let Some(mut command) = promtool(args) else { return };
    let child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn();
    let mut child = child.expect("promtool can be started");
    std::io::Write::write_all(&mut child.stdin.take().expect("standard input is piped"), input.as_bytes())
        .expect("promtool reads its input");
    let ended = child.wait_with_output().expect("promtool's output can be read");
    let said = [ended.stdout, ended.stderr].map(|bytes| String::from_utf8_lossy(&bytes).into_owned()).concat();
    assert!(ended.status.success(), "promtool {args:?}: {said}");
}

#[test]
fn promtool_accepts_configuration_and_alerts() {
    // The token and the CAs that the example names are not on this machine.
    assert_promtool_accepts(&["check", "config", "--syntax-only", "prometheus.yml"], "");
    assert_promtool_accepts(&["check", "rules", "alerts.yml"], "");
    assert_promtool_accepts(
        &["test", "rules", "alerts_test.yml", "backup_alerts_test.yml", "device_alerts_test.yml"],
        "",
    );
}

#[test]
fn promtool_accepts_every_dashboard_query() {
    let dashboard: Value = serde_json::from_str(&text("grafana-kitchen.json")).expect("the dashboard is valid JSON");
    let panels = dashboard["panels"].as_array().expect("the dashboard has panels").iter();
    let queries: Vec<&str> = panels
        .flat_map(|panel| panel["targets"].as_array().into_iter().flatten())
        .map(|target| target["expr"].as_str().expect("a target has an expression"))
        .collect();
    assert!(queries.len() > 20);
    // Rule files are YAML, and JSON is valid YAML.
    let rules: Vec<Value> =
        queries.iter().map(|q| json!({ "record": "a:b", "labels": { "q": q }, "expr": q })).collect();
    let file = tempfile::NamedTempFile::with_suffix(".yml").expect("a temporary file can be created");
    std::fs::write(file.path(), json!({ "groups": [{ "name": "dashboard", "rules": rules }] }).to_string())
        .expect("the file is writable");
    assert_promtool_accepts(&["check", "rules", &file.path().to_string_lossy()], "");
}

#[test]
fn exported_metrics_follow_prometheus_conventions() {
    let kitchen = Kitchen::open().with_devices();
    kitchen.order("first");
    kitchen.wait_until_ready("first");
    let Value::String(page) = kitchen.get("/metrics").body else { panic!("the metrics are not plain text") };
    assert!(page.contains("brigade_orders_total{status=\"ready\"} 1"), "{page}");
    assert_promtool_accepts(&["check", "metrics"], &page);
}
