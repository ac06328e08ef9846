//! Starts a chain: backend instances, kitchens in towns of ten, and guests.

use std::net::SocketAddr;
use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context, Result};
use rustix::process::{Resource, getrlimit};
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::process::{Child, Command};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep_until};

use brigade_backend::Options;
use brigade_backend::orders::new_order::Place;
use brigade_backend::store::{self, Connection, Holder, Mode, Registration, Role, Store, TokenRow};
use brigade_host::clock::wall_ms;
use brigade_net::tls::Dialer;
use brigade_web::access::token::hash;

use super::database::Database;
use super::kitchens::Counters;
use super::{ORDERS_PER_S, recording::Recording};

/// Kitchens connect at this rate when a run begins.
pub(super) const STARTS_PER_S: u32 = 200;
pub(super) const SHOP: &str = "bench-shop";
pub(super) const OPERATOR: &str = "bench-operator";
const TOWN: u32 = 10;

pub(super) struct Chain {
    pub instances: Vec<(Child, SocketAddr)>,
    /// The processes that run the kitchens, one for each instance.
    pub loads: Vec<Child>,
    pub http: reqwest::Client,
    pub database: Database,
}

/// The fate of the orders that were offered.
#[derive(Default)]
pub(super) struct Offered {
    pub accepted_ms: Vec<f64>,
    pub refused: u64,
}

pub(super) fn name_token(kitchen: u32) -> String {
    format!("bench-kitchen-{kitchen}")
}

/// Towns are half a degree apart, and a town's kitchens are about two kilometres apart.
fn locate(kitchen: u32) -> Place {
    let (town, street) = (kitchen / TOWN, kitchen % TOWN);
    Place {
        lat: f64::from(town / 100) * 0.5 + f64::from(street / 3) * 0.02,
        lon: f64::from(town % 100) * 0.5 + f64::from(street % 3) * 0.02,
    }
}

/// Returns the order of a guest near one of the first kitchens.
pub(super) fn draw_order(kitchens: u32) -> Value {
    let Place { lat, lon } = locate(rand::random_range(0..kitchens));
    let place = Place { lat: lat + rand::random_range(-0.01..0.01), lon: lon + rand::random_range(-0.01..0.01) };
    json!({ "items": ["margherita", "funghi"], "place": place, "guest_name": "Guest" })
}

impl Chain {
    /// Registers the kitchens, and starts as many instances as the limit on open files requires.
    pub async fn open(server: Option<&str>, kitchens: u32) -> Result<Self> {
        brigade::cli::backend::raise_open_files();
        let database = Database::create(server)?;
        let store = Store::open(&Options { database: database.url.clone(), ..Options::default() }).await?;
        let shop = new_token(SHOP, Role::Client, "shop".to_owned());
        store.write(move |c| Box::pin(async move { store::add_token(c, &shop).await })).await?;
        let under_way = Recording::read()?.span_ms() as f64 / 1_000.0 * ORDERS_PER_S;
        for first in (0..kitchens).step_by(500) {
            store.write(move |c| Box::pin(register(c, first..kitchens.min(first + 500), under_way))).await?;
        }
        // A busy kitchen has two connections.
        let files = getrlimit(Resource::Nofile).current.unwrap_or(u64::MAX).min(100_000);
        let mut instances = Vec::new();
        for _ in 0..(u64::from(kitchens) * 2).div_ceil(files.saturating_sub(600).max(100)) {
            instances.push(start_instance(&database.url).await?);
        }
        Ok(Self {
            instances,
            loads: Vec::new(),
            http: Dialer::plain().http().timeout(Duration::from_secs(10)).build()?,
            database,
        })
    }

    pub fn start_kitchens(&mut self, kitchens: u32, speed: u32) -> Result<()> {
        for (first, (_, address)) in self.instances.iter().enumerate() {
            let mut command = Command::new(std::env::current_exe()?);
            command.args(["kitchens", &address.to_string(), &first.to_string(), &self.instances.len().to_string()]);
            command.args([kitchens.to_string(), speed.to_string()]);
            self.loads.push(command.stdin(Stdio::piped()).stdout(Stdio::piped()).kill_on_drop(true).spawn()?);
        }
        Ok(())
    }

