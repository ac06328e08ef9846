//! `brigade rotate-keys`: replaces the keys that a stolen node knows, while the kitchen cooks.
//!
//! The command takes the nodes through each phase one at a time (see `enrolment::rotation`). It keeps the new keys in a directory until it
//! has finished, and asks each node how far it has come, so it can be repeated.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use axum::http::request::Builder;
use tokio::time::timeout;

use brigade_api::kitchen::cluster::{ClusterView, MemberView, ReadyView};
use brigade_controller::config::Config;
use brigade_controller::enrolment::keys::{self, CLUSTER_SECRET, SIGNING_KEY};
use brigade_controller::enrolment::rotation::{PATH, Phase, Report, Request, Step};
use brigade_ctl::Confirm;
use brigade_host::files;
use brigade_net::tls::authority::Authority;
use brigade_net::tls::pinning::format_fingerprint;
use brigade_net::tls::renewal::Existing;
use brigade_net::tls::{CA, CA_KEY, NODE, PEER, PEERS_CA, PEERS_CA_KEY, PeerHttp};
use brigade_protocol::signature::SigningKey;

use super::Domains;
use super::home::{Home, Server};
use super::inherited::POLLED_ADVICE;
use super::local_node::{LocalNode, retry};
use super::rotate_access::{is_polled, print_exposed_secrets, revoke_invitations};

/// The directory with the new keys, inside the node's key directory.
const NEW_KEYS: &str = "rotation";
/// The file in that directory with the IDs of the nodes for which the keys were made.
const MEMBERS: &str = "members";
const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);
/// How long a node may be silent before the command gives up, and how long its restart may take.
const CONTACT_PATIENCE: Duration = Duration::from_secs(20);
const RESTART_PATIENCE: Duration = Duration::from_secs(120);
/// How long to wait for the devices. Each asks for new keys every ten seconds.
const DEVICE_PATIENCE: Duration = Duration::from_secs(35);

#[derive(clap::Args)]
pub struct Args {
    /// Directory that was given to `init` or `join` [env: BRIGADE_DIR]
    #[arg(long, value_name = "DIR")]
    dir: Option<PathBuf>,
    #[command(flatten)]
    domains: Domains,
    #[command(flatten)]
    confirm: Confirm,
}

struct Rotation {
    config: Config,
    api: LocalNode,
    /// The leader comes last, so that each phase needs only one handover.
    members: Vec<MemberView>,
    new_keys: PathBuf,
    /// The public part of the new signing key.
    public_key: String,
}

pub async fn run(args: Args) -> Result<()> {
    let home = Home::find(Server::Node, args.dir.as_deref()).filter(|home| home.keys().join(CA_KEY).exists());
    let home =
        home.context("run this command as root on a node that `init` or `join` has set up, and not on a witness")?;
    let lock = std::fs::File::open(home.keys())?;
    ensure!(lock.try_lock().is_ok(), "this command is already running on this machine");
    args.confirm
        .ask("revoke all invitations, restart each node three times, and make every screen install a new CA")?;
    let rotation = Rotation::begin(&home, &args.domains).await?;
    revoke_invitations(&rotation.api).await?;
    rotation.advance_nodes(Phase::Accept).await?;
    let offline = rotation.update_devices(&args.confirm).await?;
    rotation.advance_nodes(Phase::Use).await?;
    rotation.advance_nodes(Phase::Retire).await?;
    // Until now, the old keys could add an invitation.
    revoke_invitations(&rotation.api).await?;
    std::fs::remove_dir_all(&rotation.new_keys)?;
    let behind = rotation.wait_for_devices(|keys| keys == rotation.public_key, &offline).await?;
    print_result(&std::fs::read_to_string(home.keys().join(CA))?, &offline, &behind.into_keys().collect::<Vec<_>>());
    if is_polled(&rotation.api).await? {
        println!("\nThe kitchen gets no online orders until its backend has the new CA.\n{POLLED_ADVICE}");
    }
    print_exposed_secrets(&rotation.api).await
}

impl Rotation {
    async fn begin(home: &Home, domains: &Domains) -> Result<Self> {
        let config = Config::read(&home.config)?;
        let api = LocalNode::of(&config).context("the configuration has no [enrolment] section")?;
        let cluster =
            retry(CONTACT_PATIENCE, async || api.get::<ClusterView>(&format!("{}/v1/cluster", api.urls[0])).await)
                .await;
        let ClusterView { mut members, leader, .. } =
            cluster.context("this node does not respond: run `brigade doctor`")?;
        members.sort_by_key(|member| Some(member.node) == leader);
        let new_keys = home.keys().join(NEW_KEYS);
        let mut rotation =
            Self { config, api, members, public_key: read_public_key(&new_keys).unwrap_or_default(), new_keys };
        if !rotation.can_resume(&rotation.read_reports().await?) {
            create_keys(&rotation.new_keys, rotation.config.kitchen.as_str(), &rotation.members, domains)?;
            rotation.public_key = read_public_key(&rotation.new_keys)?;
        }
        Ok(rotation)
    }

