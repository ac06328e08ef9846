//! Client that places orders with a local kitchen and reads their status. Requests are retried across all replicas, which is safe because
//! the client chooses the order IDs.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, bail};
use reqwest::StatusCode;
use reqwest::header::{AUTHORIZATION, HeaderMap, HeaderValue};
use serde_json::{Value, json};
use tokio::time::Instant;

use brigade_kitchen::schedule::limit::Line;
use brigade_net::tls::Dialer;

use super::{guests, wishes};

/// How long to keep retrying a request.
const TIMEOUT: Duration = Duration::from_secs(30);

/// An order that a replica accepted.
#[derive(Clone, Debug)]
pub struct Placed {
    pub id: String,
    /// Recipe of each pizza.
    pub items: Vec<String>,
}

/// Client for the replicas' API.
#[derive(Clone)]
pub struct Client {
    http: reqwest::Client,
    apis: Vec<String>,
    /// Positions in `apis` of the nodes that would keep a request waiting.
    avoided: Arc<parking_lot::Mutex<BTreeSet<usize>>>,
}

impl Client {
    /// Creates a client for the given replicas. Pass a token if they require one.
    pub fn new(apis: Vec<String>, token: Option<String>) -> Self {
        let mut headers = HeaderMap::new();
        if let Some(mut value) = token.and_then(|token| HeaderValue::from_str(&format!("Bearer {token}")).ok()) {
            value.set_sensitive(true);
            headers.insert(AUTHORIZATION, value);
        }
        let http = Dialer::plain().http().timeout(Duration::from_secs(5)).default_headers(headers).build();
        Self { http: http.unwrap_or_default(), apis, avoided: Arc::default() }
    }

    /// Stops or resumes sending requests to a node that is frozen or cut off.
    pub(crate) fn avoid(&self, node: u64, is_avoided: bool) {
        let (mut avoided, position) = (self.avoided.lock(), node as usize - 1);
        let _ = if is_avoided { avoided.insert(position) } else { avoided.remove(&position) };
    }

    fn list_usable(&self) -> Vec<String> {
        let avoided = self.avoided.lock();
        self.apis.iter().enumerate().filter(|(at, _)| !avoided.contains(at)).map(|(_, api)| api.clone()).collect()
    }

    /// Adds a token with the given name and role, and returns the token. Fails if token authentication is disabled or the kitchen has no
    /// leader.
    pub async fn add_token(&self, name: &str, role: &str) -> Result<String> {
        let body = json!({ "name": name, "role": role });
        for api in &self.list_usable() {
            let request = self.http.post(format!("{api}/v1/tokens")).header("idempotency-key", name).json(&body);
            let Ok(answer) = request.send().await else { continue };
            let added: Value = answer.json().await.unwrap_or_default();
            if let Some(token) = added["token"].as_str() {
                return Ok(token.to_owned());
            }
        }
        bail!("can't add a token for {name} on any node")
    }

    /// Returns the line's capacity if at least `devices` devices are present and all of them are up. Otherwise returns None. Does not check
    /// the kitchen's status, because a kitchen with a single after-oven robot never reaches NORMAL.
    pub(crate) async fn line_if_up(&self, devices: usize) -> Option<Line> {
        let there = self.get("/v1/devices").await?.pointer("/items")?.as_array()?.len();
        if there < devices {
            return None;
        }
        let kitchen = self.get("/v1/kitchen").await?;
        let count = |stage: &str, which: &str| kitchen.pointer(&format!("/capacity/{stage}/{which}"))?.as_u64();
        if ["prep", "bake", "finish", "inspect"].iter().any(|s| count(s, "up") != count(s, "of")) {
            return None;
        }
        let up = |stage: &str| Some(count(stage, "up")? as u32).filter(|up| *up > 0);
        Some(Line { before: up("prep")?, slots: up("bake")?, after: up("finish")? })
    }

    /// Gives the recipes their prices, allergens and options, and returns their IDs.
    pub(crate) async fn complete_menu(&self, currency: &str) -> Result<Vec<String>> {
        let menu = self.menu().await?;
        for path in menu.iter().map(|id| format!("/v1/recipes/{id}")) {
            let recipe = self.get(&path).await.context("can't get the menu from any node")?;
            self.put(&path, &wishes::add_options(recipe, currency)).await?;
        }
        Ok(menu)
    }

    /// Places orders, cycling through the menu. Returns the orders, or an error if any of them is not accepted.
    pub async fn place_orders(&self, orders: u32, pizzas: u32, speed: u64) -> Result<Vec<Placed>> {
        let menu = self.complete_menu(wishes::CURRENCY).await?;
        let mut placed = Vec::new();
        let mut next = menu.iter().cycle();
        for n in 0..orders {
            let count = if pizzas == 0 { n % 4 + 1 } else { pizzas };
            let items: Vec<String> = (0..count).filter_map(|_| next.next().cloned()).collect();
            placed.push(self.place_for_guest(n, items, speed).await?);
        }
        Ok(placed)
    }

