//! Derives the parameters that all runs share from the command-line arguments, and creates the plan for each run.

use std::collections::BTreeSet;
use std::sync::Arc;

use anyhow::{Result, bail, ensure};

use brigade_kitchen::{Millis, Recipe, Settings};
use brigade_simulate::compare::{Goal, Prices, Question, Reached};
use brigade_simulate::plan::Arrival;
use brigade_simulate::words::{count, list_some};
use brigade_simulate::{LinePlan, Plan, arrivals};

use super::args::{Args, Policy};
use super::menu::Menu;
use super::orders::Orders;
use super::replay::{self, Recording};

/// Default number of seeds for randomized scenarios.
const SEEDS: u64 = 10;

/// Parameters for all runs of one command.
#[derive(Clone)]
pub(crate) struct Scenario {
    /// Lines to simulate, starting with the existing one. May be empty if `--reach` is used to plan a new kitchen.
    pub lines: Vec<LinePlan>,
    /// The existing line. None if `--reach` is used to plan a new kitchen.
    pub owned: Option<LinePlan>,
    pub policies: Vec<Policy>,
    pub menu: Menu,
    pub orders: Orders,
    /// Demand level: the number of orders to simulate, as a percentage of the number of orders in `orders`.
    pub demand_percent: u32,
    /// All orders loaded by `--replay`.
    pub recording: Option<Arc<Recording>>,
}

/// Reads the menu and the orders.
pub(crate) async fn scenario(args: &Args) -> Result<Scenario> {
    let lacks_export = args.orders.is_none() && args.export.to_options(None).is_for_export();
    ensure!(!lacks_export, "--columns, --date-order and --ignore describe an export: add --orders FILE");
    let named = args.menu.as_deref().map(Menu::read).transpose()?;
    let (menu, recording) = match &args.replay {
        Some(from) => replay::read(from, named, args).await.map(|(menu, recording)| (menu, Some(recording)))?,
        None => (named.unwrap_or(Menu::BuiltIn), None),
    };
    let lines = args.lines_or(recording.as_ref().and_then(|recording| recording.line));
    let has_file = lines.iter().any(|line| line.floor.is_some());
    ensure!(
        !has_file || (args.reach.is_none() && args.serve.is_none()),
        "--reach and --serve can't add devices to a line file: edit a copy, and use --compare"
    );
    for line in &lines {
        check_menu(&menu, *line)?;
    }
    let owned = lines.first().copied().filter(|_| !args.is_new_kitchen());
    let orders = match &recording {
        Some(recording) => Orders::Replay(recording.select(recording.choose_day(args)?, &menu.recipes(None, 0))?),
        None => Orders::of(args, &menu, owned)?,
    };
    let (policies, demand_percent, recording) = (args.policies(), args.demand, recording.map(Arc::new));
    Ok(Scenario { lines, owned, policies, menu, orders, demand_percent, recording })
}

impl Scenario {
    /// Returns the seeds to run. Random scenarios use several by default, because a single two-hour run is too noisy.
    pub(crate) fn seeds(&self, args: &Args) -> std::ops::Range<u64> {
        let has_random_orders = matches!(self.orders, Orders::AtRate(_)) || self.demand_percent != 100;
        let is_random = args.varies_with_seed() || matches!(self.menu, Menu::Reference) || has_random_orders;
        let has_many_days = self.orders.as_file().is_some_and(|orders| orders.count_days() as u64 >= SEEDS);
        args.seed..args.seed.saturating_add(args.seeds.unwrap_or(if is_random && !has_many_days { SEEDS } else { 1 }))
    }

    /// Returns the plan for one run.
    pub(crate) fn plan(&self, args: &Args, line: LinePlan, policy: Policy, seed: u64) -> Result<Plan> {
        let menu = self.menu.adapt(self.recipes(seed), line);
        let arrivals = arrivals::scale(self.orders.arrivals(&menu, seed)?, self.demand_percent, seed);
        if arrivals.is_empty() {
            bail!("scaling demand to {}% leaves no orders: use a higher percentage", self.demand_percent);
        }
        Ok(Plan {
            arrivals,
            settings: Settings {
                one_door_ovens: line.list_deck_ovens().into_iter().filter(|_| args.one_door).collect(),
                multi_door_ovens: line.list_deck_ovens().into_iter().filter(|_| args.multi_door).collect(),
                ..settings(args, policy)
            },
            failures: args.failures(),
            noise_permille: args.noise_permille(),
            seed,
            has_timed_bakes: args.timed_bakes,
            ..Plan::new(line, menu)
        })
    }

    /// Returns the menu, and the recipes with default times for the other dishes in a file.
    pub(crate) fn recipes(&self, seed: u64) -> Vec<Recipe> {
        let mut recipes = self.menu.recipes(self.orders.recipes_wanted(), seed);
        recipes.extend(self.orders.as_file().iter().flat_map(|orders| orders.file.added.iter().cloned()));
        recipes
    }