    /// The keys of an earlier command are used only to complete its work. A node that has left since may have been stolen with them.
    fn can_resume(&self, reports: &[Report]) -> bool {
        let phases: Vec<Option<Phase>> = reports
            .iter()
            .map(|report| report.step.as_ref().filter(|step| step.0 == self.public_key).map(|step| step.1))
            .collect();
        let has_same_members =
            std::fs::read_to_string(self.new_keys.join(MEMBERS)).is_ok_and(|ids| ids == list_ids(&self.members));
        has_same_members
            && phases.iter().any(Option::is_some)
            && phases.iter().any(|phase| *phase != Some(Phase::Retire))
    }

    async fn read_reports(&self) -> Result<Vec<Report>> {
        let read = async |member: &MemberView| {
            retry(CONTACT_PATIENCE, async || self.read_report(member).await).await.with_context(|| {
                format!(
                    "node {0} does not take part, so the old keys are still valid. Start or upgrade it. If it is stolen or dead, replace \
                     it, or remove it with `brigade ctl cluster leave --node {0}`. Then repeat this command",
                    member.node
                )
            })
        };
        futures::future::try_join_all(self.members.iter().map(read)).await
    }

    async fn read_report(&self, member: &MemberView) -> Result<Report> {
        Ok(self.send(member, "GET", Vec::new()).await?.json().await?)
    }

    /// This node's own keys change with each phase, so they are read again for each request.
    async fn send(&self, member: &MemberView, method: &str, body: Vec<u8>) -> Result<reqwest::Response> {
        let dialer = self.config.tls.as_ref().context("the configuration has no [tls] section")?.load()?.peers;
        let request = Builder::new()
            .method(method)
            .uri(dialer.url(&member.peer) + PATH)
            .header("content-type", "application/json");
        let response = timeout(REQUEST_TIMEOUT, PeerHttp::new(&dialer).send(request, body.into())).await??;
        match response.status() {
            status if status.is_success() => Ok(response),
            status => bail!("{status} {}", response.text().await.unwrap_or_default()),
        }
    }

    async fn advance_nodes(&self, phase: Phase) -> Result<()> {
        let step = Step(self.public_key.clone(), phase);
        let is_done = |report: &Report| report.step.as_ref().is_some_and(|done| done.0 == step.0 && done.1 >= phase);
        for member in &self.members {
            let attempt = async || {
                let report = self.read_report(member).await?;
                if !is_done(&report) {
                    let request = Request(step.clone(), self.list_files(&report)?);
                    self.send(member, "POST", serde_json::to_vec(&request)?).await?;
                    bail!("it has not restarted");
                }
                self.check_settled(member).await
            };
            let stuck = || {
                format!(
                    "node {} has not completed a step: run `brigade doctor` there, and repeat this command",
                    member.node
                )
            };
            retry(RESTART_PATIENCE, attempt).await.with_context(stuck)?;
            println!("Node {} {}.", member.node, describe_phase(phase));
        }
        Ok(())
    }

    /// Fails until the kitchen can spare the next node: this one votes again, and the leader is connected to all brokers.
    async fn check_settled(&self, member: &MemberView) -> Result<()> {
        let locate = |member: &MemberView, path| format!("https://{}{path}", member.api.as_deref().unwrap_or_default());
        self.api.get::<ReadyView>(&locate(member, "/readyz")).await?;
        let seen: ClusterView = self.api.get(&locate(member, "/v1/cluster")).await?;
        let leader = seen.members.iter().find(|one| Some(one.node) == seen.leader).context("there is no leader")?;
        let tenure = self.api.get::<ClusterView>(&locate(leader, "/v1/cluster")).await?.tenure;
        ensure!(tenure.in_charge && tenure.brokers.iter().all(|broker| broker.connected), "a broker is not connected");
        Ok(())
    }

