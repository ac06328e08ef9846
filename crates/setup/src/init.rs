//! `brigade init`: opens a kitchen with one node.

use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

use anyhow::{Context, Result, anyhow, ensure};
use reqwest::Method;
use serde_json::{Value, json};

use brigade_api::kitchen::enrolment::{InvitedView, NodeGrant};
use brigade_api::kitchen::upgrade::Restarts;
use brigade_api::kitchen::upkeep::ConfigurationView;
use brigade_controller::config::shared::list_inherited;
use brigade_controller::config::{Config, SiteConfig, StoredConfig};
use brigade_controller::enrolment::keys::{self, NodeSecrets, Recipient};
use brigade_controller::enrolment::timers::{SYNC_MS_MAX, choose_timers, measure_sync_ms};
use brigade_controller::node;
use brigade_host::exit::exit_code;
use brigade_host::files;
use brigade_kitchen as kitchen;
use brigade_kitchen::enrolment::NodeSettings;
use brigade_net::address::parse_movable;
use brigade_net::discovery::Group;
use brigade_net::tls::pinning::format_fingerprint;
use brigade_protocol::Id;
use brigade_replica::backup;

use super::home::{Home, Server};
use super::inherited::{Consent, Inherited};
use super::launch::launch;
use super::local_node::{LocalNode, read_response, retry};
use super::machine::{Host, check_same_address};
use super::node_files::{PortArgs, Ports, compose_configuration, write_configuration, write_keys};
use super::progress::{Progress, describe_occupied};
use super::{Domains, Placement};
use crate::backup::{ERASURES_NOTE, restore_node, warn_of_tokens};
use crate::doctor::namesakes::warn_of_namesakes;
use crate::sealed::KeyArgs;
use crate::serve_node;

/// Lifetime of the first join command and sign-in link: long enough to unpack two more machines.
const LIFE_MS: u64 = 24 * 3_600_000;
const PATIENCE: Duration = Duration::from_secs(120);
const NOT_READY: &str = "the node did not become ready: run `brigade doctor`, and repeat this command";

#[derive(clap::Args)]
pub struct Args {
    /// Name of the kitchen, such as main-street; it can't be changed later
    kitchen: Id,
    /// The kitchen's time zone, such as Europe/Rome [default: this machine's]
    #[arg(long, value_name = "ZONE")]
    time_zone: Option<String>,
    /// Start with a few sample pizzas instead of an empty menu
    #[arg(long)]
    sample_menu: bool,
    /// Start with the state in this backup, and with new keys
    #[arg(long, value_name = "FILE", conflicts_with = "sample_menu")]
    restore: Option<PathBuf>,
    #[command(flatten)]
    key: KeyArgs,
    #[command(flatten)]
    consent: Consent,
    #[command(flatten)]
    domains: Domains,
    #[command(flatten)]
    placement: Placement,
    #[command(flatten)]
    ports: PortArgs,
}

pub async fn run(args: Args) -> ExitCode {
    let mut progress = match args.prepare() {
        Ok(progress) => progress,
        Err(error) => return exit_code(Err(error)),
    };
    let home = progress.home.clone();
    let finish = async {
        let is_new = !progress.record.is_complete;
        if is_new {
            let node = LocalNode::read(&home.config).context("the configuration has no [enrolment] section")?;
            if args.restore.is_none() {
                switch_restarts_on(&node).await?;
            } else if args.time_zone.is_some() {
                replace_time_zone(&node, &args.choose_time_zone()?).await?;
            }
            print_invitations(&args.kitchen, &home, &node).await?;
        }
        progress.complete()?;
        if is_new && let Ok(config) = Config::read(&home.config) {
            warn_of_namesakes(&config).await;
        }
        Ok(())
    };
    launch(&home, args.placement.foreground, args.restore.is_some(), serve_node(&home.config), finish).await
}

/// What `init` has found out while it wrote a node's files.
struct Written {
    sync_ms: u64,
    inherited: Inherited,
    /// The suspended tokens of a backup.
    tokens: Vec<kitchen::Token>,
}

/// Does all that `init --restore` does before it starts the node, in `dir`. Returns the data directory.
pub(crate) fn rehearse_restore(kitchen: &str, backup: &Path, dir: &Path) -> Result<PathBuf> {
    #[derive(clap::Parser)]
    struct Line {
        #[command(flatten)]
        args: Args,
    }
    let words = ["init", "--address=127.0.0.1", "--peer-port=0", "--api-port=0", "--mqtt-port=0", "--", kitchen];
    let args = Args { restore: Some(backup.to_owned()), ..<Line as clap::Parser>::try_parse_from(words)?.args };
    let progress = Progress::begin(Home::choose(Server::Node, Some(dir))?, "rehearsal", "")?;
    let missing = args.write_files(&progress)?.inherited.missing_files;
    ensure!(
        missing.is_empty(),
        "the backup lacks the file of {}, which is too large or has a private key: leave only the CAs in that file",
        missing.join(" and ")
    );
    Ok(progress.home.data())
}

