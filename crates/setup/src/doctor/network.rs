//! Checks a node's ports, and its connections to the other nodes, the brokers and the backend.

use std::io::ErrorKind;
use std::net::{SocketAddr, TcpListener};
use std::time::Duration;

use futures::future::join_all;
use jiff::fmt::rfc2822::DateTimeParser;

use brigade_api::kitchen::cluster::{ClusterView, ReadyView};
use brigade_api::kitchen::enrolment::ConnectionView;
use brigade_api::kitchen::upkeep::BackupsView;
use brigade_controller::config::Config;
use brigade_controller::enrolment::timers::measure_round_trip_ms;
use brigade_net::doctor::{find_address, shake_hands};
use brigade_net::tls::{self, Dialer};

use super::Finding;
use super::addresses::{advise_on_unreachable, check_own_network};
use super::machine::judge_speed;
use super::namesakes::check_namesakes;
use crate::local_node::LocalNode;

const TIMEOUT: Duration = Duration::from_secs(3);
/// Clocks that differ by more than this many seconds are reported. The `Date` header has whole seconds.
const SKEW_S_MAX: i64 = 2;

/// Another node, and its two addresses.
type Other = (u64, String, String);

/// The kitchen's addresses: from the running node if it can be asked, and otherwise from the configuration.
struct Survey {
    others: Vec<Other>,
    brokers: Vec<String>,
    /// The brokers to which the node in charge has logged in. None if no node is in charge.
    connected: Option<Vec<String>>,
    backends: Vec<String>,
}

/// The result of connecting to a server's port.
pub(crate) enum Probe {
    /// The response to `/readyz`.
    Answers(reqwest::Response),
    /// A server runs, but the TLS handshake has failed for this reason.
    Untrusted(String),
    Silent,
}

pub(crate) async fn probe_server(at: SocketAddr, dialer: &Dialer) -> Probe {
    let own = if at.ip().is_unspecified() { format!("127.0.0.1:{}", at.port()) } else { at.to_string() };
    match (get_readiness(dialer, &own).await, shake_hands(&own, dialer).await) {
        (Some(response), _) => Probe::Answers(response),
        (None, Err(error)) if tls::is_refusal(&error) => Probe::Untrusted(error.to_string()),
        (None, _) => Probe::Silent,
    }
}

pub(crate) async fn check_network(config: &Config, upkeep: Option<&BackupsView>) -> Vec<Finding> {
    if brigade_replica::is_removed(&config.data_dir) {
        let fix = "run `brigade reset`, and `brigade join` with a code from `brigade ctl invite node`";
        return vec![Finding::fault("node", "it has been removed from the kitchen", fix)];
    }
    if let Err(error) = brigade_controller::node::check_address(config) {
        return vec![Finding::fault("address", error.to_string(), "see docs/operate/networks.md")];
    }
    // Without its keys, this node would find fault with everyone else. The configuration's findings name the file.
    let Ok(tls) = config.tls.as_ref().map(|tls| tls.load()).transpose() else { return Vec::new() };
    let (dialer, peers) = tls.map(|tls::Node { dialer, peers, .. }| (dialer, peers)).unwrap_or_default();
    let mut findings = check_ports(config, &dialer).await;
    let survey = survey_kitchen(config).await;
    findings.extend(check_own_network(config, survey.others.iter().map(|(_, peer, _)| peer.as_str())));
    let others = survey.others.iter().map(|other| check_peer(config, other, &peers, &dialer));
    findings.extend(join_all(others).await.into_iter().flatten());
    if !config.nodes.iter().any(|node| node.id == config.node && node.witness) {
        findings.extend(
            join_all(survey.brokers.iter().map(|url| check_broker(config, url, &dialer, survey.connected.as_deref())))
                .await,
        );
        findings.extend(join_all(survey.backends.iter().map(|url| check_backend(config, url, upkeep))).await);
    }
    let members: Vec<&str> = survey.others.iter().map(|(.., api)| api.as_str()).collect();
    findings.extend(check_namesakes(config, &members).await);
    findings
}

