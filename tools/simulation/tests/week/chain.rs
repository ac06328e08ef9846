//! Plays a story minute by minute, and records what the guests were told and what the devices packed.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use brigade_api::hours::HoursBody;
use brigade_backend::store::{AuditEntry, Mode, OrderRow, Registration};
use brigade_backend::{Backend, Options, OrderEdit, PlaceError, Waiting};
use brigade_controller::config::SiteConfig;
use brigade_controller::leader::backend_sync::request::RequestContent;
use brigade_controller::leader::backend_sync::{answer, request};
use brigade_kitchen::{Command, DeviceKind, Job, Reply};
use brigade_simulate::{Plan, SteppedKitchen};
use serde_json::{Value, from_value, json};

use crate::story::{Afterthought, Destination, GuestOrder, LAST_ORDER, Story, Trouble};
use crate::towns::{DAY, MINUTE, SHOPS, START, Shop};

/// A real kitchen waits in a long poll. Here, one that has nothing to say calls at this interval.
const CALL_MS: u64 = 3 * MINUTE;
/// Staff switch the devices on this long before the opening.
const WARM_UP_MS: u64 = 15 * MINUTE;

/// A pizza that has waited this long for the rest of its order is thrown away.
pub const STALE_MS: u64 = 15 * MINUTE;

/// A pizza that a device has packed.
#[derive(Debug)]
pub struct Packed {
    pub shop: usize,
    /// Position in the order.
    pub item: u16,
    pub wall: u64,
}

#[derive(Default)]
pub struct Record {
    pub refusals: BTreeMap<String, PlaceError>,
    /// The accepted orders at the end of the week.
    pub rows: BTreeMap<String, OrderRow>,
    /// For each order whose guest had an afterthought, whether the backend accepted it.
    pub afterthoughts: BTreeMap<String, bool>,
    /// The time at which each kitchen last received each order.
    pub arrivals: BTreeMap<(String, usize), u64>,
    pub packed: BTreeMap<String, Vec<Packed>>,
}

struct Site<'a> {
    index: usize,
    line: SteppedKitchen<'a>,
    /// Order IDs by the kitchen's order numbers, which are all that devices know.
    orders: BTreeMap<u64, String>,
    called_at: u64,
    has_news: bool,
    is_short: bool,
}

pub async fn play(story: &Story) -> Record {
    let (dir, clock) = (tempfile::tempdir().unwrap(), Arc::new(AtomicU64::new(START)));
    let backend = open_backend(dir.path(), clock.clone()).await;
    let plans: Vec<Plan> = (0..SHOPS.len()).map(|index| plan_line(story.seed + index as u64)).collect();
    let mut sites: Vec<Site<'_>> = plans.iter().enumerate().map(|(index, plan)| Site::open(index, plan)).collect();
    let mut record = Record::default();
    for wall in (START..LAST_ORDER + DAY).step_by(MINUTE as usize) {
        clock.store(wall, Ordering::Relaxed);
        for site in &mut sites {
            site.pass_minute(story, wall);
            site.call(&backend, story, wall, &mut record).await;
        }
        backend.round().await.unwrap();
        for order in &story.orders {
            if let Some(kitchen) = serve_guest(&backend, order, wall, &mut record).await {
                let site = sites.iter_mut().find(|site| SHOPS[site.index].id == kitchen).unwrap();
                site.has_news = true;
                site.call(&backend, story, wall, &mut record).await;
            }
        }
    }
    for order in &story.orders {
        let row = backend.store().order(&order.id.parse().unwrap()).await.unwrap();
        record.rows.extend(row.map(|row| (order.id.clone(), row)));
    }
    sites.iter().for_each(|site| site.list_packed(&mut record));
    record
}

async fn open_backend(dir: &std::path::Path, clock: Arc<AtomicU64>) -> Backend {
    let database = format!("sqlite://{}", dir.join("backend.db").display());
    let options = Options { database, unreachable_ms: CALL_MS + MINUTE, lease_ms: 2 * CALL_MS, ..Options::default() };
    let clock = Arc::new(move || clock.load(Ordering::Relaxed));
    let backend = Backend::open_with_clocks(options, clock.clone(), clock, Default::default()).await.unwrap();
    for shop in &SHOPS {
        let (id, name, urls, api_token) = (shop.id.parse().unwrap(), shop.id.to_owned(), Vec::new(), String::new());
        let registration = Registration { id, name, place: None, mode: Mode::Pull, urls, api_token };
        let profile = from_value(shop.write_profile()).unwrap();
        backend.register_with(registration, profile, AuditEntry::default()).await.unwrap();
    }
    backend
}

fn plan_line(seed: u64) -> Plan {
    let recipe = json!({
        "id": "margherita", "title": "Margherita", "prep_ms": 45_000, "transfer_ms": 8_000, "bake_ms": 150_000, "window_ms": 60_000,
        "stale_ms": STALE_MS, "finish_ms": 30_000, "oven_program": "hot", "uses": { "dough": 1 },
    });
    Plan { seed, noise_permille: 50, ..Plan::new("1/2/2".parse().unwrap(), vec![from_value(recipe).unwrap()]) }
}

