//! Places orders continuously, records which ones were acknowledged, and checks that no replica loses an acknowledged order.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, Mutex};

use brigade_testkit::cluster::Cluster;
use brigade_testkit::process::wait_for;
use serde_json::{Value, json};
use tokio::task::JoinHandle;

/// IDs of all acknowledged orders.
#[derive(Clone, Default)]
pub struct Ledger(Arc<Mutex<BTreeSet<String>>>);

impl Ledger {
    pub fn len(&self) -> usize {
        self.ids().len()
    }

    fn ids(&self) -> std::sync::MutexGuard<'_, BTreeSet<String>> {
        self.0.lock().unwrap()
    }

    /// Returns the acknowledged orders that are missing from `orders`.
    pub fn missing_in(&self, orders: &BTreeMap<String, Value>) -> Vec<String> {
        self.ids().iter().filter(|id| !orders.contains_key(*id)).cloned().collect()
    }
}

/// Clients that place orders until they are stopped.
pub struct Load {
    stop: Arc<AtomicBool>,
    clients: Vec<JoinHandle<()>>,
}

/// Counter that keeps order IDs unique within this process.
static NUMBER: AtomicU64 = AtomicU64::new(0);

impl Load {
    /// Starts `clients` clients, each sending requests to the nodes round-robin.
    pub fn start(kitchen: &Cluster, ledger: &Ledger, clients: usize) -> Self {
        let stop = Arc::new(AtomicBool::new(false));
        let urls: Vec<String> = kitchen.nodes.keys().map(|id| kitchen.url(*id, "/v1/orders")).collect();
        let client = |n: usize| {
            let (stop, ledger, http, mut urls) =
                (stop.clone(), ledger.clone(), kitchen.client.http.clone(), urls.clone());
            let nodes = urls.len();
            urls.rotate_left(n % nodes);
            kitchen.client.runtime.spawn(async move {
                for url in urls.iter().cycle() {
                    if stop.load(Relaxed) {
                        return;
                    }
                    let id = format!("order-{}", NUMBER.fetch_add(1, Relaxed));
                    let order = http.put(format!("{url}/{id}")).json(&json!({ "items": ["margherita"] }));
                    match order.send().await {
                        Ok(answer) if answer.status().is_success() => drop(ledger.ids().insert(id)),
                        // The order was not acknowledged, so losing it is acceptable.
                        _ => tokio::time::sleep(std::time::Duration::from_millis(5)).await,
                    }
                }
            })
        };
        Self { clients: (0..clients).map(client).collect(), stop }
    }

    /// Stops the clients, and waits until they have finished.
    pub fn end(self, kitchen: &Cluster) {
        self.stop.store(true, Relaxed);
        for client in self.clients {
            kitchen.block_on(client).expect("the client has not panicked");
        }
    }
}

/// Waits until `count` orders have been acknowledged.
pub fn wait_for_orders(ledger: &Ledger, count: usize) {
    wait_for(&format!("{count} acknowledged orders"), || (ledger.len() >= count).then_some(()));
}

/// Returns each order's number, status and items as seen by one node, keyed by order ID. Returns None if the node does not respond.
pub fn orders_at(kitchen: &Cluster, id: u64) -> Option<BTreeMap<String, Value>> {
    let (mut orders, mut cursor) = (BTreeMap::new(), String::new());
    loop {
        let page = kitchen.get(id, &format!("/v1/orders?status=all&limit=500&consistency=stale{cursor}"));
        if page.status != 200 {
            return None;
        }
        for order in page.body["items"].as_array()? {
            let kept = json!({ "number": order["number"], "status": order["status"], "items": order["items"] });
            orders.insert(order["id"].as_str()?.to_owned(), kept);
        }
        match page.body["next"].as_str() {
            Some(next) => cursor = format!("&cursor={next}"),
            None => return Some(orders),
        }
    }
}

/// Waits until the given nodes converge on the same applied index and orders. Asserts that no acknowledged order is missing.
pub fn assert_nothing_lost(kitchen: &Cluster, ids: &[u64], ledger: &Ledger) {
    let lost = lost_orders(kitchen, ids, ledger);
    let logs: Vec<String> = ids.iter().map(|id| kitchen.nodes[id].log_end()).collect();
    assert!(lost.is_empty(), "lost acknowledged orders: {lost:?}\n{}", logs.join("\n--\n"));
}

/// Waits until the given nodes converge on the same applied index and orders. Returns any acknowledged orders that are missing.
pub fn lost_orders(kitchen: &Cluster, ids: &[u64], ledger: &Ledger) -> Vec<String> {
    let orders = wait_for("the replicas to have the same orders", || {
        let all: Vec<_> = ids.iter().map(|id| orders_at(kitchen, *id)).collect::<Option<_>>()?;
        let applied = |id: &u64| kitchen.get(*id, "/v1/cluster").body["log"]["applied"].as_u64();
        let applied: Vec<_> = ids.iter().map(applied).collect::<Option<_>>()?;
        let agree = applied.windows(2).all(|pair| pair[0] == pair[1]) && all.windows(2).all(|pair| pair[0] == pair[1]);
        agree.then(|| all.into_iter().next()).flatten()
    });
    ledger.missing_in(&orders)
}
