//! Collects what is needed to explain a trial that did not finish.

use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::Result;
use serde_json::Value;
use tokio::time::timeout;

/// Summarises a replica's response to `GET /v1/cluster`.
pub(super) async fn describe_replica(view: impl Future<Output = Result<Value>>) -> String {
    let Ok(Ok(view)) = timeout(Duration::from_secs(1), view).await else { return "a node does not respond".to_owned() };
    let [node, term, leader, storage] = ["seen_by", "term", "leader", "storage"].map(|field| &view[field]);
    let (log, in_charge) = (&view["log"], &view["tenure"]["in_charge"]);
    format!("node {node}: term {term}, leader {leader}, in charge {in_charge}, log {log}, storage {storage}")
}

/// Copies the logs in `dir` to a new directory, which outlives the benchmark.
pub(super) fn keep_logs(dir: &Path) -> Result<PathBuf> {
    let kept = tempfile::Builder::new().prefix("brigade-trial-").tempdir()?.keep();
    for entry in std::fs::read_dir(dir)? {
        let entry = entry?;
        if entry.path().extension().is_some_and(|extension| extension == "log") {
            std::fs::copy(entry.path(), kept.join(entry.file_name()))?;
        }
    }
    Ok(kept)
}
