//! `brigade demo`: runs a whole kitchen on this machine. It starts three controller processes and one process for the simulated devices,
//! and then places orders, which are generated or come from a file. Optionally, it kills the leader.
//!
//! The final report relies as little as possible on data from the controllers; see `tally`.
//!
//! This crate is internal: its items may change in any release. `brigade::cli` re-exports the released ones.

#![warn(unreachable_pub)]
#![cfg_attr(not(test), warn(clippy::disallowed_methods))]

// Unlike the standard macros, these don't panic if the reader has gone.
#[macro_use(println, eprintln)]
extern crate brigade_host;

mod control;
mod damage;
mod failovers;
mod guests;
mod invitation;
mod jams;
mod kills;
mod kitchen;
pub mod local;
mod losses;
mod mishap;
mod nodes;
mod pool;
mod power;
mod relay;
mod replay;
mod replayed_day;
mod report;
mod robots;
mod score;
mod stage;
mod tally;
mod waiting;

pub use mishap::{Fault, Mishap};

use std::process::ExitCode;
use std::sync::Arc;

use anyhow::{Context, Result, bail, ensure};
use jiff::tz::TimeZone;
use local::{Placed, Plan, Processes, Record, Site, wait_until_open};
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use brigade_host::clock::boottime_ms;
use brigade_host::shutdown;
use brigade_kitchen::Settings;
use brigade_kitchen::schedule::limit::Line;
use brigade_simulate_cli::order_file::ExportArgs;
use brigade_simulate_cli::priced_menu::parse_currency;
use brigade_simulate_cli::replay::{Day, parse_zone};

use kitchen::Kitchen;
use replay::Replay;
use report::Report;

