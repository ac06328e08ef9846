//! Tests attacks that use a stolen copy of node 3's certificate directory. The defences under test are the cluster secret and certificate
//! revocation.

use std::io;
use std::path::Path;
use std::sync::Arc;

use brigade_net::tls::{Acceptor, ClusterSecret, Dialer, Node, Stream};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::timeout;
use tokio_rustls::rustls::ServerConfig;
use tokio_rustls::{TlsAcceptor, TlsConnector};

use crate::tls::process::{PATIENCE, brigade, run, wait_for};
use crate::tls::{Kitchen, issue, write};

/// Issues certificates for three nodes, without starting the nodes.
fn create_site() -> tempfile::TempDir {
    let dir = tempfile::tempdir().unwrap();
    let nodes =
        [1, 2, 3].map(|n| format!("{{ id = {n}, peer = '127.0.0.1:730{n}', api = '127.0.0.1:740{n}' }}")).join(",");
    let config =
        format!("kitchen = 'k1'\nnode = 1\ndata_dir = '/none'\nbrokers = ['mqtt://localhost']\nnodes = [{nodes}]");
    write(dir.path(), "node1.toml", &config);
    issue(dir.path(), &[]);
    dir
}

fn load_node(site: &Path, node: u64, secret: Option<ClusterSecret>) -> Node {
    Node::load(&site.join(format!("certs/node-{node}")), secret).unwrap()
}

fn load_secret(site: &Path, is_optional: bool) -> Option<ClusterSecret> {
    Some(ClusterSecret::load(&site.join("certs/cluster-secret"), is_optional).unwrap())
}

/// Returns an incorrect cluster secret, which represents an attacker's guess. The secret is marked optional, so a node that uses it accepts
/// every peer.
fn guess_secret(site: &Path) -> Option<ClusterSecret> {
    Some(ClusterSecret::load(&write(site, "guess", &"x".repeat(32)), true).unwrap())
}

pub fn load_replica(site: &Path, node: u64) -> Node {
    load_node(site, node, load_secret(site, false))
}

fn revoke(site: &Path, node: &str) {
    let ended =
        run(brigade(&["certs", "revoke", "--yes", "--node", node, "--dir", &site.join("certs").to_string_lossy()]));
    assert_eq!(ended.code(), 0, "{}", ended.stderr);
}

async fn open_sockets() -> (TcpStream, TcpStream) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    (TcpStream::connect(listener.local_addr().unwrap()).await.unwrap(), listener.accept().await.unwrap().0)
}

/// Returns the client and server ends of a new connection. Fails if either side rejects the other.
async fn connect(dialer: &Dialer, acceptor: &Acceptor) -> io::Result<(Stream, Stream)> {
    let (client, server) = open_sockets().await;
    tokio::try_join!(dialer.secure_stream(client, "127.0.0.1"), acceptor.accept(server))
}

/// Tries to connect in both directions, and returns whether each attempt succeeded.
async fn connect_both_ways(one: &Node, other: &Node) -> [bool; 2] {
    [connect(&one.peers, &other.peers_acceptor).await.is_ok(), connect(&other.peers, &one.peers_acceptor).await.is_ok()]
}

#[test]
fn stolen_certificate_cannot_use_raft_port() {
    let kitchen = Kitchen::open();
    kitchen.wait_until_normal();
    let site = kitchen.cluster.dir();
    for peer in kitchen.cluster.nodes.values().map(|node| &node.addresses.peer) {
        wait_for("the peer to accept a replica", || {
            kitchen.serves_peer(&load_replica(site, 3).peers, peer).then_some(())
        });
        for secret in [None, guess_secret(site)] {
            assert!(!kitchen.serves_peer(&load_node(site, 3, secret).peers, peer));
        }
    }
}