async fn survey_kitchen(config: &Config) -> Survey {
    let mut survey = Survey {
        others: config.nodes.iter().map(|node| (node.id, node.peer.clone(), node.api.clone())).collect(),
        brokers: config.brokers.clone(),
        connected: None,
        backends: config.backend.iter().flat_map(|backend| backend.urls.clone()).collect(),
    };
    if let Some(node) = LocalNode::of(config)
        && let Some(cluster) = ask_any_member(&node).await
    {
        survey.others =
            cluster.members.iter().map(|m| (m.node, m.peer.clone(), m.api.clone().unwrap_or_default())).collect();
        let leader = survey.others.iter().find(|(id, ..)| Some(*id) == cluster.leader).map(|(.., api)| api);
        if let Some(leader) = leader
            && let Ok(led) = node.get::<ClusterView>(&format!("https://{leader}/v1/cluster")).await
            && led.tenure.in_charge
        {
            survey.connected = Some(led.tenure.brokers.iter().filter(|b| b.connected).map(|b| b.url.clone()).collect());
            survey.brokers = led.tenure.brokers.into_iter().map(|broker| broker.url).collect();
        }
        let connection =
            node.get::<ConnectionView>(&format!("{}/v1/backend/connection?consistency=stale", node.urls[0])).await;
        survey.backends = connection.map_or(survey.backends, |connection| connection.urls);
    }
    survey.others.retain(|(id, ..)| *id != config.node);
    survey
}

/// A stopped node's configuration may list members that have long been replaced.
async fn ask_any_member(node: &LocalNode) -> Option<ClusterView> {
    join_all(node.urls.iter().map(async |url| node.get(&format!("{url}/v1/cluster")).await.ok()))
        .await
        .into_iter()
        .flatten()
        .next()
}

/// A running node must answer on its port, and the ports of a stopped one must be free.
async fn check_ports(config: &Config, dialer: &Dialer) -> Vec<Finding> {
    let Ok((peer, api)) = config.listen_addresses() else { return Vec::new() };
    let ready = match probe_server(api, dialer).await {
        Probe::Answers(response) => response.json::<ReadyView>().await.ok(),
        Probe::Untrusted(why) => {
            let fix =
                "if it is this node, see the findings about its keys, and restart it. Otherwise, stop that program";
            return vec![Finding::fault("certificates", format!("a server runs at {api}, but TLS fails: {why}"), fix)];
        }
        Probe::Silent => None,
    };
    if let Some(ready) = ready {
        let fix = "see the findings below, and docs/operate/runbook.md";
        let reasons = ready.reasons.into_iter().map(|reason| Finding::fault("node", reason, fix));
        let warnings = ready.warnings.into_iter().map(|warning| Finding::warning("node", warning, fix));
        return [Finding::ok("ports", format!("the node answers at {api}"))]
            .into_iter()
            .chain(reasons)
            .chain(warnings)
            .collect();
    }
    let taken = [peer, api].into_iter().chain(config.embedded_broker).filter_map(|address| {
        let error = TcpListener::bind(address).err()?;
        let fix = match error.kind() {
            ErrorKind::AddrInUse => format!("stop the program that `ss -ltnp sport = :{}` shows", address.port()),
            _ => "give the machine this address again, or see docs/operate/networks.md".to_owned(),
        };
        Some(Finding::fault("ports", format!("can't listen on {address}: {error}"), fix))
    });
    let fix = "systemctl start brigade, or repeat `brigade init` or `brigade join`";
    taken.chain([Finding::warning("node", "it is not running", fix)]).collect()
}

async fn get_readiness(dialer: &Dialer, address: &str) -> Option<reqwest::Response> {
    dialer.http().timeout(TIMEOUT).build().ok()?.get(format!("{}/readyz", dialer.url(address))).send().await.ok()
}

