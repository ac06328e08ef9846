//! `brigade demo`: runs a whole kitchen on this machine. It starts three controller processes and one process with simulated devices,
//! places orders, and kills the leader at intervals if requested.
//!
//! The result relies as little as possible on the controllers, which supply only each order's status. Burnt, duplicate and lost
//! pizzas are counted from the devices' record of physical events, and accepted orders are counted by the client.

mod invitation;
mod pool;
mod report;

use std::process::ExitCode;
use std::time::Duration;

use anyhow::{Result, bail};
use indicatif::{ProgressBar, ProgressStyle};
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use crate::clock::boottime_ms;
use crate::shutdown;

use super::local::{Client, Placed, Plan, Processes, Record, Site, wait_until_open};
use report::Report;

#[derive(clap::Args, Clone, Debug)]
pub struct Args {
    /// Number of orders to place
    #[arg(long, default_value_t = 20, value_parser = clap::value_parser!(u32).range(1..=100_000))]
    orders: u32,
    /// Number of pizzas per order; 0 cycles through 1, 2, 3 and 4
    #[arg(long, default_value_t = 0, value_parser = clap::value_parser!(u32).range(0..=100))]
    pizzas: u32,
    /// Speed-up factor relative to real time
    ///
    /// This speeds up device work and food deadlines, but not heartbeats, leases or elections.
    #[arg(long, default_value_t = 20, value_parser = clap::value_parser!(u64).range(1..=1_000))]
    speed: u64,
    /// Simulate the devices listed in this TOML file [default: 4 robots, 4 ovens, 3 cameras]
    #[arg(long, value_name = "FILE")]
    line: Option<std::path::PathBuf>,
    /// Number of kitchens to run behind a main backend
    ///
    /// Midway, the first kitchen loses its ovens, and its waiting orders move to another kitchen.
    #[arg(long, value_name = "COUNT", value_parser = clap::value_parser!(u32).range(2..=4), conflicts_with_all = ["kill_leader_every", "broker"])]
    kitchens: Option<u32>,
    /// Kill the leader with SIGKILL every SECONDS seconds
    ///
    /// The killed node restarts a second later.
    #[arg(long, value_name = "SECONDS", value_parser = clap::value_parser!(u64).range(2..=3_600))]
    kill_leader_every: Option<u64>,
    /// Require API tokens, broker passwords and signed instructions, as in production
    ///
    /// The admin token is written to a file.
    #[arg(long, conflicts_with_all = ["kitchens", "broker"])]
    closed: bool,
    /// Use this broker instead of the replicas' embedded brokers
    #[arg(long, value_name = "URL")]
    broker: Option<String>,
    /// Exit once all orders are closed
    ///
    /// The exit code is 1 if an order is lost, a pizza is made twice, or (with a single kitchen) a pizza burns.
    #[arg(long)]
    exit: bool,
    /// Print the result as JSON on the last line of standard output
    #[arg(long)]
    json: bool,
    /// Maximum time to wait for the orders, in seconds
    #[arg(long, value_name = "SECONDS", default_value_t = 1_800)]
    timeout: u64,
    /// Keep configuration, data, logs and the devices' record in this directory
    #[arg(long, value_name = "DIR")]
    keep: Option<std::path::PathBuf>,
}

impl Args {
    fn plan(&self) -> Plan {
        let (brokers, line, keep) = (self.broker.iter().cloned().collect(), self.line.clone(), self.keep.clone());
        Plan { speed: self.speed, brokers, line, keep, closed: self.closed, ..Plan::default() }
    }
}

/// Runs the demo. Returns exit code 1 if an order is lost, if a pizza burns or is made twice, or if the demo itself fails.
pub async fn run(args: Args) -> ExitCode {
    let stop = match shutdown::on_signals() {
        Ok(stop) => stop,
        Err(error) => return super::exit_code(Err(error.into())),
    };
    if let Some(kitchens) = args.kitchens {
        return pool::run(&args, kitchens, &stop).await;
    }
    match run_demo(&args, &stop).await {
        Ok(report) if report.is_good() => ExitCode::SUCCESS,
        Ok(report) => {
            eprintln!("brigade: {}", report.describe_faults());
            ExitCode::FAILURE
        }
        Err(error) => super::exit_code(Err(error)),
    }
}