#[tokio::test]
async fn stolen_certificate_cannot_pose_as_replica() {
    let dir = create_site();
    let (site, replica) = (dir.path(), load_replica(dir.path(), 1));
    assert_eq!(connect_both_ways(&replica, &load_replica(site, 3)).await, [true; 2]);
    for secret in [None, guess_secret(site)] {
        assert_eq!(connect_both_ways(&replica, &load_node(site, 3, secret)).await, [false; 2]);
    }
}

/// Connects with the stolen certificate, and sends `proof` to claim knowledge of the cluster secret. If `proof` is None, echoes the
/// server's own proof. Returns the server's error.
async fn send_proof(site: &Path, proof: Option<[u8; 32]>) -> Option<io::ErrorKind> {
    let ((client, server), replica) = (open_sockets().await, load_replica(site, 1));
    let connector = TlsConnector::from(load_node(site, 3, guess_secret(site)).peers.config());
    let attack = async {
        let mut stream = connector.connect("127.0.0.1".try_into().unwrap(), client).await.unwrap();
        let mut received = [0; 32];
        stream.read_exact(&mut received).await.unwrap();
        stream.write_all(&proof.unwrap_or(received)).await.unwrap();
        stream.shutdown().await.unwrap();
    };
    let (accepted, ()) = tokio::join!(replica.peers_acceptor.accept(server), attack);
    accepted.err().map(|error| error.kind())
}

/// Poses as node 3, and waits for a replica to connect. Returns that replica's proof that it knows the cluster secret.
async fn harvest_proof(site: &Path) -> [u8; 32] {
    let ((client, server), replica) = (open_sockets().await, load_replica(site, 2));
    let builder = ServerConfig::builder_with_provider(replica.peers.config().crypto_provider().clone());
    let builder = builder.with_safe_default_protocol_versions().unwrap().with_no_client_auth();
    let mut config = builder.with_cert_resolver(load_node(site, 3, None).peer);
    config.alpn_protocols = vec![b"brigade-peer/1".to_vec()];
    let attack = async {
        let mut proof = [0; 32];
        TlsAcceptor::from(Arc::new(config)).accept(server).await.unwrap().read_exact(&mut proof).await.unwrap();
        proof
    };
    tokio::join!(attack, replica.peers.secure_stream(client, "127.0.0.1")).0
}

#[tokio::test]
async fn thief_cannot_relay_or_reflect_proof_of_cluster_secret() {
    let site = create_site();
    for proof in [Some(harvest_proof(site.path()).await), None] {
        assert_eq!(send_proof(site.path(), proof).await, Some(io::ErrorKind::PermissionDenied));
    }
}

/// Clients and devices can't detect a stolen certificate, because they have neither the cluster secret nor the revocation list. SECURITY.md
/// describes this limitation.
#[tokio::test]
async fn stolen_certificate_can_pose_as_api_and_broker_of_its_node() {
    let site = create_site();
    let thief = load_node(site.path(), 3, None);
    revoke(site.path(), "3");
    let client = Dialer::trusting(&site.path().join("certs/ca.pem")).unwrap();
    for acceptor in [thief.acceptor, Acceptor::for_mqtt(thief.public)] {
        assert!(connect(&client, &acceptor).await.is_ok());
    }
}

#[tokio::test]
async fn api_certificate_is_rejected_even_with_cluster_secret() {
    let site = create_site();
    let dir = site.path().join("certs/node-3");
    for (from, to) in [("node.pem", "peer.pem"), ("node.key", "peer.key")] {
        std::fs::copy(dir.join(from), dir.join(to)).unwrap();
    }
    assert_eq!(connect_both_ways(&load_replica(site.path(), 1), &load_replica(site.path(), 3)).await, [false; 2]);
}