    /// Places one more order after those of `place_orders`.
    pub(crate) async fn place_next_order(&self, n: u32, pizzas: u32, speed: u64) -> Result<Placed> {
        let (menu, count) = (self.menu().await?, if pizzas == 0 { n % 4 + 1 } else { pizzas });
        self.place_for_guest(
            n,
            menu.iter().cycle().skip(n as usize % menu.len()).take(count as usize).cloned().collect(),
            speed,
        )
        .await
    }

    async fn place_for_guest(&self, n: u32, items: Vec<String>, speed: u64) -> Result<Placed> {
        let order = Placed { id: format!("demo-{n}"), items };
        for (path, body) in guests::list_requests(n, &order.id, wishes::build_order(n, &order.items), speed) {
            self.put(&path, &body).await?;
        }
        Ok(order)
    }

    /// Returns the recipes that at least one oven can bake.
    async fn menu(&self) -> Result<Vec<String>> {
        let recipes = self.get("/v1/recipes").await.context("can't get the menu from any node")?;
        let devices = self.get("/v1/devices").await.context("can't list the devices on any node")?;
        let ids = recipes["items"]
            .as_array()
            .into_iter()
            .flatten()
            .filter(|recipe| recipe["kind"] != "side" && has_oven_for(recipe, &devices));
        let menu: Vec<String> = ids.filter_map(|r| Some(r["id"].as_str()?.to_owned())).collect();
        if menu.is_empty() {
            bail!("the ovens can't bake any recipe on the menu: set a conveyor's travel_ms to a recipe's bake_ms");
        }
        Ok(menu)
    }

    /// Returns a client that sends requests only to the leader.
    pub async fn leader_api(&self, site: &super::Site) -> Result<Self> {
        let leader = self.leader().await.context("the kitchen has no leader")?;
        let api = site.api(leader).context("the leader is not a node of this site")?;
        Ok(Self { http: self.http.clone(), apis: vec![api], avoided: Arc::default() })
    }

    /// Cancels an order.
    pub async fn cancel(&self, id: &str) -> Result<()> {
        self.post(&format!("/v1/orders/{id}/cancellation"), &json!({}))
            .await
            .then_some(())
            .with_context(|| format!("order {id} was not cancelled"))
    }

    /// Asks the leader to transfer leadership to another replica.
    pub async fn transfer(&self) -> Result<()> {
        self.post("/v1/cluster/transfer", &json!({})).await.then_some(()).context("no node transferred leadership")
    }

    /// Resolves every open `item_fails` incident by choosing `retry`, as a cook would. This incident is raised when an item keeps failing.
    pub async fn retry_items_that_fail(&self) {
        let open = self.get("/v1/incidents?open=true").await.unwrap_or_default();
        let asked = open["items"].as_array().into_iter().flatten();
        for incident in asked.filter(|incident| incident["kind"] == "item_fails") {
            let answer = json!({ "decision": "retry", "actor": "cook", "reason": "it was not the item's fault" });
            // Ignore failures: the next call tries again.
            self.post(&format!("/v1/incidents/{}/decision", incident["id"]), &answer).await;
        }
    }

    /// Places an order, retrying until a replica accepts it.
    pub async fn place(&self, order: &Placed) -> Result<()> {
        self.put(&format!("/v1/orders/{}", order.id), &json!({ "items": order.items })).await
    }

