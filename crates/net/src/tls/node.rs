//! The certificates of one node, as written by `brigade certs issue`.

use std::path::Path;
use std::sync::Arc;

use super::{Acceptor, CA, Dialer, Error, Identity, NODE, NODE_KEY, PEER, PEER_KEY, PEERS_CA};

/// A node's certificates, with the dialers and acceptors built from them.
#[derive(Clone, Debug)]
pub struct Node {
    /// Certificate for clients and devices.
    pub public: Arc<Identity>,
    /// Certificate for other replicas.
    pub peer: Arc<Identity>,
    /// Dialer for brokers and for the APIs of other replicas.
    pub dialer: Dialer,
    /// Dialer for connections to other replicas, using mutual TLS.
    pub peers: Dialer,
    /// Acceptor for the API and the web page.
    pub acceptor: Acceptor,
    /// Acceptor for connections from other replicas. It rejects clients without a certificate from the replicas' CA.
    pub peers_acceptor: Acceptor,
}

impl Node {
    /// Loads the certificates from a node's directory.
    pub fn load(dir: &Path) -> Result<Self, Error> {
        let public = Identity::load(&dir.join(NODE), &dir.join(NODE_KEY))?;
        let peer = Identity::load(&dir.join(PEER), &dir.join(PEER_KEY))?;
        Ok(Self {
            dialer: Dialer::trusting(&dir.join(CA))?,
            peers: Dialer::between_peers(&dir.join(PEERS_CA), peer.clone())?,
            acceptor: Acceptor::open(public.clone()),
            peers_acceptor: Acceptor::for_peers(&dir.join(PEERS_CA), peer.clone())?,
            public,
            peer,
        })
    }
}
