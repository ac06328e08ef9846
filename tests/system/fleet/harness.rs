//! Runs kitchens and their backend, places orders, and injects faults.

use std::collections::BTreeMap;
use std::time::Duration;

use brigade::cli::local::{
    Backend, Client, Cook, Placed, Plan as SitePlan, Processes, Site, processes, wait_until_open,
};
use brigade_controller::config::BackendConfig;
use brigade_testkit::link::Link;
use brigade_testkit::patience::wait_within;
use rand::RngExt;
use rand::rngs::StdRng;
use tempfile::TempDir;
use tokio::time::{Instant, sleep};
use tokio_util::sync::CancellationToken;

use crate::fleet::stalls::COOK_AWAY;
use crate::fleet::verdict::Verdict;

/// How long to wait for all orders to close after the last fault.
const TIMEOUT: Duration = Duration::from_secs(600);

/// Options for a fleet.
pub struct Plan {
    pub kitchens: usize,
    pub speed: u64,
    /// Whether the backend polls the kitchens. Otherwise the kitchens connect to the backend.
    pub polled: bool,
    /// Whether to shorten assignment leases to 5 s, so that they can expire during a test.
    pub short_leases: bool,
    /// URL of the backend's database. None means a new SQLite file.
    pub database: Option<String>,
    pub serverless: bool,
    /// Further environment variables for the backend.
    pub settings: &'static [(&'static str, &'static str)],
    /// Whether the kitchens require tokens even if they are not polled.
    pub is_closed: bool,
    /// Changes the configuration of each node.
    pub configure_node: fn(&mut toml::Table),
}

impl Plan {
    /// Returns a plan with the given number of kitchens. It uses the highest speed-up factor that a small machine can sustain.
    pub fn of(kitchens: usize) -> Self {
        Self {
            kitchens,
            speed: 60,
            polled: false,
            short_leases: false,
            database: None,
            serverless: false,
            settings: &[],
            is_closed: false,
            configure_node: |_| {},
        }
    }
}

/// Backend settings for short leases. `backend_config` contains the matching settings for the kitchens.
pub const SHORT_LEASES: [(&str, &str); 3] = [
    ("BRIGADE_BACKEND_LEASE_MS", "5000"),
    ("BRIGADE_BACKEND_MARGIN_MS", "1000"),
    ("BRIGADE_BACKEND_UNREACHABLE_MS", "2000"),
];

pub struct Kitchen {
    pub name: String,
    pub site: Site,
    pub client: Client,
    pub processes: Processes,
    pub cook: Cook,
}

/// A backend with its kitchens.
pub struct Fleet {
    pub backend: Backend,
    pub kitchens: Vec<Kitchen>,
    /// Network links from each kitchen to the backend.
    pub links: Vec<Link>,
    placed: Vec<Placed>,
    menu: Vec<String>,
    faults: BTreeMap<&'static str, usize>,
    backend_is_dead_until: Option<Instant>,
    dir: TempDir,
}

/// Returns a kitchen's backend connection settings.
async fn backend_config(plan: &Plan, backend: &Backend, kitchen: &str, link: &Link) -> BackendConfig {
    if plan.polled {
        return BackendConfig::poll();
    }
    let config = backend.register(kitchen).await.expect("the kitchen can be registered");
    let config = BackendConfig { urls: vec![link.url.clone()], ..config };
    match plan.short_leases {
        true => BackendConfig { wait_ms: 500, lease_margin_ms: 1_000, ..config },
        false => config,
    }
}

