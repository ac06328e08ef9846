//! Runs the replicas of a kitchen and their APIs in the test process, and provides a client that checks every response.

use std::collections::BTreeMap;
use std::time::Duration;

use brigade_controller::config::{BackendConfig, InForce, StoredConfig};
use brigade_controller::http::{Api, ClusterInfo, Limits, Sources, access, serve};
use brigade_controller::leader;
use brigade_kitchen::recipe::built_in_menu;
use brigade_kitchen::{Command, NodeId, Rules};
use brigade_net::tls::Dialer;
use brigade_replica::{Options, Peer, RaftNode, server};
use brigade_testkit::patience::wait_within;
use reqwest::{Method, StatusCode};
use serde_json::{Value, json};
use tempfile::TempDir;
use tokio::net::TcpListener;
use tokio::sync::{mpsc, watch};
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;

use crate::http::description;

/// A running replica.
pub struct Member {
    pub node: RaftNode,
    pub api: String,
    stop: CancellationToken,
    tasks: Vec<JoinHandle<std::io::Result<()>>>,
}

/// The replicas of a kitchen.
pub struct Kitchen {
    pub members: BTreeMap<NodeId, Member>,
    _dir: TempDir,
}

impl Kitchen {
    /// Starts `size` replicas with the built-in menu, and waits for a leader.
    pub async fn open(size: u64) -> Self {
        Self::add_menu(Self::without_menu(size).await).await
    }

    /// Like `open`, but with longer timeouts. The replicas share the test's threads, so heavy work in one delays the others' heartbeats.
    pub async fn open_patient(size: u64) -> Self {
        Self::add_menu(Self::with_timeouts(Rules::NEWEST, size, access::Options::open(), 8, None).await).await
    }

    async fn add_menu(kitchen: Self) -> Self {
        for recipe in built_in_menu() {
            let mut body = serde_json::to_value(&recipe).unwrap();
            let fields = body.as_object_mut().unwrap();
            fields.remove("id");
            fields.remove("version");
            kitchen.put(&format!("/v1/recipes/{}", recipe.id), body).await.expect(StatusCode::CREATED);
        }
        kitchen
    }

    pub async fn without_menu(size: u64) -> Self {
        Self::with_access(size, access::Options::open()).await
    }

    /// Starts a kitchen without a menu, with the given access options.
    pub async fn with_access(size: u64, access: access::Options) -> Self {
        Self::under(Rules::NEWEST, size, access).await
    }

    /// Like `with_access`, but with the given rules version.
    pub async fn under(rules: Rules, size: u64, access: access::Options) -> Self {
        Self::with_timeouts(rules, size, access, 1, None).await
    }

