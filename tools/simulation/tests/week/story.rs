//! Draws a week's orders and faults from a seed. All times are whole minutes, in milliseconds since 1970.

use std::ops::Range;

use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};

use crate::towns::{DAY, HOUR, MINUTE, Point, SHOPS, START};

const ORDERS_PER_DAY: u64 = 100;

#[derive(Clone, Copy, Debug)]
pub enum Destination {
    /// The guest collects the order from the kitchen with this index.
    Pickup(usize),
    Delivery(Point),
}

/// The size and the time of an order.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Wish {
    pub pizzas: usize,
    pub ready_at: Option<u64>,
}

#[derive(Clone, Copy, Debug)]
pub enum Afterthought {
    Edit(Wish),
    /// An edit that names only the number of pizzas.
    Resize(usize),
    /// An edit that names only the time.
    Reschedule(u64),
    Cancel,
    /// The shop sends the order again, as it was placed.
    Resend,
}

impl Afterthought {
    /// Returns the number of pizzas and the time that an edit asks for.
    pub fn list_changes(self) -> (Option<usize>, Option<Option<u64>>) {
        match self {
            Self::Edit(wish) => (Some(wish.pizzas), Some(wish.ready_at)),
            Self::Resize(pizzas) => (Some(pizzas), None),
            Self::Reschedule(ready_at) => (None, Some(Some(ready_at))),
            Self::Cancel | Self::Resend => (None, None),
        }
    }
}

#[derive(Debug)]
pub struct GuestOrder {
    pub id: String,
    pub placed_at: u64,
    pub destination: Destination,
    pub wish: Wish,
    /// In order of time, and at most one in a minute.
    pub afterthoughts: Vec<(u64, Afterthought)>,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Trouble {
    /// The kitchen can't reach the backend.
    Cut,
    OvensOff,
    /// Only two doughs are left.
    StockOut,
}

#[derive(Debug)]
pub struct Fault {
    pub shop: usize,
    pub trouble: Trouble,
    pub during: Range<u64>,
}

/// A backup and a restore both happen at the beginning of their minute.
#[derive(Debug)]
pub struct Restore {
    /// None for the backend.
    pub shop: Option<usize>,
    pub backed_up_at: u64,
    pub at: u64,
}

/// A time in which the clock of the backend's machine is wrong.
#[derive(Debug)]
pub struct ClockStep {
    pub during: Range<u64>,
    /// Each step has other milliseconds, so that a stored time shows by which clock it was taken.
    pub ahead_ms: i64,
}

/// Something that a kitchen's staff or computers do.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Happening {
    /// The price of a pizza changes to this many cents.
    Price(u32),
    /// A pizza of the last ready order is thrown away.
    WriteOff,
    Remake,
    Failover,
}

#[derive(Default)]
pub struct Story {
    pub seed: u64,
    /// Number of kitchens that take part, counted from the beginning of `SHOPS`.
    pub shops: usize,
    pub during: Range<u64>,
    pub restores: Vec<Restore>,
    pub orders: Vec<GuestOrder>,
    pub faults: Vec<Fault>,
    pub clock_steps: Vec<ClockStep>,
    /// True if the shop has a webhook, whose messages then wait in the database.
    pub has_webhook: bool,
    /// Each has its time, and the index of its kitchen.
    pub happenings: Vec<(u64, usize, Happening)>,
}

impl Story {
    pub fn read_backend_clock(&self, wall: u64) -> u64 {
        wall.saturating_add_signed(
            self.clock_steps.iter().find(|it| it.during.contains(&wall)).map_or(0, |it| it.ahead_ms),
        )
    }

    /// Returns the true time of one that the backend has stored.
    pub fn correct_time(&self, stored: u64) -> u64 {
        let mut corrected = self.clock_steps.iter().map(|step| stored.saturating_add_signed(-step.ahead_ms));
        corrected.find(|wall| wall % MINUTE == 0).unwrap_or(stored)
    }

    pub fn has_trouble(&self, shop: usize, trouble: Trouble, wall: u64) -> bool {
        self.faults.iter().any(|fault| (fault.shop, fault.trouble) == (shop, trouble) && fault.during.contains(&wall))
    }
}