impl Fleet {
    /// Starts the backend and the kitchens, and waits until all kitchens are open and have reported their menus to the backend.
    pub async fn open(plan: Plan) -> Self {
        processes::use_program(env!("CARGO_BIN_EXE_brigade").into());
        let dir =
            tempfile::Builder::new().prefix("brigade-fleet-").tempdir().expect("a temporary directory can be created");
        let mut settings = if plan.short_leases { SHORT_LEASES.to_vec() } else { Vec::new() };
        settings.extend(plan.database.as_deref().map(|url| ("BRIGADE_BACKEND_DATABASE", url)));
        settings.extend(plan.serverless.then_some(("BRIGADE_BACKEND_SERVERLESS", "true")));
        settings.extend(plan.settings);
        let backend = Backend::start_with(dir.path(), &settings).await.expect("the backend can be started");
        let (mut kitchens, mut links) = (Vec::new(), Vec::new());
        for n in 1..=plan.kitchens {
            let name = format!("kitchen{n}");
            let link = Link::to(backend.url()).await;
            let config = backend_config(&plan, &backend, &name, &link).await;
            links.push(link);
            let (keep, config) = (Some(dir.path().join(&name)), Some(config));
            let (speed, name, closed) = (plan.speed, name.clone(), plan.polled || plan.is_closed);
            let site = SitePlan { speed, keep, name: name.clone(), backend: config, closed, ..SitePlan::default() };
            let site = Site::prepare_files(&site).expect("the kitchen's files can be written");
            for path in site.nodes().map(|node| site.node_config(node)) {
                let mut config = std::fs::read_to_string(&path).unwrap().parse().unwrap();
                (plan.configure_node)(&mut config);
                std::fs::write(path, config.to_string()).unwrap();
            }
            let processes = Processes::start(&site).expect("the kitchen can be started");
            let client = site.client();
            kitchens.push(Kitchen { name, site, client, processes, cook: Cook::default() });
        }
        let stop = CancellationToken::new();
        for kitchen in &mut kitchens {
            let open = wait_until_open(&kitchen.client, &kitchen.site, &mut kitchen.processes, &stop).await;
            open.expect("the kitchen opens");
            if plan.polled {
                // Polled kitchens require tokens, so give the backend its own token with the `backend` role.
                let token = kitchen.client.add_token("main-backend", "backend").await.expect("a token can be added");
                let registered = backend.register_polled(&kitchen.name, &kitchen.site.apis(), &token).await;
                registered.expect("the kitchen can be registered");
            }
        }
        let (placed, faults) = (Vec::new(), BTreeMap::new());
        let mut fleet =
            Self { backend, kitchens, links, placed, menu: Vec::new(), faults, backend_is_dead_until: None, dir };
        fleet.wait_for_quotes().await;
        fleet.menu = fleet.backend.menu().await.expect("the backend has a menu");
        fleet
    }

    /// Returns the directory with the files and the logs of all processes.
    pub fn dir(&self) -> &std::path::Path {
        self.dir.path()
    }

    /// Waits until every kitchen has reported its quotes. The backend assigns orders only to kitchens with quotes.
    async fn wait_for_quotes(&self) {
        for kitchen in &self.kitchens {
            let quotes = async || {
                let shown = self.backend.kitchen(&kitchen.name).await.unwrap_or_default();
                shown["report"]["quotes"].as_object().is_some_and(|quotes| !quotes.is_empty()).then_some(())
            };
            wait_within(TIMEOUT, Duration::from_millis(50), &format!("the quotes of {}", kitchen.name), quotes).await;
        }
    }

    /// Places orders from concurrent clients. Each client retries until its order is accepted.
    pub async fn order(&mut self, orders: usize, clients: usize) {
        let first = self.placed.len();
        let new: Vec<Placed> = (first..first + orders).map(|n| self.nth(n)).collect();
        for batch in new.chunks(clients) {
            let placed = futures::future::join_all(batch.iter().map(|order| self.backend.place(order))).await;
            for accepted in placed {
                accepted.expect("the order is accepted");
            }
            self.restart_killed_processes().await;
        }
        self.placed.extend(new);
    }

    /// Sends the last orders again, newest first, as a shop does when the backend no longer knows them.
    pub async fn resend(&mut self, orders: usize) {
        for order in self.placed.iter().rev().take(orders) {
            self.backend.place(order).await.expect("ordering resumes within 30 s");
        }
    }

    /// Waits until every order has been accepted by a kitchen.
    pub async fn wait_until_accepted(&self) {
        for order in &self.placed {
            let is_accepted =
                async || self.backend.order(&order.id).await.is_ok_and(|shown| shown["status"] != "ASSIGNED");
            crate::fleet::changes::retry("a kitchen to accept the order", is_accepted).await;
        }
    }

    /// Places orders that name a kitchen, and returns their IDs.
    pub async fn order_for_pickup(&mut self, orders: usize, kitchen: usize) -> Vec<String> {
        let first = self.placed.len();
        for order in (first..first + orders).map(|n| self.nth(n)).collect::<Vec<_>>() {
            let path = format!("/v1/orders/{}", order.id);
            let body = serde_json::json!({ "items": order.items, "kitchen": self.kitchens[kitchen].name });
            let place = async || self.backend.request(reqwest::Method::PUT, &path, body.clone()).await.is_ok();
            crate::fleet::changes::retry("the pickup to be accepted", place).await;
            self.placed.push(order);
        }
        self.placed[first..].iter().map(|order| order.id.clone()).collect()
    }

    fn nth(&self, n: usize) -> Placed {
        let items = (0..1 + n % 2).map(|i| self.menu[(n + i) % self.menu.len()].clone());
        Placed { id: format!("f{n}"), items: items.collect() }
    }