    /// Restores this single node from a backup that is made to look like one with the given rules. Each ID `zz` in it becomes `..`.
    pub async fn restore_as_old(self, rules: Rules, access: access::Options) -> Self {
        let mut bytes = self.members[&1].node.back_up(Vec::new()).unwrap();
        let encode_rules = |rules: Rules| [b"\xa5rules".as_slice(), &[rules.0 as u8]].concat();
        replace_in_backup(&mut bytes, &encode_rules(Rules::NEWEST), &encode_rules(rules));
        replace_in_backup(&mut bytes, b"\xa2zz", b"\xa2..");
        let backup = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&backup, bytes).unwrap();
        Self::with_timeouts(Rules::NEWEST, 1, access, 1, Some(backup.path())).await
    }

    async fn with_timeouts(
        rules: Rules,
        size: u64,
        access: access::Options,
        factor: u64,
        backup: Option<&std::path::Path>,
    ) -> Self {
        let dir = tempfile::tempdir().unwrap();
        let mut sockets = BTreeMap::new();
        for id in 1..=size {
            let peer = TcpListener::bind("127.0.0.1:0").await.unwrap();
            let api = TcpListener::bind("127.0.0.1:0").await.unwrap();
            sockets.insert(id, (peer, api));
        }
        let at = |listener: &TcpListener| listener.local_addr().unwrap().to_string();
        let peers: BTreeMap<NodeId, Peer> =
            sockets.iter().map(|(id, (peer, api))| (*id, Peer { peer: at(peer), api: at(api) })).collect();
        let mut members = BTreeMap::new();
        for (id, (peer, api)) in sockets {
            let mut options = Options::new("test", id, dir.path().join(id.to_string()), peers.clone());
            // Use long timeouts, because many tests may be running at the same time.
            (options.heartbeat_ms, options.election_min_ms, options.election_max_ms) =
                (100 * factor, 400 * factor, 800 * factor);
            options.propose_limit = Duration::from_secs(2 * factor);
            if let Some(backup) = backup {
                brigade_replica::backup::restore(backup, &options, None, &[]).unwrap();
            }
            members.insert(id, start(options, peer, api, access.clone()).await);
        }
        for member in members.values() {
            member.node.bootstrap().await.unwrap();
        }
        let kitchen = Self { members, _dir: dir };
        let leader = kitchen.leader().await;
        let node = &kitchen.members[&leader].node;
        let epoch = node.with_kitchen(brigade_kitchen::Kitchen::epoch);
        node.propose(Command::RaiseRules { to: rules }, Some(epoch)).await.unwrap();
        kitchen
    }

    /// Waits for a leader that has recently been confirmed by a majority. Returns its node ID.
    pub async fn leader(&self) -> NodeId {
        wait_for("a leader", || {
            let mut members = self.members.iter();
            let leads = |node: &RaftNode| node.is_leading() && node.quorum_age_ms().is_some_and(|age| age < 400);
            members.find(|(_, m)| leads(&m.node)).map(|(id, _)| *id)
        })
        .await
    }

    /// Waits for a follower that knows the leader. Returns its node ID.
    pub async fn follower(&self) -> NodeId {
        let leader = self.leader().await;
        wait_for("a follower", || {
            let knows = |node: &RaftNode| node.leader().is_some_and(|l| l.node == leader);
            self.members.iter().find(|(id, m)| **id != leader && knows(&m.node)).map(|(id, _)| *id)
        })
        .await
    }

    /// Stops a replica, and waits until its database is closed and its ports are free.
    pub async fn stop(&mut self, id: NodeId) {
        let member = self.members.remove(&id).expect("the replica is running");
        member.stop.cancel();
        member.node.shutdown().await;
        for task in member.tasks {
            task.abort();
            drop(task.await);
        }
    }

    /// Closes a replica's API port, and leaves its peer port open.
    pub async fn close_api_port(&mut self, id: NodeId) {
        let server = self.members.get_mut(&id).expect("the replica is running").tasks.pop().expect("the port is open");
        server.abort();
        drop(server.await);
    }

    pub fn url(&self, id: NodeId, path: &str) -> String {
        format!("{}{path}", self.members[&id].api)
    }

    fn first(&self, path: &str) -> String {
        self.url(*self.members.keys().next().expect("a replica is running"), path)
    }

    pub async fn get(&self, path: &str) -> Answer {
        ask(Method::GET, self.first(path), None).await
    }

    pub async fn put(&self, path: &str, body: Value) -> Answer {
        ask(Method::PUT, self.first(path), Some(body)).await
    }

    pub async fn post(&self, path: &str, body: Value) -> Answer {
        ask(Method::POST, self.first(path), Some(body)).await
    }

    /// Orders one margherita.
    pub async fn order(&self, id: &str) -> Value {
        self.put(&format!("/v1/orders/{id}"), json!({ "items": ["margherita"] })).await.expect(StatusCode::CREATED)
    }
}

/// Stops all replicas, even if a test fails. Otherwise, the process could crash on exit, because a database would still be open.
impl Drop for Kitchen {
    fn drop(&mut self) {
        let ids: Vec<NodeId> = self.members.keys().copied().collect();
        tokio::task::block_in_place(|| {
            tokio::runtime::Handle::current().block_on(async {
                for id in ids {
                    self.stop(id).await;
                }
            });
        });
    }
}

async fn start(options: Options, peer: TcpListener, api: TcpListener, access: access::Options) -> Member {
    let node = RaftNode::start(options).await.unwrap();
    let stop = CancellationToken::new();
    let url = format!("http://{}", api.local_addr().unwrap());
    let router = Api::router(Sources { access, ..sources(&node, &stop) });
    let limits = Limits { stop: Duration::from_millis(500), ..Limits::default() };
    let peer_routes = server::router(node.clone(), stop.clone()).merge(Api::route_calls(router.clone()));
    let tasks = vec![
        tokio::spawn(serve(peer, peer_routes, Limits::for_peers(), stop.clone())),
        tokio::spawn(serve(api, router, limits, stop.clone())),
    ];
    Member { node, api: url, stop, tasks }
}

/// Spawns a task that handles leadership transfer requests, as the node in charge normally would. Returns the sender for those requests.
fn transfer_on_request(node: &RaftNode) -> mpsc::Sender<leader::HandOverRequest> {
    let (handovers, mut requests) = mpsc::channel::<leader::HandOverRequest>(4);
    let node = node.clone();
    tokio::spawn(async move {
        while let Some(request) = requests.recv().await {
            let _ = request.answer.send(node.transfer_leadership(request.to).await);
        }
    });
    handovers
}

