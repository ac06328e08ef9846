//! `brigade join`: adds this machine to a kitchen. The kitchen's leader makes it a voter, so this command only has to start it and wait.

use std::process::ExitCode;
use std::time::Duration;

use anyhow::{Context, Result, ensure};

use brigade_api::kitchen::cluster::{ClusterView, ReadyView};
use brigade_api::kitchen::enrolment::{NodeGrant, NodeRequest};
use brigade_controller::config::{Config, shared};
use brigade_controller::enrolment::timers::measure_sync_ms;
use brigade_host::exit::exit_code;
use brigade_host::files;
use brigade_web::invitation::{self, Code};

use super::Placement;
use super::home::{Home, Server};
use super::inherited::{Consent, Inherited, take_voucher};
use super::launch::launch;
use super::local_node::{LocalNode, retry};
use super::machine::{Host, check_same_address};
use super::node_files::{PortArgs, compose_configuration, write_configuration, write_keys};
use super::progress::Progress;
use crate::doctor::constraints::warn_of_constraints;
use crate::serve_node;

/// How long to wait for a kitchen that has no leader.
const LEADER_PATIENCE: Duration = Duration::from_secs(30);
/// How long to wait for the node to receive the kitchen's state.
const CATCH_UP_PATIENCE: Duration = Duration::from_secs(900);

#[derive(clap::Args)]
pub struct Args {
    /// Token from `brigade init` or `brigade ctl invite node`
    token: String,
    /// Only vote and store the log, for a machine outside the kitchen
    #[arg(long)]
    witness: bool,
    /// ID of the node to replace [default: one that does not respond, if there are three]
    #[arg(long, value_name = "ID")]
    replace: Option<u64>,
    #[command(flatten)]
    consent: Consent,
    #[command(flatten)]
    placement: Placement,
    #[command(flatten)]
    ports: PortArgs,
}

pub async fn run(args: Args) -> ExitCode {
    let mut progress = match args.prepare().await {
        Ok(progress) => progress,
        Err(error) => return exit_code(Err(error)),
    };
    let home = progress.home.clone();
    let finish = async {
        wait_until_joined(&Config::read(&home.config)?, progress.record.replaces).await?;
        progress.complete()
    };
    launch(&home, args.placement.foreground, false, serve_node(&home.config), finish).await
}

impl Args {
    async fn prepare(&self) -> Result<Progress> {
        let mut code = Code::parse_as(&self.token, invitation::Kind::Node)?;
        let voucher = take_voucher(&mut code);
        let home = Home::choose(Server::Node, self.placement.dir.as_deref())?;
        let owner = format!("CA {}", brigade_host::secret::digest(&format!("{:?}", code.fingerprint)));
        let mut progress = Progress::begin(home, &owner, &code.secret.to_string())?;
        if progress.home.is_configured() {
            return check_same_address(&progress.home, self.placement.address.as_deref()).map(|()| progress);
        }
        match self.write_files(&code, voucher.as_deref(), &mut progress).await {
            Ok(()) => Ok(progress),
            // Keep the record, so that a repeated command counts as the same request.
            Err(error) if progress.record.has_asked => Err(error),
            Err(error) => {
                progress.abandon();
                Err(error)
            }
        }
    }

    async fn write_files(&self, code: &Code, voucher: Option<&str>, progress: &mut Progress) -> Result<()> {
        let server = code.find_server().await?;
        let host = Host::find(self.placement.address.as_deref(), server.url().split_once("://").map(|(_, at)| at))?;
        let ports = self.ports.reserve(&progress.home, &host, self.witness)?;
        progress.start_over()?;
        let request = NodeRequest {
            key: progress.record.key.clone(),
            peer: ports.peer.address.clone(),
            api: ports.api.address.clone(),
            broker: ports.broker.as_ref().map(|port| port.address.clone()),
            sync_ms: measure_sync_ms(&progress.home.keys()).context("can't measure the disk")?,
            replace: self.replace,
        };
        let mut grant = progress.ask(server.send::<NodeGrant>("/v1/enrolment/node", &request, LEADER_PATIENCE)).await?;
        progress.record.replaces = grant.replaces;
        progress.save()?;
        print_grant(&grant, request.sync_ms);
        write_keys(&progress.home, &grant)?;
        let settings =
            grant.files.get(shared::FILE).and_then(|json| serde_json::from_str(json).ok()).unwrap_or_default();
        let mut inherited = Inherited::adopt(settings, &progress.home, &self.consent, voucher)?;
        inherited.complete_grant(&mut grant);
        let (text, _) = compose_configuration(&progress.home, &grant, &ports, &inherited, false)?;
        inherited.print(&progress.home);
        warn_of_constraints(&progress.home.keys());
        write_configuration(&progress.home, &text, files::PUBLIC)
    }
}