async fn run_demo(args: &Args, stop: &CancellationToken) -> Result<Report> {
    let mut site = Site::lay_out(&args.plan())?;
    say(&format!("Running a kitchen with three replicas and a line of devices at {} times real time", args.speed));
    let mut processes = Processes::start(&site)?;
    let result = cook_orders(args, &site, &mut processes, stop).await;
    processes.stop().await;
    if let Err(error) = &result {
        say(&format!("{error:#}; the logs of all processes are in {}", site.keep().display()));
    }
    let report = result?;
    if args.exit || args.json {
        report.print(args.json);
    }
    Ok(report)
}

async fn cook_orders(args: &Args, site: &Site, processes: &mut Processes, stop: &CancellationToken) -> Result<Report> {
    let client = site.client();
    say("Waiting for the replicas to elect a leader, and for the devices to connect");
    let line = wait_until_open(&client, site, processes, stop).await?;
    say(&format!("The kitchen is open: its API is at {}", site.apis().join(" ")));
    invitation::invite_devices(args, site);
    let began_ms = boottime_ms();
    let placed = client.place_orders(args.orders, args.pizzas, args.speed).await?;
    say(&format!("The kitchen accepted {} orders with {} pizzas", placed.len(), pizzas_in(&placed)));
    let kills = wait_for_orders(args, &client, processes, &placed, stop).await?;
    let ends = client.ends_of(&placed).await?;
    let record = Record::read(&site.record())?;
    let report = Report::new(&placed, &ends, &record, &kills, began_ms, line, args.speed);
    if !args.exit {
        report.print(false);
        say("The kitchen keeps running until you press Ctrl-C. To see its status:");
        let token = match args.closed {
            true => format!(" --token-file {}", site.admin_token().display()),
            false => String::new(),
        };
        say(&format!("  brigade ctl --api {}{token} status", site.apis().join(",")));
        if !args.closed {
            invitation::invite_devices(args, site);
            invitation::suggest_order(site);
        }
        stop.cancelled().await;
    }
    Ok(report)
}

fn pizzas_in(placed: &[Placed]) -> usize {
    placed.iter().map(|order| order.items.len()).sum()
}

/// Prints a progress message to standard error.
fn say(text: &str) {
    eprintln!("{text}");
}

/// Waits for all orders to close, killing the leader at the requested interval. Returns the time of each kill.
async fn wait_for_orders(
    args: &Args,
    client: &Client,
    processes: &mut Processes,
    placed: &[Placed],
    stop: &CancellationToken,
) -> Result<Vec<u64>> {
    let limit = Instant::now() + Duration::from_secs(args.timeout);
    let bar = progress_bar(placed.len() as u64);
    let every = args.kill_leader_every.map(Duration::from_secs);
    let mut next_kill = every.map(|every| Instant::now() + every);
    let mut kills = Vec::new();
    // Without a terminal the progress bar is hidden, so print a line every 10% instead.
    let mut reported = 0;
    loop {
        let open = client.open_orders().await;
        if let Some(open) = open {
            let ended = placed.len() - open.min(placed.len());
            bar.set_position(ended as u64);
            if bar.is_hidden() && ended >= reported + placed.len().div_ceil(10) {
                reported = ended;
                say(&format!("{ended} of {} orders are closed", placed.len()));
            }
            if open == 0 {
                break;
            }
        }
        if stop.is_cancelled() {
            bail!("stopped while orders were open");
        }
        if Instant::now() > limit {
            bail!("orders are still open after {} s", args.timeout);
        }
        processes.revive()?;
        if next_kill.is_some_and(|at| Instant::now() >= at)
            && let Some(leader) = client.leader().await
            && processes.kill(leader)?
        {
            kills.push(boottime_ms());
            bar.suspend(|| say(&format!("Killed node {leader}, the leader")));
            next_kill = every.map(|every| Instant::now() + every);
        }
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    bar.finish();
    Ok(kills)
}

fn progress_bar(orders: u64) -> ProgressBar {
    let style = ProgressStyle::with_template("{bar:40} {pos} of {len} orders are closed, {elapsed}");
    let bar = ProgressBar::new(orders);
    bar.enable_steady_tick(Duration::from_millis(500));
    bar.with_style(style.unwrap_or_else(|_| ProgressStyle::default_bar()))
}
