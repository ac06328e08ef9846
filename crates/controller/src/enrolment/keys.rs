//! The files in a node's key directory, besides its certificates.
//!
//! Every node that can take charge has the keys of both CAs, so each can admit a new node, and losing the first is no special case. A
//! witness stands outside the kitchen, so it gets neither those keys nor the signing key.

use std::collections::BTreeMap;
use std::path::Path;

use anyhow::{Context, Result};

use brigade_host::secret;
use brigade_kitchen::NodeId;
use brigade_net::discovery::Group;
use brigade_net::tls::authority::{Authority, CERTIFICATE_DAYS};
use brigade_net::tls::{CA, CA_KEY, NODE, NODE_KEY, PEER, PEER_KEY, PEERS_CA, PEERS_CA_KEY};

pub const CLUSTER_SECRET: &str = "cluster-secret";
pub const SIGNING_KEY: &str = "signing-key";
/// The node's own password for the brokers.
pub const BROKER_PASSWORD: &str = "broker-password";
/// The token for `brigade ctl` on this machine.
pub const TOKEN: &str = "token";
/// The embedded broker's users and rules. The node writes them.
pub const PASSWORDS: &str = "brigade.passwd";
pub const RULES: &str = "brigade.acl";
/// The API addresses of the other members, one on each line. The node writes them.
pub const MEMBERS: &str = "members";
/// An empty file that allows the node to create the cluster. It is deleted afterwards, so that an emptied disk never founds a second one.
pub const FOUNDER: &str = "founder";

/// The files that all nodes share.
const COMMON: [&str; 3] = [CA, PEERS_CA, CLUSTER_SECRET];
/// The files that all nodes except witnesses share.
const GUARDED: [&str; 3] = [CA_KEY, PEERS_CA_KEY, SIGNING_KEY];
/// The files that each node has its own version of.
const OWN: [&str; 8] = [NODE, NODE_KEY, PEER, PEER_KEY, BROKER_PASSWORD, TOKEN, PASSWORDS, RULES];

/// Returns true if a new node may write a file of this name.
pub fn is_granted(name: &str) -> bool {
    COMMON.iter().chain(&GUARDED).chain(&OWN).any(|known| *known == name)
}

/// The secrets of a new node. They are derived from its request, so that a retry gets the same ones.
pub struct NodeSecrets {
    pub broker_password: String,
    pub token: String,
}

impl NodeSecrets {
    pub fn derive(key: &str) -> Self {
        Self { broker_password: derive_secret(key, "broker password"), token: derive_token(key) }
    }
}

/// Returns a secret for one purpose. The result reveals nothing about `key`.
pub(crate) fn derive_secret(key: &str, purpose: &str) -> String {
    secret::digest(&format!("{} {purpose}", secret::digest(&format!("{purpose} {key}"))))
}

pub(crate) fn derive_token(key: &str) -> String {
    format!("brigade_{}", derive_secret(key, "token"))
}

/// The node for which files are issued.
pub struct Recipient<'a> {
    pub kitchen: &'a str,
    pub node: NodeId,
    /// The node's addresses: `host:port`.
    pub addresses: [&'a str; 2],
    pub secrets: NodeSecrets,
    pub is_witness: bool,
}

/// Like `create_common`. Browsers will also trust the CA for these hosts, even if they are not local.
pub fn create_common_for(dir: &Path, kitchen: &str, hosts: &[String]) -> Result<()> {
    // The number tells a new CA from the one that it replaces, in a browser's list and in a file with both.
    let kitchen = format!("{:.36} {:04x}", kitchen, rand::random::<u16>());
    Authority::create(&dir.join(CA), &dir.join(CA_KEY), &format!("Brigade kitchen {kitchen}"), hosts)?;
    Authority::create(&dir.join(PEERS_CA), &dir.join(PEERS_CA_KEY), &format!("Brigade replicas of {kitchen}"), hosts)?;
    for name in [CLUSTER_SECRET, SIGNING_KEY] {
        brigade_net::tls::authority::write_secret(&dir.join(name), &secret::draw(""))?;
    }
    Ok(())
}

/// Returns all files for a node, by name. `dir` is the key directory of the issuing node.
pub fn issue_files(dir: &Path, recipient: Recipient<'_>) -> Result<BTreeMap<String, String>> {
    let mut files = BTreeMap::new();
    for name in COMMON.iter().chain(GUARDED.iter().filter(|_| !recipient.is_witness)) {
        let path = dir.join(name);
        files.insert(*name, std::fs::read_to_string(&path).with_context(|| format!("{}", path.display()))?);
    }
    anyhow::ensure!(
        !super::rotation::is_unfinished(dir),
        "the keys are being replaced: complete `brigade rotate-keys` first"
    );
    let owner = format!("node {} of {}", recipient.node, recipient.kitchen);
    let mut names = Vec::from(recipient.addresses.map(find_host));
    names.dedup();
    let peer = Authority::load(&dir.join(PEERS_CA), &dir.join(PEERS_CA_KEY))?;
    let peer = peer.issue_pem(&owner, &names, CERTIFICATE_DAYS)?;
    names.extend(["localhost", "127.0.0.1"].map(str::to_owned));
    names.extend((!recipient.is_witness).then(|| Group::of_kitchen(recipient.kitchen).host_name()));
    let public = Authority::load(&dir.join(CA), &dir.join(CA_KEY))?.issue_pem(&owner, &names, CERTIFICATE_DAYS)?;
    files.extend([(PEER, peer.certificate), (PEER_KEY, peer.key), (NODE, public.certificate), (NODE_KEY, public.key)]);
    files.insert(TOKEN, recipient.secrets.token);
    if !recipient.is_witness {
        let password = recipient.secrets.broker_password;
        let [passwords, rules] = super::logins::list_first_access(recipient.kitchen, recipient.node, &password);
        files.extend([(BROKER_PASSWORD, password), (PASSWORDS, passwords), (RULES, rules)]);
    }
    Ok(files.into_iter().map(|(name, text)| (name.to_owned(), text)).collect())
}

/// Returns the host part of an address.
pub fn find_host(address: &str) -> String {
    address.rsplit_once(':').map_or(address, |(host, _)| host).trim_matches(['[', ']']).to_owned()
}
