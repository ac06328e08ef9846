//! `brigade ctl backup --copy` and `restore --rehearse`, which show whether the kitchen would survive a fire.

use std::path::Path;
use std::time::Duration;

use reqwest::Method;
use serde_json::{Value, json};
use tokio::time::{Instant, sleep, timeout};

use brigade_api::kitchen::upkeep::{BackupRequestView, BackupsView, NodeUpkeepView};
use brigade_controller::config::StoredConfig;
use brigade_controller::config::shared::{list_inherited, select_inherited};
use brigade_ctl::output::table::pairs;
use brigade_ctl::output::time::format_wall;
use brigade_ctl::{Failure, Out, Session, parse, text};
use brigade_host::exit::format_error;
use brigade_kitchen::enrolment::NodeSettings;
use brigade_replica::backup;
use brigade_sealing::RecoveryKey;

use crate::backup::{KITCHEN_PATIENCE, explain};
use crate::init::rehearse_restore;
use crate::scratch::create_scratch;
use crate::sealed::KeyArgs;

const PATH: &str = "/v1/cluster/backups";
const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// How long a node may take for its backup. Its copy has a limit of its own.
const PATIENCE: Duration = Duration::from_secs(300);
/// How long a node may be unknown, because it or its neighbour has just started.
const CONTACT_PATIENCE: Duration = Duration::from_secs(15);

/// Fails unless a copy has been made, and every node has done its part.
pub(super) async fn back_up_and_copy(session: &Session, out: Out<'_>) -> Result<(), Failure> {
    let BackupRequestView { request, .. } = parse(&session.client.send(Method::POST, PATH, json!({})).await?)?;
    let began = Instant::now();
    let is_busy = |node: &NodeUpkeepView| match node.responds {
        true if node.request < request => node.scheduled && began.elapsed() < PATIENCE,
        true => node.copying && node.backup_failure.is_none(),
        false => began.elapsed() < CONTACT_PATIENCE,
    };
    let (answer, nodes) = loop {
        let answer = session.client.get(PATH).await?;
        let BackupsView { nodes, .. } = parse(&answer)?;
        if !nodes.iter().any(is_busy) {
            break (answer, nodes);
        }
        sleep(POLL_INTERVAL).await;
    };
    let results: Vec<_> = nodes.iter().map(|node| (node.node, judge_node(node, request))).collect();
    let describe = |(node, Ok(said) | Err(said)): &(u64, Result<String, String>)| format!("Node {node} {said}\n");
    session.print(out, &answer, |_: &Value| results.iter().map(describe).collect())?;
    match () {
        () if results.iter().any(|(_, result)| result.is_err()) => {
            Err(Failure::Node("a node has not done its part".to_owned()))
        }
        () if nodes.iter().any(|node| node.copies) => Ok(()),
        () => Err(Failure::Node(
            "no backup has left the building: set backup.copy_command, and restart the node. See docs/operate/backups.md".to_owned(),
        )),
    }
}

fn judge_node(node: &NodeUpkeepView, request: u64) -> Result<String, String> {
    let name = text(&node.backup);
    match (&node.backup_failure, &node.copy_failure) {
        _ if !node.responds => Err("does not respond.".to_owned()),
        _ if !node.scheduled => Ok("takes no backups.".to_owned()),
        _ if node.request < request => Err("has not taken a backup in time: see its log.".to_owned()),
        (Some(why), _) => Err(format!("failed to back up: {}", text(why))),
        (None, Some(why)) => Err(format!("wrote {name}, but its copy failed: {}", text(why))),
        (None, None) if node.copies => Ok(format!("wrote {name}, and copied it.")),
        (None, None) => Ok(format!("wrote {name}, and has no copy command.")),
    }
}

/// Runs `init --restore` in a scratch directory, and reads its result back. No replica is started, so nothing reaches a device.
///
/// The key is never taken from the kitchen, because a restore after a fire has only the recovery sheet.
pub(super) async fn rehearse(session: &Session, given: &Path, key: &KeyArgs, out: Out<'_>) -> Result<(), Failure> {
    let opened = key.open_kitchen(given, None).map_err(explain)?;
    let file = &*opened.path;
    let name = backup::verify_checksums(file)?;
    let scratch = create_scratch(file).map_err(|why| Failure::Node(why.to_string()))?;
    let copy = backup::verify(file)?;
    let data_dir = rehearse_restore(&name, file, scratch.path()).map_err(|why| Failure::Node(format_error(&why)))?;
    let kitchen = backup::read_restored_state(&data_dir).map_err(|why| Failure::File { path: file.to_owned(), why })?;
    let stored = StoredConfig::read(&kitchen).map_err(|why| Failure::Node(why.to_string()))?;
    let settings = list_inherited(&kitchen, NodeSettings::new()).into_iter().chain(stored.list_settings()).collect();
    let said = json!({
        "file": given, "kitchen": name, "wall": copy.wall, "index": copy.index,
        "dishes": kitchen.recipes().map(|recipe| recipe.id.as_str()).collect::<Vec<_>>(),
        "devices": kitchen.devices().count(), "open_orders": kitchen.orders().count(), "archived_orders": copy.archived_orders,
        "food_safety_records": copy.food_safety_records, "tokens": kitchen.tokens().count(),
        "webhooks": kitchen.webhooks().values().map(|row| &row.webhook.id).collect::<Vec<_>>(),
        "backend": stored.find_link().map(|link| link.urls).unwrap_or_default(),
        "settings": select_inherited(settings, kitchen.rules()).into_keys().collect::<Vec<_>>(),
    });
    session.print(out, &said, show_rehearsal)?;
    let told = async |key: &RecoveryKey| {
        let telling =
            session.client.send(Method::POST, "/v1/cluster/recovery-key/rehearsal", json!({ "key": key.reveal() }));
        timeout(KITCHEN_PATIENCE, telling).await.is_ok_and(|answer| answer.is_ok())
    };
    match &opened.key {
        Some(key) if told(key).await => {}
        Some(_) => eprintln!(
            "brigade ctl: the key is right. To end the warning of `brigade doctor`, rehearse once where a root token reaches the kitchen"
        ),
        None => eprintln!(
            "brigade ctl: this file is not sealed, so the recovery key was not tried. Rehearse with a copy, or with a file from `brigade ctl backup`"
        ),
    }
    match kitchen.recipes().next() {
        Some(_) => Ok(()),
        None => {
            Err(Failure::Node("the backup has no menu, so a kitchen could not cook from it: take a new one".to_owned()))
        }
    }
}

fn show_rehearsal(said: &Value) -> String {
    let list = |name: &str| {
        let names: Vec<String> = said[name].as_array().into_iter().flatten().map(text).collect();
        if names.is_empty() { "none".to_owned() } else { names.join(", ") }
    };
    let table = pairs(&[
        ("kitchen", text(&said["kitchen"])),
        ("as of", said["wall"].as_u64().map(format_wall).unwrap_or_default()),
        ("dishes", text(said["dishes"].as_array().map_or(0, Vec::len))),
        ("devices", format!("{}, to be paired again", text(&said["devices"]))),
        ("open orders", text(&said["open_orders"])),
        ("archived orders", text(&said["archived_orders"])),
        ("food-safety records", text(&said["food_safety_records"])),
        ("tokens", text(&said["tokens"])),
        ("webhooks", list("webhooks")),
        ("backend", list("backend")),
        ("settings", list("settings")),
    ]);
    format!("Restored {} into a scratch directory, and deleted that again.\n{table}", text(&said["file"]))
}
