//! `brigade ctl`: the operator's command-line client for a replica's HTTP API. Prints human-readable tables, or JSON with `--json`.
//!
//! `brigade-ctl` has the commands that use only the API, and `brigade-setup` those that work on local files. If a replica does not
//! respond, the command tries the next one.
//!
//! Exit codes: 0 success, 1 refused or failed, 2 invalid arguments (clap), 3 no replica reachable.

use std::io;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::{Args, Subcommand};

use brigade_ctl::access::{audit, tokens, webhooks};
use brigade_ctl::cluster::{backend, certs, configuration, invitations, upgrade};
use brigade_ctl::devices::{drain, holds, incidents};
use brigade_ctl::health::{alarm, status, top};
use brigade_ctl::menu::{hours, ingredients, recipes};
use brigade_ctl::orders::{explain, imports, label};
use brigade_ctl::output::zone;
use brigade_ctl::reports::{events, food_safety, report};
use brigade_ctl::{AuditArgs, Client, Out, Session, cluster, devices, escape_lines, menu, orders, with_scheme};
use brigade_net::tls::Dialer;
use brigade_setup::{LocalBackend, LocalNode, backup, bundle, enrol, vouch_for_copy_command};

pub use brigade_ctl::access::token;
pub use brigade_ctl::{Failure, Refused};

/// Arguments of `brigade ctl`.
#[derive(Clone, Debug, Args)]
pub struct Command {
    /// URL of a node to connect to; repeatable. [env: BRIGADE_API, separated by commas] [default: this machine's node or backend, or http://127.0.0.1:7400]
    #[arg(long = "api", value_name = "URL", global = true, help_heading = "Connection")]
    pub api: Vec<String>,
    /// CA certificate (PEM) to trust for https. [env: BRIGADE_CA] [default: system trust store]
    #[arg(long, value_name = "FILE", global = true, help_heading = "Connection")]
    pub ca: Option<PathBuf>,
    /// Read the API token from this file. [env: BRIGADE_TOKEN contains the token itself]
    #[arg(long, value_name = "FILE", global = true, help_heading = "Connection")]
    pub token_file: Option<PathBuf>,
    /// At the main backend: send the command to this kitchen.
    #[arg(long = "kitchen", value_name = "ID", help_heading = "Connection")]
    pub relayed_to: Option<brigade_protocol::Id>,
    /// Print JSON instead of tables.
    #[arg(long, global = true, display_order = 100)]
    pub json: bool,
    /// Actor and reason for the audit log.
    #[command(flatten)]
    pub said: AuditArgs,
    /// Subcommand to run.
    #[command(subcommand)]
    pub action: Action,
}

