//! `brigade ctl cluster`: shows and changes the cluster's members.

pub mod backend;
pub mod certs;
pub mod configuration;
pub(crate) mod firmware_file;
pub mod invitations;
pub mod upgrade;

use std::time::{Duration, Instant};

use clap::{Subcommand, ValueEnum};
use reqwest::Method;
use serde_json::{Value, json};

use brigade_api::kitchen::cluster::{BrokerView, ClusterView, LogView, MemberView, TransferView};
use brigade_api::kitchen::membership::{AddressBody, JoinBody, LeaveBody, MaintenanceBody, ReplaceBody, TransferBody};

use super::confirm::Confirm;
use super::{Failure, Out, Session, parse, text};
use crate::output::table::{pairs, table};

/// How long to wait for a new replica to catch up. The command can be rerun after a timeout.
const JOIN_TIMEOUT: Duration = Duration::from_secs(300);

/// How long to wait for the leader to report the cluster's status. After that, a follower's report is shown instead.
const LEADER_TIMEOUT: Duration = Duration::from_secs(2);

#[derive(Clone, Debug, Subcommand)]
pub enum Cluster {
    /// Show members, leader, log and brokers, as seen by the leader.
    Status {
        /// Show the view of the first node that responds; implied by --json.
        #[arg(long)]
        local: bool,
    },
    /// Add a node, and wait until it can vote.
    ///
    /// The node joins as a learner, and becomes a voter once it has caught up.
    Join {
        /// ID of the new node; must never have been used before.
        #[arg(long)]
        node: u64,
        /// Peer address of the new node (host:port).
        #[arg(long)]
        peer: String,
        /// Client API address of the new node (host:port).
        #[arg(long)]
        node_api: String,
    },
    /// Remove a node permanently; its ID can't be reused.
    Leave {
        /// ID of the node to remove.
        #[arg(long)]
        node: u64,
        #[command(flatten)]
        confirm: Confirm,
    },
    /// Replace a dead, wiped or failing node.
    ///
    /// The new node joins as a learner and catches up. It then replaces the old node as a voter in a single membership change. The
    /// command waits until this is done. It can safely be run again.
    Replace {
        /// ID of the node to replace.
        #[arg(long)]
        node: u64,
        /// ID of the new node; must never have been used before.
        #[arg(long)]
        with: u64,
        /// Peer address of the new node (host:port).
        #[arg(long)]
        peer: String,
        /// Client API address of the new node (host:port).
        #[arg(long)]
        node_api: String,
        #[command(flatten)]
        confirm: Confirm,
    },
    /// Change the addresses of a running node, even without a majority.
    ///
    /// Use this if the node's address has changed, and you can't restart it with a corrected configuration file.
    Address {
        /// ID of the node.
        #[arg(long)]
        node: u64,
        /// New peer address (host:port).
        #[arg(long)]
        peer: String,
        /// New client API address (host:port).
        #[arg(long)]
        node_api: String,
    },
    /// Turn maintenance mode on or off for a node.
    ///
    /// In maintenance mode, the node still votes, but hands over leadership and never takes charge. The mode persists across
    /// restarts.
    Maintenance {
        /// ID of the node.
        #[arg(long)]
        node: u64,
        /// Start (on) or end (off) maintenance.
        switch: Switch,
    },
    /// Transfer leadership to another node.
    Transfer {
        /// ID of the new leader. [default: the node with the most complete log]
        #[arg(long)]
        to: Option<u64>,
    },
}

