//! Repeats the kitchen's problems, or else its headline unless that is green. A machine can be sound while its kitchen can't cook.

use serde_json::Value;

use brigade_controller::config::Config;
use brigade_protocol::health::{KitchenHealth, KitchenProblem};

use super::Finding;
use crate::local_node::LocalNode;

/// Returns nothing if the node does not answer, which the check of its ports reports.
pub(crate) async fn check_kitchen(config: &Config) -> Vec<Finding> {
    let Some(node) = LocalNode::of(config) else { return Vec::new() };
    let health: KitchenHealth = node.get(&format!("{}/v1/problems", node.urls[0])).await.unwrap_or_default();
    // Other checks say more about the upkeep of this node and of the whole kitchen.
    let is_of_other_node =
        |it: &KitchenProblem| it.summary.values.get("node").is_some_and(|id| *id != config.node.to_string());
    let problems = health.problems.into_iter().flatten().filter(|it| it.level != "upkeep" || is_of_other_node(it));
    let findings: Vec<_> = problems.map(|it| Finding::warning("kitchen", it.summary.text, it.cure.text)).collect();
    if findings.is_empty() { check_headline(&node).await.into_iter().collect() } else { findings }
}

/// The headline also says if this node is cut off, and a node of an earlier release has no list.
async fn check_headline(node: &LocalNode) -> Option<Finding> {
    let headline: Value = node.get(&format!("{}/v1/headline", node.urls[0])).await.ok()?;
    let text = headline["text"].as_str().filter(|_| headline["level"] != "ok")?;
    Some(Finding::warning("kitchen", text, "see `brigade ctl status`, and docs/operate/runbook.md"))
}