/// Subcommands of `brigade ctl`.
#[derive(Clone, Debug, Subcommand)]
pub enum Action {
    /// Show the kitchen's status, capacity, load and which node is in charge.
    ///
    /// At the main backend, show one row for each kitchen.
    Status,
    /// Refuse new orders, except for later, and finish the open ones.
    Drain(drain::Drain),
    /// Accept orders again.
    Undrain,
    /// Pause all devices in the kitchen or in one zone.
    #[command(after_help = holds::WARNING)]
    Hold {
        #[command(flatten)]
        zone: holds::Zone,
        /// Expected length, such as 20m; online orders that would be late move. [default: 5m]
        #[arg(long, value_name = "DURATION", value_parser = tokens::parse_life_ms)]
        back_in: Option<u64>,
    },
    /// Release your hold on the kitchen or on one zone.
    Resume {
        #[command(flatten)]
        zone: holds::Zone,
        #[command(flatten)]
        owners: holds::Override,
    },
    /// List open orders, or show, place, change, cancel or collect one.
    Orders(Noun<orders::Orders>),
    /// Report a day's or a week's sales, lateness, waste and devices.
    Report(report::Report),
    /// Estimate when an order would be ready, without placing it.
    Quote(explain::Quote),
    /// Download the label for a pizza's box.
    Label(label::Label),
    /// Explain why an order, a pizza or a device is waiting.
    Explain(explain::Explain),
    /// List the devices, or manage a device and its broker access.
    Devices(Noun<Devices>),
    /// Show the menu, or mark dishes as sold out or available.
    Menu(Noun<menu::Menu>),
    /// List stock levels, or record a delivery or a stock count.
    Ingredients(Noun<ingredients::Ingredients>),
    /// List the recipes, or show, add, replace or remove one.
    Recipes(Noun<recipes::Recipes>),
    /// Show or replace the site's settings.
    Settings(Noun<recipes::Settings>),
    /// Show or change the opening hours.
    Hours(Noun<hours::Hours>),
    /// List or resolve incidents that need an operator's decision.
    Incidents(Noun<incidents::Incidents>),
    /// Print the last 24 hours of food-safety records, or export or verify records.
    FoodSafety(Noun<food_safety::FoodSafety>),
    /// List past events or follow new ones.
    Events(events::Events),
    /// Show the nodes, change cluster membership, or transfer leadership.
    Cluster(Noun<cluster::Cluster>),
    /// Show or change the configuration that all nodes follow.
    Config(Noun<configuration::Configuration>),
    /// Show, prepare or finish an upgrade, or take a turn to reboot.
    Upgrade(Noun<upgrade::Upgrade>),
    /// Back up the whole kitchen to one file.
    ///
    /// The backup is read from a running node or, with --data-dir, from a stopped one.
    Backup(backup::Backup),
    /// Check a backup and summarize its contents, without contacting a node.
    Verify(backup::Verify),
    /// Restore a kitchen from a backup.
    ///
    /// Run this command on the node with the lowest ID. It does not contact any node.
    Restore(backup::Restore),
    /// Show when each node's certificates expire.
    Certs,
    /// List the API tokens, or add or revoke one.
    Tokens(Noun<tokens::Tokens>),
    /// Print a code for a new node or device, or a sign-in link.
    #[command(subcommand)]
    Invite(invitations::Invite),
    /// List the invitations, or revoke one.
    Invitations(Noun<invitations::Invitations>),
    /// Show the main backend, or connect to one with a code.
    Backend(Noun<backend::Backend>),
    /// List or manage the webhooks of a kitchen or the main backend.
    Webhooks(Noun<webhooks::Webhooks>),
    /// List or retry the platform orders that the main backend has refused.
    Imports(Noun<imports::Imports>),
    /// List audited requests with their actor, time, reason and outcome.
    Audit(audit::Audit),
    /// Collect diagnostics from all nodes into one archive, with secrets removed.
    DebugBundle(bundle::DebugBundle),
    /// Show a live dashboard of devices, orders, nodes and incidents.
    ///
    /// Press q to quit, or ? for a list of keys.
    Top(top::Top),
}

impl Action {
    /// The kitchen decides about each request. This only spares the other commands a confusing error.
    fn can_be_relayed(&self) -> bool {
        matches!(
            self,
            Self::Status
                | Self::Drain(_)
                | Self::Undrain
                | Self::Orders(_)
                | Self::Report(_)
                | Self::Devices(Noun { verb: None | Some(Devices::Api(_)) })
                | Self::Menu(_)
                | Self::Hours(_)
                | Self::Incidents(_)
                | Self::Cluster(_)
                | Self::Upgrade(_)
        )
    }
}

#[derive(Clone, Debug, Subcommand)]
pub enum Devices {
    #[command(flatten)]
    Api(devices::Devices),
    /// Give a device access to the brokers.
    ///
    /// The command generates the device's key and configuration, along with the mosquitto files. It does not contact
    /// any node.
    Enrol(enrol::Enrol),
    /// Revoke a device's access to the brokers, without contacting a node.
    Unenrol(enrol::Unenrol),
}

impl Default for Devices {
    fn default() -> Self {
        Self::Api(devices::Devices::default())
    }
}

/// A group of subcommands. If no subcommand is given, the group's default command runs.
#[derive(Clone, Debug, Args)]
pub struct Noun<V: Subcommand> {
    #[command(subcommand)]
    verb: Option<V>,
}

