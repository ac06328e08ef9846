//! Tests a three-node kitchen that uses TLS for the API, the broker and the connections between replicas. Clients without the required
//! certificate must get no response.

mod networks;
mod thieves;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use brigade::tls::{Dialer, Identity, PeerHttp};
use brigade_testkit::process;
use process::{Process, brigade, free_address, run, wait_for};
use reqwest::header::AUTHORIZATION;
use serde_json::{Value, json};
use tokio::runtime::Runtime;

/// Admin token. The test uses certificates and tokens, as a real site does.
const TOKEN: &str = "0123456789abcdef0123456789abcdef";

/// Three controllers, a broker and a line of devices, which communicate over TLS.
struct Kitchen {
    dir: tempfile::TempDir,
    apis: Vec<String>,
    peers: Vec<String>,
    nodes: BTreeMap<usize, Process>,
    _others: Vec<Process>,
    runtime: Runtime,
    http: reqwest::Client,
}

fn issue(dir: &Path, more: &[&str]) -> String {
    let (config, out) = (dir.join("node1.toml"), dir.join("certs"));
    let (config, out) = (config.to_string_lossy(), out.to_string_lossy());
    let ended = run(brigade(&[&["certs", "issue", "--config", &config, "--out", &out][..], more].concat()));
    assert_eq!(ended.code(), 0, "{}", ended.stderr);
    ended.stdout
}

fn write(dir: &Path, name: &str, text: &str) -> PathBuf {
    let path = dir.join(name);
    std::fs::write(&path, text).expect("the directory is writable");
    path
}

fn mosquitto(dir: &Path, address: &str) -> Process {
    let (host, port) = address.split_once(':').expect("an address has a port");
    let certs = dir.join("certs/node-1");
    let text = format!(
        "listener {port} {host}\nallow_anonymous true\nuser root\ncertfile {0}/node.pem\nkeyfile {0}/node.key\n",
        certs.display()
    );
    let mut command = Command::new("mosquitto");
    let path = std::env::var("PATH").unwrap_or_default();
    command.env("PATH", format!("{path}:/usr/sbin:/usr/local/sbin")).arg("-c");
    command.arg(write(dir, "mosquitto.conf", &text));
    Process::start(command, &dir.join("mosquitto.log"))
}

fn client(dialer: &Dialer) -> reqwest::Client {
    let token = format!("Bearer {TOKEN}").parse().expect("the header value is valid");
    let http = dialer.http().timeout(Duration::from_secs(10)).tls_info(true);
    http.default_headers([(AUTHORIZATION, token)].into_iter().collect()).build().expect("the HTTP client can be built")
}

