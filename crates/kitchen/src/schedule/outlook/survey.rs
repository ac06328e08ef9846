//! Translates the kitchen's state into the planner's input, and remembers what each index stands for.

use brigade_planner::{self as planner, Bake, Line, Ms, Risk, Stay, Step, Time};

use crate::settings::{BURN_PRICE_MAX, NMinusOne};
use crate::{Action, Job, Kitchen, Pizza, PizzaId, PizzaState, Place, Recipe, devices, menu, work};

use super::times::Station;

/// Time offset per priority level, in milliseconds. It is large enough to outweigh any difference between promised times.
const PRIORITY_MS: Ms = 1 << 50;

/// The planner's input, plus lists that map the planner's indexes back to the kitchen's objects. Each list is in the same order as the
/// corresponding list in `line` or in `line.recipes`.
pub(super) struct Survey<'k> {
    pub kitchen: &'k Kitchen,
    pub line: Line,
    pub grippers: Vec<Place>,
    pub loaders: Vec<Station<'k>>,
    pub slots: Vec<Place>,
    pub ovens: Vec<Station<'k>>,
    pub robots: Vec<Station<'k>>,
    pub jobs: Vec<&'k Pizza>,
    pub has_layout: bool,
    /// True if no load may be planned for a doubtful robot. A forecast counts on such a robot, because most doubts end within seconds.
    pub shuns_doubtful: bool,
    pub programs: Vec<&'k str>,
    /// Each recipe, with the grippers that may be used for it.
    recipes: Vec<(&'k Recipe, Vec<bool>)>,
    /// Order numbers.
    orders: Vec<u64>,
}

impl<'k> Survey<'k> {
    /// Collects the state of the devices and of the pizzas in progress. Only the pizzas in `ready` can be loaded now.
    pub(crate) fn new(kitchen: &'k Kitchen, ready: &[PizzaId]) -> Self {
        Self::collect(kitchen, ready, false)
    }

    /// Like `new`, for the plan that decides which pizzas are loaded.
    pub(crate) fn for_decision(kitchen: &'k Kitchen, ready: &[PizzaId]) -> Self {
        Self::collect(kitchen, ready, true)
    }

    fn collect(kitchen: &'k Kitchen, ready: &[PizzaId], shuns_doubtful: bool) -> Self {
        let line =
            Line { overtake_ms: kitchen.settings().overtake_ms as Ms, risk: assess_risk(kitchen), ..Line::default() };
        let (grippers, loaders, slots, ovens, robots, jobs, recipes, orders, programs) = Default::default();
        let has_layout = devices::has_layout(kitchen);
        let mut survey = Self {
            kitchen,
            line,
            grippers,
            loaders,
            slots,
            ovens,
            robots,
            jobs,
            has_layout,
            shuns_doubtful,
            programs,
            recipes,
            orders,
        };
        kitchen.devices.values().for_each(|device| survey.add_device(device));
        survey.line.layout = has_layout.then(|| survey.describe_layout());
        for pizza in kitchen.pizzas.list_active() {
            survey.add_active(pizza, ready.contains(&pizza.id));
        }
        survey
    }

    /// Adds a pizza that is in progress. Returns None if the pizza can't be planned.
    fn add_active(&mut self, pizza: &'k Pizza, is_ready: bool) -> Option<()> {
        let recipe = self.kitchen.recipes.for_pizza(pizza)?;
        match pizza.state {
            PizzaState::Prepping | PizzaState::Prepped => self.add_held(pizza, recipe, is_ready),
            PizzaState::Loading | PizzaState::Baking | PizzaState::Baked => self.add_stay(pizza, recipe),
            PizzaState::Shelved if self.kitchen.attempts.latest(pizza.id, Job::Fetch).is_none() => {
                if self.has_layout {
                    return self.add_passed(pizza, recipe, 0, |slot| Some(slot) == pizza.place());
                }
                let shelved = (self.index_recipe(recipe, Vec::new()), self.index_order(pizza));
                self.line.shelved.push(shelved);
                Some(())
            }
            PizzaState::Unloading | PizzaState::Unloaded | PizzaState::Shelved | PizzaState::Finishing => {
                self.add_leaving(pizza, recipe)
            }
            PizzaState::Queued | PizzaState::Finished | PizzaState::Packed | PizzaState::Uncertain => None,
        }
    }

