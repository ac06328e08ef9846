//! Compares three books of a chain: that of a shop which only reads its webhook's messages, the backend's export, and the kitchens' reports.

use std::collections::BTreeMap;

use brigade_backend::NewToken;
use brigade_backend::store::{AuditEntry, Holder, Role};
use brigade_net::tls::Dialer;
use brigade_report::{Period, build_report};
use brigade_web::calendar::Calendar;
use rand::SeedableRng;
use rand::rngs::StdRng;
use serde_json::Value;

use crate::chain::{Chain, play_and_inspect};
use crate::story::{Happening, Story, draw_story, draw_time};
use crate::towns::{DAY, SHOPS, START};

/// The cents of each kitchen's sales.
type Book = BTreeMap<String, i64>;

/// Panics unless the books agree.
pub async fn balance_books(seed: u64, days: u64) {
    let story = Story { has_webhook: true, happenings: draw_happenings(seed, days), ..draw_story(seed, days) };
    play_and_inspect(&story, async |chain| {
        let (messages, export) = read_backend(chain).await;
        let heard = listen(&messages);
        assert_eq!(heard.len(), export.len());
        let mut faults = Vec::new();
        for order in &export {
            let (last, cents) = &heard[order["id"].as_str().unwrap()];
            let fields = ["status", "kitchen", "daily_number", "items", "total"].into_iter();
            faults.extend(
                fields.filter(|field| order[field] != last[field]).map(|field| format!("{field}: {order} {last}")),
            );
            if is_sold(order) && order["total"]["amount"] != *cents {
                faults.push(format!("the differences give {cents}: {order}"));
            }
        }
        let exported = sum_sales(&export);
        let reported = read_reports(chain, story.during.end, days);
        assert!(faults.is_empty() && exported == reported, "{exported:?}\n{reported:?}\n{}", faults.join("\n"));
        let count = |is_wanted: &dyn Fn(&Value) -> bool| export.iter().filter(|order| is_wanted(order)).count();
        let counts = [
            messages.iter().filter(|message| message["difference"].as_i64().is_some_and(|cents| cents != 0)).count(),
            count(&|order| order["status"] == "CANCELLED"),
            count(&|order| is_sold(order) && order["assignment"].as_u64() > Some(1)),
        ];
        println!(
            "{} orders, {} messages; repriced, cancelled and moved: {counts:?}; cents: {exported:?}",
            export.len(),
            messages.len()
        );
        assert!(counts.iter().all(|count| *count > 0), "this story proves too little");
    })
    .await;
}

/// Each day, every kitchen gets a new price, changes its leader, or writes a pizza off.
fn draw_happenings(seed: u64, days: u64) -> Vec<(u64, usize, Happening)> {
    let mut rng = StdRng::seed_from_u64(seed);
    let mut happenings = Vec::new();
    for (shop, day) in (0..SHOPS.len()).flat_map(|shop| (1..days).map(move |day| (shop, day))) {
        let kinds = [Happening::Price(801 + 17 * day as u32), Happening::Failover, Happening::WriteOff];
        let mut times = (0..100).map(|_| draw_time(&mut rng, START + day * DAY..START + (day + 1) * DAY));
        let open = times.find(|wall| SHOPS[shop].takes_orders_for_now(*wall));
        happenings.extend(open.map(|wall| (wall, shop, kinds[(shop + day as usize) % kinds.len()])));
    }
    happenings
}

/// Returns the data of the webhook's messages, oldest first, and the exported orders.
async fn read_backend(chain: &Chain<'_>) -> (Vec<Value>, Vec<Value>) {
    let new = NewToken::new(Holder { role: Role::Operator, name: "books".to_owned() }, None);
    let token = chain.backend.tokens.issue_token(new, None, AuditEntry::default()).await.unwrap().1.unwrap();
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}/v1", listener.local_addr().unwrap());
    tokio::spawn(brigade_web::serve(listener, chain.backend.router(), Default::default(), Default::default()));
    let http = Dialer::plain().http().build().unwrap();
    let read = async |path: &str| -> Vec<Value> {
        let answer = http.get(format!("{url}/{path}")).bearer_auth(&token).send().await.unwrap();
        let bytes = answer.error_for_status().unwrap().bytes().await.unwrap();
        serde_json::Deserializer::from_slice(&bytes).into_iter().map(Result::unwrap).collect()
    };
    let mut messages: Vec<Value> = Vec::new();
    loop {
        let before = messages.last().map(|last| format!("&before={}", last["sequence"])).unwrap_or_default();
        let page = read(&format!("webhooks/shop/deliveries?limit=1000{before}")).await.remove(0);
        let items = page["items"].as_array().unwrap();
        if items.is_empty() {
            messages.reverse();
            return (messages, read("exports/orders").await);
        }
        messages.extend(items.iter().map(|delivery| delivery["message"]["data"].clone()));
    }
}

/// Returns each order's last message, and the sum of its first total and all differences.
fn listen(messages: &[Value]) -> BTreeMap<&str, (&Value, i64)> {
    let mut heard = BTreeMap::new();
    for data in messages {
        let first = (data, data["total"]["amount"].as_i64().unwrap_or_else(|| panic!("no total: {data}")));
        let (last, cents) = heard.entry(data["id"].as_str().unwrap()).or_insert(first);
        *last = data;
        *cents += data["difference"].as_i64().unwrap_or(0);
    }
    heard
}

fn is_sold(order: &Value) -> bool {
    order["status"] == "READY" || order["status"] == "COLLECTED"
}

fn sum_sales(orders: &[Value]) -> Book {
    let mut book = Book::new();
    for order in orders.iter().filter(|order| is_sold(order)) {
        *book.entry(order["kitchen"].as_str().unwrap().to_owned()).or_default() +=
            order["total"]["amount"].as_i64().unwrap();
    }
    book
}

fn read_reports(chain: &Chain<'_>, end: u64, days: u64) -> Book {
    let read = |site: &crate::site::Site| {
        let kitchen = site.line.kitchen();
        let calendar = Calendar::new(site.shop().zone, "00:00").unwrap().with_starts(kitchen.day_starts().cloned());
        let period = Period::ending_with("today", days as u32 + 2, calendar, end).unwrap();
        let report = build_report(&(kitchen, site.line.archive()), &period).unwrap();
        (site.shop().id.to_owned(), report.totals.value.unwrap() as i64)
    };
    chain.sites.iter().map(read).collect()
}