impl Kitchen {
    fn open() -> Self {
        let dir = tempfile::tempdir().expect("a temporary directory can be created");
        let (apis, peers): (Vec<_>, Vec<_>) = (0..3).map(|_| (free_address(), free_address())).unzip();
        let broker = free_address();
        let node = |n: usize| format!("{{ id = {}, peer = {:?}, api = {:?} }}", n + 1, peers[n], apis[n]);
        let nodes = format!("[{}, {}, {}]", node(0), node(1), node(2));
        let config = |n: usize| {
            let text = format!(
                "kitchen = \"k1\"\nnode = {}\ndata_dir = {:?}\nbrokers = [\"mqtts://{broker}\"]\nnodes = {nodes}\n\
                 access = {{ admin_token_file = {:?} }}\n[tls]\ndir = {:?}\ncluster_secret_file = {:?}\n[menu]\nspeed = 60\n",
                n + 1,
                dir.path().join(format!("data{}", n + 1)),
                write(dir.path(), "admin-token", TOKEN),
                dir.path().join(format!("certs/node-{}", n + 1)),
                dir.path().join("certs/cluster-secret"),
            );
            write(dir.path(), &format!("node{}.toml", n + 1), &text)
        };
        let configs = [0, 1, 2].map(config);
        issue(dir.path(), &[]);
        let ca = dir.path().join("certs/ca.pem");
        let built_in = "[[device]]\nid = \"robot1\"\nkind = \"robot.before_oven\"\n[[device]]\nid = \"oven1\"\nkind = \"oven\"\n\
                        [[device]]\nid = \"robot3\"\nkind = \"robot.after_oven\"\n";
        let line =
            format!("kitchen = \"k1\"\nbrokers = [\"mqtts://{broker}\"]\nca = {ca:?}\nspeed_pct = 6000\n{built_in}");
        let line = write(dir.path(), "line.toml", &line);
        let mosquitto = mosquitto(dir.path(), &broker);
        let devices = brigade(&["device", "--line", &line.to_string_lossy()]);
        let others = vec![mosquitto, Process::start(devices, &dir.path().join("devices.log"))];
        let start = |n: usize| {
            let command = brigade(&["controller", "--config", &configs[n].to_string_lossy()]);
            (n, Process::start(command, &dir.path().join(format!("node{}.log", n + 1))))
        };
        let nodes = (0..3).map(start).collect();
        let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build();
        let http = client(&Dialer::trusting(&ca).expect("`certs issue` has created the CA"));
        Self { dir, apis, peers, nodes, _others: others, runtime: runtime.expect("the runtime can be created"), http }
    }

    fn path(&self, name: &str) -> PathBuf {
        self.dir.path().join("certs").join(name)
    }

    /// Sends a request. Returns None if there is no response.
    fn send(&self, request: reqwest::RequestBuilder) -> Option<reqwest::Response> {
        self.runtime.block_on(async { request.send().await.ok() })
    }

    /// Returns the first successful response from any replica.
    fn get(&self, path: &str) -> Option<Value> {
        let ask = |api: &String| {
            let answer = self.send(self.http.get(format!("https://{api}{path}")))?;
            answer.status().is_success().then(|| self.runtime.block_on(answer.json()).ok()).flatten()
        };
        self.apis.iter().find_map(ask)
    }

    fn wait_until_normal(&self) {
        wait_for("all devices to be available", || {
            let open = self.get("/v1/kitchen")?["capacity"]["finish"]["up"] == 1;
            (open && self.get("/v1/devices")?["items"].as_array()?.len() == 3).then_some(())
        });
    }

    fn cook(&self, id: &str) {
        wait_for("the order to be accepted", || {
            let ask = |api: &String| {
                let request = self.http.put(format!("https://{api}/v1/orders/{id}"));
                self.send(request.json(&json!({ "items": ["margherita"] })))
            };
            self.apis.iter().filter_map(ask).any(|answer| answer.status().is_success()).then_some(())
        });
        wait_for("the order to be READY", || {
            (self.get(&format!("/v1/orders/{id}"))?["status"] == "READY").then_some(())
        });
    }

    /// Returns true if the server sends any response to this client.
    fn answers(&self, dialer: &Dialer, url: &str) -> bool {
        self.send(client(dialer).get(url)).is_some()
    }

    /// Returns true if the peer port at `address` sends any response to this client.
    fn serves_peer(&self, dialer: &Dialer, address: &str) -> bool {
        self.runtime.block_on(PeerHttp::new(dialer).get(&format!("https://{address}/witness"))).is_ok()
    }

    fn leader(&self) -> usize {
        let leader = || Some(self.get("/v1/cluster?consistency=stale")?["leader"].as_u64()? as usize - 1);
        wait_for("a leader", leader)
    }

    fn presented_certificate(&self, api: &str) -> Vec<u8> {
        // Use a new connection, because existing ones continue to use the old certificate.
        let http = client(&Dialer::trusting(&self.path("ca.pem")).expect("`certs issue` has created the CA"));
        let answer = self.send(http.get(format!("https://{api}/livez"))).expect("the API responds");
        let info = answer.extensions().get::<reqwest::tls::TlsInfo>().expect("the connection uses TLS");
        info.peer_certificate().expect("the server presents a certificate").to_vec()
    }
}

