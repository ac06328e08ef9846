//! Names the settings that differ between the nodes of a kitchen. Such a difference shows only once another node leads.

use std::collections::BTreeSet;

use brigade_api::kitchen::upkeep::COPY_COMMAND;
use brigade_api::kitchen::upkeep::NodeUpkeepView;
use brigade_controller::config::Config;
use brigade_controller::config::declared::find_key;
use brigade_controller::config::shared::{RULES_MAX, mask_secret_files};

use super::Finding;

const TOPIC: &str = "settings";

/// `nodes` has the settings with which the nodes run. It is empty on a witness, whose token may not read them.
pub(crate) fn compare_settings(config: &Config, nodes: &[NodeUpkeepView]) -> Vec<Finding> {
    let (known, silent): (Vec<_>, Vec<_>) = nodes.iter().filter(|node| !node.witness).partition(|node| node.responds);
    let keys: BTreeSet<&String> = known.iter().flat_map(|node| node.settings.keys()).collect();
    // One node is enough to postpone an upgrade.
    let compared = keys.into_iter().filter(|key| *key != RULES_MAX);
    let mut findings: Vec<Finding> = compared.filter_map(|key| compare_values(key, &known)).collect();
    let own = mask_secret_files(config.list_shared_settings());
    if known.iter().any(|node| node.node == config.node && node.settings != own) {
        findings.push(Finding::warning(
            TOPIC,
            "this node's file has changed since its start",
            "systemctl restart brigade",
        ));
    }
    findings.extend(
        silent.iter().map(|node| Finding::unchecked(TOPIC, format!("those of node {} are unknown", node.node))),
    );
    if findings.is_empty() && known.len() > 1 {
        findings.push(Finding::ok(TOPIC, format!("all {} nodes that may lead have the same", known.len())));
    }
    findings
}

fn compare_values(key: &str, nodes: &[&NodeUpkeepView]) -> Option<Finding> {
    nodes.iter().any(|node| node.settings.get(key) != nodes[0].settings.get(key)).then_some(())?;
    let describe = |node: &&NodeUpkeepView| match node.settings.get(key) {
        None => format!("node {} does not set it", node.node),
        Some(value) if find_key(key).is_some_and(|key| key.is_file) => {
            format!("node {} has a file with the hash {:.8}", node.node, brigade_net::secret::digest(value))
        }
        Some(value) => format!("node {} has {value}", node.node),
    };
    let fix = match key {
        COPY_COMMAND => "set it on each node, so that copies continue when one fails",
        _ => "give it the same value in each node's file, and restart the nodes one at a time",
    };
    Some(Finding::warning(
        TOPIC,
        format!("{key} differs: {}", nodes.iter().map(describe).collect::<Vec<_>>().join(", ")),
        fix,
    ))
}