async fn check_peer(config: &Config, (id, peer, api): &Other, peers: &Dialer, dialer: &Dialer) -> Vec<Finding> {
    let reached =
        async { Ok::<_, std::io::Error>((measure_round_trip_ms(peer).await?, shake_hands(peer, peers).await?).0) };
    let link = match reached.await {
        Ok(ms) => judge_speed(config, "peers", format!("node {id} answers at {peer} in {ms} ms"), (ms, 0)),
        Err(error) if tls::is_refusal(&error) => {
            let fix = "run `brigade doctor` on that node. If one of the two has missed a restore or new keys, reset it, and let it join again";
            return vec![Finding::fault(
                "peers",
                format!("a server runs at {peer}, where node {id} should be, but TLS fails: {error}"),
                fix,
            )];
        }
        Err(error) => {
            let fix = "start that node, and open its ports in the firewall. If it is dead, replace it: docs/operate/replicas.md";
            let fix = advise_on_unreachable(config, peer, fix);
            return vec![Finding::fault("peers", format!("node {id} can't be reached at {peer}: {error}"), fix)];
        }
    };
    let clock = match measure_skew_s(dialer, api).await {
        None => Finding::fault(
            "peers",
            format!("the API of node {id} does not answer at {api}"),
            "open that port in the firewall",
        ),
        Some(skew_s) if skew_s > SKEW_S_MAX => Finding::warning(
            "clock",
            format!("node {id} differs by {skew_s} s"),
            "timedatectl set-ntp true, on both machines",
        ),
        Some(_) => Finding::ok("clock", format!("node {id} has the same time")),
    };
    vec![link, clock]
}

async fn measure_skew_s(dialer: &Dialer, api: &str) -> Option<i64> {
    let response = get_readiness(dialer, api).await?;
    let theirs = DateTimeParser::new().parse_timestamp(response.headers().get("date")?.as_bytes()).ok()?;
    Some((theirs.as_second() - jiff::Timestamp::now().as_second()).abs())
}

async fn check_broker(config: &Config, url: &str, dialer: &Dialer, connected: Option<&[String]>) -> Finding {
    let (port, dialer) = if url.starts_with("mqtts://") { (8883, dialer.clone()) } else { (1883, Dialer::plain()) };
    match shake_hands(&find_address(url, port), &dialer).await {
        Ok(()) => match connected.map(|urls| urls.iter().any(|other| other == url)) {
            Some(true) => Finding::ok("brokers", format!("{url} answers, and the node in charge is logged in")),
            Some(false) => Finding::fault(
                "brokers",
                format!("{url} answers, but the node in charge is not logged in"),
                "see that node's log",
            ),
            None => Finding::unchecked("brokers", format!("{url} answers, but no login was tried")),
        },
        Err(error) => {
            let fix = "start the broker or its node, open its port in the firewall, and check its certificate";
            let fix = advise_on_unreachable(config, url, fix);
            Finding::fault("brokers", format!("{url} can't be used: {error}"), fix)
        }
    }
}

/// Only the node in charge may make an exchange, so its last one counts. This machine must also be able to reach the backend.
async fn check_backend(config: &Config, url: &str, upkeep: Option<&BackupsView>) -> Finding {
    let nodes = || upkeep.iter().flat_map(|upkeep| &upkeep.nodes).filter(|node| node.responds);
    match measure_round_trip_ms(&find_address(url, 443)).await {
        Ok(ms) => match nodes().find_map(|node| node.backend_failure.as_ref()) {
            Some(why) => {
                let fix = "if the backend's machine is new, see docs/operate/backend-recovery.md. Otherwise, see the backend's log";
                Finding::fault("backend", format!("{url} answers, but the exchange with it fails: {why}"), fix)
            }
            None if nodes().any(|node| node.reaches_backend) => {
                Finding::ok("backend", format!("{url} answers in {ms} ms, and takes the kitchen's exchanges"))
            }
            None => Finding::unchecked("backend", format!("{url} answers in {ms} ms, but no exchange is known")),
        },
        Err(error) => {
            let fix = "start the backend, and let this machine reach it. Local orders are not affected";
            let fix = advise_on_unreachable(config, url, fix);
            Finding::fault("backend", format!("{url} can't be reached: {error}"), fix)
        }
    }
}