#[test]
fn kitchen_works_over_tls_and_rejects_wrong_certificates() {
    let mut kitchen = Kitchen::open();
    kitchen.wait_until_normal();
    kitchen.cook("first");

    let (api, peer) = (kitchen.apis[1].clone(), kitchen.peers[1].clone());
    assert!(
        !kitchen.answers(&Dialer::plain(), &format!("http://{api}/livez")),
        "the API must not respond to plain HTTP"
    );
    assert!(
        !kitchen.answers(&Dialer::plain(), &format!("https://{api}/livez")),
        "a client that does not trust the CA must not connect"
    );
    let peers_ca = kitchen.path("peers-ca.pem");
    let identity = |cert: &str, key: &str| Identity::load(&kitchen.path(cert), &kitchen.path(key)).unwrap();
    let witness = format!("https://{peer}/witness");
    assert!(kitchen.serves_peer(&thieves::load_replica(kitchen.dir.path(), 1).peers, &peer));
    let nobody = Dialer::trusting(&peers_ca).unwrap();
    assert!(!kitchen.answers(&nobody, &witness), "a client without a certificate must be rejected");
    let client = identity("node-1/node.pem", "node-1/node.key");
    let client = Dialer::between_peers(&peers_ca, client).unwrap();
    assert!(!kitchen.answers(&client, &witness), "an API certificate must not be accepted between replicas");

    let leader = kitchen.leader();
    drop(kitchen.nodes.remove(&leader));
    kitchen.cook("second");
}

#[test]
fn renewed_certificate_is_used_without_restart() {
    let kitchen = Kitchen::open();
    kitchen.wait_until_normal();
    let before = kitchen.presented_certificate(&kitchen.apis[2]);
    assert!(issue(kitchen.dir.path(), &[]).contains("node-3/node.pem: it is still valid"));
    assert_eq!(kitchen.presented_certificate(&kitchen.apis[2]), before);
    issue(kitchen.dir.path(), &["--renew"]);
    wait_for("the new certificate", || (kitchen.presented_certificate(&kitchen.apis[2]) != before).then_some(()));
    // The replicas must still be able to communicate: existing connections stay open, and new ones use the new certificates.
    kitchen.cook("first");

    let (api, ca) = (format!("https://{}", kitchen.apis[0]), kitchen.path("ca.pem"));
    let token = kitchen.dir.path().join("admin-token");
    let (ca, token) = (ca.to_string_lossy(), token.to_string_lossy());
    let with_ca = run(brigade(&["ctl", "--api", &api, "--ca", &ca, "--token-file", &token, "status"]));
    assert_eq!(with_ca.code(), 0, "{}", with_ca.stderr);
    let expiries = run(brigade(&["ctl", "--api", &api, "--ca", &ca, "--token-file", &token, "certs"])).stdout;
    assert!(
        expiries.matches("  817 ").count() + expiries.matches("  818 ").count() >= 6,
        "there must be two certificates for each replica: {expiries}"
    );
    let without_ca = run(brigade(&["ctl", "--api", &api, "status"]));
    assert_eq!(without_ca.code(), 3, "{}", without_ca.stderr);
    assert!(without_ca.stderr.contains("--ca FILE"), "{}", without_ca.stderr);
    let without_tls = run(brigade(&["ctl", "--api", &api.replace("https:", "http:"), "status"]));
    assert!(without_tls.stderr.contains("write https:// instead"), "{}", without_tls.stderr);
    let shown = run(brigade(&["certs", "show", &kitchen.path("node-1/node.pem").to_string_lossy()]));
    assert!(shown.stdout.contains("node 1 of k1") && shown.stdout.contains("localhost"), "{}", shown.stdout);
}