impl Args {
    fn prepare(&self) -> Result<Progress> {
        ensure!(!kitchen::ids::is_dot_segment(self.kitchen.as_str()), "{} is not a valid name", self.kitchen);
        let home = Home::choose(Server::Node, self.placement.dir.as_deref())?;
        let progress = Progress::begin(home, &format!("kitchen {}", self.kitchen), "")?;
        let is_running = || node::claim(&progress.home.data()).is_err();
        let prepared = match progress.home.is_configured() {
            true if progress.record.is_complete && (self.restore.is_some() || is_running()) => {
                Err(describe_occupied(&progress.home))
            }
            true => check_same_address(&progress.home, self.placement.address.as_deref()),
            false => self.write_files(&progress).map(|written| self.print_written(&progress.home, &written)),
        };
        match prepared {
            Ok(()) => Ok(progress),
            Err(error) => {
                progress.abandon();
                Err(error)
            }
        }
    }

    fn write_files(&self, progress: &Progress) -> Result<Written> {
        let (home, host) = (&progress.home, Host::find(self.placement.address.as_deref(), None)?);
        let ports = self.ports.reserve(home, &host, false)?;
        progress.start_over()?;
        files::create_private_directory(&home.data())?;
        let sync_ms = measure_sync_ms(&home.keys()).context("can't measure the disk")?;
        let mut grant = self.found_kitchen(progress, &ports, sync_ms)?;
        write_keys(home, &grant)?;
        files::replace(&home.keys().join(keys::FOUNDER), "", files::PRIVATE)?;
        let mut inherited = Inherited::default();
        let mut tokens = Vec::new();
        if let Some(file) = &self.restore {
            let (_, config) = compose_configuration(home, &grant, &ports, &inherited, false)?;
            let (restored, plain) = restore_node((file, &self.key), &config, None)?;
            let kitchen = backup::read_state(&plain.path)?;
            tokens = restored.tokens;
            let mut settings = list_inherited(&kitchen, NodeSettings::new());
            settings.retain(|key, _| key != "site.time_zone" || self.time_zone.is_none());
            inherited = Inherited::adopt(settings, home, &self.consent, None)?;
            let stored = StoredConfig::read(&kitchen)?;
            inherited.missing_files.extend(stored.list_unstored_files());
            inherited.missing_files.sort();
            inherited.missing_files.dedup();
            if self.time_zone.is_none() && kitchen.enrolment().list_stored_settings().contains_key("site.time_zone") {
                grant.time_zone = stored.site.time_zone;
            }
            inherited.complete_grant(&mut grant);
            grant.incarnation = restored.incarnation;
        }
        let settings = if self.restore.is_some() { &inherited } else { &Inherited::for_new_kitchen() };
        let (text, _) = compose_configuration(home, &grant, &ports, settings, self.sample_menu)?;
        write_configuration(home, &text, files::PUBLIC)?;
        Ok(Written { sync_ms, inherited, tokens })
    }

    fn print_written(&self, home: &Home, Written { sync_ms, inherited, tokens }: &Written) {
        let election_max_ms = choose_timers(0, *sync_ms).election_max_ms;
        println!("A disk sync takes {sync_ms} ms, so the election timeout is {election_max_ms} ms.");
        inherited.print(home);
        if let Some(file) = &self.restore {
            print!("Restored {}.\n{ERASURES_NOTE}\n{}", file.display(), warn_of_tokens(tokens));
        }
    }