    fn add_held(&mut self, pizza: &'k Pizza, recipe: &'k Recipe, is_ready: bool) -> Option<()> {
        let mut gripper = find_place(&self.grippers, pizza.place())?;
        let elapsed = -super::measure_until(self.kitchen, pizza.since);
        let prep = self.loaders[gripper].estimate_prep(recipe).time;
        // If preparation is overdue, assume that the longer it has been overdue, the more time it still needs.
        let remaining = prep.deduct(elapsed).mean.max(elapsed - 2 * prep.mean);
        let is_in_line = pizza.place().is_some_and(|place| devices::is_behind_another(self.kitchen, place));
        let mut ready_at = match pizza.state {
            PizzaState::Prepping => remaining,
            _ if is_in_line => 1,
            _ => Ms::from(!is_ready) * (1 + elapsed),
        };
        if let Some(pick) = self.kitchen.attempts.latest(pizza.id, Job::Pick) {
            let station = std::mem::replace(&mut gripper, find_place(&self.grippers, Some(pick.lane()))?);
            ready_at = self.estimate_transfer_end(gripper, recipe, pick.started_at);
            self.occupy_station(station, ready_at);
        }
        self.occupy_arm(gripper, ready_at + self.loaders[gripper].estimate_prep(recipe).load_ms);
        let stale_at = pizza.stale_at.map(|at| super::measure_until(self.kitchen, at));
        let allowed = self
            .loaders
            .iter()
            .enumerate()
            .map(|(n, loader)| n == gripper || self.kitchen.is_available(loader.device))
            .collect();
        // The planner uses this `free_at` time only if no oven can bake the pizza.
        self.line.grippers[gripper].free_at = recipe.stale_ms as Ms;
        self.add_job(
            pizza,
            recipe,
            allowed,
            planner::Job { gripper: Some(gripper), ready_at, stale_at, ..Default::default() },
        );
        Some(())
    }

    /// Adds a queued pizza. A robot that has already failed to make this pizza is excluded, unless no other robot is available.
    pub(crate) fn add_queued(&mut self, pizza: &'k Pizza) {
        let kitchen = self.kitchen;
        let Some(recipe) = kitchen.recipes.for_pizza(pizza) else { return };
        let robots = || self.loaders.iter().map(|loader| loader.device);
        let is_able = |robot: &crate::Device| {
            kitchen.is_available(robot)
                && (!robot.facts.can(Action::Prep) || menu::can_supply(kitchen, pizza, &robot.id))
        };
        let is_preferred = |robot: &crate::Device| is_able(robot) && !pizza.failed_on.contains(&robot.id);
        let has_choice =
            robots().zip(&self.line.grippers).any(|(robot, lane)| is_preferred(robot) && lane.free_at == 0);
        let preferred = has_choice.then(|| robots().map(is_preferred).collect());
        let able = (!has_choice || self.has_layout).then(|| robots().map(is_able).collect());
        let overtaken = super::find_planned_step(kitchen, pizza.id).map_or(0, |step| step.overtaken);
        // In a layout, the preferred robots may have no path.
        for allowed in preferred.into_iter().chain(able) {
            if self.add_job(pizza, recipe, allowed, planner::Job { overtaken, ..Default::default() }) {
                break;
            }
        }
    }

    /// Returns false if the pizza has no path.
    fn add_job(&mut self, pizza: &'k Pizza, recipe: &'k Recipe, allowed: Vec<bool>, job: planner::Job) -> bool {
        let job = planner::Job { recipe: self.index_recipe(recipe, allowed), order: self.index_order(pizza), ..job };
        let has_path = self.line.has_path(&job);
        if has_path {
            self.line.jobs.push(job);
            self.jobs.push(pizza);
        }
        has_path
    }

    fn add_stay(&mut self, pizza: &'k Pizza, recipe: &'k Recipe) -> Option<()> {
        let kitchen = self.kitchen;
        let oven = kitchen.devices.get(&pizza.oven.as_ref()?.device)?;
        let bake =
            Station::new(kitchen, oven, Action::Bake, None).estimate_bake(recipe, self.estimate_slowest_load(recipe));
        let timer = super::measure_until(kitchen, pizza.bake_end?);
        let bake = if pizza.state == PizzaState::Loading {
            bake.delay(self.add_load(pizza, recipe))
        } else if let Some(burn_at) = pizza.burn_at {
            Bake {
                end: Time::exact(timer),
                timer,
                window_ms: (super::measure_until(kitchen, burn_at) - timer).max(0),
                ..bake
            }
        } else {
            Bake { end: bake.end.deduct(bake.timer - timer), timer, ..bake }
        };
        let slot = find_place(&self.slots, pizza.oven.as_ref()).filter(|_| oven.facts.conveyor.is_none());
        let barred = self.list_barred(&oven.id);
        if self.has_layout && barred.list_others(self.robots.len()).next().is_none() {
            return None;
        }
        let robot = pizza.exit.as_ref().filter(|_| self.has_layout).and_then(|exit| self.find_robot(&exit.device));
        let stay = Stay {
            recipe: self.index_recipe(recipe, Vec::new()),
            order: self.index_order(pizza),
            slot,
            bake,
            barred,
            robot,
        };
        self.line.stays.push(stay);
        Some(())
    }

