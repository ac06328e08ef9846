//! `brigade backend init`: sets up a main backend with its own CA, and starts it.

use std::process::ExitCode;
use std::time::Duration;

use anyhow::{Context, Result, anyhow, bail};

use brigade_backend::Options;
use brigade_backend::recovery::key::KeyDirectory;
use brigade_host::exit::exit_code;
use brigade_host::files;
use brigade_net::discovery::Group;
use brigade_net::tls::authority::Authority;
use brigade_net::tls::{CA, CA_KEY, Dialer, NODE, NODE_KEY};
use brigade_web::access::token;

use super::restore::{self as backend_restore, Place};
use crate::Placement;
use crate::backend::recovery::open_backup;
use crate::backend::{file as backend_file, identity, invitation, serve};
use crate::doctor::network::{Probe, probe_server};
use crate::home::{Home, Server};
use crate::launch::launch;
use crate::local_node::retry;
use crate::machine::{Host, check_ports, check_same_address};
use crate::node_files::{quote, write_configuration};
use crate::progress::{Progress, describe_occupied};
use crate::sealed::KeyArgs;

const PORT: u16 = 8443;
const PATIENCE: Duration = Duration::from_secs(60);
const LIFE_MS: u64 = 24 * 3_600_000;

// The hidden options take the place of those that all other backend commands share, so that the help omits them.
#[derive(clap::Args)]
#[command(
    arg = clap::arg!(--config <FILE>).value_parser(clap::value_parser!(std::path::PathBuf)).hide(true),
    arg = clap::arg!(--database <URL>).hide(true),
)]
pub(crate) struct Args {
    /// Port for kitchens, shops and the web page
    #[arg(long, default_value_t = PORT)]
    port: u16,
    /// Replace a lost backend, with the database, keys and settings in this backup
    #[arg(long, value_name = "FILE")]
    restore: Option<std::path::PathBuf>,
    #[command(flatten)]
    key: KeyArgs,
    #[command(flatten)]
    placement: Placement,
}

pub(crate) async fn run(args: Args) -> ExitCode {
    let prepared =
        args.prepare().await.and_then(|progress| Ok((backend_file::read(Some(&progress.home.config))?, progress)));
    let (options, mut progress) = match prepared {
        Ok(prepared) => prepared,
        Err(error) => return exit_code(Err(error)),
    };
    let home = progress.home.clone();
    let finish = async {
        let options = identity::follow_machine(options.clone());
        wait_until_ready(&options, &home).await?;
        match &args.restore {
            _ if progress.record.is_complete => {}
            Some(_) => backend_restore::print_result(&options),
            None => print_invitation(&options, &home).await?,
        }
        progress.complete()
    };
    launch(&home, args.placement.foreground, args.restore.is_some(), serve(options.clone(), Some(&home.config)), finish)
        .await
}

impl Args {
    async fn prepare(&self) -> Result<Progress> {
        let progress = Progress::begin(Home::choose(Server::Backend, self.placement.dir.as_deref())?, "backend", "")?;
        let prepared = match progress.home.is_configured() {
            true if progress.record.is_complete && self.restore.is_some() => Err(anyhow!(
                "{}. To start the backend that is there, repeat this command without the options for the restore",
                describe_occupied(&progress.home)
            )),
            true => check_same_address(&progress.home, self.placement.address.as_deref()),
            false => match &self.restore {
                Some(file) => self.restore_files(&progress, file).await,
                None => self.write_files(&progress),
            },
        };
        match prepared {
            Ok(()) => Ok(progress),
            Err(error) => {
                progress.abandon();
                Err(error)
            }
        }
    }

    async fn restore_files(&self, progress: &Progress, backup: &std::path::Path) -> Result<()> {
        let opened = open_backup(backup, &self.key).await?;
        let old = opened.machine.options.clone();
        let port = Some(self.port).filter(|port| *port != PORT);
        let place = Place { address: self.placement.address.as_deref(), port, may_read_old_files: true };
        backend_restore::print_changes(&old, &backend_restore::write_files(progress, opened, place).await?);
        Ok(())
    }

