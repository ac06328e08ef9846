//! Simulates the after-oven robots emptying the ovens in one random scenario. Pizzas are unloaded in the order in which their bakes end.

use crate::time::{Deviation, NEVER};
use crate::{Line, Ms, RobotSet, Stay};

/// The state of the after-oven robots in one simulated scenario.
pub(crate) struct Crew<'l> {
    line: &'l Line,
    free_at: Vec<Ms>,
    /// For each robot, the earliest time at which the robot could become free by shelving its pizza.
    shelved_at: Vec<Ms>,
    shelf_slots: usize,
    /// The time at which each door is free.
    doors: Vec<Ms>,
    loss: Option<Loss>,
}

/// The failure of a robot.
#[derive(Clone, Copy)]
pub(crate) struct Loss {
    pub robot: usize,
    pub at: Ms,
}

/// A request to unload a baked pizza in one simulated scenario.
#[derive(Clone, Copy)]
pub(crate) struct Call {
    pub at: Ms,
    pub burns_at: Ms,
    pub window_ms: Ms,
    recipe: usize,
    barred: RobotSet,
    robot: Option<u8>,
    slot: Option<u16>,
    unload: Deviation,
    finish: Deviation,
}

impl Call {
    pub(crate) fn new(stay: &Stay, [bake, unload, finish]: [Deviation; 3]) -> Self {
        let (end, window_ms) = (bake.apply(stay.bake.end), stay.bake.window_ms);
        let burns_at = end.min(stay.bake.timer) + window_ms;
        Self {
            at: stay.bake.release(end).max(0),
            burns_at,
            window_ms,
            recipe: stay.recipe,
            barred: stay.barred,
            robot: stay.robot.map(|robot| robot as u8),
            slot: stay.slot.and_then(|slot| slot.try_into().ok()),
            unload,
            finish,
        }
    }

    pub(crate) fn delay(self, ms: Ms) -> Self {
        Self { at: self.at + ms, burns_at: self.burns_at + ms, ..self }
    }
}

/// The robot that handles a `Call`, and the timing of its work.
#[derive(Clone, Copy, Default)]
pub(crate) struct Service {
    pub robot: usize,
    pub from: Ms,
    pub unloaded_at: Ms,
    pub until: Ms,
    pub waited_ms: Ms,
    /// Time left in the pizza's window when unloading ends. Negative if the pizza burns.
    pub spare_ms: Ms,
}

impl<'l> Crew<'l> {
    /// Creates a crew. The line must have at least one after-oven robot, or two if a robot failure is simulated.
    pub(crate) fn new(line: &'l Line) -> Self {
        let free_at = line.robots.iter().map(|time| time.mean).collect();
        let doors = line.doors.iter().map(|door| door.free_at).collect();
        Self { line, free_at, doors, shelved_at: vec![NEVER; line.robots.len()], shelf_slots: 0, loss: None }
    }

    pub(crate) fn reset(&mut self, free_at: &[Ms], loss: Option<Loss>) {
        self.free_at.copy_from_slice(free_at);
        self.shelved_at.fill(NEVER);
        self.shelf_slots = loss.map_or(0, |_| self.line.risk.shelf_slots);
        self.loss = loss;
        self.doors.iter_mut().zip(&self.line.doors).for_each(|(at, door)| *at = door.free_at);
    }

    #[inline]
    pub(crate) fn serve(&mut self, call: &Call) -> Service {
        if let Some(loss) = self.loss.filter(|loss| loss.at <= call.at.max(self.free_at[loss.robot])) {
            (self.free_at[loss.robot], self.shelved_at[loss.robot]) = (NEVER, NEVER);
        }
        let mut service = self.offer(call, &self.free_at);
        if service.spare_ms < call.window_ms / 8 && self.shelf_slots > 0 {
            let rescue = self.offer(call, &self.shelved_at);
            if rescue.spare_ms > service.spare_ms.max(0) {
                self.shelf_slots -= 1;
                service = rescue;
            }
        }
        // A burnt pizza is unloaded, but skips the finishing step.
        self.free_at[service.robot] = if service.spare_ms < 0 { service.unloaded_at } else { service.until };
        self.shelved_at[service.robot] = 2 * service.unloaded_at - service.from;
        // A pizza whose only robot has failed is never unloaded, and so takes no door.
        if let Some(door) = self.find_door(call).filter(|_| service.from < NEVER) {
            self.doors[door] = service.unloaded_at;
        }
        service
    }

    #[inline]
    fn find_door(&self, call: &Call) -> Option<usize> {
        self.line.find_door(call.slot?.into())
    }

    #[inline]
    fn offer(&self, call: &Call, free_at: &[Ms]) -> Service {
        let first = if let Some(robot) = call.robot.map(usize::from).filter(|robot| free_at[*robot] < NEVER) {
            Some((robot, call.at.max(free_at[robot])))
        } else if call.barred.is_empty() {
            free_at.iter().map(|at| call.at.max(*at)).enumerate().min_by_key(|(_, at)| *at)
        } else {
            call.barred.list_others(free_at.len()).map(|n| (n, call.at.max(free_at[n]))).min_by_key(|(_, at)| *at)
        };
        let (robot, from) = first.expect("a robot can unload the pizza");
        let from = self.find_door(call).map_or(from, |door| from.max(self.doors[door]));
        let exit = &self.line.recipes[call.recipe].exits[robot];
        let unloaded_at = from + call.unload.apply(exit.unload);
        let until = unloaded_at + call.finish.apply(exit.finish);
        Service { robot, from, unloaded_at, until, waited_ms: from - call.at, spare_ms: call.burns_at - unloaded_at }
    }
}

/// Returns how long a plan may leave a baked pizza in its oven. `futures::find_overbooking` gives the reasons.
pub(crate) fn compute_slack_ms(window_ms: Ms, unload_ms: Ms) -> Ms {
    (window_ms / 4).min((window_ms - unload_ms) / 2).max(0)
}

/// Returns a `Service` for each pizza in an oven, followed by one for `new`. Assumes that every task takes exactly its mean duration.
pub(crate) fn expect_services(line: &Line, new: Option<&Stay>) -> Vec<Service> {
    let calls = line.stays.iter().chain(new).map(|stay| Call::new(stay, Default::default()));
    let mut calls: Vec<(usize, Call)> = calls.enumerate().collect();
    calls.sort_by_key(|(_, call)| (call.at, call.burns_at));
    let (mut crew, mut services) = (Crew::new(line), vec![Service::default(); calls.len()]);
    for (n, call) in calls {
        services[n] = crew.serve(&call);
    }
    services
}

/// Returns the number of pizzas that would burn or nearly burn if every task took exactly its mean duration.
pub fn count_burnt(line: &Line) -> usize {
    if line.robots.is_empty() {
        return line.stays.len();
    }
    let mut calls: Vec<Call> = line.stays.iter().map(|stay| Call::new(stay, Default::default())).collect();
    calls.sort_by_key(|call| (call.at, call.burns_at));
    let mut crew = Crew { shelf_slots: line.risk.shelf_slots, ..Crew::new(line) };
    calls.iter().filter(|call| crew.serve(call).spare_ms < call.window_ms / 16).count()
}
