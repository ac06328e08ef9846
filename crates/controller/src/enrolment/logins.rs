//! Writes the embedded broker's users and rules from the replicated state, so that every broker admits the same nodes and devices.

use std::fmt::Write as _;
use std::path::PathBuf;
use std::time::Duration;

use tokio::time::sleep;
use tracing::warn;

use brigade_host::files;
use brigade_kitchen::{Kitchen, NodeId, Standing};
use brigade_mqtt::broker::{Access, password};
use brigade_replica::RaftNode;

use crate::config::BrokerUser;

/// The example rules serve as the template. Their kitchen is `main-street`, and each node's rules begin with a `user` line.
const TEMPLATE: &str = include_str!("../../../../cluster/mosquitto.acl");
/// Minimum interval between checks, because a busy kitchen applies thousands of entries a second.
const CHECK_INTERVAL: Duration = Duration::from_millis(50);
/// Time within which every running broker normally knows a new user.
pub(crate) const SPREAD_TIME: Duration = Duration::from_millis(150);
/// The passwords have 256 random bits, so more rounds than mosquitto's default would add nothing.
const ROUNDS: u32 = 101;

/// The salt is derived from the password, because a broker disconnects a user whose hash changes.
pub(crate) fn hash_password(password: &str) -> String {
    password::hash(password, &super::keys::derive_secret(password, "salt").as_bytes()[..12], ROUNDS)
}

/// Returns a new node's password file and rules. They admit only that node, until the replicated state has arrived.
pub(crate) fn list_first_access(name: &str, node: NodeId, password: &str) -> [String; 2] {
    [format!("{}:{}\n", BrokerUser::name_of(node), hash_password(password)), list_rules(name, &[node])]
}

/// Keeps the files up to date until this future is dropped. `reload` makes the broker read them.
pub(crate) async fn follow(node: RaftNode, name: String, access: Access, reload: impl Fn()) {
    let (mut applied, mut written) = (node.applied_watch(), None);
    loop {
        applied.mark_unchanged();
        let texts = node.with_kitchen(|kitchen| {
            let boxes: Vec<NodeId> =
                kitchen.enrolment().members().filter(|m| !m.is_witness()).map(|m| m.node).collect();
            boxes.contains(&node.node_id()).then(|| [list_passwords(kitchen), list_rules(&name, &boxes)])
        });
        if let Some(texts) = texts.filter(|texts| written.as_ref() != Some(texts)) {
            match write([access.password_file.clone(), access.acl_file.clone()], texts.clone()).await {
                Ok(()) => written = Some(texts),
                Err(error) => warn!(%error, "Could not update the embedded broker's users: {error}"),
            }
            reload();
        }
        sleep(CHECK_INTERVAL).await;
        // The timeout repeats a failed write in an idle kitchen.
        if let Ok(Err(_)) = tokio::time::timeout(100 * CHECK_INTERVAL, applied.changed()).await {
            return;
        }
    }
}

async fn write(paths: [PathBuf; 2], texts: [String; 2]) -> std::io::Result<()> {
    let replace =
        move || paths.iter().zip(texts).try_for_each(|(path, text)| files::replace(path, text, files::PRIVATE));
    tokio::task::spawn_blocking(replace).await?
}

/// A retired device has no access until it is adopted again.
fn list_passwords(kitchen: &Kitchen) -> String {
    let members = kitchen.enrolment().members().filter(|member| !member.is_witness());
    let nodes = members.map(|member| (BrokerUser::name_of(member.node), &member.new.password));
    let is_retired = |id| kitchen.device(id).is_some_and(|device| device.standing == Standing::Retired);
    let pairings = kitchen.enrolment().pairings().filter(|(id, _)| !is_retired(id));
    let devices = pairings.map(|(id, pairing)| (id.to_string(), &pairing.password));
    nodes.chain(devices).fold(String::new(), |mut text, (user, hash)| {
        // Writing to a String can't fail.
        let _ = writeln!(text, "{user}:{hash}");
        text
    })
}

fn list_rules(name: &str, nodes: &[NodeId]) -> String {
    let mut sections = TEMPLATE.split("\nuser ");
    let of_devices = sections.next().unwrap_or_default().to_owned();
    let (_, of_node) = sections.next().and_then(|section| section.split_once('\n')).expect("the template has a user");
    let of_nodes = nodes.iter().map(|node| format!("\nuser {}\n{of_node}", BrokerUser::name_of(*node)));
    std::iter::once(of_devices).chain(of_nodes).collect::<String>().replace("main-street", name)
}
