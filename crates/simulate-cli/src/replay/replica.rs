//! Reads the menu, the orders, the calendar and the line from a replica. It sends only GET requests.

use std::time::Duration;

use anyhow::{Context, Result, bail};
use jiff::civil::Time;
use serde::Deserialize;
use serde::de::DeserializeOwned;

use brigade_ctl::access::token;
use brigade_kitchen::Recipe;
use brigade_net::tls::Dialer;
use brigade_simulate::LinePlan;

use super::super::Args;
use super::super::menu::Menu;
use super::devices::Devices;
use super::{Calendar, Day, Order, Page, Recording, parse_instant, parse_zone};

/// Number of days before the requested day whose orders are also read. These earlier days are needed because the "What if" page lists them,
/// and because scheduled orders may have been placed in advance.
const DAYS_BACK: i64 = 35;

/// Maximum page size of the API.
const PAGE: usize = 500;

/// Error returned when the replica is unreachable.
#[derive(Debug, thiserror::Error)]
#[error("{base} is not responding (use the address of a replica, such as http://127.0.0.1:7401)")]
pub struct Unreachable {
    base: String,
    source: reqwest::Error,
}

/// Menu of a kitchen, as returned by `GET /v1/recipes`.
#[derive(Deserialize)]
struct Recipes {
    items: Vec<Recipe>,
}

/// Fields of `GET /v1/kitchen` that define the business day. Older releases omit them.
#[derive(Deserialize)]
struct Site {
    time_zone: Option<String>,
    day_starts_at: Option<String>,
}

/// Reads from the replica at `base`. Authenticates with the token in BRIGADE_TOKEN.
pub(crate) async fn read(base: &str, named: Option<Menu>, args: &Args) -> Result<(Menu, Recording)> {
    let token = token::find(None, std::env::var("BRIGADE_TOKEN").ok())?;
    let replica = Replica::new(base, token.as_deref());
    let menu = match named {
        Some(menu) => menu,
        None => Menu::given(replica.get::<Recipes>("/v1/recipes?consistency=stale").await?.items)?,
    };
    let calendar = replica.read_calendar(args).await?;
    let wanted = match args.day {
        Some(Day::Date(date)) => Some(date),
        Some(Day::Today | Day::Yesterday | Day::Weekday(_)) => Some(calendar.today()),
        Some(Day::Busiest) | None => args.serve.map(|_| calendar.today()),
    };
    let is_too_old = |order: &Order| {
        let placed = parse_instant(&order.placed_at).map(|wall| calendar.find_day(wall));
        wanted.zip(placed).is_some_and(|(wanted, placed)| wanted.duration_since(placed).as_hours() > DAYS_BACK * 24)
    };
    let orders = replica.read_orders(is_too_old).await?;
    let line = if args.has_line() { None } else { replica.read_line().await };
    Ok((menu, Recording::new(orders, calendar, line)?))
}

struct Replica {
    base: String,
    http: reqwest::Client,
}

impl Replica {
    fn new(base: &str, token: Option<&str>) -> Self {
        let http = Dialer::plain().http().connect_timeout(Duration::from_secs(2));
        let http = http.default_headers(token::headers(token));
        let http =
            http.timeout(Duration::from_secs(40)).build().expect("a client with fixed options can always be built");
        Self { base: base.trim_end_matches('/').to_owned(), http }
    }

    async fn read_calendar(&self, args: &Args) -> Result<Calendar> {
        let site: Site = self.get("/v1/kitchen?consistency=stale").await?;
        let zone = args.time_zone.clone().map_or_else(|| parse_zone(site.time_zone.as_deref().unwrap_or("UTC")), Ok);
        let day_start = Time::strptime("%H:%M", site.day_starts_at.as_deref().unwrap_or("00:00"))?;
        Ok(Calendar { zone: zone.map_err(anyhow::Error::msg)?, day_start })
    }

    /// Returns the orders, oldest first. Reads backwards from the newest order until `is_too_old` returns true.
    async fn read_orders(&self, is_too_old: impl Fn(&Order) -> bool) -> Result<Vec<Order>> {
        let mut orders = Vec::new();
        let mut cursor = String::new();
        loop {
            let page: Page = self.get(&format!("/v1/orders?status=all&limit={PAGE}&consistency=stale{cursor}")).await?;
            let is_last = page.items.iter().any(&is_too_old);
            orders.extend(page.items.into_iter().filter(|order| !is_too_old(order)));
            match page.next.filter(|_| !is_last) {
                Some(next) => cursor = format!("&cursor={next}"),
                None => return Ok(orders.into_iter().rev().collect()),
            }
        }
    }

    async fn read_line(&self) -> Option<LinePlan> {
        let line =
            self.get::<Devices>("/v1/devices?consistency=stale").await.ok().and_then(|devices| devices.to_line());
        if line.is_none() {
            eprintln!(
                "brigade: can't infer the line layout from the kitchen's devices; assuming 2/4/2. To override it, use --line"
            );
        }
        line
    }

    async fn get<T: DeserializeOwned>(&self, path: &str) -> Result<T> {
        let url = format!("{}{path}", self.base);
        let asked = self.http.get(&url).send().await;
        let answer = asked.map_err(|source| Unreachable { base: self.base.clone(), source })?;
        let status = answer.status();
        let text = answer.text().await.with_context(|| url.clone())?;
        if !status.is_success() {
            bail!("{url} returned {status}: {}", text.chars().take(300).collect::<String>());
        }
        serde_json::from_str(&text)
            .with_context(|| format!("invalid response from {url}: check that this is a replica"))
    }
}