    /// Places an order directly with a kitchen, and waits until the order is READY.
    pub async fn order_locally(&mut self, kitchen: usize, id: &str) {
        let order = Placed { id: id.to_owned(), items: vec![self.menu[0].clone()] };
        self.kitchens[kitchen].client.place(&order).await.expect("the kitchen accepts local orders");
        let limit = Instant::now() + TIMEOUT;
        while self.kitchens[kitchen].client.status_of(id).await.is_none_or(|status| status != "READY") {
            assert!(Instant::now() < limit, "timed out waiting for the local order to be ready");
            self.run_for(Duration::from_millis(100)).await;
        }
    }

    /// Waits until an order has been reassigned.
    pub async fn wait_until_order_moved(&mut self) {
        let limit = Instant::now() + TIMEOUT;
        loop {
            for order in &self.placed {
                let shown = self.backend.order(&order.id).await.expect("the backend has every accepted order");
                if shown["assignment"].as_u64() > Some(1) {
                    return;
                }
            }
            assert!(Instant::now() < limit, "timed out waiting for an order to be reassigned");
            self.run_for(Duration::from_millis(100)).await;
        }
    }

    /// Kills the node in charge of a kitchen. `restart_killed_processes` restarts it a second later.
    pub async fn kill_leader(&mut self, kitchen: usize) {
        let kitchen = &mut self.kitchens[kitchen];
        if let Some(leader) = kitchen.client.leader().await
            && kitchen.processes.kill(leader).expect("the process can be killed")
        {
            *self.faults.entry("leaders killed").or_default() += 1;
        }
    }

    /// Injects a random fault.
    pub async fn inject_fault(&mut self, rng: &mut StdRng) {
        let kitchen = rng.random_range(0..self.kitchens.len());
        match rng.random_range(0..10) {
            0..=4 => self.kill_leader(kitchen).await,
            5..=6 => {
                self.kitchens[kitchen].processes.kill_all().expect("the processes can be killed");
                *self.faults.entry("whole kitchens killed").or_default() += 1;
            }
            7..=8 if self.backend_is_dead_until.is_none() => {
                self.backend.kill().await;
                let ms = rng.random_range(200..6_000);
                self.backend_is_dead_until = Some(Instant::now() + Duration::from_millis(ms));
                *self.faults.entry("backends killed").or_default() += 1;
                // Keep the backend down for a while.
                self.run_for(Duration::from_millis(ms)).await;
            }
            _ => {}
        }
    }

    /// Runs the fleet for `span`, restarting killed processes.
    pub async fn run_for(&mut self, span: Duration) {
        let until = Instant::now() + span;
        while Instant::now() < until {
            self.restart_killed_processes().await;
            sleep(Duration::from_millis(50)).await;
        }
    }

    async fn restart_killed_processes(&mut self) {
        for kitchen in &mut self.kitchens {
            kitchen.processes.revive().expect("no process has exited on its own");
        }
        if self.backend_is_dead_until.is_some_and(|at| Instant::now() >= at) {
            self.backend.run().expect("the backend can be restarted");
            self.backend_is_dead_until = None;
        }
    }

    /// Waits until every order is closed.
    pub async fn wait_until_all_closed(&mut self) {
        let began = Instant::now();
        let mut open: Vec<String> = self.placed.iter().map(|o| o.id.clone()).collect();
        while !open.is_empty() {
            self.run_for(Duration::from_millis(200)).await;
            let mut still = Vec::new();
            for id in open {
                let ended = self.backend.order(&id).await.is_ok_and(|o| o["classic_status"] == "completed");
                if !ended {
                    still.push(id);
                }
            }
            open = still;
            if began.elapsed() > COOK_AWAY {
                futures::future::join_all(self.kitchens.iter_mut().map(Kitchen::send_cook)).await;
            }
            if let Some(first) = open.first().filter(|_| began.elapsed() > TIMEOUT) {
                for kitchen in &self.kitchens {
                    println!("{}", kitchen.describe_stall(first).await);
                }
                self.dir.disable_cleanup(true);
                println!("The logs are in {}", self.dir.path().display());
                let (order, history) = (self.backend.order(first).await, self.backend.history(first).await);
                panic!(
                    "timed out: {} orders are still open. The first one is {first}: {order:?}\n{history:#?}",
                    open.len()
                );
            }
        }
    }

    /// Checks the results, and stops all processes.
    pub async fn close(mut self) -> Verdict {
        let verdict = Verdict::of(&self.backend, &self.kitchens, &self.placed, self.faults.clone()).await;
        for kitchen in &mut self.kitchens {
            super::changes::retry("the kitchen's questions", async || kitchen.check_questions().await).await;
            kitchen.processes.stop().await;
        }
        self.backend.stop().await;
        verdict
    }
}