    fn write_files(&self, progress: &Progress) -> Result<()> {
        let (home, keys) = (&progress.home, progress.home.keys());
        let host = Host::find(self.placement.address.as_deref(), None)?;
        check_ports(home, &[self.port])?;
        let port = host.reserve(self.port, "--port")?;
        progress.start_over()?;
        files::create_private_directory(&home.data())?;
        let title = format!("Brigade backend at {}", host.name);
        let hosts = std::slice::from_ref(&host.name);
        issue_certificate(&Authority::create(&keys.join(CA), &keys.join(CA_KEY), &title, hosts)?, &host, &keys)?;
        let text = format!(
            "# The main backend. See docs/reference/backend-configuration.md for all keys.\n\
             listen = \"{}\"\nurls = [\"https://{}\"]\ndatabase = {}\noperator_token = \"{}\"\n\n\
             # The backend renews this certificate itself.\ntls_cert = {}\ntls_key = {}\ntls_authority = {}\n\n\
             # Closed orders lose the guest's details, and are then deleted. 0 keeps them.\n\
             guests_keep_days = 90\norders_keep_days = 730\n\n[backup]\ndir = {}\n",
            port.listen,
            port.address,
            quote(locate_database(home)),
            token::draw(),
            quote(keys.join(NODE)),
            quote(keys.join(NODE_KEY)),
            quote(&keys),
            quote(home.data().join("backups")),
        );
        write_configuration(home, &text, files::PRIVATE)
    }
}

pub(super) fn issue_certificate(authority: &Authority, host: &Host, keys: &std::path::Path) -> Result<()> {
    let names = [&*host.name, "localhost", "127.0.0.1", &Group::of_backend().host_name()].map(str::to_owned);
    Ok(authority.issue("backend", &names, &keys.join(NODE), &keys.join(NODE_KEY))?)
}

pub(super) fn locate_database(home: &Home) -> String {
    // These characters have a meaning in a database URL.
    let path = home.data().join("brigade.db").to_string_lossy().replace('%', "%25").replace('?', "%3F");
    format!("sqlite://{}", path.replace('#', "%23"))
}

async fn wait_until_ready(options: &Options, home: &Home) -> Result<()> {
    let dialer = Dialer::trusting(&home.keys().join(CA))?;
    let probe = async || match probe_server(options.listen, &dialer).await {
        Probe::Answers(response) => Ok(response.error_for_status().map(drop)?),
        // The backend shakes hands only once its database is open.
        Probe::Untrusted(_) if identity::has_foreign_certificate(options) => Ok(()),
        Probe::Untrusted(why) => bail!("{why}"),
        Probe::Silent => bail!("it does not answer"),
    };
    retry(PATIENCE, probe).await.context("the backend did not become ready: see its log, and repeat this command")
}

async fn print_invitation(options: &Options, home: &Home) -> Result<()> {
    let code = invitation::issue_code(options.clone(), None, LIFE_MS).await?;
    let (url, token) = (code.urls[0].as_str(), options.operator_token.as_deref().unwrap_or_default());
    println!(
        "\nThe backend is running, with {}.\n\n\
         Within 24 hours, run this on a node of one kitchen:\n\n    brigade ctl backend connect {code}\n\n\
         For each further kitchen, run `brigade backend invite`. Sign in with this link, and keep it secret:\n\n    {url}/#token={token}\n\n\
         Browsers and shops must trust {}\n\n\
         Keep this recovery key in another building. Without it, no backup can replace this machine:\n\n    {}\n\n\
         `brigade recovery-sheet` prints it again.",
        home.config.display(),
        home.keys().join(CA).display(),
        KeyDirectory(home.keys()).open()?.reveal()
    );
    Ok(())
}
