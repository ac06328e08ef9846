//! `--replay`: cooks one day from a file of orders. Each order is placed at its time, divided by the speed. Whenever all orders so far are
//! closed, the day skips ahead to the next one.

use std::path::Path;

use anyhow::{Context, Result};
use jiff::civil::Date;
use serde_json::{Value, json};
use tokio::time::Instant;

use brigade_host::clock::wall_ms;
use brigade_kitchen::{Item, Millis, Settings};
use brigade_simulate::order_file::{Clock, Order};
use brigade_simulate::time_of_day;
use brigade_simulate_cli::menu::Menu;
use brigade_simulate_cli::order_file::FileOrders;
use brigade_simulate_cli::priced_menu::PricedMenu;
use brigade_simulate_cli::replay::Day;

use super::kitchen::Kitchen;
use super::replayed_day::ReplayedDay;
use super::{Args, say};
use crate::local::{Client, Placed, wishes};

pub(crate) struct Replay {
    orders: Vec<Order>,
    /// The recipes have their original times.
    menu: PricedMenu,
    day: Option<Date>,
    speed: u64,
    has_times_of_day: bool,
    has_sample_menu: bool,
    /// Number of orders that have been placed.
    placed: usize,
    /// A moment, and the time in the file that it stands for. None until the first order is placed.
    anchor: Option<(Instant, Millis)>,
}

impl Replay {
    /// Reads the file, and tells the user what it contains.
    pub(crate) fn load(path: &Path, args: &Args) -> Result<Self> {
        let menu = args.menu.as_deref().map_or(Ok(Menu::BuiltIn), Menu::read)?;
        let mut options = args.export.to_options(args.time_zone.clone());
        options.sides = menu.list_sides();
        let menu = menu.recipes(None, 1);
        let all = FileOrders::load(path, &menu, &options)?;
        let day = args.day.or((all.count_days() > 0).then_some(Day::Busiest));
        let chosen = day.map(|day| all.choose_day(day)).transpose()?.unwrap_or(all);
        chosen.list_notes().iter().for_each(|note| say(note));
        let orders = chosen.list_orders().to_vec();
        let menu = PricedMenu::build(&orders, &[menu, chosen.file.added.clone()].concat(), args.currency.as_deref())?;
        let has_times_of_day = chosen.file.clock != Clock::Elapsed;
        Ok(Self {
            orders,
            menu,
            day: chosen.day,
            speed: args.speed,
            has_times_of_day,
            has_sample_menu: args.menu.is_none(),
            placed: 0,
            anchor: None,
        })
    }

    pub(crate) fn list_placed(&self) -> Vec<Placed> {
        let describe = |(n, items): (usize, &Vec<Item>)| Placed {
            id: name_order(n),
            items: items.iter().map(|item| item.recipe.to_string()).collect(),
        };
        self.menu.orders.iter().enumerate().map(describe).collect()
    }

    /// Adds the day's recipes to the kitchen's menu, each with the sizes and prices of its orders.
    pub(crate) async fn put_recipes(&self, client: &Client) -> Result<()> {
        let priced = self.menu.recipes.iter().find_map(|recipe| recipe.price.as_ref());
        let currency = priced.map_or(wishes::CURRENCY, |price| &price.currency);
        let samples = if self.has_sample_menu { client.complete_menu(currency).await? } else { Vec::new() };
        for recipe in &self.menu.recipes {
            let mut body = json!(recipe.sped_up(self.speed));
            body.as_object_mut().map(|fields| (fields.remove("id"), fields.remove("version")));
            if samples.iter().any(|id| id == recipe.id.as_str()) {
                // The day's sales must come from the file alone.
                let sample = wishes::add_options(body.clone(), currency);
                for field in ["allergens", "allergen_law"].into_iter().chain(recipe.price.as_ref().map(|_| "options")) {
                    body[field] = sample[field].clone();
                }
            }
            client.put(&format!("/v1/recipes/{}", recipe.id), &body).await?;
        }
        Ok(())
    }

    /// Places the orders that are due. `closed` is the number of orders that are known to be closed.
    pub(crate) async fn place_due(&mut self, kitchen: &Kitchen, closed: usize) -> Result<()> {
        if let Some(next) = self.orders.get(self.placed).filter(|_| closed == self.placed) {
            self.anchor = Some((Instant::now(), next.arrival.at.max(self.read_clock())));
            kitchen
                .replayed
                .lock()
                .get_or_insert_with(|| self.describe_day())
                .anchors
                .push((wall_ms(), self.read_clock()));
        }
        while let Some(order) = self.orders.get(self.placed).filter(|order| order.arrival.at <= self.read_clock()) {
            let id = name_order(self.placed);
            let accepted = kitchen.client.put(&format!("/v1/orders/{id}"), &self.build_body(order)).await;
            accepted.with_context(|| format!("the order from {}", self.format_time(order.arrival.at)))?;
            kitchen.accepted.lock().push(id);
            self.placed += 1;
        }
        Ok(())
    }

    fn describe_day(&self) -> ReplayedDay {
        let price = |(n, items): (usize, &Vec<Item>)| Some((name_order(n), self.menu.price_order(items)?.amount));
        let values = self.menu.orders.iter().enumerate().filter_map(price).collect();
        ReplayedDay { day: self.day, speed: self.speed, anchors: Vec::new(), values }
    }

    /// Returns the time in the file that the replay has reached. The day begins with its first order.
    fn read_clock(&self) -> Millis {
        let advance = |(moment, at): (Instant, Millis)| at + moment.elapsed().as_millis() as u64 * self.speed;
        self.anchor.map_or(self.orders[0].arrival.at, advance)
    }

    pub(crate) fn describe_clock(&self) -> String {
        format!(" at {}", self.format_time(self.read_clock()))
    }

    fn format_time(&self, at: Millis) -> String {
        if self.has_times_of_day { time_of_day::format(at) } else { format!("second {}", at / 1_000) }
    }

    fn build_body(&self, Order { arrival, .. }: &Order) -> Value {
        json!({
            "items": self.menu.orders[self.placed],
            "priority": arrival.priority,
            "promise_ms": (arrival.promise_ms.unwrap_or(Settings::default().promise_ms) / self.speed).max(1),
            "display_number": (self.placed + 1).to_string(),
        })
    }
}

fn name_order(n: usize) -> String {
    format!("demo-{n}")
}
