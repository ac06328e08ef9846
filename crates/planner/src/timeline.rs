//! Computes the timing of a plan. Pizzas are scheduled one at a time. Each is assigned the earliest available gripper and slot, and the
//! earliest time at which a robot is free to unload and finish it (its exit).

mod bookings;
mod paths;

use crate::capacity::Capacity;
use crate::doors::{DoorBookings, Visit};
use crate::exits::expect_services;
use crate::futures::needs_spare;
use crate::time::{Deviation, NEVER};
use crate::{Bake, Exit, Job, Line, Ms, Time, Wait};

/// A pizza is prepared this long before it is due to be loaded, in case a message is delayed.
const AHEAD_MS: Ms = 3_000;

/// An element of a plan. A plan lists each job once.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Step {
    pub job: usize,
    /// Earliest time at which to load the pizza. Used to delay a pizza so that it is ready together with the rest of its order.
    pub hold_until: Ms,
    /// In a line with a layout, a device that the pizza must not use, so that the search can try other paths than the earliest. Ovens are
    /// numbered first, then the after-oven robots, and then the grippers.
    pub avoid: Option<u16>,
}

/// The planned use of all devices.
#[derive(Clone)]
pub(crate) struct Timeline<'l> {
    pub line: &'l Line,
    /// For each recipe, the durations of unloading and finishing, averaged over all robots.
    exits: Vec<Exit>,
    robots: usize,
    grippers: Vec<Ms>,
    pub slots: Vec<Ms>,
    capacity: Capacity,
    doors: DoorBookings,
    equipment: bookings::Equipment,
    pub orders: Vec<Packing>,
    /// Number of steps booked so far. Not cleared by `reset`.
    pub bookings: u64,
}

/// The packing times of an order's pizzas.
#[derive(Clone, Copy)]
pub(crate) struct Packing {
    pub first: Ms,
    pub last: Ms,
    pub sum: Ms,
    pub count: i64,
}

impl Packing {
    fn add(&mut self, at: Ms) {
        *self = Self { first: self.first.min(at), last: self.last.max(at), sum: self.sum + at, count: self.count + 1 };
    }
}

/// The planned path of one pizza.
#[derive(Clone, Copy)]
pub(crate) struct Passage {
    pub gripper: usize,
    pub slot: usize,
    /// Times at which the gripper and the slot become available for this pizza.
    pub gripper_at: Ms,
    pub slot_at: Ms,
    /// Start of the preparation. For a pizza on a station, the time at which `gripper` picks it.
    pub prep_at: Ms,
    pub load_at: Ms,
    pub packed_at: Ms,
    pub wait: Wait,
    /// True if the oven must begin a changeover now.
    pub changes_program: bool,
    /// The robot that unloads the pizza, unless any robot may.
    pub robot: Option<usize>,
}

impl<'l> Timeline<'l> {
    /// Creates a timeline that contains the pizzas that are already in an oven or have left one. The line must have an after-oven robot.
    pub(crate) fn new(line: &'l Line) -> Self {
        let mut timeline = Self {
            line,
            exits: line.recipes.iter().map(|recipe| average_exits(&recipe.exits)).collect(),
            robots: line.robots.len() - usize::from(needs_spare(line)),
            grippers: line.grippers.iter().map(|gripper| gripper.free_at).collect(),
            slots: line.slots.iter().map(|slot| slot.free_at).collect(),
            capacity: Capacity::default(),
            doors: DoorBookings::new(line),
            equipment: Default::default(),
            bookings: 0,
            orders: vec![Packing { first: NEVER, last: -NEVER, sum: 0, count: 0 }; line.orders.len()],
        };
        line.jobs.iter().filter_map(|job| job.gripper).for_each(|gripper| timeline.grippers[gripper] = NEVER);
        line.robots.iter().filter(|busy| busy.mean > 0).for_each(|busy| timeline.capacity.reserve(0, busy.mean));
        for (order, packing) in line.orders.iter().zip(&mut timeline.orders) {
            order.packed_at.iter().for_each(|at| packing.add(*at));
        }
        if let Some(layout) = &line.layout {
            timeline.book_work_in_progress(layout);
        } else {
            timeline.book_stays();
            timeline.book_shelved();
        }
        timeline
    }

    fn book_stays(&mut self) {
        for (stay, service) in self.line.stays.iter().zip(expect_services(self.line, None)) {
            let margin = self.compute_margin(&stay.bake, &self.exits[stay.recipe]);
            self.capacity.reserve(service.from - margin, service.until);
            self.orders[stay.order].add(service.until);
            if let Some(slot) = stay.slot {
                self.slots[slot] = self.slots[slot].max(service.unloaded_at).max(stay.bake.end.mean);
            }
        }
    }

    fn book_shelved(&mut self) {
        for (recipe, order) in &self.line.shelved {
            let span = self.exits[*recipe].unload.mean + self.exits[*recipe].finish.mean;
            let from = self.capacity.find_gap(self.robots, 0, span);
            self.capacity.reserve(from, from + span);
            self.orders[*order].add(from + span);
        }
    }

    /// Returns the safety margin for a pizza's exit: how long before the unload the robot should be free. A margin is needed only if the
    /// variation in baking and finishing times is too large to fit within the pizza's window.
    fn compute_margin(&self, bake: &Bake, exit: &Exit) -> Ms {
        let variation = bake.end.width + bake.end.width.min(bake.grace_ms) + exit.finish.width;
        // Multiple robots can cover for each other, so a smaller margin is enough.
        let variation = if self.robots == 1 { variation } else { variation * 3 / 4 };
        (variation - (bake.window_ms - exit.unload.mean).max(0)).max(0)
    }

