//! Names the settings in which the nodes' files differ, with their values. The running node makes the comparison.

use std::collections::BTreeSet;

use brigade_api::kitchen::upkeep::COPY_COMMAND;
use brigade_api::kitchen::upkeep::NodeUpkeepView;
use brigade_controller::config::Config;
use brigade_controller::config::declared::find_key;
use brigade_controller::config::shared::mask_secret_files;
use brigade_host::config_keys::Scope;

use super::Finding;

const TOPIC: &str = "settings";

/// `nodes` has the settings with which the nodes run. It is empty on a witness, whose token may not read them.
pub(crate) fn compare_settings(config: &Config, nodes: &[NodeUpkeepView]) -> Vec<Finding> {
    let (known, silent): (Vec<_>, Vec<_>) = nodes.iter().filter(|node| !node.witness).partition(|node| node.responds);
    let keys: BTreeSet<&String> = known.iter().flat_map(|node| node.differing.iter().flatten()).collect();
    let mut findings: Vec<Finding> = keys.into_iter().map(|key| describe_difference(key, &known)).collect();
    if known.iter().any(|node| node.differing.is_none()) {
        findings.push(Finding::unchecked(TOPIC, "the running node has an older release, which does not compare them"));
    }
    let own = mask_secret_files(config.list_shared_settings());
    // An older release reports other keys.
    if known.iter().any(|node| node.node == config.node && node.differing.is_some() && node.settings != own) {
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
        findings.push(Finding::ok(TOPIC, format!("all {} nodes that may lead agree", known.len())));
    }
    findings
}

fn describe_difference(key: &str, nodes: &[&NodeUpkeepView]) -> Finding {
    let is_stored = find_key(key).is_some_and(|key| key.scope == Scope::Stored);
    let describe = |node: &&NodeUpkeepView| match node.settings.get(key) {
        None => format!("node {} does not set it", node.node),
        Some(value) if find_key(key).is_some_and(|key| key.is_file) => {
            format!("node {} has a file with the hash {:.8}", node.node, brigade_host::secret::digest(value))
        }
        Some(value) => format!("node {} has {value}", node.node),
    };
    let fix = match key {
        COPY_COMMAND => "set it on each node, so that copies continue when one fails",
        _ if is_stored => {
            "remove it from the files, or give it the value in `brigade ctl config`; then restart those nodes"
        }
        _ => "give it the same value in each node's file, and restart the nodes one at a time",
    };
    let values = nodes.iter().map(describe).collect::<Vec<_>>().join(", ");
    let from = if is_stored { " from the kitchen's value" } else { "" };
    Finding::warning(TOPIC, format!("{key} differs{from}: {values}"), fix)
}
