//! A simulated kitchen that speaks the exchange protocol and records which orders it starts.
//!
//! It has no real clock and no connection. It follows the protocol exactly, so if an order is started twice, the backend is at fault.

use std::collections::BTreeMap;

use brigade_protocol::Id;
use brigade_protocol::allergens::Allergy;
use brigade_protocol::exchange::{
    Assignment, ExchangeAnswer, ExchangeRequest, Held, ItemReport, LogLine, News, Outcome, Progress, QuoteMs, Report,
    UpOf,
};
use brigade_protocol::guests::OrderAllergy;
use brigade_protocol::recall::{Recall, RecallPage, RecalledOrder};
use brigade_types::ticket::OrderDetails;

/// The rules version of the previous release, which is the oldest that a backend accepts.
const RULES: u32 = 11;

pub fn id(text: &str) -> Id {
    text.parse().unwrap()
}

pub struct FakeKitchen {
    pub id: Id,
    pub series: Id,
    /// The kitchen's local clock, in milliseconds. It differs from all other clocks by a large offset.
    pub clock: u64,
    /// Wall-clock time that the kitchen reports, in milliseconds since 1970. It may be wrong.
    pub wall: u64,
    pub report: Report,
    pub held: BTreeMap<Id, HeldOrder>,
    pub feed: Vec<Outcome>,
    pub next: u64,
    pub logs: Vec<LogLine>,
    pub configuration: u64,
    /// Orders that this kitchen has started, with their assignment numbers.
    pub started: Vec<Held>,
    /// Orders that the backend revoked.
    pub revoked: Vec<Held>,
    pub lease_until: u64,
    /// Every order that the kitchen has ever accepted.
    pub orders: BTreeMap<Id, RecalledOrder>,
    /// The allergies of `orders`.
    pub allergies: BTreeMap<Id, Allergy>,
    /// The orders that each request reports as erased.
    pub erased: Option<Vec<Id>>,
    recall: Option<Recall>,
}

#[derive(Clone, Debug)]
pub struct HeldOrder {
    pub assignment: u64,
    pub progress: Progress,
    /// Sequence number of the outcome that reported this order as STARTING.
    pub starting: Option<u64>,
}

impl FakeKitchen {
    pub fn new(name: &str) -> Self {
        let quote = QuoteMs { p50_ms: 300_000, p95_ms: 400_000 };
        let report = Report {
            status: "NORMAL".to_owned(),
            state: "NORMAL".to_owned(),
            capacity: [("bake".to_owned(), UpOf { up: 4, of: 4 })].into(),
            limit_milli_per_hour: Some(60_000),
            rate_milli_per_hour: Some(30_000),
            quotes: [(id("margherita"), quote), (id("funghi"), quote)].into(),
            bookings: Some(Vec::new()),
            rules: Some(RULES),
            ..Report::default()
        };
        Self {
            id: id(name),
            series: id("s1"),
            clock: 1_000_000,
            wall: 0,
            report,
            held: BTreeMap::new(),
            feed: Vec::new(),
            next: 1,
            logs: Vec::new(),
            configuration: 0,
            started: Vec::new(),
            revoked: Vec::new(),
            lease_until: 0,
            orders: BTreeMap::new(),
            allergies: BTreeMap::new(),
            erased: None,
            recall: None,
        }
    }

    pub fn request(&self) -> ExchangeRequest {
        let held = self.held.iter().map(|(order, mine)| Held { order: order.clone(), assignment: mine.assignment });
        ExchangeRequest {
            held: held.collect(),
            outcomes: self.feed.iter().take(500).cloned().collect(),
            report: Some(self.report.clone()),
            logs: self.logs.clone(),
            configuration: self.configuration,
            erased: self.erased.clone(),
            allergies: Some(self.list_allergies()),
            recalled: self.recall.map(|recall| RecallPage {
                recall,
                orders: self.orders.values().cloned().collect(),
                next: None,
            }),
            ..ExchangeRequest::new(self.series.clone(), self.clock, self.feed.first().map_or(self.next, |o| o.number))
        }
    }

    /// Returns the allergies of the orders that a request names.
    fn list_allergies(&self) -> Vec<OrderAllergy> {
        let describe = |(order, allergy): (&Id, &Allergy)| {
            let changes = |outcome: &Outcome| matches!(&outcome.news, News::Order { order: id, change: Some(_), .. } if id == order);
            let is_named = self.held.contains_key(order) || self.recall.is_some() || self.feed.iter().any(changes);
            let held = Held { order: order.clone(), assignment: self.orders.get(order)?.assignment };
            is_named.then(|| (held, allergy.clone()))
        };
        OrderAllergy::collect(self.allergies.iter().filter_map(describe))
    }

    /// Answers the response's changes. With a `refusal`, only their allergies take effect.
    pub fn answer_changes(&mut self, answer: &ExchangeAnswer, refusal: Option<&str>) {
        for change in &answer.changes {
            let Some(known) = self.orders.get_mut(&change.order).filter(|known| known.answered < change.number) else {
                continue;
            };
            known.answered = change.number;
            if refusal.is_none() {
                known.items.clone_from(&change.items);
                known.details = change.details.as_ref().unwrap_or(&known.details).clone();
            }
            self.take_allergy(answer, &change.order, change.assignment);
            self.report_items(&change.order, refusal);
        }
    }