impl Default for Cluster {
    fn default() -> Self {
        Self::Status { local: false }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Switch {
    /// Start maintenance.
    On,
    /// End maintenance.
    Off,
}

pub async fn run(session: &Session, cluster: Cluster, out: Out<'_>) -> Result<(), Failure> {
    match cluster {
        Cluster::Status { local } => {
            let mut answer = session.client.get("/v1/cluster").await?;
            if !local && !session.json {
                answer = ask_leader(session, &parse(&answer)?).await.unwrap_or(answer);
            }
            session.print(out, &answer, show)
        }
        Cluster::Join { node, peer, node_api } => {
            let body = json!(JoinBody { node, peer, api: node_api });
            let answer = repeat_until_caught_up(session, "/v1/cluster/join", body, node).await?;
            session.print(out, &answer, show)
        }
        Cluster::Replace { node, with, peer, node_api, confirm } => {
            confirm.ask(&format!("replace node {node} with node {with} permanently"))?;
            let body = json!(ReplaceBody { node, with, peer, api: node_api });
            let answer = repeat_until_caught_up(session, "/v1/cluster/replace", body, with).await?;
            session.print(out, &answer, show)
        }
        Cluster::Address { node, peer, node_api } => {
            let body = json!(AddressBody { node, peer, api: node_api });
            let answer = session.client.send(Method::POST, "/v1/cluster/address", body).await?;
            session.print(out, &answer, show)
        }
        Cluster::Leave { node, confirm } => {
            confirm.ask(&format!("remove node {node} permanently"))?;
            let answer = session.client.send(Method::POST, "/v1/cluster/leave", json!(LeaveBody { node })).await?;
            session.print(out, &answer, show)
        }
        Cluster::Maintenance { node, switch } => {
            let body = json!(MaintenanceBody { node, on: switch == Switch::On, actor: None, reason: None });
            let answer = session.client.send(Method::POST, "/v1/cluster/maintenance", body).await?;
            session.print(out, &answer, show)
        }
        Cluster::Transfer { to } => {
            let body = json!(TransferBody { to, ..TransferBody::default() });
            let answer = session.client.send(Method::POST, "/v1/cluster/transfer", body).await?;
            session.print(out, &answer, |a: &TransferView| format!("node {} is now the leader\n", a.leader))
        }
    }
}

/// Fetches the leader's view, because followers have no information about replication lag or brokers. Returns None if `view` already comes
/// from the leader, or if no leader responds.
async fn ask_leader(session: &Session, view: &ClusterView) -> Option<Value> {
    let leader = find_leader(view).filter(|leader| leader.node != view.seen_by)?;
    let scheme = if session.client.urls().iter().any(|url| url.starts_with("https:")) { "https" } else { "http" };
    let url = format!("{scheme}://{}", leader.api.as_ref()?);
    let answer: Value =
        serde_json::from_str(&session.client.read(&url, "/v1/cluster", LEADER_TIMEOUT).await.ok()?).ok()?;
    // Check that the response comes from the same cluster. If `ctl` is connected through a tunnel, it runs on a different network from the
    // leader. On that network, the leader's address may belong to another kitchen.
    (parse::<ClusterView>(&answer).ok()?.cluster == view.cluster).then_some(answer)
}

pub(crate) fn find_leader(cluster: &ClusterView) -> Option<&MemberView> {
    cluster.members.iter().find(|member| Some(member.node) == cluster.leader)
}

/// Retries the request on transient errors and timeouts until the new replica has caught up. The request is idempotent.
async fn repeat_until_caught_up(session: &Session, path: &str, body: Value, new_node: u64) -> Result<Value, Failure> {
    let limit = Instant::now() + JOIN_TIMEOUT;
    let mut reported = String::new();
    loop {
        let failure = match session.client.send(Method::POST, path, body.clone()).await {
            Err(Failure::Refused(refused)) if !TEMPORARY.contains(&&*refused.word) => {
                return Err(Failure::Refused(refused));
            }
            Err(failure @ (Failure::Refused(_) | Failure::Unknown { .. } | Failure::Unreachable { .. })) => failure,
            done => return done,
        };
        if Instant::now() > limit {
            return Err(failure);
        }
        if let Some(now) = progress(session, new_node).await.filter(|now| *now != reported) {
            eprintln!("brigade ctl: {now}");
            reported = now;
        }
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
}

/// Problem types that may be transient, and are therefore retried.
const TEMPORARY: [&str; 4] = ["catching-up", "no-leader", "no-quorum", "outcome-unknown"];

/// Returns true if a running replica has failed in a way that an election may end.
pub(super) fn is_temporary(failure: &Failure) -> bool {
    matches!(failure, Failure::Refused(refused) if TEMPORARY.contains(&&*refused.word))
}

/// Describes the new replica's replication progress.
async fn progress(session: &Session, new_node: u64) -> Option<String> {
    let cluster: ClusterView = session.client.get_as("/v1/cluster").await.ok()?;
    let member = cluster.members.iter().find(|m| m.node == new_node)?;
    let (role, last) = (text(&member.role), text(cluster.log.last));
    Some(match member.stored {
        Some(stored) => format!("node {new_node} is a {role}; it has stored entry {stored} of {last}"),
        None => format!("node {new_node} is a {role}; it has not stored any entries yet, or is receiving a snapshot"),
    })
}

/// Describes how many more voter failures the cluster can tolerate. Only the leader knows the number.
fn describe_tolerance(c: &ClusterView) -> String {
    match (c.tolerates, find_leader(c)) {
        (Some(count), _) => format!("the loss of {count} more voters"),
        (_, Some(leader)) => format!("unknown: ask the leader, at {}", text(&leader.api)),
        (_, None) => "unknown: this replica does not know of a leader".to_owned(),
    }
}

fn show(c: &ClusterView) -> String {
    let quorum = c.quorum_age_ms.map_or("-".to_owned(), |ms| format!("{ms} ms ago"));
    let LogView { last, committed, applied, snapshot } = c.log;
    let [last, committed, snapshot] = [last, committed, snapshot].map(text);
    let head = pairs(&[
        ("cluster", format!("{} (kitchen {}, version {})", text(&c.cluster), text(&c.kitchen), text(&c.version))),
        ("seen by", format!("node {}", text(c.seen_by))),
        ("leader", text(c.leader)),
        ("term", text(c.term)),
        ("rules", text(c.rules)),
        ("log", format!("last {last}, committed {committed}, applied {applied}, snapshot {snapshot}")),
        ("last quorum", quorum),
        ("in charge", text(c.tenure.in_charge)),
        ("tolerates", describe_tolerance(c)),
        ("upgrade", text(upgrade::advise(c, env!("CARGO_PKG_VERSION")))),
    ]);
    let role = |m: &MemberView| match &m.sideline {
        Some(sideline) => format!("{} ({sideline})", text(&m.role)),
        None if upgrade::explain_old_release(c, m).is_some() => format!("{} (release too old)", text(&m.role)),
        None => text(&m.role),
    };
    let row = |m: &MemberView| {
        [text(m.node), role(m), text(&m.api), text(m.stored), text(m.lag), text(m.rules), text(&m.version)]
    };
    let members = table(["NODE", "ROLE", "API", "STORED", "LAG", "RULES", "VERSION"], c.members.iter().map(row));
    let row = |b: &BrokerView| [text(&b.url), text(b.connected)];
    format!("{head}\n{members}\n{}", table(["BROKER", "CONNECTED"], c.tenure.brokers.iter().map(row)))
}

/// Returns the URLs in `named`, followed by the URLs of the remaining cluster members.
pub fn members(named: &[String], cluster: &ClusterView) -> Vec<String> {
    let scheme = named[0].split_once("://").map_or("http", |(scheme, _)| scheme);
    let addresses = cluster.members.iter().filter_map(|member| member.api.as_ref());
    let members: Vec<String> = addresses.map(|address| format!("{scheme}://{address}")).collect();
    let others = members.into_iter().filter(|url| !named.contains(url));
    named.iter().cloned().chain(others).collect()
}