#[derive(clap::Args, Clone, Debug)]
pub struct Args {
    /// Number of orders to place [default: 20, and more until the demo is stopped]
    ///
    /// No more orders follow with --exit or --kitchens.
    #[arg(long, value_parser = clap::value_parser!(u32).range(1..=100_000))]
    orders: Option<u32>,
    /// Pizzas per order, or 0 to cycle through 1, 2, 3, 4
    #[arg(long, default_value_t = 0, value_parser = clap::value_parser!(u32).range(0..=100))]
    pizzas: u32,
    /// Cook one day of a CSV export or list, skipping idle time
    ///
    /// The file has the same form as for "brigade simulate --orders".
    #[arg(long, value_name = "FILE", conflicts_with_all = GENERATED)]
    replay: Option<std::path::PathBuf>,
    /// Day to replay: busiest, friday, yesterday or 2026-07-24 [default: busiest]
    #[arg(long, requires = "replay", conflicts_with_all = GENERATED)]
    day: Option<Day>,
    /// Recipes for the replayed orders, as in "brigade simulate" [default: built-in]
    #[arg(long, requires = "replay", conflicts_with_all = GENERATED)]
    menu: Option<String>,
    #[command(flatten)]
    export: ExportArgs,
    /// Convert replayed times with a UTC offset to this time zone
    #[arg(long, value_name = "ZONE", requires = "replay", conflicts_with_all = GENERATED, value_parser = parse_zone)]
    time_zone: Option<TimeZone>,
    /// Currency of the file's prices, such as EUR. [default: the menu's]
    #[arg(long, value_name = "CODE", requires = "replay", conflicts_with_all = GENERATED, value_parser = parse_currency)]
    currency: Option<String>,
    /// Speed-up factor relative to real time
    ///
    /// This speeds up device work and food deadlines, but not heartbeats, leases or elections.
    #[arg(long, default_value_t = 20, value_parser = clap::value_parser!(u64).range(1..=1_000))]
    speed: u64,
    /// Simulate the devices listed in this TOML file [default: 4 robots, 4 ovens, 3 cameras]
    ///
    /// The names one-arm, topping-line and two-cells select a ready-made line.
    #[arg(long, value_name = "FILE")]
    line: Option<std::path::PathBuf>,
    /// Number of kitchens to run behind a main backend
    ///
    /// Halfway through, the first kitchen's ovens are taken out of service, and its waiting orders move to another kitchen.
    #[arg(long, value_name = "COUNT", value_parser = clap::value_parser!(u32).range(2..=4), conflicts_with_all = ["kill_leader_every", "broker"])]
    kitchens: Option<u32>,
    /// Kill the leader with SIGKILL every SECONDS seconds
    ///
    /// The killed node restarts a second later.
    #[arg(long, value_name = "SECONDS", value_parser = clap::value_parser!(u64).range(2..=3_600))]
    kill_leader_every: Option<u64>,
    /// Kill the leader this many times, spread over the orders
    ///
    /// Each kill waits until all nodes are ready and a pizza is baking, or until all orders are closed.
    #[arg(long, value_name = "COUNT", value_parser = clap::value_parser!(u32).range(1..=1_000), conflicts_with_all = ["kill_leader_every", "kitchens"])]
    kill_leader_times: Option<u32>,
    /// Jam the robots that unload this many times, spread over the orders
    ///
    /// A simulated cook answers the kitchen's questions, but is away when the robots jam. Only pizzas that are in an oven by then may burn.
    #[arg(long, value_name = "COUNT", value_parser = clap::value_parser!(u32).range(1..=1_000), conflicts_with = "kitchens")]
    jam_robots_times: Option<u32>,
    /// Time for which the cook is away after a jam, in seconds [default: 300 divided by --speed]
    #[arg(long, value_name = "SECONDS", requires = "jam_robots_times", value_parser = clap::value_parser!(u64).range(..=3_600))]
    cook_away: Option<u64>,
    /// Require API tokens, broker passwords and signed instructions, as in production
    ///
    /// The admin token is written to a file.
    #[arg(long, conflicts_with_all = ["kitchens", "broker"])]
    closed: bool,
    /// Use this broker instead of the nodes' embedded brokers
    #[arg(long, value_name = "URL")]
    broker: Option<String>,
    /// Exit once all orders are closed
    ///
    /// The exit code is 1 if an order is lost, a pizza is made twice, or (with a single kitchen) a pizza burns without a jam.
    #[arg(long)]
    exit: bool,
    /// Print the result as JSON on the last line of standard output
    #[arg(long)]
    json: bool,
    /// Maximum time to wait for the orders, in seconds
    ///
    /// With --exit, the default is 36000 divided by --speed, but at least 1800. --replay triples it. Without --exit, the demo waits indefinitely by default.
    #[arg(long, value_name = "SECONDS")]
    timeout: Option<u64>,
    /// Use random ports, even if the default ones are free
    ///
    /// The default ports are 7400 to 7402 (API), 7409 (demo controls), 7410 to 7412 (brokers) and 7420 (backend).
    #[arg(long)]
    random_ports: bool,
    /// Do not restart nodes that another program has killed
    #[arg(long)]
    no_restart: bool,
    /// Keep configuration, data, logs and device history in this directory
    ///
    /// Without this option, the demo keeps its temporary directory only if it fails or counts a lost order.
    #[arg(long, value_name = "DIR")]
    keep: Option<std::path::PathBuf>,
}

/// Options for generated orders, which conflict with those for replayed orders.
const GENERATED: [&str; 3] = ["orders", "pizzas", "kitchens"];

impl Args {
    fn count_orders(&self) -> u32 {
        self.orders.unwrap_or(20)
    }

    /// Returns true if guests keep coming until the demo is stopped.
    fn is_endless(&self) -> bool {
        self.orders.is_none() && !self.exit && self.replay.is_none() && self.kitchens.is_none()
    }

    fn plan(&self) -> Plan {
        let (brokers, line, keep) = (self.broker.iter().cloned().collect(), self.line.clone(), self.keep.clone());
        let (speed, closed, fixed_ports) = (self.speed, self.closed, !self.random_ports);
        let mut settings = Settings::default();
        if self.replay.is_some() {
            // The file's orders were accepted once, so accept them whatever their size.
            settings.pizzas_per_order_max = 1_000;
        }
        Plan { speed, brokers, line, keep, closed, fixed_ports, settings, has_control_api: true, ..Plan::default() }
    }

