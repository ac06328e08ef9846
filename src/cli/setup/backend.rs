//! `brigade backend init`: sets up a main backend with its own CA, and starts it.

use std::process::ExitCode;
use std::time::Duration;

use anyhow::{Context, Result};

use brigade_net::discovery::Group;

use super::Placement;
use super::home::{Home, Server};
use super::launch::launch;
use super::local_node::retry;
use super::machine::{Host, check_ports, check_same_address};
use super::node_files::{quote, write_configuration};
use super::progress::Progress;
use crate::backend::Options;
use crate::cli::backend::{identity, invitation, serve};
use crate::cli::{backend_file, exit_code};
use crate::files;
use crate::tls::authority::Authority;
use crate::tls::{CA, CA_KEY, Dialer, NODE, NODE_KEY};
use crate::web::access::token;

const PATIENCE: Duration = Duration::from_secs(60);
const LIFE_MS: u64 = 24 * 3_600_000;

// The hidden options take the place of those that all other backend commands share, so that the help omits them.
#[derive(clap::Args)]
#[command(
    arg = clap::arg!(--config <FILE>).value_parser(clap::value_parser!(std::path::PathBuf)).hide(true),
    arg = clap::arg!(--database <URL>).hide(true),
)]
pub struct Args {
    /// Port for kitchens, shops and the web page
    #[arg(long, default_value_t = 8443)]
    port: u16,
    #[command(flatten)]
    placement: Placement,
}

pub async fn run(args: Args) -> ExitCode {
    let prepared = args.prepare().and_then(|progress| Ok((backend_file::read(Some(&progress.home.config))?, progress)));
    let (options, mut progress) = match prepared {
        Ok(prepared) => prepared,
        Err(error) => return exit_code(Err(error)),
    };
    let home = progress.home.clone();
    let finish = async {
        let options = identity::follow_machine(options.clone());
        wait_until_ready(&options, &home).await?;
        if !progress.record.is_complete {
            print_invitation(&options, &home).await?;
        }
        progress.complete()
    };
    launch(&home, args.placement.foreground, serve(options.clone(), Some(&home.config)), finish).await
}

impl Args {
    fn prepare(&self) -> Result<Progress> {
        let progress = Progress::begin(Home::choose(Server::Backend, self.placement.dir.as_deref())?, "backend", "")?;
        let prepared = match progress.home.is_configured() {
            true => check_same_address(&progress.home, self.placement.address.as_deref()),
            false => self.write_files(&progress),
        };
        match prepared {
            Ok(()) => Ok(progress),
            Err(error) => {
                progress.abandon();
                Err(error)
            }
        }
    }

    fn write_files(&self, progress: &Progress) -> Result<()> {
        let (home, keys) = (&progress.home, progress.home.keys());
        let host = Host::find(self.placement.address.as_deref(), None)?;
        check_ports(home, &[self.port])?;
        let port = host.reserve(self.port, "--port")?;
        progress.start_over()?;
        files::create_private_directory(&home.data())?;
        let names = [&*host.name, "localhost", "127.0.0.1", &Group::of_backend().host_name()].map(str::to_owned);
        let title = format!("Brigade backend at {}", host.name);
        let authority = Authority::create_constrained(&keys.join(CA), &keys.join(CA_KEY), &title, &names[..1])?;
        authority.issue("backend", &names, &keys.join(NODE), &keys.join(NODE_KEY))?;
        // These characters have a meaning in a database URL.
        let database = home.data().join("brigade.db").to_string_lossy().replace('%', "%25").replace('?', "%3F");
        let text = format!(
            "# The main backend. See docs/reference/backend-configuration.md for all keys.\n\
             listen = \"{}\"\nurls = [\"https://{}\"]\ndatabase = {}\noperator_token = \"{}\"\n\n\
             # The backend renews this certificate itself.\ntls_cert = {}\ntls_key = {}\ntls_authority = {}\n\n\
             # Closed orders lose the guest's details, and are then deleted. 0 keeps them.\n\
             guests_keep_days = 90\norders_keep_days = 730\n\n[backup]\ndir = {}\n",
            port.listen,
            port.address,
            quote(format!("sqlite://{}", database.replace('#', "%23"))),
            token::draw(),
            quote(keys.join(NODE)),
            quote(keys.join(NODE_KEY)),
            quote(&keys),
            quote(home.data().join("backups")),
        );
        write_configuration(home, &text, files::PRIVATE)
    }
}

async fn wait_until_ready(options: &Options, home: &Home) -> Result<()> {
    let http = Dialer::trusting(&home.keys().join(CA))?.http().timeout(Duration::from_secs(2)).build()?;
    let at = options.listen;
    let url =
        if at.ip().is_unspecified() { format!("https://127.0.0.1:{}", at.port()) } else { format!("https://{at}") };
    let probe = async || Ok(http.get(format!("{url}/readyz")).send().await?.error_for_status().map(drop)?);
    retry(PATIENCE, probe).await.context("the backend did not become ready: see its log, and repeat this command")
}

async fn print_invitation(options: &Options, home: &Home) -> Result<()> {
    let code = invitation::issue_code(options.clone(), None, LIFE_MS).await?;
    let (url, token) = (code.urls[0].as_str(), options.operator_token.as_deref().unwrap_or_default());
    println!(
        "\nThe backend is running, with {}.\n\n\
         Within 24 hours, run this on a node of one kitchen:\n\n    brigade ctl backend connect {code}\n\n\
         For each further kitchen, run `brigade backend invite`. Sign in with this link, and keep it secret:\n\n    {url}/#token={token}\n\n\
         Browsers and shops must trust {}",
        home.config.display(),
        home.keys().join(CA).display()
    );
    Ok(())
}