/// Sends the request that this guest makes in this minute, if any. Returns the kitchen that it concerns.
async fn serve_guest(backend: &Backend, order: &GuestOrder, wall: u64, record: &mut Record) -> Option<String> {
    let afterthought = order.afterthought.filter(|(at, _)| *at == wall).map(|(_, thought)| thought);
    if afterthought.is_none() && order.placed_at != wall {
        return None;
    }
    let (id, entry) = (order.id.parse().unwrap(), AuditEntry::default());
    let Some(afterthought) = afterthought else {
        let placed = backend.place(id, from_value(write_order(order)).unwrap(), "shop", entry).await;
        let (row, _) = placed.map_err(|why| record.refusals.insert(order.id.clone(), why)).ok()?;
        return Some(row.standing.kitchen?.to_string());
    };
    let row = backend.store().order(&id).await.unwrap()?;
    let is_accepted = match afterthought {
        Afterthought::Cancel => backend.cancel(&id, entry).await.is_ok(),
        Afterthought::Edit(wish) => {
            let items = Some(vec!["margherita".parse().unwrap(); wish.pizzas]);
            let edit = OrderEdit { items, ready_wall: Some(wish.ready_at), ..OrderEdit::default() };
            backend.edit_order(&row, edit, entry).await.is_ok()
        }
    };
    record.afterthoughts.insert(order.id.clone(), is_accepted);
    Some(row.standing.kitchen?.to_string())
}

fn write_order(order: &GuestOrder) -> Value {
    let mut body = json!({ "items": vec!["margherita"; order.wish.pizzas], "ready_at": order.wish.ready_at.map(brigade_api::rfc3339) });
    match order.destination {
        Destination::Pickup(shop) => body["kitchen"] = SHOPS[shop].id.into(),
        Destination::Delivery(guest) => body["place"] = json!({ "lat": guest.lat, "lon": guest.lon }),
    }
    body
}

impl<'a> Site<'a> {
    fn open(index: usize, plan: &'a Plan) -> Self {
        let (shop, mut line) = (&SHOPS[index], SteppedKitchen::open(plan, START));
        let zone = SiteConfig { time_zone: shop.zone.to_owned(), ..SiteConfig::default() }.tabulate_zone(START);
        let hours = from_value::<HoursBody>(shop.write_hours()).unwrap().to_hours(zone).unwrap();
        assert_eq!(line.apply(Command::PutHours { hours: Some(hours) }), Reply::Done);
        Self { index, line, orders: BTreeMap::new(), called_at: 0, has_news: true, is_short: false }
    }

    fn shop(&self) -> &'static Shop {
        &SHOPS[self.index]
    }

    /// Returns true if the staff are there: from shortly before the opening, and until the last order is made.
    fn is_staffed(&self, wall: u64) -> bool {
        let is_busy = self.line.kitchen().active_orders().next().is_some();
        wall < START + MINUTE || is_busy || self.shop().is_open(wall) || self.shop().is_open(wall + WARM_UP_MS)
    }

    fn pass_minute(&mut self, story: &Story, wall: u64) {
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

    /// Exchanges with the backend until neither side has more to say. Every second kitchen also switches its computers off at night.
    async fn call(&mut self, backend: &Backend, story: &Story, wall: u64, record: &mut Record) {
        let is_asleep = self.index % 2 == 1 && !self.is_staffed(wall);
        if is_asleep || story.has_trouble(self.index, Trouble::Cut, wall) {
            return;
        }
        let (id, now) = (self.shop().id.parse().unwrap(), wall - START);
        for _ in 0..10 {
            let kitchen = self.line.kitchen();
            if !self.has_news && kitchen.feed().next().is_none() && wall < self.called_at + CALL_MS {
                return;
            }
            let mut asked = request::of(kitchen, now, RequestContent::Outcomes);
            asked.report = Some(request::report(kitchen));
            let answered = backend.exchange(&id, &asked, Waiting::No).await.unwrap();
            let plan = answer::plan(kitchen, &answered, 10_000);
            plan.changes
                .into_iter()
                .chain(plan.follow.map(Command::FollowBackend))
                .for_each(|command| drop(self.line.apply(command)));
            for order in plan.orders {
                let name = order.id.to_string();
                if let Reply::Placed { number, .. } = self.line.apply(Command::TakeAssignment(order)) {
                    record.arrivals.insert((name.clone(), self.index), wall);
                    self.orders.insert(number, name);
                }
            }
            self.line.run_until(now);
            (self.called_at, self.has_news) = (wall, false);
        }
        panic!("{} and the backend never finish their exchange at {}", self.shop().id, brigade_api::rfc3339(wall));
    }

    fn list_packed(&self, record: &mut Record) {
        for span in self.line.spans().iter().filter(|span| span.job == Job::Finish && span.how.is_empty()) {
            let packed = record.packed.entry(self.orders[&span.pizza.order].clone()).or_default();
            packed.push(Packed { shop: self.index, item: span.pizza.item, wall: START + span.until });
        }
    }
}