    /// Marks the gripper as busy while it loads its pizza into an oven. Returns the time at which loading ends.
    fn add_load(&mut self, pizza: &Pizza, recipe: &Recipe) -> Ms {
        let load = self.kitchen.attempts.latest(pizza.id, Job::Load);
        let Some(gripper) = find_place(&self.grippers, load.map(|load| load.lane()).or(pizza.place())) else {
            return 0;
        };
        let end = self.estimate_transfer_end(gripper, recipe, load.and_then(|load| load.started_at));
        self.line.grippers[gripper].free_at = end;
        self.occupy_arm(gripper, end);
        end
    }

    fn estimate_transfer_end(&self, gripper: usize, recipe: &Recipe, started_at: Option<crate::Millis>) -> Ms {
        let began_at = started_at.map_or(0, |at| super::measure_until(self.kitchen, at));
        (began_at + self.loaders[gripper].estimate_prep(recipe).load_ms).max(1)
    }

    /// Adds a pizza that an after-oven robot is working on.
    fn add_leaving(&mut self, pizza: &'k Pizza, recipe: &'k Recipe) -> Option<()> {
        let kitchen = self.kitchen;
        let jobs = [Job::Finish, Job::Shelve, Job::Fetch, Job::Unload];
        let attempt = jobs.into_iter().find_map(|job| kitchen.attempts.latest(pizza.id, job));
        let robot = self.find_robot(&attempt.map(|attempt| attempt.lane()).or(pizza.place())?.device)?;
        let elapsed = attempt.and_then(|attempt| attempt.started_at).map_or(0, |at| -super::measure_until(kitchen, at));
        let exit = self.robots[robot].estimate_exit(recipe);
        let transfer = exit.unload.deduct(elapsed);
        let busy = match attempt.map(|attempt| attempt.id.task.job) {
            Some(Job::Shelve) => transfer,
            Some(Job::Fetch | Job::Unload) => exit.finish.delay(transfer.mean),
            _ => exit.finish.deduct(elapsed),
        };
        if let Some(slot) = find_place(&self.slots, pizza.oven.as_ref()) {
            self.line.slots[slot].free_at = self.line.slots[slot].free_at.max(transfer.mean);
        }
        self.line.robots[robot] = std::cmp::max_by_key(self.line.robots[robot], busy, |time| time.mean);
        if self.robots[robot].passes {
            let facts = &self.robots[robot].device.facts;
            let target = attempt.filter(|attempt| attempt.id.task.job == Job::Shelve).map(|shelve| &shelve.touches[1]);
            return self.add_passed(pizza, recipe, busy.mean, |slot| {
                target.map_or(facts.passes_to(&slot.device), |own| own == slot)
            });
        }
        let order = self.index_order(pizza);
        self.line.orders[order].packed_at.push(busy.mean);
        Some(())
    }

    pub(crate) fn shuns(&self, robot: &crate::Device) -> bool {
        self.shuns_doubtful && devices::is_doubtful(self.kitchen, robot, None)
    }

    pub(crate) fn find_robot(&self, id: &crate::DeviceId) -> Option<usize> {
        self.robots.iter().position(|robot| robot.device.id == *id)
    }

    fn estimate_slowest_load(&self, recipe: &Recipe) -> Ms {
        let has_belt = self.line.slots.iter().any(|slot| slot.belt.is_some());
        self.loaders.iter().filter(|_| has_belt).map(|loader| loader.estimate_prep(recipe).load_ms).max().unwrap_or(0)
    }

