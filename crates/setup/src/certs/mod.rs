//! `brigade certs`: creates a kitchen's certificate authorities (CAs), and issues, revokes and shows certificates.
//!
//! One directory contains both CAs and a directory for each node. Copy only a node's own directory to its machine, because anyone with a
//! CA's key can impersonate a replica.

mod revoke;

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use clap::Subcommand;

use brigade_controller::config::{Config, NodeConfig};
use brigade_controller::enrolment::keys::find_host as host;
use brigade_net::tls::authority::{Authority, Summary, write, write_secret};
use brigade_net::tls::constraints::is_outside_constraints;
use brigade_net::tls::renewal::Existing;
use brigade_net::tls::{CA, CA_KEY, NODE, NODE_KEY, PEER, PEER_KEY, PEERS_CA, PEERS_CA_KEY};
use brigade_protocol::Id;

/// Certificates that expire within this many days are renewed.
const RENEW_DAYS: i64 = 60;

#[derive(clap::Args)]
pub struct Args {
    #[command(subcommand)]
    command: Command,
}

#[derive(Subcommand)]
enum Command {
    /// Create a kitchen's CAs, and issue or renew its certificates
    ///
    /// Certificates that expire within 60 days are renewed. Each node and each --service gets its own directory.
    Issue(Issue),
    /// Revoke a node's peer certificates, and issue a new one
    Revoke(revoke::Revoke),
    /// Show the subject, names and expiry of certificates
    Show {
        /// Certificate files (PEM)
        #[arg(required = true, value_name = "FILE")]
        files: Vec<PathBuf>,
    },
}

#[derive(clap::Args)]
struct Issue {
    /// Configuration file (TOML) of any node; provides the node list
    #[arg(long, value_name = "FILE")]
    config: PathBuf,
    /// Output directory for the CAs and certificates (created if missing)
    #[arg(long, value_name = "DIR", default_value = "certs")]
    out: PathBuf,
    /// Extra host name or address for every server certificate; repeatable
    #[arg(long = "name", value_name = "NAME")]
    names: Vec<String>,
    /// Also issue a certificate for this server, such as a broker; repeatable
    #[arg(long = "service", value_name = "NAME")]
    services: Vec<Id>,
    /// Renew all certificates now, but keep the CAs
    #[arg(long)]
    renew: bool,
}

/// Issues, revokes or shows certificates.
pub fn run(args: Args) -> Result<()> {
    match args.command {
        Command::Issue(issue) => issue.run(),
        Command::Revoke(revoke) => revoke.run(),
        Command::Show { files } => files.iter().try_for_each(|path| show(path)),
    }
}

impl Issue {
    fn run(&self) -> Result<()> {
        let config = Config::read(&self.config)?;
        anyhow::ensure!(
            config.enrolment.is_none() || self.out.join(CA_KEY).exists(),
            "this kitchen was made by `brigade init`, and renews its certificates itself, so no second CA was created. Run `brigade \
             doctor` to check them, or `brigade rotate-keys` to replace its CAs"
        );
        std::fs::create_dir_all(&self.out).with_context(|| format!("can't create directory {}", self.out.display()))?;
        let public = self.authority(CA, CA_KEY, &format!("Brigade kitchen {}", config.kitchen), &config)?;
        let peers =
            self.authority(PEERS_CA, PEERS_CA_KEY, &format!("Brigade replicas of {}", config.kitchen), &config)?;
        for node in &config.nodes {
            self.issue(&config, node, &public, &peers)?;
        }
        for service in &self.services {
            self.issue_service(&config, service.as_str(), &public)?;
        }
        revoke::distribute_list(&self.out)?;
        self.create_cluster_secret()?;
        println!(
            "Copy each node's directory to that node, and set tls.dir to its path. Keep {} on this machine only: it contains the CAs' keys",
            self.out.display()
        );
        println!("Browsers, devices, ctl and the backend need the CA certificate {}", self.out.join(CA).display());
        Ok(())
    }

    /// Creates the cluster secret if it does not exist. The secret is stored outside the nodes' directories, so that stealing one of those
    /// directories is not enough to impersonate a replica.
    fn create_cluster_secret(&self) -> Result<()> {
        let path = self.out.join("cluster-secret");
        if !path.exists() {
            write_secret(&path, &brigade_host::secret::draw(""))?;
        }
        println!("Copy {} to each node, outside tls.dir, and set tls.cluster_secret_file to its path", path.display());
        Ok(())
    }

    /// A new CA permits every name that this command is about to certify.
    fn authority(&self, certificate: &str, key: &str, name: &str, config: &Config) -> Result<Authority> {
        let nodes = config.nodes.iter().flat_map(|node| [host(&node.api), host(&node.peer)]);
        let listen = [config.listen_api, config.listen_peer].into_iter().flatten().map(|at| at.ip().to_string());
        let others = self.services.iter().map(Id::to_string).chain(self.names.iter().cloned());
        let hosts: BTreeSet<String> = nodes.chain(listen).chain(others).collect();
        Ok(Authority::open(&self.out.join(certificate), &self.out.join(key), name, &Vec::from_iter(hosts))?)
    }