    /// Creates the kitchen's keys, and grants this node what a later one gets from the leader.
    fn found_kitchen(&self, progress: &Progress, ports: &Ports, sync_ms: u64) -> Result<NodeGrant> {
        let (dir, kitchen, time_zone) = (progress.home.keys(), self.kitchen.as_str(), self.choose_time_zone()?);
        ensure!(sync_ms <= SYNC_MS_MAX, "this disk needs {sync_ms} ms for a sync: use one within {SYNC_MS_MAX} ms");
        let timers = choose_timers(0, sync_ms);
        keys::create_common_for(&dir, kitchen, &self.domains.add_to(vec![keys::find_host(&ports.api.address)]))?;
        let (addresses, secrets) =
            ([&*ports.peer.address, &ports.api.address], NodeSecrets::derive(&progress.record.key));
        Ok(NodeGrant {
            kitchen: kitchen.to_owned(),
            node: 1,
            replaces: None,
            nodes: Vec::new(),
            brokers: Vec::new(),
            incarnation: 1,
            title: None,
            time_zone,
            day_starts_at: SiteConfig::default().day_starts_at,
            bake_ms_max: kitchen::devices::ceiling::BAKE_MS_MAX,
            timers_ms: [timers.heartbeat_ms, timers.election_min_ms, timers.election_max_ms],
            round_trip_ms: 0,
            files: keys::issue_files(&dir, Recipient { kitchen, node: 1, addresses, secrets, is_witness: false })?,
        })
    }

    fn choose_time_zone(&self) -> Result<String> {
        let Some(name) = &self.time_zone else {
            return Ok(jiff::tz::TimeZone::system().iana_name().unwrap_or("UTC").to_owned());
        };
        let unknown = |_| anyhow!("--time-zone {name:?} is unknown: use a name such as Europe/Rome");
        Ok(jiff::tz::TimeZone::get(name).map_err(unknown)?.iana_name().unwrap_or(name).to_owned())
    }
}

async fn switch_restarts_on(node: &LocalNode) -> Result<()> {
    let attempt = async || {
        let cluster: Value = node.get(&format!("{}/v1/cluster", node.urls[0])).await?;
        ensure!(cluster["tenure"]["in_charge"] == true, "the node is not in charge yet");
        let request = node.request(Method::PUT, &format!("{}/v1/upgrade/restarts", node.urls[0]))?;
        read_response::<Value>(request.json(&json!({ "restarts": Restarts::AnyTime }))).await?;
        Ok(())
    };
    retry(PATIENCE, attempt).await.context(NOT_READY)
}

/// The file is not enough for UTC: a key with its default counts as missing, and the backup's zone would stay.
async fn replace_time_zone(node: &LocalNode, zone: &str) -> Result<()> {
    let url = format!("{}/v1/cluster/configuration", node.urls[0]);
    let attempt = async || {
        if node.get::<ConfigurationView>(&url).await?.values["site.time_zone"] != zone {
            let request = node.request(Method::PATCH, &url)?;
            read_response::<Value>(request.json(&json!({ "values": { "site.time_zone": zone } }))).await?;
        }
        Ok(())
    };
    retry(PATIENCE, attempt).await.context(NOT_READY)
}

async fn print_invitations(kitchen: &Id, home: &Home, node: &LocalNode) -> Result<()> {
    let join = invite(node, json!({ "kind": "node", "uses": 2, "life_ms": LIFE_MS })).await?;
    let admin = json!({ "kind": "person", "name": "admin", "role": "admin", "root": true, "life_ms": LIFE_MS });
    let (link, authority) = (invite(node, admin).await?, std::fs::read_to_string(&node.ca)?);
    let (fingerprint, by_name) = (format_fingerprint(&authority), describe_named_link(kitchen, &link));
    println!(
        "\nKitchen {kitchen} is open, with {}.\n\n\
         Until three nodes have joined, a failure stops it. Within 24 hours, run this on two more machines:\n\n    brigade join {join}\n\n\
         Sign in as its admin. The link works once:\n\n    {link}\n\n{by_name}\
         The browser does not know the kitchen's CA yet. Its SHA-256 fingerprint is\n{fingerprint}\n\n\
         To pair a robot, an oven or a camera, run `brigade ctl invite device`. Then print `brigade recovery-sheet`: no copy of a backup \
         can be opened without the key on it.",
        home.config.display()
    );
    Ok(())
}

/// A screen that is opened by this name keeps its sign-in when the addresses change.
fn describe_named_link(kitchen: &Id, link: &str) -> String {
    let Some(at) = link.split_once("/#").and_then(|(base, _)| parse_movable(base)) else { return String::new() };
    let name = Group::of_kitchen(kitchen.as_str()).host_name();
    format!(
        "On a screen that stays in the kitchen, write {name} instead of {}. That name survives a new router.\n\n",
        at.ip()
    )
}

async fn invite(node: &LocalNode, body: Value) -> Result<String> {
    let attempt = async || {
        let request = node.request(Method::POST, &format!("{}/v1/invitations", node.urls[0]))?;
        let request = request.header("idempotency-key", format!("init-{:08x}", rand::random::<u32>())).json(&body);
        read_response::<InvitedView>(request).await?.code.context("the invitation already exists")
    };
    retry(PATIENCE, attempt).await.context(NOT_READY)
}
