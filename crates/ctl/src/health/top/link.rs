//! Reads the kitchen's state from one replica. If that replica is down, slow or partitioned, fails over to another.

use std::collections::BTreeSet;
use std::time::Duration;

use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use brigade_api::Items;
use brigade_api::kitchen::cluster::{ClusterView, MemberView};
use brigade_api::kitchen::device::DeviceView;
use brigade_api::kitchen::headline::Headline;
use brigade_api::kitchen::incident::IncidentView;
use brigade_api::kitchen::order::{OrderPage, OrderView};
use brigade_api::kitchen::status::{KitchenView, StatisticsView};

use crate::client::Client;
use crate::cluster::find_leader;

/// Request timeout. Kept short so that the view fails over quickly if a replica hangs.
const TIMEOUT: Duration = Duration::from_secs(2);

/// State of the kitchen, as returned by one replica's API.
#[derive(Clone, Debug, Default)]
pub(crate) struct Seen {
    /// The replica's URL and its whole responses, for `--json`.
    pub json: Value,
    /// `/v1/cluster`
    pub cluster: ClusterView,
    /// `/v1/kitchen`
    pub kitchen: KitchenView,
    /// `/v1/headline`, or None if the replica does not provide it
    pub headline: Option<Headline>,
    /// `/v1/devices`
    pub devices: Vec<DeviceView>,
    /// `/v1/orders`: the oldest open orders
    pub orders: Vec<OrderView>,
    /// `/v1/incidents`: the open incidents
    pub incidents: Vec<IncidentView>,
    /// `/v1/statistics`
    pub statistics: StatisticsView,
    /// True if the replica's `/readyz` check fails. Either the replica is partitioned from the others, or no replica is in charge of the
    /// kitchen.
    pub is_cut_off: bool,
}

impl Seen {
    /// Parses the responses in `json`. They don't include the headline and the readiness.
    pub(crate) fn parse(json: Value) -> Result<Self, String> {
        Ok(Self {
            cluster: parse(&json["cluster"])?,
            kitchen: parse(&json["kitchen"])?,
            headline: None,
            devices: parse::<Items<_>>(&json["devices"])?.items,
            orders: parse::<OrderPage>(&json["orders"])?.items,
            incidents: parse::<Items<_>>(&json["incidents"])?.items,
            statistics: parse(&json["statistics"])?,
            is_cut_off: false,
            json,
        })
    }
}

fn parse<T: DeserializeOwned>(json: &Value) -> Result<T, String> {
    T::deserialize(json).map_err(|error| error.to_string())
}

/// Tracks the known replicas and which one to read from next.
pub(crate) struct Link<'a> {
    client: &'a Client,
    urls: Vec<String>,
    at: usize,
    /// Leader reported by the most recent read.
    leader: Option<u64>,
    /// URLs that have failed to respond since `leader` last changed.
    failed: BTreeSet<String>,
}

impl<'a> Link<'a> {
    /// Starts with the replicas given on the command line.
    pub(crate) fn new(client: &'a Client) -> Self {
        Self { client, urls: client.urls().to_vec(), at: 0, leader: None, failed: BTreeSet::new() }
    }

    /// Reads from the first replica that reports a leader, falling back to any replica that responds. Errors are user-facing messages.
    pub(crate) async fn read(&mut self) -> Result<Seen, String> {
        let (mut leaderless, mut why) = (None, String::new());
        for _ in 0..self.urls.len() {
            let url = self.urls[self.at].clone();
            match self.read_from(&url).await {
                Ok(seen) => {
                    self.learn(&seen.cluster);
                    self.select_leader(&seen.cluster);
                    if seen.cluster.leader.is_some() && !seen.is_cut_off {
                        return Ok(seen);
                    }
                    // This replica may be cut off, so try the others too.
                    leaderless = Some(seen);
                }
                Err(error) => {
                    why = format!("{url}: {error}");
                    self.failed.insert(url);
                }
            }
            self.at = (self.at + 1) % self.urls.len();
        }
        leaderless.ok_or(why)
    }

    async fn read_from(&self, url: &str) -> Result<Seen, String> {
        let kitchen = self.ask(url, "/v1/kitchen?consistency=stale").await?;
        let cluster = self.ask(url, "/v1/cluster").await?;
        let headline = crate::health::alarm::read_headline(self.client, url).await;
        let devices = self.ask(url, "/v1/devices?consistency=stale").await?;
        let orders = self.ask(url, "/v1/orders?status=active&order=oldest&limit=100&consistency=stale").await?;
        let incidents = self.ask(url, "/v1/incidents?open=true&consistency=stale").await?;
        let statistics = self.ask(url, "/v1/statistics?consistency=stale").await?;
        let is_cut_off = self.client.read(url, "/readyz", TIMEOUT).await.is_err();
        let json = json!({
            "replica": url, "cluster": cluster, "kitchen": kitchen, "devices": devices,
            "orders": orders, "incidents": incidents, "statistics": statistics,
        });
        Ok(Seen { headline, is_cut_off, ..Seen::parse(json)? })
    }

    async fn ask(&self, url: &str, path: &str) -> Result<Value, String> {
        let text = self.client.read(url, path, TIMEOUT).await?;
        serde_json::from_str(&text).map_err(|error| error.to_string())
    }

    /// Directs the next read to the leader, because only the leader reports replication lag and broker status. If an earlier request to the
    /// leader failed, keeps using the current replica, since the leader's advertised address may be unreachable from this machine.
    fn select_leader(&mut self, cluster: &ClusterView) {
        let leader = cluster.leader;
        if leader != self.leader {
            self.failed.clear();
            self.leader = leader;
        }
        let url = find_leader(cluster).map(|member| self.url(member));
        let at = url.and_then(|url| self.urls.iter().position(|known| *known == url && !self.failed.contains(known)));
        self.at = at.unwrap_or(self.at);
    }

    fn url(&self, member: &MemberView) -> String {
        let scheme = self.urls[0].split_once("://").map_or("http", |(scheme, _)| scheme);
        format!("{scheme}://{}", member.api.as_deref().unwrap_or_default())
    }

    /// Learns the other replicas' addresses, so that the view keeps working if the replica given by `--api` fails.
    fn learn(&mut self, cluster: &ClusterView) {
        for member in &cluster.members {
            let url = self.url(member);
            if !self.urls.contains(&url) {
                self.urls.push(url);
            }
        }
    }
}
