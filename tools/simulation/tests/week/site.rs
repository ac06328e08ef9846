//! One kitchen of the chain: a real state machine with simulated devices, and its exchanges with the backend.

use std::collections::{BTreeMap, BTreeSet};
use std::io;

use brigade_api::hours::HoursBody;
use brigade_backend::store::OrderRow;
use brigade_backend::{Backend, ExchangeError, Waiting};
use brigade_controller::config::SiteConfig;
use brigade_controller::leader::backend_sync::recall::{OrderRecords, read_page};
use brigade_controller::leader::backend_sync::request::RequestContent;
use brigade_controller::leader::backend_sync::{answer, request};
use brigade_kitchen::{BusinessDay, Command, DeviceKind, Job, Order, Reply};
use brigade_protocol::exchange::{ExchangeAnswer, LogLine};
use brigade_protocol::recall::Recall;
use brigade_simulate::{Backup, Plan, SteppedKitchen};
use serde_json::{from_value, json};

use crate::record::{Packed, Record, STALE_MS};
use crate::story::{Story, Trouble};
use crate::towns::{MINUTE, SHOPS, START, Shop};

/// A real kitchen waits in a long poll. Here, one that has nothing to say calls at this interval.
pub const CALL_MS: u64 = 3 * MINUTE;
/// The price of a pizza at the start, in cents.
pub const FIRST_PRICE: u32 = 950;
/// Staff switch the devices on this long before the opening.
const WARM_UP_MS: u64 = 15 * MINUTE;

pub struct Site<'a> {
    pub index: usize,
    pub line: SteppedKitchen<'a>,
    pub called_at: u64,
    pub has_news: bool,
    /// Order IDs by the kitchen's order numbers, which are all that devices know.
    pub orders: BTreeMap<u64, String>,
    /// The orders that have arrived, each with its assignment number.
    assignments: BTreeSet<(String, u64)>,
    recall: Option<Recall>,
    is_short: bool,
    pub was_asleep: bool,
}

pub fn plan_line(seed: u64) -> Plan {
    let recipe = json!({
        "id": "margherita", "title": "Margherita", "prep_ms": 45_000, "transfer_ms": 8_000, "bake_ms": 150_000, "window_ms": 60_000,
        "stale_ms": STALE_MS, "finish_ms": 30_000, "oven_program": "hot", "uses": { "dough": 1 },
        "price": { "amount": FIRST_PRICE, "currency": "EUR" },
    });
    Plan { seed, noise_permille: 50, ..Plan::new("1/2/2".parse().unwrap(), vec![from_value(recipe).unwrap()]) }
}

impl<'a> Site<'a> {
    pub fn open(index: usize, plan: &'a Plan) -> Self {
        let (shop, mut line) = (&SHOPS[index], SteppedKitchen::open(plan, START));
        let zone = SiteConfig { time_zone: shop.zone.to_owned(), ..SiteConfig::default() }.tabulate_zone(START);
        let hours = from_value::<HoursBody>(shop.write_hours()).unwrap().to_hours(zone.clone()).unwrap();
        let day = Command::SetBusinessDay(BusinessDay { zone, starts_minute: 0 });
        assert_eq!(line.apply(day), Reply::Done);
        assert_eq!(line.apply(Command::PutHours { hours: Some(hours) }), Reply::Done);
        let (orders, assignments) = Default::default();
        Self {
            index,
            line,
            called_at: 0,
            has_news: true,
            orders,
            assignments,
            recall: None,
            is_short: false,
            was_asleep: false,
        }
    }