    /// Returns how long to wait for the orders, in seconds. An interactive demo has no default limit, because the user may put the kitchen
    /// on hold.
    fn timeout_s(&self) -> Option<u64> {
        let factor = if self.replay.is_some() { 3 } else { 1 };
        self.timeout.or(self.exit.then_some(factor * (36_000 / self.speed).max(1_800)))
    }

    fn load_replay(&self) -> Result<Option<Replay>> {
        let lacks_export = self.replay.is_none() && self.export.to_options(None).is_for_export();
        ensure!(!lacks_export, "--columns, --date-order and --ignore describe an export: add --replay FILE");
        self.replay.as_deref().map(|path| Replay::load(path, self)).transpose()
    }

    /// Returns an error if the demo was stopped, or if it has waited too long for its orders.
    fn check_waiting(&self, since: Instant, stop: &CancellationToken) -> Result<()> {
        if stop.is_cancelled() {
            bail!("the demo was stopped while orders were still open");
        }
        match self.timeout_s() {
            Some(s) if since.elapsed().as_secs() >= s => bail!("orders are still open after {s} s: raise --timeout"),
            Some(_) | None => Ok(()),
        }
    }

    /// Returns true if the user has stopped an interactive demo (one without `--exit`). Errors caused by this shutdown are not treated as
    /// failures.
    fn is_ended_by_user(&self, stop: &CancellationToken) -> bool {
        stop.is_cancelled() && !self.exit
    }
}

/// Runs the demo. Returns exit code 1 if an order is lost, if a pizza burns or is made twice, or if the demo itself fails.
pub async fn run(args: Args) -> ExitCode {
    let stop = match shutdown::on_signals() {
        Ok(stop) => stop,
        Err(error) => return brigade_host::exit::exit_code(Err(anyhow::Error::from(error))),
    };
    let replay = match args.load_replay() {
        Ok(replay) => replay,
        Err(error) => return brigade_host::exit::exit_code(Err(error)),
    };
    if let Some(kitchens) = args.kitchens {
        return pool::run(&args, kitchens, &stop).await;
    }
    match run_demo(&args, replay, &stop).await {
        Ok(report) if report.is_good() => ExitCode::SUCCESS,
        Ok(report) => {
            eprintln!("brigade: {}", report.describe_faults());
            ExitCode::FAILURE
        }
        Err(_) if args.is_ended_by_user(&stop) => ExitCode::SUCCESS,
        Err(error) => brigade_host::exit::exit_code(Err(error)),
    }
}

async fn run_demo(args: &Args, replay: Option<Replay>, stop: &CancellationToken) -> Result<Report> {
    let mut site = Site::prepare(&args.plan(), !args.exit)?;
    say("Brigade controls kitchens of pizza robots, and keeps cooking when a node, a robot or a network link fails");
    say(&format!("Running a kitchen with three nodes and a line of devices at {}x speed", args.speed));
    invitation::warn_about_ports(args, &site);
    let result = run_kitchen(args, &mut site, replay, stop).await;
    if let Err(error) = &result
        && !args.is_ended_by_user(stop)
    {
        say(&format!("{error:#}; the logs of all processes are in {}", site.keep().display()));
    }
    let report = result?;
    if args.exit || args.json {
        report.print(args.json);
    }
    Ok(report)
}

async fn run_kitchen(args: &Args, site: &mut Site, replay: Option<Replay>, stop: &CancellationToken) -> Result<Report> {
    say("Waiting for the nodes to elect a leader, and for the devices to connect");
    let (kitchen, line) = open_kitchen(args, site, stop).await?;
    let result = cook_orders(args, site, &kitchen, line, replay, stop).await;
    if let Ok(report) = &result
        && !args.exit
    {
        report.print(false);
        invitation::suggest_commands(args, site);
        invitation::print_page_url(&site.apis()[0]);
        if args.is_endless() {
            stop.run_until_cancelled(guests::keep_ordering(&kitchen, args.count_orders(), args.pizzas)).await;
        }
        stop.cancelled().await;
    }
    if !args.exit {
        say(&format!("\n{}", kitchen.describe_score().await));
    }
    kitchen.close().await;
    if kitchen.has_counted_loss() {
        say(&format!("An order was counted as lost, so all data is kept in {}", site.keep().display()));
    }
    result
}

