//! Reads the kitchen's state from one replica. If that replica is down, slow or partitioned, fails over to another.

use std::collections::BTreeSet;
use std::time::Duration;

use serde_json::Value;

use super::super::client::Client;

/// Request timeout. Kept short so that the view fails over quickly if a replica hangs.
const TIMEOUT: Duration = Duration::from_secs(2);

/// State of the kitchen, as returned by one replica's API.
#[derive(Clone, Debug, Default)]
pub struct Seen {
    /// URL of the replica.
    pub url: String,
    /// `/v1/cluster`
    pub cluster: Value,
    /// `/v1/kitchen`
    pub kitchen: Value,
    /// `/v1/headline`, or null if the replica does not provide it
    pub headline: Value,
    /// `/v1/devices`
    pub devices: Value,
    /// `/v1/orders`: the oldest open orders
    pub orders: Value,
    /// `/v1/incidents`: the open incidents
    pub incidents: Value,
    /// `/v1/statistics`
    pub statistics: Value,
    /// True if the replica's `/readyz` check fails. Either the replica is partitioned from the others, or no replica is in charge of the
    /// kitchen.
    pub is_cut_off: bool,
}

/// Tracks the known replicas and which one to read from next.
pub struct Link<'a> {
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
    pub fn new(client: &'a Client) -> Self {
        Self { client, urls: client.urls().to_vec(), at: 0, leader: None, failed: BTreeSet::new() }
    }

    /// Reads from the first replica that reports a leader, falling back to any replica that responds. Errors are user-facing messages.
    pub async fn read(&mut self) -> Result<Seen, String> {
        let (mut leaderless, mut why) = (None, String::new());
        for _ in 0..self.urls.len() {
            let url = self.urls[self.at].clone();
            match self.read_from(&url).await {
                Ok(seen) => {
                    self.learn(&seen.cluster);
                    self.select_leader(&seen.cluster);
                    if seen.cluster["leader"].is_u64() && !seen.is_cut_off {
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
        // Earlier releases support neither scheduled orders nor the `active` filter.
        let status = if kitchen["scheduled_orders"].is_null() { "open" } else { "active" };
        Ok(Seen {
            url: url.to_owned(),
            cluster: self.ask(url, "/v1/cluster").await?,
            kitchen,
            headline: super::super::alarm::read_headline(self.client, url).await,
            devices: self.ask(url, "/v1/devices?consistency=stale").await?,
            orders: self
                .ask(url, &format!("/v1/orders?status={status}&order=oldest&limit=100&consistency=stale"))
                .await?,
            incidents: self.ask(url, "/v1/incidents?open=true&consistency=stale").await?,
            statistics: self.ask(url, "/v1/statistics?consistency=stale").await?,
            is_cut_off: self.client.read(url, "/readyz", TIMEOUT).await.is_err(),
        })
    }

    async fn ask(&self, url: &str, path: &str) -> Result<Value, String> {
        let text = self.client.read(url, path, TIMEOUT).await?;
        serde_json::from_str(&text).map_err(|error| error.to_string())
    }

    /// Directs the next read to the leader, because only the leader reports replication lag and broker status. If an earlier request to the
    /// leader failed, keeps using the current replica, since the leader's advertised address may be unreachable from this machine.
    fn select_leader(&mut self, cluster: &Value) {
        let leader = cluster["leader"].as_u64();
        if leader != self.leader {
            self.failed.clear();
            self.leader = leader;
        }
        let members = cluster["members"].as_array().into_iter().flatten();
        let member = members.into_iter().find(|member| leader.is_some() && member["node"].as_u64() == leader);
        let url = member.map(|member| self.url(member));
        let at = url.and_then(|url| self.urls.iter().position(|known| *known == url && !self.failed.contains(known)));
        self.at = at.unwrap_or(self.at);
    }

    fn url(&self, member: &Value) -> String {
        let scheme = self.urls[0].split_once("://").map_or("http", |(scheme, _)| scheme);
        format!("{scheme}://{}", member["api"].as_str().unwrap_or_default())
    }

    /// Learns the other replicas' addresses, so that the view keeps working if the replica given by `--api` fails.
    fn learn(&mut self, cluster: &Value) {
        for member in cluster["members"].as_array().into_iter().flatten() {
            let url = self.url(member);
            if !self.urls.contains(&url) {
                self.urls.push(url);
            }
        }
    }
}