impl Progress {
    /// Sends the request to join. From then on, the kitchen may know this machine's key, unless it refuses the request.
    async fn ask(&mut self, request: impl Future<Output = Result<NodeGrant, invitation::Error>>) -> Result<NodeGrant> {
        let had_asked = std::mem::replace(&mut self.record.has_asked, true);
        self.save()?;
        let answer = request.await;
        if answer.as_ref().is_err_and(|error| !matches!(error, invitation::Error::Unconfirmed(_))) {
            self.record.has_asked = had_asked;
        }
        Ok(answer?)
    }
}

fn print_grant(grant: &NodeGrant, sync_ms: u64) {
    let NodeGrant { kitchen, node, round_trip_ms, timers_ms: [.., election_max_ms], .. } = grant;
    let replaced = grant.replaces.map(|old| format!(", in place of node {old}")).unwrap_or_default();
    println!("Joining kitchen {kitchen} as node {node}{replaced}.");
    println!(
        "A disk sync takes {sync_ms} ms, and a round trip {round_trip_ms} ms, so the election timeout is {election_max_ms} ms."
    );
}

async fn wait_until_joined(config: &Config, replaces: Option<u64>) -> Result<()> {
    let node = LocalNode::of(config).context("the configuration has no [enrolment] section")?;
    let joined = retry(CATCH_UP_PATIENCE, async || check_joined(&node, config, replaces).await).await;
    let outlook = joined.context("this node has not joined yet: run `brigade doctor`, and repeat this command")?;
    println!("\nNode {} has joined kitchen {}.{outlook}", config.node, config.kitchen);
    Ok(())
}

/// Fails until the node votes. Returns a sentence about the kitchen's redundancy.
async fn check_joined(node: &LocalNode, config: &Config, replaces: Option<u64>) -> Result<&'static str> {
    node.get::<ReadyView>(&format!("{}/readyz", node.urls[0])).await?;
    let own: ClusterView = node.get(&format!("{}/v1/cluster", node.urls[0])).await?;
    let leader =
        own.members.iter().find(|member| Some(member.node) == own.leader).and_then(|leader| leader.api.as_ref());
    let cluster: ClusterView =
        node.get(&format!("https://{}/v1/cluster", leader.context("there is no leader")?)).await?;
    let voters: Vec<u64> = cluster.members.iter().filter(|m| m.role != "learner").map(|member| member.node).collect();
    ensure!(voters.contains(&config.node) && replaces.is_none_or(|old| !voters.contains(&old)), "it does not vote yet");
    let own_broker = config.embedded_broker.and(config.brokers.first());
    ensure!(
        own_broker.is_none_or(|url| is_connected(&cluster, url)),
        "the leader is not connected to its broker: check the firewall"
    );
    match cluster.tolerates {
        Some(1..) => Ok(" The kitchen survives the loss of a machine."),
        _ if voters.len() < 3 => Ok(" A failure still stops the kitchen: add a third node."),
        _ if replaces.is_none() => Ok(" Another node is down, so a failure would stop the kitchen."),
        _ => anyhow::bail!("the kitchen is not redundant yet"),
    }
}

/// Returns true if the node in charge is connected to the broker at this URL.
fn is_connected(cluster: &ClusterView, url: &str) -> bool {
    cluster.tenure.in_charge && cluster.tenure.brokers.iter().any(|broker| broker.connected && broker.url == url)
}