    pub fn shop(&self) -> &'static Shop {
        &SHOPS[self.index]
    }

    /// Returns true if the staff are there: from shortly before the opening, and until the last order is made.
    fn is_staffed(&self, wall: u64) -> bool {
        let is_busy = self.line.kitchen().active_orders().next().is_some();
        wall < START + MINUTE || is_busy || self.shop().is_open(wall) || self.shop().is_open(wall + WARM_UP_MS)
    }

    pub fn pass_minute(&mut self, story: &Story, wall: u64) {
        self.line.run_until(wall - START);
        let (is_on, has_trouble) = (self.is_staffed(wall), |trouble| story.has_trouble(self.index, trouble, wall));
        let (has_heat, is_short) = (is_on && !has_trouble(Trouble::OvensOff), has_trouble(Trouble::StockOut));
        for (kind, is_on) in
            [(DeviceKind::BeforeOven, is_on), (DeviceKind::Oven, has_heat), (DeviceKind::AfterOven, is_on)]
        {
            self.line.set_power(kind, is_on);
        }
        if std::mem::replace(&mut self.is_short, is_short) != is_short {
            let count = json!({ "count_stock": { "ingredient": "dough", "level": if is_short { 2 } else { 10_000 } } });
            self.line.apply(Command::ChangeMenu(from_value(count).unwrap()));
            self.has_news = true;
        }
        self.line.run_until(wall - START);
    }

    /// Every second kitchen also switches its computers off at night.
    pub fn is_asleep(&self, wall: u64) -> bool {
        self.index % 2 == 1 && !self.is_staffed(wall)
    }

    /// Exchanges with the backend until neither side has more to say.
    pub async fn call(&mut self, backend: &Backend, story: &Story, wall: u64, record: &mut Record) {
        if self.is_asleep(wall) || story.has_trouble(self.index, Trouble::Cut, wall) {
            return;
        }
        let (id, now) = (self.shop().id.parse().unwrap(), wall - START);
        for _ in 0..10 {
            let kitchen = self.line.kitchen();
            if !self.has_news && kitchen.feed().next().is_none() && wall < self.called_at + CALL_MS {
                return;
            }
            let mut asked = request::of(kitchen, now, RequestContent::Outcomes);
            asked.wall = Some(wall);
            asked.days = request::list_past_days(kitchen);
            asked.report = Some(request::report(kitchen));
            asked.recalled = self.recall.map(|recall| read_page(self, recall, wall).unwrap());
            if !asked.outcomes.is_empty() {
                // The backend infers from the last log line which orders it may have missed.
                let (index, event, text) = (kitchen.meta().index, "line".to_owned(), String::new());
                asked.logs.push(LogLine { index, wall, event, order: None, device: None, text });
            }
            let answered = match backend.exchange.exchange(&id, &asked, Waiting::No).await {
                // A restore takes no time here, so the backend still expects the original.
                Err(ExchangeError::SecondCluster) => return,
                answered => answered.unwrap(),
            };
            assert!(answered.acknowledged <= kitchen.meta().feed_last, "the kitchen would ignore {answered:?}");
            self.follow(&answered, wall, record);
            record.calls.insert((self.index, wall));
            (self.called_at, self.has_news, self.recall) = (wall, answered.recall.is_some(), answered.recall);
            let is_held_back = answered.acknowledged + 1 < asked.first + asked.outcomes.len() as u64;
            if is_held_back && self.recall.is_none() {
                return;
            }
        }
        panic!("{} and the backend never finish their exchange at {}", self.shop().id, brigade_api::rfc3339(wall));
    }

    fn follow(&mut self, answered: &ExchangeAnswer, wall: u64, record: &mut Record) {
        let plan = answer::plan(self.line.kitchen(), answered, 10_000);
        for command in plan.changes.into_iter().chain(plan.follow.map(Command::FollowBackend)) {
            self.line.apply(command);
        }
        for order in plan.orders {
            let (name, assignment) = (order.id.to_string(), order.assignment);
            if let Reply::Placed { number, .. } = self.line.apply(Command::TakeAssignment(order)) {
                record.arrivals.insert((name.clone(), self.index), wall);
                self.assignments.insert((name.clone(), assignment));
                self.orders.insert(number, name);
            }
        }
        self.line.run_until(wall - START);
    }

    pub fn restore(&mut self, backup: Backup) {
        self.line.restore(backup);
        self.orders.extend(self.line.kitchen().orders().map(|order| (order.number, order.id.to_string())));
        (self.has_news, self.recall) = (true, None);
    }

    /// Returns true if the order's last assignment has arrived here.
    pub fn has_received(&self, row: &OrderRow) -> bool {
        self.assignments.contains(&(row.id.to_string(), row.standing.assignment))
    }

    pub fn holds(&self, order: &str) -> bool {
        self.line.kitchen().orders().any(|open| open.id.as_str() == order)
    }

    pub fn list_packed(&self, record: &mut Record) {
        for span in self.line.spans().iter().filter(|span| span.job == Job::Finish && span.how.is_empty()) {
            let packed = record.packed.entry(self.orders[&span.pizza.order].clone()).or_default();
            packed.push(Packed { shop: self.index, item: span.pizza.item, wall: START + span.until });
        }
    }
}

impl OrderRecords for Site<'_> {
    fn list_open(&self) -> Vec<Order> {
        self.line.kitchen().orders().cloned().collect()
    }

    fn list_rows_back(&self, before: &[u8], limit: usize) -> io::Result<Vec<(Vec<u8>, Vec<u8>)>> {
        let rows = self.line.archive().range(..before.to_vec()).rev().take(limit);
        Ok(rows.map(|(key, value)| (key.clone(), value.clone())).collect())
    }

    fn read_row(&self, key: &[u8]) -> io::Result<Option<Vec<u8>>> {
        Ok(self.line.archive().get(key).cloned())
    }
}