impl<V: Subcommand + Default> Noun<V> {
    fn into_verb(self) -> V {
        self.verb.unwrap_or_default()
    }
}

/// Runs the command and prints its output. Prints failures to standard error.
pub async fn run(command: Command) -> ExitCode {
    match execute(command, &mut io::stdout()).await {
        Ok(()) => ExitCode::SUCCESS,
        Err(failure) => {
            eprintln!("brigade ctl: {}", escape_lines(&failure.to_string()));
            ExitCode::from(failure.exit_code())
        }
    }
}

/// Runs the command and writes its output to `out`. A closed pipe (`| head`) is not an error.
pub async fn execute(command: Command, out: &mut (dyn io::Write + Send)) -> Result<(), Failure> {
    let (done, note) = zone::follow_kitchen(Box::pin(dispatch(command, out))).await;
    note.into_iter().for_each(|note| eprintln!("{note}"));
    done
}

async fn dispatch(command: Command, out: Out<'_>) -> Result<(), Failure> {
    let env = std::env::var("BRIGADE_API").ok();
    // The node's token is sent only to the node's own kitchen.
    let is_local = command.api.is_empty() && env.is_none();
    let local = (is_local && command.relayed_to.is_none()).then(LocalNode::find).flatten();
    let office = (is_local && local.is_none()).then(LocalBackend::find).flatten();
    if is_local && office.is_none() && command.relayed_to.is_some() {
        return Err(Failure::Node(
            "--kitchen needs the main backend, which is not on this machine: add --api".to_owned(),
        ));
    }
    let is_backend = office.is_some() || command.relayed_to.is_some();
    let own_urls = local.as_ref().map(|local| &local.urls).or(office.as_ref().map(|office| &office.urls));
    let urls = urls(own_urls.unwrap_or(&command.api), env.as_deref());
    let ca = command.ca.or_else(|| std::env::var_os("BRIGADE_CA").map(PathBuf::from));
    let ca = ca.or_else(|| office.as_ref()?.ca.clone());
    let (ca, own_token) = local.map_or((ca.clone(), None), |local| (ca.or(Some(local.ca)), Some(local.token_file)));
    let token = match token::find(command.token_file.as_deref(), std::env::var("BRIGADE_TOKEN").ok())? {
        None => token::find(own_token.as_deref(), office.and_then(|office| office.token))?,
        given => given,
    };
    let mut headers = token::headers(token.as_deref());
    headers.extend(command.said.headers());
    let client = Client::new(urls.clone(), &dialer(&urls, ca.as_deref())?, headers);
    let client = match command.relayed_to {
        Some(_) if !command.action.can_be_relayed() => return Err(Failure::NotRelayed),
        Some(kitchen) => client.relay_to(kitchen),
        None => client,
    };
    let session = Session { client, ca, token, json: command.json, said: command.said };
    let done = match command.action {
        Action::Status => status::run(&session, out).await,
        Action::Drain(drain) => drain::drain(&session, drain, out).await,
        Action::Undrain => drain::undrain(&session, out).await,
        Action::Hold { zone, back_in } => holds::hold(&session, zone, back_in, out).await,
        Action::Resume { zone, owners } => holds::resume(&session, zone, &owners, out).await,
        Action::Orders(noun) => orders::run(&session, noun.into_verb(), out).await,
        Action::Report(report) => report::run(&session, report, out).await,
        Action::Quote(quote) => explain::quote(&session, quote, out).await,
        Action::Label(label) => label::run(&session, label, out).await,
        Action::Explain(explain) => explain::run(&session, explain, out).await,
        Action::Devices(noun) => match noun.into_verb() {
            Devices::Api(verb) => devices::run(&session, verb, out).await,
            Devices::Enrol(what) => enrol::enrol(&session, &what, out),
            Devices::Unenrol(what) => enrol::unenrol(&session, &what, out),
        },
        Action::Menu(noun) => menu::run(&session, noun.into_verb(), out).await,
        Action::Ingredients(noun) => ingredients::run(&session, noun.into_verb(), out).await,
        Action::Recipes(noun) => recipes::run(&session, noun.into_verb(), out).await,
        Action::Settings(noun) => recipes::settings(&session, noun.into_verb(), out).await,
        Action::Hours(noun) => hours::run(&session, noun.into_verb(), out).await,
        Action::Incidents(noun) => incidents::run(&session, noun.into_verb(), out).await,
        Action::FoodSafety(noun) => food_safety::run(&session, noun.into_verb(), out).await,
        Action::Events(events) => events::run(&session, events, out).await,
        Action::Cluster(noun) => cluster::run(&session, noun.into_verb(), out).await,
        Action::Config(noun) => configuration::run(&session, noun.into_verb(), out).await,
        Action::Upgrade(noun) => upgrade::run(&session, noun.into_verb(), LocalNode::find_id, out).await,
        Action::Backup(action) => backup::back_up(&session, action, out).await,
        Action::Verify(action) => backup::verify(&session, &action, out).await,
        Action::Restore(action) => backup::restore(&session, &action, out).await,
        Action::Certs => certs::run(&session, out).await,
        Action::Tokens(noun) => tokens::run(&session, noun.into_verb(), out).await,
        Action::Invite(invite) => invitations::invite(&session, invite, vouch_for_copy_command, out).await,
        Action::Invitations(noun) => invitations::run(&session, noun.into_verb(), out).await,
        Action::Backend(noun) => backend::run(&session, noun.into_verb(), out).await,
        Action::Webhooks(noun) => webhooks::run(&session, noun.into_verb(), out).await,
        Action::Imports(noun) => imports::run(&session, noun.into_verb(), out).await,
        Action::Audit(audit) => audit::run(&session, audit, out).await,
        Action::DebugBundle(action) => bundle::run(&session, &action, out).await,
        Action::Top(top) => top::run(&session, &top, out).await,
    };
    let is_shut_out = |failure: &Failure| matches!(failure, Failure::Unreachable { .. } | Failure::Refused(_));
    if own_token.is_some() && done.as_ref().is_err_and(is_shut_out) && LocalNode::is_removed() {
        return Err(Failure::Node(brigade_replica::REMOVED.to_owned()));
    }
    if done.as_ref().is_err_and(Failure::reports_no_leader) {
        alarm::raise(&session).await;
    }
    match done {
        Err(Failure::Output(error)) if error.kind() == io::ErrorKind::BrokenPipe => Ok(()),
        Err(Failure::Unreachable { tried }) if is_backend => Err(Failure::BackendUnreachable { tried }),
        done => done,
    }
}

