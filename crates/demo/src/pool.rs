//! `brigade demo --kitchens 2`: runs several kitchens behind a main backend, which receives the orders. Halfway through, the first
//! kitchen's ovens are taken out of service. Orders that this kitchen has not started are reassigned to another kitchen. The first kitchen
//! finishes its remaining orders once its ovens are back in service.

use std::collections::BTreeMap;
use std::path::Path;
use std::process::ExitCode;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, bail};
use serde::Serialize;
use tokio::time::{Instant, sleep};
use tokio_util::sync::CancellationToken;

use super::kitchen::Kitchen;
use super::tally::{LostOrder, Tally, count_items, is_ready, name_lost};
use super::{Args, invitation, open_kitchen, say};
use crate::local::{Backend, Placed, Plan, Record, Site, wishes};

/// Result of the demo.
#[derive(Debug, Default, Serialize)]
struct Report {
    /// Orders that the backend accepted.
    accepted: usize,
    /// Accepted orders that became READY.
    completed: usize,
    /// Accepted orders that were cancelled by a user.
    cancelled: usize,
    /// Number of lost orders. An accepted order is lost if it neither became READY nor was cancelled. A ready order is lost if one of its
    /// pizzas was never packed by a device.
    lost: usize,
    lost_orders: Vec<LostOrder>,
    /// Orders that were reassigned from one kitchen to another.
    moved: usize,
    /// Orders made by more than one kitchen.
    made_in_two_kitchens: usize,
    /// Number of orders per kitchen.
    by_kitchen: BTreeMap<String, usize>,
    /// Number of pizzas packed for the accepted orders, according to the devices' records.
    pizzas_delivered: usize,
    pizzas_ordered: usize,
    /// Number of times an attempt was executed twice or a pizza was delivered twice, according to the devices' records.
    made_twice: usize,
    /// Burnt pizzas, according to the devices' records.
    burnt: usize,
}

impl Report {
    /// Sums the counts from all kitchens. Delivered pizzas are counted only for the orders in `ids`, because users may have placed
    /// additional orders.
    fn add_tallies(&mut self, tallies: &[Tally], ids: &[String]) {
        for tally in tallies {
            self.pizzas_delivered += tally.count_delivered(ids);
            self.lost += tally.lost;
            self.lost_orders.extend(tally.lost_orders.iter().cloned());
            self.made_twice += tally.made_twice;
            self.burnt += tally.burnt;
        }
        let is_doubled = |id: &&String| tallies.iter().filter(|tally| tally.delivered.contains_key(*id)).count() > 1;
        self.made_in_two_kitchens = ids.iter().filter(is_doubled).count();
    }

    fn is_good(&self) -> bool {
        self.lost + self.made_twice + self.made_in_two_kitchens == 0 && self.pizzas_delivered == self.pizzas_ordered
    }

    fn describe_faults(&self) -> String {
        let Self { lost, made_twice, made_in_two_kitchens: doubled, pizzas_delivered, pizzas_ordered, .. } = self;
        let pizzas = format!("{pizzas_delivered} of {pizzas_ordered} pizzas delivered");
        let names = name_lost(&self.lost_orders);
        format!("{lost} orders lost{names}, {doubled} made in two kitchens, {made_twice} pizzas made twice, {pizzas}")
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
            false => eprintln!("  result   WRONG: {}", self.describe_faults()),
        }
    }
}

/// One kitchen in the pool.
struct Member {
    kitchen: Arc<Kitchen>,
    site: Site,
}

/// Runs the demo. Returns exit code 1 if anything is lost or made twice, or if the demo itself fails.
pub(crate) async fn run(args: &Args, kitchens: u32, stop: &CancellationToken) -> ExitCode {
    match run_demo(args, kitchens, stop).await {
        Ok(report) if report.is_good() => ExitCode::SUCCESS,
        Ok(report) => {
            eprintln!("brigade: {}", report.describe_faults());
            ExitCode::FAILURE
        }
        Err(_) if args.is_ended_by_user(stop) => ExitCode::SUCCESS,
        Err(error) => brigade_host::exit::exit_code(Err(error)),
    }
}

