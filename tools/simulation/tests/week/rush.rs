//! Draws a lunch hour with restores from a seed. Two neighbouring kitchens take part, so that orders can move between them.

use std::collections::BTreeMap;

use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};

use crate::story::{
    Afterthought, Destination, Fault, GuestOrder, Restore, Story, Trouble, Wish, draw_clock_steps, draw_time,
};
use crate::towns::{HOUR, MINUTE, Point, START};

const SHOPS: usize = 2;
const ORDERS: usize = 30;
/// Both kitchens have been open for an hour.
const FIRST_ORDER: u64 = START + 5 * HOUR;
const LAST_ORDER: u64 = FIRST_ORDER + HOUR;
/// Both kitchens deliver to this place.
const BETWEEN: Point = Point { lat: 52.505, lon: 13.41 };

pub fn draw_rush(seed: u64) -> Story {
    let mut rng = StdRng::seed_from_u64(seed);
    let restores: Vec<Restore> = (0..rng.random_range(1..=4)).map(|_| draw_restore(&mut rng)).collect();
    let faults = restores.iter().filter_map(|restore| draw_cut(&mut rng, restore)).collect();
    let orders = (1..=ORDERS).map(|n| draw_order(&mut rng, n, &restores)).collect();
    // The clock goes wrong shortly before a backup or a restore.
    let moments = restores.iter().flat_map(|restore| [restore.backed_up_at, restore.at]);
    let chosen: Vec<u64> = moments.filter(|_| rng.random_bool(0.4)).collect();
    let starts = chosen.into_iter().map(|at| at - draw_time(&mut rng, 0..2 * MINUTE)).collect();
    let clock_steps = draw_clock_steps(&mut rng, starts, 15 * MINUTE);
    let during = FIRST_ORDER - 2 * MINUTE..LAST_ORDER + 2 * HOUR;
    Story { seed, shops: SHOPS, during, restores, orders, faults, clock_steps, ..Story::default() }
}

fn draw_restore(rng: &mut StdRng) -> Restore {
    let at = draw_time(rng, FIRST_ORDER + 5 * MINUTE..LAST_ORDER + 30 * MINUTE);
    let shop = rng.random_bool(0.35).then(|| rng.random_range(0..SHOPS));
    Restore { shop, backed_up_at: draw_time(rng, FIRST_ORDER..at), at }
}

/// Cuts a kitchen off around half of the restores. Some cuts outlast the kitchen's lease.
fn draw_cut(rng: &mut StdRng, restore: &Restore) -> Option<Fault> {
    let start = restore.at - draw_time(rng, 0..4 * MINUTE);
    let during = start..restore.at + draw_time(rng, MINUTE..12 * MINUTE);
    rng.random_bool(0.5).then(|| Fault { shop: rng.random_range(0..SHOPS), trouble: Trouble::Cut, during })
}

fn draw_order(rng: &mut StdRng, n: usize, restores: &[Restore]) -> GuestOrder {
    let placed_at = draw_time(rng, FIRST_ORDER..LAST_ORDER);
    let ready_at = rng.random_bool(0.6).then(|| placed_at + draw_time(rng, 35 * MINUTE..70 * MINUTE));
    let wish = Wish { pizzas: rng.random_range(1..=3), ready_at };
    let destination = match rng.random_bool(0.4) {
        true => Destination::Pickup(rng.random_range(0..SHOPS)),
        false => Destination::Delivery(BETWEEN),
    };
    let mut afterthoughts = BTreeMap::new();
    for _ in 0..rng.random_range(0..=4) {
        // The minutes after a restore are the dangerous ones.
        let restored_at = restores[rng.random_range(0..restores.len())].at;
        let at = match restored_at > placed_at && rng.random_bool(0.5) {
            true => restored_at + draw_time(rng, 0..3 * MINUTE),
            false => draw_time(rng, placed_at + MINUTE..ready_at.unwrap_or(placed_at + 5 * MINUTE)),
        };
        afterthoughts.insert(at, draw_afterthought(rng, wish));
    }
    GuestOrder { id: format!("o{n}"), placed_at, destination, wish, afterthoughts: afterthoughts.into_iter().collect() }
}

/// An edit may also ask for what the order had at first, which a restored database takes for no change.
fn draw_afterthought(rng: &mut StdRng, wish: Wish) -> Afterthought {
    let (pizzas, delay_ms) = (rng.random_range(1..=3), rng.random_range(0..3) * 10 * MINUTE);
    match (rng.random_range(0..10), wish.ready_at.map(|ready_at| ready_at + delay_ms)) {
        (0..2, _) => Afterthought::Cancel,
        (2..4, _) => Afterthought::Resend,
        (4..6, Some(ready_at)) => Afterthought::Reschedule(ready_at),
        (6, ready_at) => Afterthought::Edit(Wish { pizzas, ready_at }),
        _ => Afterthought::Resize(pizzas),
    }
}
