//! `brigade demo --kitchens 2`: runs several kitchens behind a main backend, which receives the orders. Midway, the first kitchen loses its
//! ovens. Orders that it has not started move to another kitchen, and it finishes the others once its ovens are back.

use std::collections::BTreeMap;
use std::path::Path;
use std::process::ExitCode;
use std::time::Duration;

use anyhow::{Context, Result, bail};
use serde::Serialize;
use tokio::time::{Instant, sleep};
use tokio_util::sync::CancellationToken;

use super::super::local::{Backend, Client, Placed, Plan, Processes, Record, Site, wait_until_open};
use super::{Args, say};

/// Result of the demo.
#[derive(Debug, Default, Serialize)]
struct Report {
    /// Orders that the backend accepted.
    accepted: usize,
    /// Accepted orders that became READY.
    completed: usize,
    /// Accepted orders that did not become READY.
    lost: usize,
    /// Orders that moved from one kitchen to another.
    moved: usize,
    /// Orders made by more than one kitchen.
    made_in_two_kitchens: usize,
    /// Number of orders for each kitchen.
    by_kitchen: BTreeMap<String, usize>,
    /// Packed pizzas, according to the devices' records.
    pizzas_delivered: usize,
    pizzas_ordered: usize,
    /// Duplicate executions and deliveries, according to the devices' records.
    made_twice: usize,
    /// Burnt pizzas, according to the devices' records.
    burnt: usize,
}

impl Report {
    fn is_good(&self) -> bool {
        self.lost + self.made_twice + self.made_in_two_kitchens == 0 && self.pizzas_delivered == self.pizzas_ordered
    }

    fn print(&self, json: bool) {
        if json {
            return println!("{}", serde_json::to_string(self).expect("a report can be written as JSON"));
        }
        let by: Vec<String> = self.by_kitchen.iter().map(|(kitchen, n)| format!("{kitchen} {n}")).collect();
        eprintln!();
        eprintln!("  orders   {} accepted, {} completed: {}", self.accepted, self.completed, by.join(", "));
        eprintln!("  moved    {} went to another kitchen", self.moved);
        eprintln!(
            "  pizzas   {} ordered, {} delivered, {} burnt",
            self.pizzas_ordered, self.pizzas_delivered, self.burnt
        );
        match self.is_good() {
            true => eprintln!("  result   nothing lost, nothing made twice"),
            false => eprintln!("  result   WRONG: {self:?}"),
        }
    }
}

/// One kitchen with its processes.
struct Kitchen {
    name: String,
    site: Site,
    processes: Processes,
    client: Client,
}

/// Runs the demo. Returns exit code 1 if anything is lost or made twice, or if the demo itself fails.
pub async fn run(args: &Args, kitchens: u32, stop: &CancellationToken) -> ExitCode {
    match run_demo(args, kitchens, stop).await {
        Ok(report) if report.is_good() => ExitCode::SUCCESS,
        Ok(report) => {
            eprintln!("brigade: an order was lost or made twice: {report:?}");
            ExitCode::FAILURE
        }
        Err(error) => super::super::exit_code(Err(error)),
    }
}

async fn run_demo(args: &Args, count: u32, stop: &CancellationToken) -> Result<Report> {
    let directory = tempfile::Builder::new().prefix("brigade-pool-").tempdir()?;
    let dir = args.keep.clone().unwrap_or_else(|| directory.path().to_owned());
    std::fs::create_dir_all(&dir)?;
    let mut backend = Backend::start(&dir).await?;
    say(&format!(
        "Running a main backend at {} and {count} kitchens, at {} times real time",
        backend.url(),
        args.speed
    ));
    let mut kitchens = Vec::new();
    for n in 1..=count {
        kitchens.push(open(args, &dir, &backend, format!("kitchen{n}")).await?);
    }
    let result = cook_orders(args, &backend, &mut kitchens, stop).await;
    for kitchen in &mut kitchens {
        kitchen.processes.stop().await;
    }
    backend.stop().await;
    if let Err(error) = &result {
        say(&format!("{error:#}; use --keep DIR to keep the logs"));
    }
    result
}