    /// Returns a node's new files. Its own private keys stay, because they have never left it.
    fn list_files(&self, report: &Report) -> Result<BTreeMap<String, String>> {
        let guarded = [CA_KEY, PEERS_CA_KEY, SIGNING_KEY].into_iter().filter(|_| !report.is_witness);
        let read = |name: &str| Ok((name.to_owned(), std::fs::read_to_string(self.new_keys.join(name))?));
        let mut files: BTreeMap<_, _> =
            [CA, PEERS_CA, CLUSTER_SECRET].into_iter().chain(guarded).map(read).collect::<Result<_>>()?;
        for (name, ca, key) in [(NODE, CA, CA_KEY), (PEER, PEERS_CA, PEERS_CA_KEY)] {
            let pem = report.certificates.get(name).with_context(|| format!("the node did not send {name}"))?;
            let (old, authority) =
                (Existing::parse(pem)?, Authority::load(&self.new_keys.join(ca), &self.new_keys.join(key))?);
            files.insert(name.to_owned(), if old.is_foreign() { pem.clone() } else { authority.adopt(&old)? });
        }
        Ok(files)
    }

    /// Waits until the devices trust the new keys. Returns those that are offline, and will be locked out.
    async fn update_devices(&self, confirm: &Confirm) -> Result<Vec<String>> {
        println!("Waiting for the devices to fetch the new keys.");
        let lacking = self.wait_for_devices(|keys| keys.contains(&self.public_key), &[]).await?;
        let (online, offline): (Vec<_>, Vec<_>) = lacking.keys().cloned().partition(|device| lacking[device]);
        ensure!(
            online.is_empty(),
            "these devices are working, but have not fetched the new keys: {}. The old keys are still valid. Upgrade their program or \
             switch them off, and repeat this command",
            online.join(", ")
        );
        if !offline.is_empty() {
            confirm.ask(&format!(
                "lock out the devices that are offline, until they are paired again: {}",
                offline.join(", ")
            ))?;
        }
        Ok(offline)
    }

    /// Returns the devices whose keys have not become right in time, each with true if it is online.
    async fn wait_for_devices(
        &self,
        is_right: impl Fn(&str) -> bool,
        ignored: &[String],
    ) -> Result<BTreeMap<String, bool>> {
        let limit = tokio::time::Instant::now() + DEVICE_PATIENCE;
        loop {
            let reports = self.read_reports().await?;
            let all = || reports.iter().flat_map(|report| &report.devices);
            let mut lacking: BTreeMap<_, _> = all().map(|(id, device)| (id.clone(), device.is_online)).collect();
            lacking.retain(|id, _| {
                !ignored.contains(id) && !all().any(|(other, device)| other == id && is_right(&device.keys))
            });
            if lacking.is_empty() || tokio::time::Instant::now() >= limit {
                return Ok(lacking);
            }
            tokio::time::sleep(Duration::from_millis(500)).await;
        }
    }
}

/// No node learns the keys before all files are complete, so an interrupted call only leaves files that the next one replaces.
fn create_keys(dir: &Path, kitchen: &str, members: &[MemberView], domains: &Domains) -> Result<()> {
    if dir.exists() {
        std::fs::remove_dir_all(dir)?;
    }
    files::create_private_directory(dir)?;
    let hosts: Vec<String> = members.iter().filter_map(|member| member.api.as_deref()).map(keys::find_host).collect();
    keys::create_common_for(dir, kitchen, &domains.add_to(hosts))?;
    Ok(files::replace(&dir.join(MEMBERS), list_ids(members), files::PRIVATE)?)
}

fn read_public_key(dir: &Path) -> Result<String> {
    Ok(std::fs::read_to_string(dir.join(SIGNING_KEY))?.parse::<SigningKey>()?.public_key().to_string())
}

fn list_ids(members: &[MemberView]) -> String {
    members.iter().map(|member| member.node).collect::<BTreeSet<_>>().iter().map(|id| format!("{id}\n")).collect()
}

fn describe_phase(phase: Phase) -> &'static str {
    match phase {
        Phase::Accept => "accepts the new keys",
        Phase::Use => "uses the new keys",
        _ => "refuses the old keys",
    }
}

fn print_result(authority: &str, offline: &[String], behind: &[String]) {
    println!(
        "\nThe kitchen has new keys, and refuses the old ones. All earlier codes and sign-in links are revoked.\n"
    );
    for device in offline {
        println!(
            "Device {device} was offline, and is locked out. Run `brigade ctl devices remove {device}`, and pair it with a new code."
        );
    }
    for device in behind {
        println!(
            "Device {device} has the new keys, but still trusts the old ones too. It drops them when it next reaches the kitchen."
        );
    }
    println!(
        "On every screen, and for every shop and Prometheus, remove the old CA, and install /ca.pem from any node. Sign-ins stay valid.\n\
         The new CA's SHA-256 fingerprint is\n{}",
        format_fingerprint(authority)
    );
}