async fn run_demo(args: &Args, count: u32, stop: &CancellationToken) -> Result<Report> {
    let mut directory = tempfile::Builder::new().prefix("brigade-pool-").tempdir()?;
    let dir = args.keep.clone().unwrap_or_else(|| directory.path().to_owned());
    std::fs::create_dir_all(&dir)?;
    let mut backend = Backend::start(&dir, !args.random_ports).await?;
    say(&format!("Running a main backend and {count} kitchens at {}x speed", args.speed));
    let mut kitchens = Vec::new();
    let result = async {
        for n in 1..=count {
            kitchens.push(open(args, &dir, &backend, n, stop).await?);
        }
        cook_orders(args, &backend, &kitchens, stop).await
    };
    let result = result.await;
    for member in &kitchens {
        member.kitchen.close().await;
    }
    backend.stop().await;
    let is_lost = result.as_ref().is_ok_and(|report| report.lost > 0);
    if is_lost || kitchens.iter().any(|member| member.kitchen.has_counted_loss()) {
        directory.disable_cleanup(args.keep.is_none());
        say(&format!("An order was counted as lost, so all data is kept in {}", dir.display()));
    }
    if let Err(error) = &result
        && !args.is_ended_by_user(stop)
    {
        directory.disable_cleanup(args.keep.is_none());
        say(&format!("{error:#}; the logs of all processes are in {}", dir.display()));
    }
    result
}

/// Registers kitchen number `n`, starts it, and waits until it is open.
async fn open(args: &Args, dir: &Path, backend: &Backend, n: u32, stop: &CancellationToken) -> Result<Member> {
    let name = format!("kitchen{n}");
    let (keep, connection) = (Some(dir.join(&name)), Some(backend.register(&name).await?));
    let fixed_ports = n == 1 && !args.random_ports;
    let site = Site::prepare_files(&Plan { keep, name, backend: connection, fixed_ports, ..args.plan() })?;
    if fixed_ports {
        invitation::warn_about_ports(args, &site);
    }
    let (kitchen, _) = open_kitchen(args, &site, stop).await?;
    kitchen.client.complete_menu(wishes::CURRENCY).await?;
    say(&format!("{} is open: its API is at {}", site.name(), site.apis().join(",")));
    invitation::print_device_instructions(args, &site);
    Ok(Member { kitchen, site })
}