/// Registers a kitchen and starts its processes.
async fn open(args: &Args, dir: &Path, backend: &Backend, name: String) -> Result<Kitchen> {
    let directory = dir.join(&name);
    let (line, keep, connection) = (args.line.clone(), Some(directory), backend.register(&name).await?);
    let plan = Plan { speed: args.speed, line, keep, name: name.clone(), backend: Some(connection), ..Plan::default() };
    let site = Site::lay_out(&plan)?;
    let processes = Processes::start(&site)?;
    let client = site.client();
    Ok(Kitchen { name, site, processes, client })
}

async fn cook_orders(
    args: &Args,
    backend: &Backend,
    kitchens: &mut [Kitchen],
    stop: &CancellationToken,
) -> Result<Report> {
    say("Waiting for the replicas in each kitchen to elect a leader, and for the devices to connect");
    for kitchen in kitchens.iter_mut() {
        wait_until_open(&kitchen.client, &kitchen.site, &mut kitchen.processes, stop).await?;
        say(&format!("{} is open: its API is at {}", kitchen.name, kitchen.site.apis().join(" ")));
        super::invitation::invite_devices(args, &kitchen.site);
    }
    let menu = wait_for_menu(backend).await?;
    let placed = place(args, backend, &menu).await?;
    say(&format!("The backend accepted {} orders", placed.len()));
    let quarter = placed.len() / 4;
    wait_for_orders(args, backend, kitchens, &placed, stop, |completed| completed >= quarter).await?;
    let first = &kitchens[0];
    say(&format!("Taking all ovens in {} out of service", first.name));
    set_ovens(first, "drain").await?;
    let began = Instant::now();
    wait_until_out_of_order(backend, &first.name).await?;
    let ms = began.elapsed().as_millis();
    say(&format!(
        "{} is out of order. The backend noticed after {ms} ms, and is moving the orders that have not been started",
        first.name
    ));
    wait_until_moved(backend, &first.name, &placed).await?;
    set_ovens(&kitchens[0], "resume").await?;
    say(&format!("The ovens in {} are back in service", kitchens[0].name));
    wait_for_orders(args, backend, kitchens, &placed, stop, |completed| completed == placed.len()).await?;
    let report = compile_report(backend, kitchens, &placed).await?;
    report.print(args.json);
    if !args.exit {
        say(&format!("The kitchens keep running until you press Ctrl-C. Web page of the backend: {}/", backend.url()));
        stop.cancelled().await;
    }
    Ok(report)
}

/// Waits until the backend has received a menu from a kitchen, and returns it.
async fn wait_for_menu(backend: &Backend) -> Result<Vec<String>> {
    let limit = Instant::now() + Duration::from_secs(30);
    while Instant::now() < limit {
        let menu = backend.menu().await?;
        if !menu.is_empty() {
            return Ok(menu);
        }
        sleep(Duration::from_millis(100)).await;
    }
    bail!("no kitchen sent its menu to the backend")
}

async fn place(args: &Args, backend: &Backend, menu: &[String]) -> Result<Vec<Placed>> {
    let mut placed = Vec::new();
    let mut next = menu.iter().cycle().cloned();
    for n in 0..args.orders {
        let count = if args.pizzas == 0 { n % 4 + 1 } else { args.pizzas };
        let order = Placed { id: format!("demo-{n}"), items: next.by_ref().take(count as usize).collect() };
        backend.place(&order).await?;
        placed.push(order);
    }
    Ok(placed)
}

