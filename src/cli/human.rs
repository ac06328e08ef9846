//! `brigade human`: serves the tablet page for a person standing in for a device.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use tokio::net::TcpListener;
use tokio_util::sync::CancellationToken;

use brigade_adapter::pairing::{Pairing, RemovalWatch, find_state_dir};
use brigade_tablet::{self as human, PageAccess, Station};
use brigade_web::invitation::{Code, Kind};

use brigade_device::runtime;
use brigade_net::tls;
use brigade_net::tls::{Acceptor, Dialer, Identity};
use brigade_protocol::signature::PublicKey;
use brigade_protocol::{DeviceId, Id};
use brigade_web::telemetry;

/// Minimum length of the page's token. Shorter tokens could be guessed.
const TOKEN_CHARACTERS_MIN: usize = 16;

#[derive(clap::Args)]
#[command(after_help = "On the tablet, open the URL that this command prints. See docs/operate/tablet.md for setup.")]
pub struct Args {
    /// Device ID to connect as
    #[arg(long)]
    id: DeviceId,
    /// Name of the kitchen to connect to
    #[arg(long, default_value = "demo")]
    kitchen: Id,
    /// Broker URL; repeatable, in order of preference
    #[arg(long, value_name = "URL", default_value = "mqtt://127.0.0.1:1883")]
    broker: Vec<String>,
    /// Pair with a kitchen, using the code from `brigade ctl invite device`
    #[arg(long, value_name = "CODE", conflicts_with_all = ["kitchen", "broker", "key_file", "controller_key", "ca"])]
    join: Option<String>,
    /// Station where the person works
    #[arg(long, value_enum, default_value = "after-oven")]
    station: Station,
    /// Zone where the person works
    #[arg(long)]
    zone: Option<Id>,
    /// Ovens, shelves and stations that the person serves [default: all]
    #[arg(long, value_name = "IDS", value_delimiter = ',')]
    reach: Option<Vec<DeviceId>>,
    /// File containing the broker password
    ///
    /// The user name is the device ID.
    #[arg(long, value_name = "FILE")]
    key_file: Option<PathBuf>,
    /// Public key that instructions must be signed with; repeatable
    #[arg(long, value_name = "KEY")]
    controller_key: Vec<PublicKey>,
    /// CA certificate (PEM) to trust for mqtts
    #[arg(long, value_name = "FILE")]
    ca: Option<PathBuf>,
    /// Address to serve the page on; non-loopback addresses require --token-file
    #[arg(long, value_name = "ADDRESS", default_value = "127.0.0.1:7480")]
    listen: SocketAddr,
    /// File containing the token required to open the page
    ///
    /// The token must have at least 16 characters.
    #[arg(long, value_name = "FILE")]
    token_file: Option<PathBuf>,
    /// Additional host name at which the page is served; repeatable
    #[arg(long, value_name = "HOST")]
    name: Vec<String>,
    /// Serve the page over https with this certificate (PEM)
    #[arg(long, value_name = "FILE", requires = "tls_key")]
    tls_cert: Option<PathBuf>,
    /// Private key (PEM) for --tls-cert
    #[arg(long, value_name = "FILE", requires = "tls_cert")]
    tls_key: Option<PathBuf>,
    /// Apply the person's actions to the devices simulated by `brigade device`
    #[arg(long)]
    simulated: bool,
}

/// Serves the page until SIGTERM.
pub async fn run(args: Args) -> Result<()> {
    let stop = telemetry::start_daemon(&telemetry::Options::default())?;
    let mut options = args.options()?;
    let mut watch = None;
    if let Some(code) = &args.join {
        let (device, paired) = pair_device(&Code::parse_as(code, Kind::Device)?, &args.id).await?;
        (options.device, watch) = (device, Some(paired));
    }
    let listener = TcpListener::bind(args.listen).await;
    let listener = listener.with_context(|| format!("can't listen on {}", args.listen))?;
    let acceptor = args.acceptor(&stop)?;
    let scheme = if acceptor.is_some() { "https" } else { "http" };
    println!("the tablet page is at {scheme}://{}", listener.local_addr()?);
    RemovalWatch::guard(watch, &stop, async { Ok(human::run(options, listener, acceptor, stop.clone()).await?) }).await
}

impl Args {
    fn options(&self) -> Result<human::Options> {
        let token = self.token_file.as_deref().map(secret).transpose()?;
        ensure!(
            token.is_some() || self.listen.ip().is_loopback(),
            "anyone who can reach {} could impersonate the tablet's user: add a --token-file, or listen on loopback",
            self.listen
        );
        let long = token.as_ref().is_none_or(|token| token.chars().count() >= TOKEN_CHARACTERS_MIN);
        ensure!(long, "the token is too short: use `openssl rand -hex 32`");
        ensure!(
            self.reach.is_none() || !matches!(self.station, Station::Prep | Station::Inspection),
            "a person at this station carries no pizzas: omit --reach"
        );
        let mut device = runtime::Options::new(self.kitchen.clone(), self.id.clone(), self.broker.clone());
        device.password = self.key_file.as_deref().map(secret).transpose()?;
        device.controller_keys = self.controller_key.clone();
        device.dialer = self.ca.as_deref().map(Dialer::trusting).transpose()?.unwrap_or_default();
        let doors = PageAccess { names: self.name.clone(), token: token.as_deref().map(PageAccess::digest) };
        Ok(human::Options {
            station: self.station,
            zone: self.zone.clone(),
            reach: self.reach.clone(),
            device,
            doors,
            is_simulated: self.simulated,
        })
    }

    /// Returns a TLS acceptor if a certificate is configured. The certificate is reloaded when it changes.
    fn acceptor(&self, stop: &CancellationToken) -> Result<Option<Acceptor>> {
        let (Some(cert), Some(key)) = (&self.tls_cert, &self.tls_key) else { return Ok(None) };
        let identity = Identity::load(cert, key)?;
        tls::spawn_renewal(vec![identity.clone()], stop);
        Ok(Some(Acceptor::open(identity)))
    }
}

async fn pair_device(code: &Code, id: &DeviceId) -> Result<(runtime::Options, RemovalWatch)> {
    let state_dir = find_state_dir().context("no home directory for the keys")?;
    let pairing = Pairing::establish(code, std::slice::from_ref(id), &state_dir).await?;
    let (watch, Pairing { mut grant, ca }) = (RemovalWatch::new(code, &pairing)?, pairing);
    let options = runtime::Options {
        password: grant.passwords.remove(id.as_str()),
        controller_keys: grant.controller_keys.iter().map(|key| key.parse()).collect::<Result<_, _>>()?,
        dialer: Dialer::trusting(&ca)?,
        ..runtime::Options::new(grant.kitchen.parse()?, id.clone(), grant.brokers)
    };
    Ok((options, watch))
}

/// Reads a secret from a file. Secrets are never passed as arguments, because every user of the machine can read the
/// command line.
fn secret(path: &Path) -> Result<String> {
    let text = brigade_host::input::read_text(path).with_context(|| format!("can't read {}", path.display()))?;
    Ok(text.trim().to_owned())
}
