//! Tests a three-node kitchen that uses TLS for the API, the broker and the connections between replicas. Clients without the required
//! certificate must get no response.

mod networks;
mod thieves;

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use brigade_net::tls::{Dialer, Identity, PeerHttp};
use brigade_testkit::cluster::{Addresses, Cluster};
use brigade_testkit::process;
use process::{Process, brigade, free_address, run, wait_for};
use reqwest::header::AUTHORIZATION;
use serde_json::{Value, json};

const ALL: [u64; 3] = [1, 2, 3];

/// Admin token. The test uses certificates and tokens, as a real site does.
const TOKEN: &str = "0123456789abcdef0123456789abcdef";

/// Three controllers, a broker and a line of devices, which communicate over TLS.
struct Kitchen {
    cluster: Cluster,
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

fn mosquitto(dir: &Path, address: &str) -> Command {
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
    command
}

fn client(dialer: &Dialer) -> reqwest::Client {
    let token = format!("Bearer {TOKEN}").parse().expect("the header value is valid");
    let http = dialer.http().timeout(Duration::from_secs(10)).tls_info(true);
    http.default_headers([(AUTHORIZATION, token)].into_iter().collect()).build().expect("the HTTP client can be built")
}

impl Kitchen {
    fn open() -> Self {
        let mut cluster = Cluster::describe("tls", 3);
        let dir = cluster.dir().to_owned();
        let broker = free_address();
        cluster.plan.brokers = vec![format!("mqtts://{broker}")];
        cluster.plan.access = format!("admin_token_file = {:?}", write(&dir, "admin-token", TOKEN));
        for (id, node) in &mut cluster.nodes {
            node.keys.insert("tls.dir", format!("{:?}", dir.join(format!("certs/node-{id}"))));
            node.keys.insert("tls.cluster_secret_file", format!("{:?}", dir.join("certs/cluster-secret")));
        }
        cluster.configure(1);
        issue(&dir, &[]);
        let ca = dir.join("certs/ca.pem");
        let built_in = "[[device]]\nid = \"robot1\"\nkind = \"robot.before_oven\"\n[[device]]\nid = \"oven1\"\nkind = \"oven\"\n\
                        [[device]]\nid = \"robot3\"\nkind = \"robot.after_oven\"\n";
        let line =
            format!("kitchen = \"k1\"\nbrokers = [\"mqtts://{broker}\"]\nca = {ca:?}\nspeed_pct = 6000\n{built_in}");
        let line = write(&dir, "line.toml", &line);
        cluster.start_other(mosquitto(&dir, &broker), "mosquitto.log");
        cluster.start_other(brigade(&["device", "--line", &line.to_string_lossy()]), "devices.log");
        cluster.start(&ALL);
        cluster.scheme = "https";
        cluster.client.http = client(&Dialer::trusting(&ca).expect("`certs issue` has created the CA"));
        Self { cluster }
    }

    fn api(&self, node: u64) -> &str {
        &self.cluster.nodes[&node].addresses.api
    }

    fn path(&self, name: &str) -> PathBuf {
        self.cluster.dir().join("certs").join(name)
    }

    /// Sends a request. Returns None if there is no response.
    fn send(&self, request: reqwest::RequestBuilder) -> Option<reqwest::Response> {
        self.cluster.block_on(async { request.send().await.ok() })
    }

    /// Returns the first successful response from any replica.
    fn get(&self, path: &str) -> Option<Value> {
        let mut answers = ALL.into_iter().map(|node| self.cluster.get(node, path));
        answers.find(|answer| answer.status / 100 == 2 && answer.body.is_object()).map(|answer| answer.body)
    }

    fn wait_until_normal(&self) {
        wait_for("all devices to be available", || {
            let open = self.get("/v1/kitchen")?["capacity"]["finish"]["up"] == 1;
            (open && self.get("/v1/devices")?["items"].as_array()?.len() == 3).then_some(())
        });
    }

    fn cook(&self, id: &str) {
        wait_for("the order to be accepted", || {
            let ask = |node| self.cluster.put(node, &format!("/v1/orders/{id}"), json!({ "items": ["margherita"] }));
            ALL.into_iter().any(|node| ask(node).status / 100 == 2).then_some(())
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
        self.cluster.block_on(PeerHttp::new(dialer).get(&format!("https://{address}/witness"))).is_ok()
    }

    fn leader(&self) -> u64 {
        wait_for("a leader", || self.get("/v1/cluster?consistency=stale")?["leader"].as_u64())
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

    let Addresses { api, peer, .. } = kitchen.cluster.nodes[&2].addresses.clone();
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
    assert!(kitchen.serves_peer(&thieves::load_replica(kitchen.cluster.dir(), 1).peers, &peer));
    let nobody = Dialer::trusting(&peers_ca).unwrap();
    assert!(!kitchen.answers(&nobody, &witness), "a client without a certificate must be rejected");
    let client = identity("node-1/node.pem", "node-1/node.key");
    let client = Dialer::between_peers(&peers_ca, client).unwrap();
    assert!(!kitchen.answers(&client, &witness), "an API certificate must not be accepted between replicas");

    let leader = kitchen.leader();
    kitchen.cluster.kill(leader);
    kitchen.cook("second");
}

#[test]
fn renewed_certificate_is_used_without_restart() {
    let kitchen = Kitchen::open();
    kitchen.wait_until_normal();
    let before = kitchen.presented_certificate(kitchen.api(3));
    assert!(issue(kitchen.cluster.dir(), &[]).contains("node-3/node.pem: it is still valid"));
    assert_eq!(kitchen.presented_certificate(kitchen.api(3)), before);
    issue(kitchen.cluster.dir(), &["--renew"]);
    wait_for("the new certificate", || (kitchen.presented_certificate(kitchen.api(3)) != before).then_some(()));
    // The replicas must still be able to communicate: existing connections stay open, and new ones use the new certificates.
    kitchen.cook("first");

    let (api, ca) = (kitchen.cluster.url(1, ""), kitchen.path("ca.pem"));
    let token = kitchen.cluster.dir().join("admin-token");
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