    /// Reports an order's content as it is in `orders`.
    pub fn report_items(&mut self, order: &Id, refusal: Option<&str>) {
        let RecalledOrder { order, assignment, status, items, details, answered, .. } = self.orders[order].clone();
        let change = Some(ItemReport {
            items,
            answered,
            refusal: refusal.map(str::to_owned),
            details: Some(Box::new(details)),
            sale: Default::default(),
            handover: None,
        });
        self.report_news(News::Order {
            order,
            assignment,
            status,
            reason: None,
            change,
            daily_number: None,
            reopened: false,
        });
    }

    fn take_allergy(&mut self, answer: &ExchangeAnswer, order: &Id, assignment: u64) {
        self.allergies.entry(order.clone()).or_default().merge(&OrderAllergy::find(
            &answer.allergies,
            order,
            assignment,
        ));
    }

    /// Processes a response: starts the orders whose STARTING report was acknowledged, and accepts new orders.
    pub fn receive(&mut self, answer: &ExchangeAnswer) {
        self.lease_until = self.lease_until.max(answer.as_of + answer.lease_ms);
        self.recall = answer.recall;
        self.feed.retain(|outcome| outcome.number > answer.acknowledged);
        self.logs.retain(|line| line.index > answer.logs_acknowledged.unwrap_or(0));
        for revoked in &answer.revoked {
            self.revoked.push(revoked.clone());
            let mine = self.held.get(&revoked.order).filter(|mine| mine.assignment == revoked.assignment);
            if mine.is_some_and(|mine| mine.progress != Progress::InProgress) {
                self.held.remove(&revoked.order);
                self.orders
                    .entry(revoked.order.clone())
                    .and_modify(|order| (order.status, order.revoked) = (Progress::Returned, true));
            }
        }
        self.begin(answer.acknowledged);
        for new in &answer.assignments {
            if !self.held.contains_key(&new.order) {
                let mine = HeldOrder { assignment: new.assignment, progress: Progress::Accepted, starting: None };
                self.held.insert(new.order.clone(), mine);
                self.orders.insert(new.order.clone(), remember(new));
                self.report_progress(&new.order.clone(), Progress::Accepted);
            }
        }
        answer.assignments.iter().for_each(|new| self.take_allergy(answer, &new.order, new.assignment));
        if let Some(configuration) = &answer.configuration {
            self.configuration = configuration.version;
        }
    }

    fn begin(&mut self, acknowledged: u64) {
        if self.clock >= self.lease_until {
            return;
        }
        let may =
            |mine: &HeldOrder| mine.progress == Progress::Starting && mine.starting.is_some_and(|n| n <= acknowledged);
        let orders: Vec<Id> = self.held.iter().filter(|(_, mine)| may(mine)).map(|(order, _)| order.clone()).collect();
        for order in orders {
            let assignment = self.held[&order].assignment;
            self.started.push(Held { order: order.clone(), assignment });
            self.report_progress(&order, Progress::InProgress);
        }
    }

    /// Changes the status of an order and reports the new one.
    pub fn report_progress(&mut self, order: &Id, status: Progress) {
        let number = self.next;
        let mine = self.held.get_mut(order).expect("the kitchen holds the order");
        mine.progress = status;
        if status == Progress::Starting {
            mine.starting = Some(number);
        }
        let assignment = mine.assignment;
        if let Some(known) = self.orders.get_mut(order).filter(|_| status != Progress::Starting) {
            known.status = status;
        }
        match status {
            Progress::Accepted | Progress::Starting | Progress::InProgress => {}
            Progress::Ready | Progress::Collected | Progress::Cancelled | Progress::Failed | Progress::Returned => {
                self.held.remove(order);
            }
        }
        let reason = (status == Progress::Returned).then(|| "out of order".to_owned());
        self.report_news(News::Order {
            order: order.clone(),
            assignment,
            status,
            reason,
            change: None,
            daily_number: None,
            reopened: false,
        });
    }

    pub fn report_news(&mut self, news: News) {
        self.feed.push(Outcome { number: self.next, wall: self.wall, news });
        self.next += 1;
    }

    /// Advances each of this kitchen's orders to its next status, where possible.
    pub fn work(&mut self) {
        let all: Vec<(Id, Progress)> = self.held.iter().map(|(order, mine)| (order.clone(), mine.progress)).collect();
        for (order, progress) in all {
            match progress {
                Progress::Accepted => self.report_progress(&order, Progress::Starting),
                Progress::InProgress => self.report_progress(&order, Progress::Ready),
                Progress::Starting
                | Progress::Ready
                | Progress::Collected
                | Progress::Cancelled
                | Progress::Failed
                | Progress::Returned => {}
            }
        }
    }
}

fn remember(assignment: &Assignment) -> RecalledOrder {
    let Assignment { order, assignment, items, note, priority, promise_ms, ticket, ready_wall, receipt, sale, .. } =
        assignment.clone();
    let (details, status) = (OrderDetails { note, ticket, ready_wall, promise_ms }, Progress::Accepted);
    RecalledOrder {
        order,
        assignment,
        receipt,
        status,
        revoked: false,
        reason: None,
        items,
        details,
        priority,
        answered: 0,
        sale,
    }
}
