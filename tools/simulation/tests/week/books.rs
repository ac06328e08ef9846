//! Draws a week in two kitchens for their owner's books, and counts its figures from the guests' orders and the devices' records.
//!
//! The first kitchen works until 04:00 at the weekend, when the clocks change. The second switches everything off at night.

use std::collections::BTreeMap;

use jiff::civil::Date;
use jiff::{Timestamp, ToSpan};
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};

use crate::record::Record;
use crate::site::FIRST_PRICE;
use crate::story::{Destination, GuestOrder, Happening, Story, Wish, draw_clock_steps, draw_time};
use crate::towns::{DAY, HOUR, MINUTE, SHOPS, START};

const ORDERS: usize = 160;
/// The next Thursday, 14:00 in Berlin.
pub const END: u64 = START + 7 * DAY + 6 * HOUR;
/// Both prices change on Monday at 15:00.
const NEW_PRICE: (u64, u32) = (START + 4 * DAY + 7 * HOUR, 1_200);

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Figures {
    pub orders: u64,
    pub pizzas: u64,
    pub wasted: u64,
    pub cents: u64,
    pub failed: u64,
    pub late: u64,
    pub failovers: u64,
}

/// The figures of each kitchen's business days.
pub type Books = BTreeMap<(usize, Date), Figures>;

pub fn draw_story(seed: u64) -> Story {
    let mut rng = StdRng::seed_from_u64(seed);
    let mut orders: Vec<GuestOrder> = (0..ORDERS).map(|n| draw_order(&mut rng, n)).collect();
    // These orders are placed at the old price, and made at the new one.
    for (shop, order) in orders.iter_mut().take(2).enumerate() {
        order.placed_at = NEW_PRICE.0 - HOUR;
        order.wish.ready_at = Some(NEW_PRICE.0 + HOUR);
        order.destination = Destination::Pickup(shop);
    }
    let mut happenings = Vec::new();
    for shop in 0..2 {
        happenings.push((NEW_PRICE.0, shop, Happening::Price(NEW_PRICE.1)));
        let kinds = [Happening::WriteOff, Happening::WriteOff, Happening::Remake, Happening::Failover];
        happenings.extend(kinds.into_iter().cycle().take(16).map(|it| (draw_open_time(&mut rng, shop), shop, it)));
        // At 11:00 on Saturday, staff find a pizza from the night before.
        happenings.push((START + 2 * DAY + 4 * HOUR, shop, Happening::WriteOff));
    }
    let starts = orders.iter().step_by(20).map(|order| order.placed_at).collect();
    let clock_steps = draw_clock_steps(&mut rng, starts, 3 * HOUR);
    Story { seed, shops: 2, during: START..END, orders, clock_steps, happenings, ..Story::default() }
}

fn draw_open_time(rng: &mut StdRng, shop: usize) -> u64 {
    let mut times = std::iter::repeat_with(|| draw_time(rng, START + 5 * HOUR..END - 3 * HOUR));
    times.find(|wall| SHOPS[shop].takes_orders_for_now(*wall)).unwrap()
}

fn draw_order(rng: &mut StdRng, n: usize) -> GuestOrder {
    let shop = n % 2;
    let placed_at = draw_open_time(rng, shop);
    let ready_at = Some(placed_at + 2 * HOUR).filter(|wall| n.is_multiple_of(5) && SHOPS[shop].can_hand_out(*wall));
    let wish = Wish { pizzas: rng.random_range(1..=3), ready_at };
    GuestOrder {
        id: format!("o{n}"),
        placed_at,
        destination: Destination::Pickup(shop),
        wish,
        afterthoughts: Vec::new(),
    }
}

/// Returns the date of the shift. No kitchen works at 06:00.
pub fn find_shift(wall: u64) -> Date {
    let zone = jiff::tz::TimeZone::get("Europe/Berlin").unwrap();
    (zone.to_datetime(Timestamp::from_millisecond(wall as i64).unwrap()) - 6.hours()).date()
}

pub fn count_figures(story: &Story, record: &Record) -> Books {
    assert!(record.refusals.is_empty(), "{:?}", record.refusals);
    let mut books = Books::new();
    for order in &story.orders {
        let packed = record.packed.get(&order.id);
        let mut packed = Vec::from_iter(packed.unwrap_or_else(|| panic!("not made: {:?}", record.rows.get(&order.id))));
        packed.sort_by_key(|pizza| pizza.wall);
        let (shop, ready_wall) = (packed[0].shop, packed[order.wish.pizzas - 1].wall);
        let thrown: Vec<_> = record.thrown_away.iter().filter(|(id, ..)| *id == order.id).collect();
        thrown.iter().for_each(|(_, wall, _)| books.entry((shop, find_shift(*wall))).or_default().wasted += 1);
        let sold = (packed.len() - thrown.len()) as u64;
        let price = if order.placed_at < NEW_PRICE.0 { FIRST_PRICE } else { NEW_PRICE.1 };
        let promised_wall = order.wish.ready_at.map_or(order.placed_at + 30 * MINUTE, |wall| wall + 2 * MINUTE);
        assert!(order.wish.ready_at.is_none_or(|wall| ready_wall.abs_diff(wall) < 10 * MINUTE), "{order:?} has moved");
        let day = books.entry((shop, find_shift(ready_wall))).or_default();
        day.orders += 1;
        day.pizzas += sold;
        day.cents += sold * u64::from(price);
        day.failed += u64::from(sold == 0);
        day.late += u64::from(ready_wall > promised_wall);
    }
    for (wall, shop, _) in story.happenings.iter().filter(|(.., it)| *it == Happening::Failover) {
        books.entry((*shop, find_shift(*wall))).or_default().failovers += 1;
    }
    books
}

/// Adds up a kitchen's days from `first` to `last`.
pub fn sum_days(books: &Books, shop: usize, first: Date, last: Date) -> Figures {
    books.range((shop, first)..=(shop, last)).fold(Figures::default(), |sum, (_, day)| Figures {
        orders: sum.orders + day.orders,
        pizzas: sum.pizzas + day.pizzas,
        wasted: sum.wasted + day.wasted,
        cents: sum.cents + day.cents,
        failed: sum.failed + day.failed,
        late: sum.late + day.late,
        failovers: sum.failovers + day.failovers,
    })
}