    /// Returns a note for each kind of conveyor in `lines` that changes the menu. The counts are those of the first seed.
    pub(crate) fn describe_menu_changes(&self, args: &Args, lines: &[LinePlan]) -> Result<Vec<String>> {
        let is_new = |(n, line): &(usize, &LinePlan)| lines[..*n].iter().all(|other| other.conveyor != line.conveyor);
        let (menu, mut notes) = (self.recipes(args.seed), Vec::new());
        for (_, line) in lines.iter().enumerate().filter(is_new).filter(|(_, line)| line.conveyor.is_some()) {
            let plan = self.plan(args, *line, self.policies[0], args.seed)?;
            notes.extend(describe_changed_times(*line, &menu, &plan.arrivals));
        }
        Ok(notes)
    }

    pub(crate) fn goal(&self, args: &Args) -> Goal {
        let rate = match &self.orders {
            Orders::AtRate(random) => Some(random.rate.pizzas_per_hour * f64::from(self.demand_percent) / 100.0),
            Orders::AtOnce(_) | Orders::File(_) | Orders::Replay(_) => None,
        };
        Goal { on_time_percent: args.at_once.is_none().then_some(args.on_time), pizzas_per_hour: rate }
    }

    /// Returns the goal, prices and other parameters needed to recommend a line.
    pub(crate) fn question<'a>(
        &self,
        args: &Args,
        menu: &'a [Recipe],
        prices: Prices,
        found: Option<LinePlan>,
    ) -> Question<'a> {
        let reached = found.map(|line| Reached { line, is_new_kitchen: self.owned.is_none() });
        let start_ms: Option<Millis> = self.orders.start_ms();
        Question { goal: self.goal(args), prices, menu, reached, start_ms }
    }

    /// Returns a description of the orders for the report.
    pub(crate) fn describe_orders(&self) -> String {
        match self.demand_percent {
            100 => self.orders.name(),
            percent => format!("{}, scaled to {percent}%", self.orders.name()),
        }
    }
}

/// Refuses a line file whose ovens can bake nothing on the menu.
fn check_menu(menu: &Menu, line: LinePlan) -> Result<()> {
    let recipes = menu.adapt(menu.recipes(None, 0), line);
    ensure!(
        line.floor.is_none() || line.steady_rate(&recipes).is_some(),
        "line {line} can bake none of the recipes: check their oven_program and their times"
    );
    Ok(())
}

fn settings(args: &Args, policy: Policy) -> Settings {
    let shelf = (args.shelf > 0).then(|| ("shelf1".parse().expect("shelf1 is a valid ID"), args.shelf));
    Settings {
        n_minus_one: policy.into(),
        burn_price: args.burn_price,
        promise_ms: args.promise_ms(),
        // Raise the admission limits so that no order is refused. The simulation is meant to measure how long the orders take.
        open_pizzas_max: 1_000_000,
        pizzas_per_order_max: 1_000,
        admit_late_ms: 30 * 24 * 3_600_000,
        shelves: shelf.into_iter().collect(),
        ..Settings::default()
    }
}

/// Tells the user how a conveyor changes their menu. A belt has one speed, so the simulation bakes every pizza for its travel time.
///
/// Returns a note if the line changes the baking time of an ordered recipe. `menu` has the original times.
fn describe_changed_times(line: LinePlan, menu: &[Recipe], arrivals: &[Arrival]) -> Option<String> {
    let belt = line.conveyor?;
    let ordered: BTreeSet<_> = arrivals.iter().flat_map(|arrival| &arrival.items).collect();
    let changed: Vec<&Recipe> =
        menu.iter().filter(|r| r.bake_ms != belt.travel_ms && ordered.contains(&r.id)).collect();
    let unsuited: BTreeSet<_> = changed.iter().filter(|r| !belt.suits(r.bake_ms, 0)).map(|r| &r.id).collect();
    let refused = arrivals.iter().filter(|arrival| arrival.items.iter().any(|id| unsuited.contains(id))).count();
    let mut note = format!(
        "Line {line} changes the menu: its conveyor bakes every pizza for {} s, instead of the time of {} ({}).",
        belt.travel_ms / 1_000,
        count(changed.len(), "recipe"),
        list_some(changed.iter().map(|r| format!("{} {} s", r.id, r.bake_ms as f64 / 1_000.0))),
    );
    if refused > 0 {
        let orders = count(arrivals.len(), "order");
        note += &format!(
            " Unless you change those that differ by more than 5%, a real kitchen refuses {refused} of {orders}."
        );
    }
    (!changed.is_empty()).then_some(note)
}
