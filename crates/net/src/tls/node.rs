//! The certificates of one node, as written by `brigade certs issue`.

use std::path::Path;
use std::sync::Arc;

use super::peer_checks::PeerChecks;
use super::{
    Acceptor, CA, ClusterSecret, Dialer, Error, Identity, NODE, NODE_KEY, PEER, PEER_KEY, PEERS_CA, Revocations,
};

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
    /// Revoked certificates, which `peers` and `peers_acceptor` reject.
    pub revocations: Arc<Revocations>,
}

impl Node {
    /// Loads the certificates from a node's directory.
    pub fn load(dir: &Path, secret: Option<ClusterSecret>) -> Result<Self, Error> {
        let public = Identity::load(&dir.join(NODE), &dir.join(NODE_KEY))?;
        let peer = Identity::load(&dir.join(PEER), &dir.join(PEER_KEY))?;
        let revocations = Revocations::load(dir)?;
        let checks = Arc::new(PeerChecks::new(revocations.clone(), secret));
        Ok(Self {
            dialer: Dialer::trusting(&dir.join(CA))?,
            peers: Dialer::between_peers(&dir.join(PEERS_CA), peer.clone())?.with_checks(checks.clone()),
            acceptor: Acceptor::open(public.clone()),
            peers_acceptor: Acceptor::for_peers(&dir.join(PEERS_CA), peer.clone(), checks)?,
            revocations,
            public,
            peer,
        })
    }
}