    pub(crate) fn reset(&mut self, to: &Self) {
        self.grippers.copy_from_slice(&to.grippers);
        self.slots.copy_from_slice(&to.slots);
        self.orders.copy_from_slice(&to.orders);
        self.doors.reset(&to.doors);
        if self.line.layout.is_some() {
            self.equipment.reset(&to.equipment);
        } else {
            self.capacity.reset(&to.capacity);
        }
    }

    /// Books a step, assuming that every task takes its mean time.
    #[inline(always)]
    pub(crate) fn book_step(&mut self, step: &Step) -> Option<Passage> {
        self.bookings += 1;
        self.book(&self.line.jobs[step.job], step, Default::default())
    }

    /// Books the devices for a job. Returns None if every suitable gripper is occupied by the pizza of a job that has not been booked yet.
    #[inline(always)]
    pub(crate) fn book(&mut self, job: &Job, step: &Step, luck: [Deviation; 3]) -> Option<Passage> {
        if let Some(layout) = &self.line.layout {
            return self.book_path(layout, job, step, luck);
        }
        let hold_until = step.hold_until;
        let (recipe, exit) = (&self.line.recipes[job.recipe], self.exits[job.recipe]);
        let gripper = match job.gripper {
            Some(gripper) => gripper,
            None => find_earliest(&self.grippers, |n| recipe.preps[n].is_some())?,
        };
        let slot = find_earliest(&self.slots, |n| recipe.bakes[self.line.slots[n].oven].is_some())?;
        let (prep, bake) = (recipe.preps[gripper]?, recipe.bakes[self.line.slots[slot].oven]?);
        let (gripper_at, slot_at) = (self.grippers[gripper], self.slots[slot]);
        let ready_at = job.gripper.map_or(gripper_at.max(job.ready_at) + luck[0].apply(prep.time), |_| job.ready_at);
        let wanted_at = ready_at.max(slot_at).max(hold_until);

        let (end, margin) = (luck[1].apply(bake.end), self.compute_margin(&bake, &exit));
        let (inside_ms, exit_ms) = (prep.load_ms + bake.release(end), exit.unload.mean + luck[2].apply(exit.finish));
        // Allow this pizza's exit (the robot time reserved for it) to overlap the next exit slightly. Otherwise, a pizza that is a little
        // late would no longer fit into its gap in the robots' schedule.
        let overlap = if job.gripper.is_some() { bake.window_ms.min(exit_ms) / 4 } else { 0 };
        let find_exit =
            |from: Ms| margin + self.capacity.find_gap(self.robots, from - margin, margin + exit_ms - overlap);
        let mut out_at = find_exit(wanted_at + inside_ms);
        if let Some(door) = self.line.find_door(slot) {
            let visits = |at: Ms| [Visit { at: at - inside_ms, ms: prep.load_ms }, Visit { at, ms: exit.unload.mean }];
            while let wait_ms @ 1.. = self.doors.find_wait(door, visits(out_at)) {
                out_at = find_exit(out_at + wait_ms);
            }
            self.doors.reserve(door, visits(out_at));
        }
        let load_at = out_at - inside_ms;

        let left_at = (out_at + exit.unload.mean).max(load_at + prep.load_ms + end);
        self.occupy_slot(slot, load_at, prep.load_ms, left_at);
        self.grippers[gripper] = load_at + prep.load_ms;
        self.capacity.reserve(out_at - margin, out_at + exit_ms);
        self.orders[job.order].add(out_at + exit_ms);

        let ahead_ms = (AHEAD_MS + prep.time.width + bake.end.width).min(recipe.stale_ms / 2);
        let prep_at = gripper_at.max(load_at - prep.time.mean - ahead_ms);
        let wait = Wait::classify(load_at > wanted_at, hold_until > ready_at.max(slot_at));
        Some(Passage {
            gripper,
            slot,
            gripper_at,
            slot_at,
            prep_at,
            load_at,
            packed_at: out_at + exit_ms,
            wait,
            changes_program: false,
            robot: None,
        })
    }

    #[inline(always)]
    fn occupy_slot(&mut self, slot: usize, load_at: Ms, load_ms: Ms, left_at: Ms) {
        self.slots[slot] = match self.line.slots[slot].belt {
            Some(belt) => load_at + ((left_at - load_at) / belt.lanes).max(load_ms + belt.spacing_ms),
            None => left_at,
        };
    }
}

#[inline(always)]
fn find_earliest(times: &[Ms], suits: impl Fn(usize) -> bool) -> Option<usize> {
    let all = || times.iter().copied().enumerate();
    // The device that is free earliest is usually suitable, and it is faster to find that device without the `suits` filter.
    let (n, at) = all().reduce(|least, next| std::hint::select_unpredictable(next.1 < least.1, next, least))?;
    let (n, at) = if suits(n) { (n, at) } else { all().filter(|(n, _)| suits(*n)).min_by_key(|(_, at)| *at)? };
    (at < NEVER).then_some(n)
}

fn average_exits(exits: &[Exit]) -> Exit {
    let average = |part: fn(&Exit) -> Time| Time {
        mean: exits.iter().map(|exit| part(exit).mean).sum::<Ms>() / exits.len() as Ms,
        width: exits.iter().map(|exit| part(exit).width).sum::<Ms>() / exits.len() as Ms,
    };
    Exit { unload: average(|exit| exit.unload), finish: average(|exit| exit.finish) }
}