    /// Retries a PUT request until a replica accepts it. A new kitchen may reject the request until its rules version has been raised.
    pub async fn put(&self, path: &str, body: &Value) -> Result<()> {
        let limit = Instant::now() + TIMEOUT;
        let mut last = "no node responded".to_owned();
        while Instant::now() < limit {
            for api in &self.list_usable() {
                match self.http.put(format!("{api}{path}")).json(body).send().await {
                    Ok(answer) if answer.status().is_success() => return Ok(()),
                    Ok(answer) if answer.status().is_client_error() => {
                        last = answer.text().await.unwrap_or_default();
                        anyhow::ensure!(last.contains(":rules-too-old"), "{path} was refused: {last}");
                    }
                    Ok(answer) => last = answer.status().to_string(),
                    Err(error) => last = error.to_string(),
                }
            }
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
        bail!("{path} was not accepted within {} s: {last}", TIMEOUT.as_secs())
    }

    /// Returns the IDs of all devices of the given kind.
    pub(crate) async fn devices_of_kind(&self, kind: &str) -> Option<Vec<String>> {
        let devices = self.get("/v1/devices").await?;
        let of_kind = devices["items"].as_array()?.iter().filter(|d| d["kind"] == kind);
        Some(of_kind.filter_map(|d| Some(d["id"].as_str()?.to_owned())).collect())
    }

    /// Sends an operator's command to a device: adopt, drain, hold, resume, maintenance, release or retire.
    pub async fn direct(&self, device: &str, word: &str) -> Result<()> {
        let is_taken = self.post(&format!("/v1/devices/{device}/{word}"), &json!({})).await;
        is_taken.then_some(()).with_context(|| format!("no node accepted the {word} command for {device}"))
    }

    /// Returns the IDs of all orders that the kitchen has ever accepted, keyed by order number. Returns None if no replica responds.
    pub async fn orders_by_number(&self) -> Option<BTreeMap<u64, String>> {
        let orders = self.list_orders("all").await?;
        orders.iter().map(|order| Some((order["number"].as_u64()?, order["id"].as_str()?.to_owned()))).collect()
    }

    /// Returns all orders that match the API's `status` filter, oldest first. Returns None if no replica responds.
    pub async fn list_orders(&self, status: &str) -> Option<Vec<Value>> {
        let (mut orders, mut cursor) = (Vec::new(), String::new());
        loop {
            let mut page = self.get(&format!("/v1/orders?status={status}&limit=500&order=oldest{cursor}")).await?;
            orders.append(page["items"].as_array_mut()?);
            match page["next"].as_str() {
                Some(next) => cursor = format!("&cursor={next}"),
                None => return Some(orders),
            }
        }
    }

    /// Returns an order's status in this kitchen, or None if the kitchen has no such order.
    pub async fn status_of(&self, id: &str) -> Option<String> {
        for api in &self.list_usable() {
            let Ok(answer) = self.http.get(format!("{api}/v1/orders/{id}")).send().await else { continue };
            let order: Value = answer.json().await.ok()?;
            return order["status"].as_str().map(ToOwned::to_owned);
        }
        None
    }

    /// Returns the number of open orders, or None if no replica responds.
    pub async fn open_orders(&self) -> Option<usize> {
        let kitchen = self.get("/v1/kitchen").await?;
        Some((kitchen["open_orders"].as_u64()? + kitchen["scheduled_orders"].as_u64().unwrap_or(0)) as usize)
    }

    /// Returns the leader's node ID, according to the first replica that responds.
    pub async fn leader(&self) -> Option<u64> {
        self.get("/v1/cluster?consistency=stale").await?.pointer("/leader")?.as_u64()
    }

    /// Returns true if every replica is ready to process requests.
    pub(crate) async fn are_all_ready(&self) -> bool {
        let answers = self.apis.iter().map(|api| self.http.get(format!("{api}/readyz")).send());
        futures::future::join_all(answers).await.into_iter().all(|answer| answer.is_ok_and(|a| a.status().is_success()))
    }

    /// Returns the final status of each order.
    pub async fn ends_of(&self, placed: &[Placed]) -> Result<BTreeMap<String, String>> {
        let mut ends = BTreeMap::new();
        for order in placed {
            let answer = self.get(&format!("/v1/orders/{}", order.id)).await;
            let status = answer.and_then(|a| Some(a["status"].as_str()?.to_owned()));
            ends.insert(order.id.clone(), status.unwrap_or_else(|| "MISSING".to_owned()));
        }
        Ok(ends)
    }

    /// Sends a request to each replica until one accepts it. Returns false if no replica does.
    pub async fn post(&self, path: &str, body: &Value) -> bool {
        for api in &self.list_usable() {
            let asked = self.http.post(format!("{api}{path}")).json(body).send().await;
            if asked.is_ok_and(|answer| answer.status().is_success()) {
                return true;
            }
        }
        false
    }

    /// Sends a GET request to each replica in turn until one succeeds. Retries for up to 5 s.
    pub async fn get(&self, path: &str) -> Option<Value> {
        let limit = Instant::now() + Duration::from_secs(5);
        loop {
            for api in &self.list_usable() {
                let answer = self.http.get(format!("{api}{path}")).send().await;
                if let Ok(answer) = answer
                    && answer.status() == StatusCode::OK
                    && let Ok(value) = answer.json().await
                {
                    return Some(value);
                }
            }
            if Instant::now() > limit {
                return None;
            }
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    }
}

/// Returns true if at least one oven can bake this recipe, or if there are no ovens. Ordinary ovens can bake any recipe, so only conveyors
/// are checked.
fn has_oven_for(recipe: &Value, devices: &Value) -> bool {
    let ms = |field: &str| recipe[field].as_u64().unwrap_or(0);
    let belt_of = |oven: &Value| serde_json::from_value::<brigade_kitchen::Conveyor>(oven["conveyor"].clone()).ok();
    let ovens = devices["items"].as_array().into_iter().flatten().filter(|device| device["kind"] == "oven");
    let belts: Vec<_> = ovens.map(belt_of).collect();
    belts.is_empty() || belts.iter().any(|belt| belt.is_none_or(|belt| belt.suits(ms("bake_ms"), ms("transfer_ms"))))
}