    /// Returns the recipe's index in the planner's input, adding the recipe if necessary. `allowed` specifies which grippers may be used,
    /// with one element per gripper. It is empty for a pizza that only needs an after-oven robot.
    pub(crate) fn index_recipe(&mut self, recipe: &'k Recipe, allowed: Vec<bool>) -> usize {
        if let Some(n) = self.recipes.iter().position(|known| std::ptr::eq(known.0, recipe) && known.1 == allowed) {
            return n;
        }
        let load_ms = self.estimate_slowest_load(recipe);
        let suits = |oven: &Station<'_>| !allowed.is_empty() && devices::may_bake(self.kitchen, oven.device, recipe);
        self.line.recipes.push(planner::Recipe {
            preps: self
                .loaders
                .iter()
                .zip(&allowed)
                .map(|(robot, may)| may.then(|| robot.estimate_prep(recipe)))
                .collect(),
            bakes: self.ovens.iter().map(|oven| suits(oven).then(|| oven.estimate_bake(recipe, load_ms))).collect(),
            exits: self.robots.iter().map(|robot| robot.estimate_exit(recipe)).collect(),
            stale_ms: recipe.stale_ms as Ms,
        });
        let program = self.index_program(&recipe.oven_program);
        self.line.layout.iter_mut().for_each(|layout| layout.programs.push(program));
        self.recipes.push((recipe, allowed));
        self.recipes.len() - 1
    }

    pub(crate) fn index_order(&mut self, pizza: &Pizza) -> usize {
        if let Some(n) = self.orders.iter().position(|number| *number == pizza.id.order) {
            return n;
        }
        let (kitchen, order) = (self.kitchen, self.kitchen.orders.get(&pizza.order));
        let siblings = order.into_iter().flat_map(|order| &order.pizzas).filter_map(|id| kitchen.pizzas.get(id));
        let recipes = siblings.clone().filter_map(|pizza| kitchen.recipes.for_pizza(pizza));
        let packed = siblings.filter(|pizza| matches!(pizza.state, PizzaState::Finished | PizzaState::Packed));
        let target =
            order.and_then(|order| order.quoted_p95_at).map_or(pizza.promised_at, |at| at.min(pizza.promised_at));
        self.line.orders.push(planner::Order {
            due: rank_order(kitchen, pizza.priority, pizza.promised_at),
            target: super::measure_until(kitchen, target),
            is_timed: order.is_some_and(|order| order.ready_wall.is_some()),
            size: order.map_or(1, |order| order.pizzas.len() as i64),
            work_ms: average_work(recipes),
            packed_at: packed.map(|pizza| super::measure_until(kitchen, pizza.since)).collect(),
        });
        self.orders.push(pizza.id.order);
        self.orders.len() - 1
    }

    /// Returns the jobs in the same sequence as in the stored plan. New jobs come last.
    pub(crate) fn steps_in_stored_order(&self) -> Vec<Step> {
        let stored = super::list_planned_steps(self.kitchen);
        let recall = |job: usize| {
            let position = self.jobs.get(job).and_then(|pizza| stored.iter().position(|step| step.pizza == pizza.id));
            let hold_until = position.map_or(0, |n| super::measure_until(self.kitchen, stored[n].hold_until).max(0));
            (position.unwrap_or(usize::MAX), Step { job, hold_until, avoid: position.and_then(|n| stored[n].avoid) })
        };
        let mut plan: Vec<(usize, Step)> = (0..self.line.jobs.len()).map(recall).collect();
        plan.sort_by_key(|(position, _)| *position);
        plan.into_iter().map(|(_, step)| step).collect()
    }
}

pub(super) fn average_work<'r>(recipes: impl Iterator<Item = &'r Recipe>) -> Ms {
    let (sum, count) = recipes.fold((0, 0), |(sum, count), recipe| (sum + recipe.work_ms() as Ms, count + 1));
    sum / Ms::max(count, 1)
}

fn find_place(places: &[Place], wanted: Option<&Place>) -> Option<usize> {
    places.iter().position(|place| Some(place) == wanted)
}

pub(super) fn rank_order(kitchen: &Kitchen, priority: i8, promised_at: crate::Millis) -> Ms {
    super::measure_until(kitchen, promised_at) - Ms::from(priority) * PRIORITY_MS
}

/// Converts the N−1 policy (spare capacity for a robot failure) to the planner's risk model. The older policies correspond to the
/// model's two extremes: a robot either never fails or is certain to fail.
fn assess_risk(kitchen: &Kitchen) -> Risk {
    let (price, shelf_slots) = (kitchen.settings().burn_price, work::free_shelf_slots(kitchen).len());
    let (price, mtbf_ms, shelf_slots) = match kitchen.settings().n_minus_one {
        NMinusOne::Priced => (price, Some(kitchen.learned.reliability().estimate_mtbf_ms() as Ms), shelf_slots),
        NMinusOne::Off => (price, None, 0),
        NMinusOne::Shelf => (BURN_PRICE_MAX, Some(0), shelf_slots),
        NMinusOne::Strict => (BURN_PRICE_MAX, Some(0), 0),
    };
    Risk {
        burn_price: price.into(),
        mtbf_ms,
        shelf_slots,
        remake_permille: kitchen.outlook.calibration.remake_permille(),
    }
}