/// No order is placed after `days`, and none is due more than a day later.
pub fn draw_story(seed: u64, days: u64) -> Story {
    let last_order = START + days * DAY;
    let mut rng = StdRng::seed_from_u64(seed);
    let mut orders: Vec<GuestOrder> =
        (0..days * ORDERS_PER_DAY).map(|_| draw_order(&mut rng, None, last_order)).collect();
    let troubles = [Trouble::Cut, Trouble::OvensOff, Trouble::StockOut].into_iter().cycle();
    let faults: Vec<Fault> =
        troubles.take(days as usize * 18 / 7).map(|trouble| draw_fault(&mut rng, trouble, last_order)).collect();
    // A fault proves something only if it meets orders, so some are placed for its time.
    for fault in &faults {
        orders.extend((0..6).map(|_| draw_order(&mut rng, Some(fault), last_order)));
    }
    orders.sort_by_key(|order| order.placed_at);
    orders.iter_mut().zip(1..).for_each(|(order, n)| order.id = format!("o{n}"));
    let starts: Vec<u64> = (0..14).map(|_| draw_time(&mut rng, START + HOUR..last_order)).collect();
    let clock_steps = draw_clock_steps(&mut rng, starts, 5 * HOUR);
    Story { seed, shops: SHOPS.len(), during: START..last_order + DAY, orders, faults, clock_steps, ..Story::default() }
}

/// Draws steps in both directions, of a minute to a few hours.
pub fn draw_clock_steps(rng: &mut StdRng, starts: Vec<u64>, length_max: u64) -> Vec<ClockStep> {
    let draw = |(start, mark): (u64, i64)| {
        let size_ms = [MINUTE, 20 * MINUTE, HOUR, 3 * HOUR][rng.random_range(0..4)] as i64;
        let ahead_ms = mark + if rng.random_bool(0.5) { size_ms } else { -size_ms };
        ClockStep { during: start..start + draw_time(rng, MINUTE..length_max), ahead_ms }
    };
    starts.into_iter().zip(1..).map(draw).collect()
}

pub fn draw_time(rng: &mut StdRng, range: Range<u64>) -> u64 {
    rng.random_range(range.start / MINUTE..range.end / MINUTE) * MINUTE
}

fn draw_fault(rng: &mut StdRng, trouble: Trouble, last_order: u64) -> Fault {
    let shop = rng.random_range(0..SHOPS.len());
    let mut times = std::iter::repeat_with(|| draw_time(rng, START + 6 * HOUR..last_order));
    let start = times.find(|wall| SHOPS[shop].takes_orders_for_now(*wall)).unwrap();
    Fault { shop, trouble, during: start..start + draw_time(rng, 30 * MINUTE..2 * HOUR) }
}

fn draw_order(rng: &mut StdRng, fault: Option<&Fault>, last_order: u64) -> GuestOrder {
    let shop = fault.map_or_else(|| rng.random_range(0..SHOPS.len()), |fault| fault.shop);
    let (placed_at, ready_at) = match (fault, rng.random_bool(if fault.is_some() { 0.5 } else { 0.25 })) {
        (Some(fault), true) => (fault.during.start - 2 * HOUR, Some(draw_time(rng, fault.during.clone()))),
        (Some(fault), false) => (draw_time(rng, fault.during.clone()), None),
        (None, is_for_later) => {
            let placed_at = draw_time(rng, START + HOUR..last_order);
            (placed_at, is_for_later.then(|| placed_at + draw_time(rng, HOUR..20 * HOUR)))
        }
    };
    let wish = Wish { pizzas: rng.random_range(1..=3), ready_at };
    let afterthought = draw_afterthought(rng, wish).map(|thought| {
        let until = ready_at.map_or(placed_at + 3 * MINUTE, |ready_at| ready_at - 20 * MINUTE);
        (draw_time(rng, placed_at + MINUTE..until), thought)
    });
    // Guests who live close to a kitchen are often in its neighbour's area too.
    let destination = draw_destination(rng, shop, if fault.is_some() { 0.3 } else { 1.0 });
    GuestOrder { id: String::new(), placed_at, destination, wish, afterthoughts: Vec::from_iter(afterthought) }
}

fn draw_destination(rng: &mut StdRng, shop: usize, spread: f64) -> Destination {
    let Point { lat, lon } = SHOPS[shop].place;
    match rng.random_range(0..100) {
        0..35 => Destination::Pickup(shop),
        35..38 => Destination::Delivery(Point { lat: 53.55, lon: 9.99 }),
        _ => Destination::Delivery(Point {
            lat: lat + spread * rng.random_range(-0.04..0.04),
            lon: lon + spread * rng.random_range(-0.06..0.06),
        }),
    }
}

fn draw_afterthought(rng: &mut StdRng, wish: Wish) -> Option<Afterthought> {
    match rng.random_range(0..100) {
        0..4 => Some(Afterthought::Cancel),
        4..12 => Some(Afterthought::Edit(Wish { pizzas: wish.pizzas % 3 + 1, ..wish })),
        12..35 => Some(Afterthought::Edit(Wish { ready_at: Some(wish.ready_at? + 90 * MINUTE), ..wish })),
        _ => None,
    }
}
