//! Simulates a special dish with options and scarce ingredients. At random times, a manager marks menu entries as sold out, counts the
//! stock, or removes the recipe.

use brigade_kitchen::dish::{Amounts, RecipeOption};
use brigade_kitchen::item::{Choice, Part, Quantity};
use brigade_kitchen::menu::{Article, Mark};

use brigade_kitchen::{Command, DeviceKind, Item, MenuChange, NewOrder, Recipe};

use crate::raft::Purpose;
use crate::run::Simulation;

fn id<T: std::str::FromStr<Err: std::fmt::Debug>>(text: &str) -> T {
    text.parse().expect("a valid ID")
}

impl Simulation {
    pub fn manage_menu(&mut self, node: usize) {
        let kitchen = &self.nodes[node].kitchen;
        if self.is_healed {
            return;
        }
        if kitchen.recipe(&id("special")).is_none() || self.chance.happens(1_000) {
            let recipe = self.draw_special();
            return self.propose(node, Command::PutRecipe { recipe }, None, Purpose::Other);
        }
        if self.chance.happens(4_000) {
            self.order_special(node);
        }
        self.seen.count("menu changes");
        let change = self.draw_change(self.nodes[node].kitchen.wall());
        self.propose(node, Command::ChangeMenu(change), None, Purpose::Other);
    }

    fn draw_special(&mut self) -> Recipe {
        let (uses, allergens) = ([(id("olives"), 20)].into(), [id("sulphites")].into());
        let olives = RecipeOption { title: "Olives".to_owned(), uses, allergens, quantity_max: 2, surcharge: None };
        Recipe {
            id: id("special"),
            uses: [(id("truffle"), self.chance.between(5, 15))].into(),
            allergens: [id(["milk", "nuts"][self.chance.below(2)])].into(),
            options: [(id("olives"), olives)].into(),
            ..self.list_menu()[0].sped_up(self.speed)
        }
    }

    fn order_special(&mut self, node: usize) {
        let options = vec![Choice { id: id("olives"), quantity: Quantity::default(), part: Part::Left }];
        let items = vec![Item { options, note: "well done".to_owned(), ..id("special") }];
        let is_offered = self.nodes[node].kitchen.admit_items(&items, &[], 0).is_ok();
        self.seen.count(if is_offered { "orders with options" } else { "orders for a dish that is sold out" });
        let (id, note) = (id(&format!("special-{}", self.now)), "to go".to_owned());
        let new = NewOrder { note, ..NewOrder::new(id, items) };
        self.propose(node, Command::PlaceOrder(new), None, Purpose::Other);
    }

    fn draw_change(&mut self, wall: u64) -> MenuChange {
        let articles =
            [Article::Recipe(id("special")), Article::Option(id("olives")), Article::Ingredient(id("truffle"))];
        let (article, ingredient) = (articles[self.chance.below(3)].clone(), id("truffle"));
        let until_wall = self.chance.happens(8_000).then_some(wall + 90_000);
        match self.chance.below(10) {
            0 | 1 => MenuChange::MarkSoldOut { article, mark: Mark { until_wall } },
            2 | 3 => MenuChange::MarkAvailable { article },
            4 | 5 => MenuChange::CountStock { ingredient, level: self.chance.between(0, 20), low: None },
            6 | 7 => {
                MenuChange::AddDelivery { ingredient, delivery: id(&self.chance.below(4).to_string()), amount: 30 }
            }
            8 => MenuChange::ForgetCount { ingredient },
            _ => MenuChange::RemoveRecipe { recipe: id("special") },
        }
    }

    /// Restocks ingredients once the fault phase is over, so that all orders can be made.
    pub fn restock(&mut self, node: usize) {
        if self.nodes[node].kitchen.pizzas().any(|pizza| !pizza.uses.is_empty()) {
            let change = MenuChange::CountStock { ingredient: id("truffle"), level: 10_000, low: None };
            self.propose(node, Command::ChangeMenu(change), None, Purpose::Other);
        }
    }

    /// Returns a device's hopper levels. During the fault phase, each before-oven robot is out of olives a quarter of the time.
    pub fn read_hoppers(&self, device: usize) -> Amounts {
        let has_hopper = self.fault_plan.every_ms > 0 && self.devices[device].facts.kind == DeviceKind::BeforeOven;
        let is_empty = !self.is_healed && (self.now / 120_000 + device as u64) % 4 == 3;
        has_hopper.then(|| (id("olives"), if is_empty { 0 } else { 1_000 })).into_iter().collect()
    }
}