async fn cook_orders(args: &Args, backend: &Backend, kitchens: &[Member], stop: &CancellationToken) -> Result<Report> {
    invitation::print_page_url(&backend.page_url());
    let menu = wait_for_menu(backend).await?;
    let placed = place(args, backend, &menu).await?;
    say(&format!("The backend accepted {} orders", placed.len()));
    let quarter = placed.len() / 4;
    wait_for_orders(args, backend, kitchens, &placed, stop, |completed| completed >= quarter).await?;
    let (first, name) = (&kitchens[0].kitchen, kitchens[0].site.name());
    say(&format!("Taking all ovens in {name} out of service"));
    set_ovens(first, "drain").await?;
    let began = Instant::now();
    wait_until_out_of_order(backend, name).await?;
    let ms = began.elapsed().as_millis();
    say(&format!(
        "{name} is out of order. The backend noticed after {ms} ms, and is moving the orders that have not been started"
    ));
    wait_until_moved(backend, name, &placed).await?;
    set_ovens(first, "resume").await?;
    say(&format!("The ovens in {name} are back in service"));
    wait_for_orders(args, backend, kitchens, &placed, stop, |completed| completed == placed.len()).await?;
    let report = compile_report(backend, kitchens, &placed).await?;
    report.print(args.json);
    if !args.exit {
        say("The kitchens keep running until you press Ctrl-C.");
        invitation::print_page_url(&backend.page_url());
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
    for n in 0..args.count_orders() {
        let count = if args.pizzas == 0 { n % 4 + 1 } else { args.pizzas };
        let order = Placed { id: format!("demo-{n}"), items: next.by_ref().take(count as usize).collect() };
        backend.place(&order).await?;
        placed.push(order);
    }
    Ok(placed)
}

/// Waits until the number of completed or cancelled orders satisfies `is_enough`.
async fn wait_for_orders(
    args: &Args,
    backend: &Backend,
    kitchens: &[Member],
    placed: &[Placed],
    stop: &CancellationToken,
    is_enough: impl Fn(usize) -> bool,
) -> Result<()> {
    let since = Instant::now();
    let mut reported = 0;
    loop {
        let mut completed = 0;
        for order in placed {
            let shown = backend.order(&order.id).await.unwrap_or_default();
            completed += usize::from(shown["classic_status"] == "completed" || shown["status"] == "CANCELLED");
        }
        if completed >= reported + placed.len().div_ceil(10) {
            reported = completed;
            say(&format!("{completed} of {} orders are completed", placed.len()));
        }
        if is_enough(completed) {
            return Ok(());
        }
        args.check_waiting(since, stop)?;
        for member in kitchens {
            member.kitchen.check().await?;
        }
        sleep(Duration::from_millis(200)).await;
    }
}

/// Sends an operator's command to all ovens in a kitchen.
async fn set_ovens(kitchen: &Kitchen, word: &str) -> Result<()> {
    for oven in kitchen.client.devices_of_kind("oven").await.context("can't list the kitchen's devices")? {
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

async fn compile_report(backend: &Backend, kitchens: &[Member], placed: &[Placed]) -> Result<Report> {
    let mut report = Report { accepted: placed.len(), ..Report::default() };
    for order in placed {
        let shown = backend.order(&order.id).await?;
        let is_cancelled = shown["status"] == "CANCELLED";
        report.completed += usize::from(is_ready(&shown));
        report.cancelled += usize::from(is_cancelled);
        if !is_ready(&shown) && !is_cancelled {
            report.lost += 1;
            report.lost_orders.push(LostOrder::in_status(&order.id, &shown, " at the backend"));
        }
        report.pizzas_ordered += if is_cancelled { 0 } else { count_items(&shown) };
        report.moved += usize::from(shown["assignment"].as_u64() > Some(1));
        let kitchen = shown["kitchen"].as_str().unwrap_or("-").to_owned();
        *report.by_kitchen.entry(kitchen).or_default() += 1;
    }
    let mut tallies = Vec::new();
    for member in kitchens {
        let orders = member.kitchen.client.list_orders("all").await.context("can't list a kitchen's orders")?;
        let mut record = Record::read(&member.site.record())?;
        record.add_hand_packed(&member.kitchen.client).await;
        let tally = Tally::count(&orders, &record, &[]);
        member.kitchen.losses.lock().report(&tally.lost_orders, &orders, &record);
        tallies.push(tally);
    }
    report.add_tallies(&tallies, &placed.iter().map(|order| order.id.clone()).collect::<Vec<_>>());
    Ok(report)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn judge(kitchens: &[&[&str]]) -> Report {
        let tally =
            |ids: &&[&str]| Tally { delivered: ids.iter().map(|id| (id.to_string(), 1)).collect(), ..Tally::default() };
        let mut report = Report { pizzas_ordered: 1, ..Report::default() };
        report.add_tallies(&kitchens.iter().map(tally).collect::<Vec<_>>(), &["demo-0".to_owned()]);
        report
    }

    #[test]
    fn manually_placed_order_does_not_affect_result() {
        assert!(judge(&[&["demo-0"], &["table-7"]]).is_good());
        assert!(!judge(&[&[], &["table-7"]]).is_good());
        assert_eq!(judge(&[&["demo-0"], &["demo-0"]]).made_in_two_kitchens, 1);
    }
}