#[tokio::test]
async fn optional_cluster_secret_allows_rolling_change() {
    let dir = create_site();
    let (site, changing) = (dir.path(), load_node(dir.path(), 1, load_secret(dir.path(), true)));
    for secret in [None, guess_secret(site), load_secret(site, false)] {
        assert_eq!(connect_both_ways(&changing, &load_node(site, 2, secret)).await, [true; 2]);
    }
    // Simulate a peer running an earlier release, which offers no ALPN protocol.
    let earlier = Dialer::between_peers(&site.join("certs/peers-ca.pem"), load_node(site, 2, None).peer).unwrap();
    assert!(connect(&earlier, &changing.peers_acceptor).await.is_ok());
    assert!(connect(&earlier, &load_replica(site, 1).peers_acceptor).await.is_err());
}

#[test]
fn check_reports_missing_optional_or_weak_cluster_secret() {
    let site = create_site();
    let config = std::fs::read_to_string(site.path().join("node1.toml")).unwrap();
    let check = |more: &str| {
        write(site.path(), "checked.toml", &format!("{config}\n[tls]\ndir = 'certs/node-1'\n{more}"));
        let mut command = brigade(&["controller", "--check", "--config", "checked.toml"]);
        command.current_dir(site.path());
        let ended = run(command);
        (ended.code(), ended.stdout.contains("UNSAFE: no cluster secret is required"))
    };
    let with_secret = "cluster_secret_file = 'certs/cluster-secret'";
    assert_eq!(check(""), (0, true));
    assert_eq!(check(with_secret), (0, false));
    assert_eq!(check(&format!("{with_secret}\ncluster_secret_optional = true")), (0, true));
    write(site.path(), "certs/cluster-secret", "change-me");
    assert_eq!(check(with_secret), (2, false));
}

#[tokio::test]
async fn revocation_closes_open_connections_and_rejects_new_ones_in_both_directions() {
    let dir = create_site();
    let site = dir.path();
    let (replica, thief) = (load_replica(site, 1), load_replica(site, 3));
    let (outgoing, _server) = connect(&replica.peers, &thief.peers_acceptor).await.unwrap();
    let (_client, incoming) = connect(&thief.peers, &replica.peers_acceptor).await.unwrap();
    let readers = [outgoing, incoming].map(|mut stream| tokio::spawn(async move { stream.read_u8().await }));
    tokio::task::yield_now().await;
    // The revocation must still apply after the certificate is renewed, and after another certificate is revoked.
    issue(site, &["--renew"]);
    revoke(site, "3");
    revoke(site, "2");
    assert!(replica.revocations.refresh().unwrap());
    for reader in readers {
        assert!(timeout(PATIENCE, reader).await.expect("the idle connection ends").unwrap().is_err());
    }
    assert_eq!(connect_both_ways(&replica, &thief).await, [false; 2]);
    assert_eq!(connect_both_ways(&replica, &load_replica(site, 3)).await, [true; 2]);
}

#[tokio::test]
async fn damaged_or_foreign_revocation_list_is_rejected() {
    let (site, other) = (create_site(), create_site());
    let thief = load_replica(site.path(), 3);
    revoke(site.path(), "3");
    revoke(other.path(), "3");
    let replica = load_replica(site.path(), 1);
    for list in [String::new(), std::fs::read_to_string(other.path().join("certs/peers-crl.pem")).unwrap()] {
        write(site.path(), "certs/node-1/peers-crl.pem", &list);
        assert!(replica.revocations.refresh().is_err());
        assert!(Node::load(&site.path().join("certs/node-1"), None).is_err());
        assert_eq!(connect_both_ways(&replica, &thief).await, [false; 2]);
    }
}

#[test]
fn running_kitchen_loads_revocation_and_accepts_new_certificate() {
    let mut kitchen = Kitchen::open();
    kitchen.wait_until_normal();
    let thief = load_replica(kitchen.cluster.dir(), 3);
    revoke(kitchen.cluster.dir(), "3");
    for peer in kitchen.cluster.nodes.values().map(|node| &node.addresses.peer) {
        wait_for("the thief to be rejected", || (!kitchen.serves_peer(&thief.peers, peer)).then_some(()));
    }
    // With node 1 down, node 3 is needed for a majority.
    kitchen.cluster.kill(1);
    kitchen.cook("first");
}