/// Starts a kitchen's processes, and waits until its devices are up. Returns the kitchen and the line's capacity.
async fn open_kitchen(args: &Args, site: &Site, stop: &CancellationToken) -> Result<(Arc<Kitchen>, Line)> {
    let relays = relay::Relays::start(site).await?;
    let mut processes = Processes::start(site)?;
    let line = wait_until_open(&site.client(), site, &mut processes, stop).await;
    if line.is_err() {
        processes.stop().await;
    }
    let line = line?;
    Ok((Kitchen::supervise(args, site, (processes, relays), stop)?, line))
}

async fn cook_orders(
    args: &Args,
    site: &Site,
    kitchen: &Kitchen,
    line: Line,
    mut replay: Option<Replay>,
    stop: &CancellationToken,
) -> Result<Report> {
    invitation::print_device_instructions(args, site);
    invitation::print_page_url(&site.apis()[0]);
    let began_ms = boottime_ms();
    let placed = match &replay {
        Some(replay) => replay.put_recipes(&kitchen.client).await.map(|()| replay.list_placed())?,
        None => place_orders(args, kitchen).await?,
    };
    waiting::wait_for_orders(args, kitchen, placed.len(), replay.as_mut(), stop).await?;
    let orders = kitchen.client.list_orders("all").await.context("can't list the orders on any node")?;
    let mut record = Record::read(&site.record())?;
    record.add_hand_packed(&kitchen.client).await;
    let kills = kitchen.kills.lock().await;
    let floor = args.line.as_deref().map(brigade_simulate_cli::floor::read_floor).transpose()?;
    let bound_ms = report::compute_bound_ms(&placed, line, floor, args.speed);
    let mut report = Report::new(&placed, &orders, &record, &kills, began_ms, bound_ms);
    report.burnt_in_outages = damage::count_burnt_in_outages(record.facts(), &kitchen.score.lock().outages);
    if args.jam_robots_times.is_some() {
        report.damage = damage::Damage::assess(record.facts(), &kitchen.unloaders);
    }
    kitchen.losses.lock().report(&report.lost_orders, &orders, &record);
    // The lower bound assumes that all orders arrive at the start.
    Ok(if replay.is_some() { Report { lower_bound_s: 0.0, efficiency: 0.0, ..report } } else { report })
}

async fn place_orders(args: &Args, kitchen: &Kitchen) -> Result<Vec<Placed>> {
    let placed = kitchen.client.place_orders(args.count_orders(), args.pizzas, args.speed).await?;
    let pizzas: usize = placed.iter().map(|order| order.items.len()).sum();
    say(&format!("The kitchen accepted {} orders with {pizzas} pizzas", placed.len()));
    kitchen.accepted.lock().extend(placed.iter().map(|order| order.id.clone()));
    Ok(placed)
}

/// Prints a progress message to standard error.
fn say(text: &str) {
    eprintln!("{text}");
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    #[derive(Parser)]
    struct Program {
        #[command(flatten)]
        args: super::Args,
    }

    #[test]
    fn default_timeout_scales_with_speed_and_applies_only_with_exit_flag() {
        let timeout_s = |line: &str| Program::parse_from(line.split(' ')).args.timeout_s();
        assert_eq!(timeout_s("demo --exit --speed 1"), Some(36_000));
        assert_eq!(timeout_s("demo --exit --speed 1000"), Some(1_800));
        assert_eq!((timeout_s("demo"), timeout_s("demo --timeout 5")), (None, Some(5)));
    }
}