    pub async fn count(&mut self) -> Result<Counters> {
        let mut sum = Counters::default();
        for load in &mut self.loads {
            let mut line = String::new();
            load.stdin.as_mut().context("the kitchens have no input")?.write_all(b"\n").await?;
            BufReader::new(load.stdout.as_mut().context("the kitchens have no output")?).read_line(&mut line).await?;
            let Counters { exchanges, refused, failed, ready } =
                serde_json::from_str(&line).context("the kitchens have stopped")?;
            (sum.exchanges, sum.refused, sum.failed, sum.ready) =
                (sum.exchanges + exchanges, sum.refused + refused, sum.failed + failed, sum.ready + ready);
        }
        Ok(sum)
    }

    pub fn url(&self, path: &str) -> String {
        format!("http://{}{path}", self.instances[rand::random_range(0..self.instances.len())].1)
    }

    /// Places orders near the first `kitchens` kitchens at a fixed rate, however slowly they are answered. A time counts from when the
    /// order was due to be sent.
    pub async fn offer(&self, kitchens: u32, per_s: f64, span: Duration) -> JoinSet<Option<f64>> {
        let (began, mut orders) = (Instant::now(), JoinSet::new());
        for due in (0..(span.as_secs_f64() * per_s).round() as u32)
            .map(|n| began + Duration::from_secs_f64(f64::from(n) / per_s))
        {
            sleep_until(due).await;
            let request = self.http.put(self.url(&format!("/v1/orders/{:016x}", rand::random::<u64>())));
            let sent = request.bearer_auth(SHOP).json(&draw_order(kitchens)).send();
            orders.spawn(async move {
                let response = sent.await.ok()?;
                let is_accepted = response.status() == 201;
                response.bytes().await.ok().filter(|_| is_accepted).map(|_| due.elapsed().as_secs_f64() * 1_000.0)
            });
        }
        sleep_until(began + span).await;
        orders
    }
}

impl Offered {
    pub async fn of(orders: JoinSet<Option<f64>>) -> Self {
        let all = orders.join_all().await;
        let accepted_ms: Vec<f64> = all.iter().copied().flatten().collect();
        Self { refused: (all.len() - accepted_ms.len()) as u64, accepted_ms }
    }
}

pub(super) fn new_token(secret: &str, role: Role, name: String) -> TokenRow {
    let (id, holder, added_by) = (secret.to_owned(), Holder { role, name }, String::new());
    TokenRow {
        id,
        hash: hash(secret),
        holder,
        added_wall: wall_ms(),
        added_by,
        life_ms: None,
        used_hour: None,
        group: None,
        is_suspended: false,
    }
}

/// Adds kitchens, each with a token, and with `under_way` orders on average.
pub(super) async fn register(
    connection: &mut Connection,
    kitchens: std::ops::Range<u32>,
    under_way: f64,
) -> Result<(), store::Error> {
    for number in kitchens {
        let id = format!("k{number}").parse().expect("the ID is valid");
        let (name, place, urls, api_token) = (format!("k{number}"), Some(locate(number)), Vec::new(), String::new());
        let token = new_token(&name_token(number), Role::Kitchen, name.clone());
        let kitchen = Registration { id, name, place, mode: Mode::Pull, urls, api_token };
        store::put_kitchen(connection, &kitchen).await?;
        store::add_token(connection, &token).await?;
        store::record_use(connection, &token.hash, wall_ms() / 3_600_000).await?;
        let [first, end] = [number, number + 1].map(|kitchens| (f64::from(kitchens) * under_way) as u32);
        for order in first..end {
            let id = format!("early-{order}").parse().expect("the ID is valid");
            let (body, kitchen) =
                (serde_json::from_value(draw_order(1)).expect("the order is valid"), Some(kitchen.id.clone()));
            let early = store::NewOrder { id, body, client: "shop".to_owned(), kitchen, why: None };
            store::insert_order(connection, &early, wall_ms()).await?;
        }
    }
    Ok(())
}

async fn start_instance(database: &str) -> Result<(Child, SocketAddr)> {
    let mut command = Command::new(crate::program()?);
    command.args(["backend", "--listen", "127.0.0.1:0", "--database", database]);
    command.env("BRIGADE_BACKEND_OPERATOR_TOKEN", OPERATOR).env("RUST_LOG", "error").kill_on_drop(true);
    // Raise the rate limit, because all guests share one token.
    command.env("BRIGADE_BACKEND_REQUESTS_PER_S", "1000000");
    let mut child = command.stdout(Stdio::piped()).spawn()?;
    let mut line = String::new();
    BufReader::new(child.stdout.take().context("the backend has no standard output")?).read_line(&mut line).await?;
    let address = line.trim().strip_prefix("listens at http://").context("the backend did not start")?;
    Ok((child, address.parse()?))
}
