//! `--try` and `--commission`: move one machine without a kitchen, through the same workers and drivers as in service.
//!
//! Nothing may move before a person has agreed, or while a kitchen controls the machine. Printing can block, so only the transcript and
//! the log may be written while the machine moves or heats.

mod bench;
mod consent;
mod exclusion;
mod guide;
mod step;

use std::path::Path;

use anyhow::{Context, Result, ensure};
use tokio_util::sync::CancellationToken;

use self::bench::Bench;
use self::consent::{Choice, Consent};
use self::step::{Place, Step};
use crate::Cell;
use crate::cell::Setup;
use crate::facts::build_facts;
use brigade_line_file::DeviceLine;
use brigade_protocol::{DeviceId, DeviceKind, Id, Lane, Millis};

pub(crate) use self::exclusion::record_machine;

const WARNING: &str =
    "No kitchen guards this motion. Keep people and other arms away, and the emergency stop in reach.";

#[derive(clap::Args)]
#[command(next_help_heading = "Without a kitchen")]
#[group(id = "trial-options")]
pub(crate) struct Args {
    /// Run one action, such as load, bake, home, selftest or stop
    #[arg(long = "try", value_name = "ACTION", group = "trial", conflicts_with_all = ["join", "reconnect"])]
    action: Option<String>,
    /// Try each action and place, interrupt a transfer, and print the measured times
    #[arg(long, group = "trial", conflicts_with_all = ["join", "reconnect"])]
    commission: bool,
    /// The device to try, if the file has several
    #[arg(long, value_name = "NAME", requires = "trial")]
    device: Option<DeviceId>,
    /// Ovens to reach into, separated by commas [default: those in the file, or oven]
    #[arg(long, value_name = "NAME", value_delimiter = ',', requires = "trial")]
    oven: Vec<DeviceId>,
    /// Shelf for the action `shelve`
    #[arg(long, value_name = "NAME", requires = "trial")]
    shelf: Option<DeviceId>,
    /// Slots, separated by commas [default: those of the oven, or 0]
    #[arg(long, value_name = "NUMBER", value_delimiter = ',', requires = "trial")]
    slot: Vec<Lane>,
    /// Recipe to name in the requests
    #[arg(long, value_name = "ID", default_value = "margherita", requires = "trial")]
    recipe: Id,
    /// Planned duration of each action, in milliseconds
    #[arg(long, value_name = "MS", default_value_t = 8_000, requires = "trial", value_parser = clap::value_parser!(u64).range(..=1_800_000))]
    ms: Millis,
    /// Move without asking
    #[arg(long, requires = "trial")]
    yes: bool,
}

impl Args {
    pub(crate) fn is_requested(&self) -> bool {
        self.action.is_some() || self.commission
    }

    fn choose_device(&self, cell: &Cell) -> Result<usize> {
        let ids: Vec<&str> = cell.line.devices.iter().map(|device| device.id.as_str()).collect();
        let found = match &self.device {
            Some(wanted) => ids.iter().position(|id| *id == wanted.as_str()),
            None => (ids.len() == 1).then_some(0),
        };
        found.with_context(|| format!("choose one of these with --device: {}", ids.join(", ")))
    }

    /// Returns the oven slots that the device uses.
    fn list_places(&self, cell: &Cell, device: &DeviceLine) -> Vec<Place> {
        let in_file = || cell.line.devices.iter().filter(|other| other.kind == DeviceKind::Oven);
        let mut ovens = if device.kind.is_robot() { self.oven.clone() } else { vec![device.id.clone()] };
        if ovens.is_empty() {
            ovens.extend(in_file().map(|oven| oven.id.clone()));
        }
        if ovens.is_empty() {
            ovens.extend("oven".parse::<DeviceId>());
        }
        let list_slots = |name: DeviceId| {
            let lanes = in_file().find(|oven| oven.id == name).map_or(vec![0], |oven| oven.lanes.clone());
            let slots = if self.slot.is_empty() { lanes } else { self.slot.clone() };
            slots.into_iter().map(move |slot| Place { name: name.clone(), slot })
        };
        ovens.into_iter().flat_map(list_slots).collect()
    }

    fn find_shelf(&self) -> Option<Place> {
        Some(Place { name: self.shelf.clone()?, slot: self.slot.first().copied().unwrap_or(0) })
    }
}

/// `is_named` is true if the user has chosen the device's ID.
pub(crate) async fn run(
    args: &Args,
    cell: &Cell,
    setup: &Setup,
    is_named: bool,
    state_dir: &Path,
    stop: &CancellationToken,
) -> Result<()> {
    let index = args.choose_device(cell)?;
    let (device, machine, declared) = (&cell.line.devices[index], &cell.machines[index], cell.declarations[index]);
    let facts = declared.declare(&device.id, build_facts(&cell.line, device, machine)?)?;
    let places = args.list_places(cell, device);
    if let Some(place) =
        places.iter().find(|place| device.kind == DeviceKind::Oven && !facts.lanes.contains(&place.slot))
    {
        anyhow::bail!("{} has no slot {}: list its slots with --lanes", device.id, place.slot);
    }
    for place in places.iter().filter(|_| args.shelf.is_none()) {
        let oven = cell.line.devices.iter().find(|oven| oven.id == place.name);
        ensure!(oven.is_none_or(|oven| oven.lanes.contains(&place.slot)), "{} has no slot {}", place.name, place.slot);
    }
    let single = args.action.as_deref().map(|name| Step::parse(name, args, &places, &facts, declared)).transpose()?;
    let steps = single.clone().map_or_else(|| guide::plan_steps(args, &places, &facts, declared), |step| vec![step]);
    let _locks = exclusion::exclude_kitchens(&device.id, machine, is_named, state_dir)?;

    let interruption = stop.child_token();
    let consent = Consent { is_given: args.yes, stop: &interruption };
    println!("{} will:", device.id);
    steps.iter().for_each(|step| println!("  - {step}"));
    if device.kind.is_robot() {
        println!("It gets `stop` first and last. {WARNING}");
    }
    println!("Ctrl-C stops it.");
    ensure!(consent.ask("Start? [y/N]").await? == Choice::Yes, "nothing was moved");

    let bench = Bench::open(cell, index, setup, facts, state_dir, stop, &interruption).await?;
    let mut settings = None;
    let work = async {
        match &single {
            Some(step) => bench.run_step(step, args, None).await.map(drop),
            None => guide::run_steps(&bench, &steps, args, &consent, (machine, declared))
                .await
                .map(|text| settings = Some(text)),
        }
    };
    bench.operate(work).await?;
    // This follows the last `stop`, so that no line of the log gets copied with it.
    if let Some(settings) = settings {
        brigade_host::output::close_log();
        print!("\nPut this into cell.toml, and pair with `brigade robot --join CODE --file cell.toml`:\n\n{settings}");
    }
    Ok(())
}