/// Returns the data sources for a replica's API. The sources always report that no node is in charge.
pub fn sources(node: &RaftNode, stop: &CancellationToken) -> Sources {
    let status = leader::Status { node: node.node_id(), ..leader::Status::default() };
    Sources {
        dialer: Dialer::plain(),
        peer_dialer: Dialer::plain(),
        handovers: transfer_on_request(node),
        node: node.clone(),
        leader: watch::Sender::new(status).subscribe(),
        cluster: ClusterInfo { kitchen: "test-kitchen".to_owned(), version: "0.0.0".to_owned() },
        access: access::Options::open(),
        in_force: allow_polling(true),
        more_metrics: Some(std::sync::Arc::new(brigade_web::telemetry::record())),
        stop: stop.clone(),
    }
}

/// Returns the settings of a node whose file lets the backend poll.
pub fn allow_polling(accept_configuration: bool) -> InForce {
    let backend =
        BackendConfig { lease_margin_ms: 0, accept_configuration: Some(accept_configuration), ..BackendConfig::poll() };
    InForce::new(StoredConfig { backend: Some(backend), ..StoredConfig::default() })
}

/// A response from the API.
pub struct Answer {
    pub status: StatusCode,
    pub headers: reqwest::header::HeaderMap,
    pub text: String,
}

impl Answer {
    /// Asserts that the response has the given status. Returns its body.
    #[track_caller]
    pub fn expect(self, status: StatusCode) -> Value {
        assert_eq!(self.status, status, "{}", self.text);
        serde_json::from_str(&self.text).unwrap()
    }

    /// Asserts that the response is a problem document with the given status and type. Returns the document.
    #[track_caller]
    pub fn problem(self, status: u16, word: &str) -> Value {
        assert_eq!(self.header("content-type"), "application/problem+json", "{}", self.text);
        let problem: Value = serde_json::from_str(&self.text).unwrap();
        assert_eq!(problem["type"], format!("urn:brigade:problem:{word}"), "{problem}");
        assert_eq!((self.status.as_u16(), &problem["status"]), (status, &json!(status)), "{problem}");
        assert!(!problem["detail"].as_str().unwrap().is_empty(), "{problem}");
        problem
    }

    pub fn header(&self, name: &str) -> &str {
        self.headers.get(name).map_or("", |value| value.to_str().unwrap())
    }
}

pub fn client() -> reqwest::Client {
    Dialer::plain().http().timeout(Duration::from_secs(30)).build().unwrap()
}

pub async fn ask(method: Method, url: String, body: Option<Value>) -> Answer {
    let request = client().request(method, url);
    let request = if let Some(body) = body { request.json(&body) } else { request };
    send(request).await
}

/// Sends a request, and checks that the response matches the OpenAPI document.
pub async fn send(request: reqwest::RequestBuilder) -> Answer {
    let (client, request) = request.build_split();
    let request = request.unwrap();
    let (method, path) = (request.method().to_string(), request.url().path().to_owned());
    let answer = client.execute(request).await.unwrap();
    let (status, headers) = (answer.status(), answer.headers().clone());
    if status.is_success() && path.starts_with("/v1/") && method != "OPTIONS" {
        assert!(
            ["brigade-index", "brigade-node", "brigade-leader"].iter().all(|name| headers.contains_key(*name)),
            "{headers:?}"
        );
    }
    let answer = Answer { status, headers, text: answer.text().await.unwrap() };
    description::check_answer(&method, &path, &answer);
    answer
}

/// Polls `condition` until it returns a value. Panics after 30 s; `what` completes the message "timed out waiting for …".
pub async fn wait_for<T>(what: &str, mut condition: impl FnMut() -> Option<T>) -> T {
    wait_within(Duration::from_secs(30), Duration::from_millis(5), what, async || condition()).await
}

/// Replaces bytes with as many others, and corrects the checksum of each frame.
fn replace_in_backup(bytes: &mut [u8], from: &[u8], to: &[u8]) {
    let mut rest = &mut bytes[8..];
    while let Some((head, behind)) = rest.split_first_chunk_mut::<9>() {
        let (payload, behind) = behind.split_at_mut(u32::from_le_bytes(head[1..5].try_into().unwrap()) as usize);
        while let Some(at) = payload.windows(from.len()).position(|window| window == from) {
            payload[at..at + to.len()].copy_from_slice(to);
        }
        let checksum = crc32fast::hash(&[&head[..1], payload].concat());
        head[5..].copy_from_slice(&checksum.to_le_bytes());
        rest = behind;
    }
}