    fn issue(&self, config: &Config, node: &NodeConfig, public: &Authority, peers: &Authority) -> Result<()> {
        let dir = self.out.join(format!("node-{}", node.id));
        std::fs::create_dir_all(&dir).with_context(|| format!("can't create directory {}", dir.display()))?;
        write(&dir.join(CA), public.certificate())?;
        write(&dir.join(PEERS_CA), peers.certificate())?;
        let subject = format!("node {} of {}", node.id, config.kitchen);
        let mut names: BTreeSet<String> = [host(&node.api), host(&node.peer)].into_iter().collect();
        if node.id == config.node {
            let listen = [config.listen_api, config.listen_peer].into_iter().flatten();
            names.extend(
                listen
                    .map(|address: SocketAddr| address.ip())
                    .filter(|ip| !ip.is_unspecified())
                    .map(|ip| ip.to_string()),
            );
        }
        let peer_names: Vec<String> = names.iter().cloned().collect();
        // Add the names that clients on the same machine use.
        names.extend(["localhost".to_owned(), "127.0.0.1".to_owned()]);
        names.extend(self.names.iter().cloned());
        let public_names: Vec<String> = names.into_iter().collect();
        self.issue_if_needed(public, &subject, &public_names, &dir.join(NODE), &dir.join(NODE_KEY))?;
        revoke::archive_certificate(&self.out, node.id)?;
        self.issue_if_needed(peers, &subject, &peer_names, &dir.join(PEER), &dir.join(PEER_KEY))
    }

    /// Issues a certificate for a server that is not a replica. The server gets no peer certificate, so it can't impersonate a replica.
    fn issue_service(&self, config: &Config, name: &str, public: &Authority) -> Result<()> {
        let dir = self.out.join(name);
        std::fs::create_dir_all(&dir).with_context(|| format!("can't create directory {}", dir.display()))?;
        write(&dir.join(CA), public.certificate())?;
        let subject = format!("{name} of {}", config.kitchen);
        let names: BTreeSet<String> = [name, "localhost", "127.0.0.1"].map(str::to_owned).into_iter().collect();
        let names: Vec<String> = names.into_iter().chain(self.names.iter().cloned()).collect();
        self.issue_if_needed(public, &subject, &names, &dir.join(NODE), &dir.join(NODE_KEY))
    }

    /// Issues a certificate, unless the existing one covers all `names` and is not due for renewal.
    fn issue_if_needed(
        &self,
        authority: &Authority,
        subject: &str,
        names: &[String],
        certificate: &Path,
        key: &Path,
    ) -> Result<()> {
        let is_usable =
            |old: &Existing| key.exists() && old.validity.has_begun() && authority.check_issued(old).is_ok();
        let existing = Existing::read(certificate).ok().filter(is_usable);
        let existing = existing.map(|old| old.summary);
        let is_valid = |summary: &Summary| {
            summary.days_left() >= RENEW_DAYS && names.iter().all(|name| summary.names.contains(name))
        };
        if existing.as_ref().is_some_and(|summary| is_valid(summary) && !self.renew) {
            println!("Kept {}: it is still valid", certificate.display());
            return Ok(());
        }
        authority.issue(subject, names, certificate, key)?;
        println!("{} has been issued for {}", certificate.display(), names.join(", "));
        if certificate.ends_with(NODE)
            && is_outside_constraints(&std::fs::read_to_string(certificate)?, authority.certificate())
        {
            eprintln!(
                "Warning: the CA does not permit all these names, so only Brigade's programs accept this certificate. For a new CA, \
                 delete {}, and repeat this command: see docs/operate/tls.md",
                self.out.join(CA).display()
            );
        }
        Ok(())
    }
}

fn show(path: &Path) -> Result<()> {
    let summary = Summary::read(path)?;
    println!("{}", path.display());
    let days = summary.days_left();
    let left = if days < 0 { "expired".to_owned() } else { format!("{days} days left") };
    let expires = brigade_api::rfc3339(u64::try_from(summary.expires_s).unwrap_or(0) * 1_000);
    let lines = [
        ("subject", summary.subject),
        ("issuer", summary.issuer),
        ("names", summary.names.join(", ")),
        ("expires", format!("{expires}, {left}")),
    ];
    for (name, text) in lines {
        println!("  {name:11}{text}");
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::host;

    #[test]
    fn host_strips_port_and_brackets() {
        assert_eq!(host("10.0.0.11:7400"), "10.0.0.11");
        assert_eq!(host("[fd00::1]:7400"), "fd00::1");
        assert_eq!(host("k1-a.example:7400"), "k1-a.example");
    }
}