/// Waits until the number of completed orders satisfies `is_enough`.
async fn wait_for_orders(
    args: &Args,
    backend: &Backend,
    kitchens: &mut [Kitchen],
    placed: &[Placed],
    stop: &CancellationToken,
    is_enough: impl Fn(usize) -> bool,
) -> Result<()> {
    let limit = Instant::now() + Duration::from_secs(args.timeout);
    let mut reported = 0;
    loop {
        let mut completed = 0;
        for order in placed {
            let is_done = backend.order(&order.id).await.is_ok_and(|o| o["classic_status"] == "completed");
            completed += usize::from(is_done);
        }
        if completed >= reported + placed.len().div_ceil(10) {
            reported = completed;
            say(&format!("{completed} of {} orders are completed", placed.len()));
        }
        if is_enough(completed) {
            return Ok(());
        }
        if stop.is_cancelled() {
            bail!("stopped while orders were open");
        }
        if Instant::now() > limit {
            bail!("orders are still open after {} s", args.timeout);
        }
        for kitchen in kitchens.iter_mut() {
            kitchen.processes.revive()?;
        }
        sleep(Duration::from_millis(200)).await;
    }
}

/// Sends an operator's command to all ovens in a kitchen.
async fn set_ovens(kitchen: &Kitchen, word: &str) -> Result<()> {
    for oven in kitchen.client.devices_of_kind("oven").await.context("the kitchen did not return its devices")? {
        kitchen.client.direct(&oven, word).await?;
    }
    Ok(())
}

async fn wait_until_out_of_order(backend: &Backend, kitchen: &str) -> Result<()> {
    let limit = Instant::now() + Duration::from_secs(60);
    while Instant::now() < limit {
        let status = backend.kitchen(kitchen).await?["status"].as_str().unwrap_or_default().to_owned();
        if status.contains("OUT_OF_ORDER") {
            return Ok(());
        }
        sleep(Duration::from_millis(10)).await;
    }
    bail!("the backend did not notice that {kitchen} is out of order")
}

/// Waits until the kitchen has no more orders that could be moved to another kitchen.
async fn wait_until_moved(backend: &Backend, kitchen: &str, placed: &[Placed]) -> Result<()> {
    let limit = Instant::now() + Duration::from_secs(60);
    while Instant::now() < limit {
        let mut waiting = 0;
        for order in placed {
            let shown = backend.order(&order.id).await?;
            let waits = matches!(shown["status"].as_str(), Some("ASSIGNED" | "ACCEPTED" | "WAITING" | "STARTING"));
            waiting += usize::from(waits && shown["kitchen"].as_str() == Some(kitchen));
        }
        if waiting == 0 {
            return Ok(());
        }
        sleep(Duration::from_millis(200)).await;
    }
    bail!("orders were not moved from {kitchen}, although it is out of order")
}

async fn compile_report(backend: &Backend, kitchens: &[Kitchen], placed: &[Placed]) -> Result<Report> {
    let mut report = Report { accepted: placed.len(), ..Report::default() };
    for order in placed {
        let shown = backend.order(&order.id).await?;
        let is_ready = matches!(shown["status"].as_str(), Some("READY" | "COLLECTED"));
        report.completed += usize::from(is_ready);
        report.lost += usize::from(!is_ready);
        report.pizzas_ordered += order.items.len();
        report.moved += usize::from(shown["assignment"].as_u64() > Some(1));
        let kitchen = shown["kitchen"].as_str().unwrap_or("-").to_owned();
        *report.by_kitchen.entry(kitchen).or_default() += 1;
        let mut made = 0;
        for kitchen in kitchens {
            made += usize::from(kitchen.client.status_of(&order.id).await.is_some_and(|s| s == "READY"));
        }
        report.made_in_two_kitchens += usize::from(made > 1);
    }
    for kitchen in kitchens {
        let record = Record::read(&kitchen.site.record())?;
        report.pizzas_delivered += record.delivered().values().sum::<usize>();
        report.made_twice += record.made_twice();
        report.burnt += record.burnt();
    }
    Ok(report)
}
