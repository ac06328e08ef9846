//! Repeats the kitchen's headline unless it is green. A machine can be sound while its kitchen can't cook.

use serde_json::Value;

use super::Finding;
use crate::cli::setup::local_node::LocalNode;
use crate::config::Config;

/// Returns None if the node does not answer, which the check of its ports reports.
pub async fn check_headline(config: &Config) -> Option<Finding> {
    let node = LocalNode::of(config)?;
    let headline: Value = node.get(&format!("{}/v1/headline", node.urls[0])).await.ok()?;
    let text = headline["text"].as_str().filter(|_| headline["level"] != "ok")?;
    Some(Finding::warning("kitchen", text, "see `brigade ctl status`, and docs/operate/runbook.md"))
}