fn urls(given: &[String], env: Option<&str>) -> Vec<String> {
    let named = |list: Vec<&str>| list.into_iter().map(str::trim).filter(|u| !u.is_empty()).map(with_scheme).collect();
    let given: Vec<String> = named(given.iter().flat_map(|u| u.split(',')).collect());
    let env: Vec<String> = named(env.unwrap_or_default().split(',').collect());
    [given, env].into_iter().find(|urls| !urls.is_empty()).unwrap_or_else(|| vec!["http://127.0.0.1:7400".to_owned()])
}

fn dialer(urls: &[String], ca: Option<&Path>) -> Result<Dialer, Failure> {
    Ok(Dialer::for_urls(urls.iter().map(String::as_str), ca)?)
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    #[derive(Parser)]
    struct Program {
        #[command(flatten)]
        ctl: Command,
    }

    #[test]
    fn command_line_definition_is_valid() {
        use clap::CommandFactory;
        Program::command().debug_assert();
    }

    #[test]
    fn url_precedence_is_arguments_then_environment_then_default() {
        let program = Program::parse_from(["ctl", "--api", "a:1,http://b:2/", "orders", "list", "--api", "c:3"]);
        assert!(urls(&program.ctl.api, None).contains(&"http://c:3".to_owned()));
        assert_eq!(urls(&["a:1,http://b:2/".to_owned()], None), ["http://a:1", "http://b:2"]);
        assert_eq!(urls(&[], Some("x:1, y:2")), ["http://x:1", "http://y:2"]);
        assert_eq!(urls(&[], None), ["http://127.0.0.1:7400"]);
    }
}
