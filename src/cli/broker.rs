//! `brigade broker`: runs the embedded MQTT broker as a separate process.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;

use anyhow::{Result, bail};

use brigade_controller::node::start_broker;
use brigade_mqtt::broker::{Access, Options};
use brigade_net::tls;
use brigade_net::tls::Identity;
use brigade_web::telemetry;

#[derive(clap::Args)]
pub struct Args {
    /// Address to listen on; non-loopback addresses require --password-file
    #[arg(long, default_value = "127.0.0.1:1883")]
    listen: SocketAddr,
    /// Password file in mosquitto format, reloaded when it changes
    #[arg(long, value_name = "FILE", requires = "acl_file")]
    password_file: Option<PathBuf>,
    /// ACL file in mosquitto format
    #[arg(long, value_name = "FILE", requires = "password_file")]
    acl_file: Option<PathBuf>,
    /// Use TLS with node.pem and node.key from this directory
    #[arg(long, value_name = "DIR", requires = "password_file")]
    tls_dir: Option<PathBuf>,
}

/// Runs the broker until SIGTERM.
pub async fn run(args: Args) -> Result<()> {
    super::backend::raise_open_files();
    let stop = telemetry::start_daemon(&telemetry::Options::default())?;
    let options = options(args)?;
    let shown: Vec<Arc<Identity>> = options.identity.iter().cloned().collect();
    let broker = tokio::task::spawn_blocking(move || start_broker(options, "--listen")).await??;
    println!("{}", broker.url());
    tls::spawn_renewal(shown, &stop);
    stop.cancelled().await;
    tokio::task::spawn_blocking(move || broker.stop()).await?;
    Ok(())
}

fn options(args: Args) -> Result<Options> {
    let files = args.password_file.zip(args.acl_file);
    let access = files.map(|(password_file, acl_file)| Access { password_file, acl_file });
    if access.is_none() && !args.listen.ip().is_loopback() {
        bail!(
            "without passwords, anyone who can reach the broker at {} could control the kitchen: add --password-file and --acl-file, or listen on loopback",
            args.listen
        );
    }
    let load = |dir: PathBuf| Identity::load(&dir.join(tls::NODE), &dir.join(tls::NODE_KEY));
    let identity = args.tls_dir.map(load).transpose()?;
    Ok(Options { access, identity, ..Options::new(args.listen) })
}
