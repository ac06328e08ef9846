//! `brigade certs revoke`: revokes the certificates that a node presents to other replicas.
//!
//! Old certificates stay valid after a renewal, and any of them may have been stolen. A copy of each certificate is therefore kept in the
//! CA directory, so that all of them can be revoked.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};

use brigade_ctl::Confirm;
use brigade_host::secret;
use brigade_kitchen::NodeId;
use brigade_net::tls::authority::{Authority, Summary, write};
use brigade_net::tls::{PEER, PEER_KEY, PEERS_CA, PEERS_CRL, Revocations};

use super::PEERS_CA_KEY;

#[derive(clap::Args)]
pub(crate) struct Revoke {
    /// ID of the node
    #[arg(long, value_name = "ID")]
    node: NodeId,
    /// Output directory of `brigade certs issue`
    #[arg(long, value_name = "DIR", default_value = "certs")]
    dir: PathBuf,
    #[command(flatten)]
    confirm: Confirm,
}

impl Revoke {
    pub(crate) fn run(&self) -> Result<()> {
        let (dir, own) = (&self.dir, self.dir.join(format!("node-{}", self.node)));
        ensure!(own.join(PEER).exists(), "{} does not exist: check --node and --dir", own.join(PEER).display());
        self.confirm.ask(&format!("revoke the peer certificates of node {} permanently", self.node))?;
        let authority = Authority::load(&dir.join(PEERS_CA), &dir.join(PEERS_CA_KEY))?;
        let current = Summary::read(&own.join(PEER))?;
        let mut serials = Revocations::load(dir)?.list_serials();
        for file in fs::read_dir(archive_certificate(dir, self.node)?)? {
            serials.insert(Summary::read(&file?.path())?.serial);
        }
        write(&dir.join(PEERS_CRL), &authority.sign_revocations(&serials)?)?;
        authority.issue(
            current.subject.trim_start_matches("CN="),
            &current.names,
            &own.join(PEER),
            &own.join(PEER_KEY),
        )?;
        distribute_list(dir)?;
        println!("Copy {} to node {}: it contains a new certificate", own.display(), self.node);
        println!("Then copy {} to tls.dir on every node. No restart is needed", dir.join(PEERS_CRL).display());
        Ok(())
    }
}

/// Archives a copy of the node's peer certificate, if it has one. Returns the directory that holds the node's archived certificates.
pub(crate) fn archive_certificate(dir: &Path, node: NodeId) -> Result<PathBuf> {
    let (archive, current) = (dir.join(format!("issued/node-{node}")), dir.join(format!("node-{node}/{PEER}")));
    if Summary::read(&current).is_ok() {
        let text = fs::read_to_string(&current)?;
        fs::create_dir_all(&archive).with_context(|| format!("can't create directory {}", archive.display()))?;
        write(&archive.join(secret::digest(&text) + ".pem"), &text)?;
    }
    Ok(archive)
}

/// Copies the revocation list, if there is one, into the directory of each node.
pub(crate) fn distribute_list(dir: &Path) -> Result<()> {
    if Revocations::load(dir)?.list_serials().is_empty() {
        return Ok(());
    }
    let list = fs::read_to_string(dir.join(PEERS_CRL))?;
    for entry in fs::read_dir(dir)? {
        let node = entry?.path();
        if node.join(PEER).exists() {
            write(&node.join(PEERS_CRL), &list)?;
        }
    }
    Ok(())
}
