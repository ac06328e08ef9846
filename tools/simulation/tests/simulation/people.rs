//! Simulates three people: a client, a cook and an operator. The client places and retries orders, and the cook inspects the kitchen to
//! resolve incidents.

use brigade_device_sim::sim::Place;
use brigade_history::DeviceFact;
use brigade_kitchen::devices::ceiling::BAKE_MS_MAX;
use brigade_kitchen::orders::pizza;
use brigade_kitchen::recipe::Recipe;
use brigade_kitchen::{
    Command, Content, Decision, Directive, Incident, Millis, NewOrder, OrderId, PizzaId, Question, RecipeId, Refusal,
    Reply, Rules,
};
use brigade_protocol::Id;

use crate::agenda::Event;
use crate::raft::Purpose;
use crate::run::Simulation;

/// An order, as seen by the client.
pub struct Placed {
    pub new: NewOrder,
    pub acknowledged: bool,
}

impl Simulation {
    /// Places a new order, or cancels an existing one.
    pub fn client(&mut self) {
        // With this pause between orders, the line runs at two thirds of its capacity.
        let pause_ms = self.chance.between(40_000, 280_000) * if self.layout.is_some() { 2 } else { 1 } / self.speed;
        if !self.is_healed {
            self.agenda.at(self.now + pause_ms, Event::Client);
        }
        self.maybe_change_order();
        if self.chance.happens(700) && !self.orders.is_empty() {
            return self.cancel();
        }
        let count = self.chance.between(1, 4);
        let recipes = self.recipes.len();
        let items: Vec<RecipeId> = (0..count).map(|_| self.recipes[self.chance.below(recipes)].clone()).collect();
        if self.chance.happens(5_000) {
            return self
                .order_at_backend(items.iter().map(|r: &RecipeId| r.as_str().parse().expect("a valid ID")).collect());
        }
        let id: OrderId = format!("o{}", self.orders.len()).parse().expect("a valid ID");
        let priority = if self.chance.happens(1_000) { 5 } else { 0 };
        let items = items.into_iter().map(Into::into).collect();
        let mut new = NewOrder {
            allergy: Default::default(),
            consent: None,
            shown_conflicts: Default::default(),
            id,
            items,
            note: String::new(),
            priority,
            promise_ms: None,
            ticket: Default::default(),
            ready_wall: None,
            handover: Default::default(),
            is_followed: false,
        };
        self.maybe_postpone(&mut new);
        self.orders.push(Placed { new, acknowledged: false });
        self.place(self.orders.len() - 1);
    }

    /// Sends an order to a replica that believes it is the leader. During a partition, this may be a stale leader.
    pub fn place(&mut self, order: usize) {
        let command = Command::PlaceOrder(self.orders[order].new.clone());
        let leader = self.any_leader();
        // If this leader's clock is far behind, remove the order's requested ready time. With that clock, the order would not become due
        // before the end of the run.
        if leader.is_some_and(|node| self.orders[order].new.ready_wall > Some(self.wall(node) + 900_000)) {
            self.orders[order].new.ready_wall = None;
            return self.place(order);
        }
        match leader {
            Some(node) => self.propose(node, command, None, Purpose::Order(order)),
            None => self.order_answered(order, None),
        }
    }

    fn any_leader(&mut self) -> Option<usize> {
        let open = |n: &usize| self.nodes[*n].is_up && self.nodes[*n].leading_term.is_some();
        let nodes: Vec<usize> = (0..self.nodes.len()).filter(open).collect();
        (!nodes.is_empty()).then(|| nodes[self.chance.below(nodes.len())])
    }

    /// Handles the reply to an order request. If there is no reply, the client retries with the same order ID.
    pub fn order_answered(&mut self, order: usize, reply: Option<Reply>) {
        match reply {
            Some(Reply::Placed { created, .. }) => {
                if !created {
                    self.seen.count("repeated requests for an existing order");
                }
                self.orders[order].acknowledged = true;
                if created && self.orders[order].new.ready_wall.is_some() {
                    self.seen.count("orders for later");
                }
                // Simulate a client that missed the reply and retries much later, possibly after the order has ended.
                if self.chance.happens(1_000) {
                    self.seen.count("order requests repeated much later");
                    let at = self.now + self.chance.between(60_000, 900_000);
                    self.agenda.at(at, Event::Retry { order });
                }
            }
            Some(Reply::Refused(Refusal::OrderEnded { .. })) => self.orders[order].acknowledged = true,
            Some(Reply::Refused(Refusal::Invalid { what }))
                if what.contains("ceiling") || self.layout.is_some() && what.contains("recipe") =>
            {
                self.agenda.at(self.now + 20_000, Event::Retry { order })
            }
            // The kitchen can't meet the requested ready time, so the guest resubmits the order without one. An earlier request with the
            // original time may still be in flight, and may be accepted first.
            Some(Reply::Refused(Refusal::Invalid { .. } | Refusal::TooMuchAhead { .. } | Refusal::FullyBooked))
                if self.orders[order].new.ready_wall.is_some() =>
            {
                self.orders[order].new.ready_wall = None;
                self.place(order);
            }
            Some(Reply::Refused(Refusal::OrderDiffers { field, .. })) if field == "ready_at" => {
                self.orders[order].acknowledged = true
            }
            Some(other) => self.fail(format!("the reply to order {order} was {other:?}")),
            None => {
                self.seen.count("order requests repeated");
                let at = self.now + self.chance.between(100, 1_000);
                self.agenda.at(at, Event::Retry { order });
            }
        }
    }

    fn cancel(&mut self) {
        if self.chance.happens(3_000) {
            return self.cancel_at_backend();
        }
        let order = self.chance.below(self.orders.len());
        let order = self.orders[order].new.id.clone();
        if let Some(node) = self.any_leader() {
            self.seen.count("cancellations");
            let command = Command::CancelOrder { order, reason: "changed my mind".to_owned() };
            self.propose(node, command, None, Purpose::Other);
        }
    }

    /// Returns the node that is in charge and has a quorum lease.
    pub fn in_charge(&self) -> Option<usize> {
        let serves = |n: &usize| self.nodes[*n].tenure.is_some() && self.quorum_holds(*n);
        (0..self.nodes.len()).find(serves)
    }

    /// Resolves one open incident, based on the physical state of the kitchen.
    pub fn cook(&mut self) {
        let pause_ms = if self.is_healed { 2_000 } else { self.chance.between(1_000, 40_000) };
        self.agenda.at(self.now + pause_ms, Event::Cook);
        self.check_stations();
        let Some(node) = self.in_charge().filter(|_| self.is_healed || self.now >= self.cook_away_until) else {
            return;
        };
        let open: Vec<Incident> =
            self.nodes[node].kitchen.incidents().filter(|i| i.answer.is_none()).cloned().collect();
        if open.is_empty() {
            return;
        }
        let incident = &open[self.chance.below(open.len())];
        let decision = self.decide(&incident.question);
        self.seen.count("questions answered");
        let actor = "cook".to_owned();
        let command = Command::DecideIncident { incident: incident.id, decision, actor, reason: "looked".to_owned() };
        self.propose(node, command, None, Purpose::Other);
    }

    pub fn decide(&mut self, question: &Question) -> Decision {
        match question {
            Question::WhereIsPizza { pizza } => match self.find(&pizza.to_string()) {
                Some(place) if self.chance.happens(5_000) => Decision::OnDevice { place },
                Some(place) => {
                    self.take_away(&place);
                    Decision::PizzaGone
                }
                None => Decision::PizzaGone,
            },
            Question::ClearLane { place }
            | Question::SlotDisputed { place, .. }
            | Question::RemoveFromOven { place, .. } => {
                self.take_away(&place.clone());
                Decision::LaneClear
            }
            Question::JudgePizza { .. } if self.chance.happens(8_000) => Decision::Good,
            Question::JudgePizza { .. } => Decision::Bad,
            Question::ItemFails { .. } if self.chance.happens(9_000) => Decision::Retry,
            Question::ItemFails { .. } => Decision::GiveUp,
            Question::OrderOverdue { .. } => {
                self.seen.count("overdue orders decided");
                if self.chance.happens(7_000) { Decision::Retry } else { Decision::GiveUp }
            }
            Question::HoldingLimit { .. } | Question::AllergyConflict { .. } => Decision::HandOut,
            Question::Cleaning { .. } => Decision::Cleaned,
            Question::NoOven(_) => {
                self.seen.count("stranded orders decided");
                if self.chance.happens(7_000) { Decision::Resolved } else { Decision::GiveUp }
            }
            Question::TwinDevices { device } => {
                self.unplug_twin(device);
                Decision::Resolved
            }
            Question::EmergencyStop { .. } => {
                let all_reset = self.devices.iter().all(|d| !d.knobs.get().estop);
                // If an emergency stop has not been reset, the resolution is rejected and the cook has to try again.
                self.seen.count(if all_reset { "emergency stops confirmed" } else { "emergency stops not yet reset" });
                Decision::Resolved
            }
            Question::RobotInTheWay { robot, .. } => {
                self.seen.count("robots moved out by the cook");
                self.world.withdraw_arm(&robot.clone().into());
                Decision::Resolved
            }
            Question::PizzaTakenOut { .. } | Question::BakeUnconfirmed { .. } => Decision::Bad,
            Question::NoTemperature { .. } => Decision::Good,
            Question::PrecautionKept(_) => Decision::Keep,
            Question::Refill(_) => {
                self.seen.count("refill requests answered");
                Decision::Resolved
            }
            Question::ObeysAnotherController { .. }
            | Question::DevicesUncontrolled { .. }
            | Question::AnotherCluster { .. }
            | Question::PizzaFell { .. }
            | Question::AllClear { .. }
            | Question::ColdOven { .. }
            | Question::AllergenRemoved(_)
            | Question::AllergenAdded(_)
            | Question::AllergyUnread { .. }
            | Question::AllergenServed { .. }
            | Question::MenuRestored { .. }
            | Question::RemoveFromCounter { .. } => Decision::Resolved,
        }
    }

    pub fn find(&self, pizza: &str) -> Option<pizza::Place> {
        for device in &self.devices {
            for lane in &device.facts.lanes {
                let here = self.world.pizza_at(&Place::new(device.id.clone(), *lane));
                if here.is_some_and(|p| p.as_str() == pizza) {
                    return Some(pizza::Place { device: device.id.clone(), lane: *lane });
                }
            }
        }
        None
    }

    fn take_away(&mut self, place: &pizza::Place) {
        let (device, lane) = (Id::from(place.device.clone()), place.lane);
        if let Some(pizza) = self.world.take_away(&Place::new(device.clone(), lane)) {
            let fact =
                DeviceFact { pizza: Some(pizza.to_string()), slot: Some(lane), ..DeviceFact::new(&device, "cleared") };
            self.world.record().set_time(self.now);
            self.world.record().write(fact);
        }
        if let Some(at) = self.devices.iter().position(|d| d.id == place.device) {
            self.wake_device(at, 1);
        }
    }

    /// Performs a random operator action on a device or the whole kitchen. Any holds, drains and maintenance are undone later by
    /// `release_all`.
    pub fn operator(&mut self) {
        let at = self.now + self.chance.between(20_000, 120_000);
        self.agenda.at(at, Event::Operator);
        let Some(node) = self.in_charge().filter(|_| self.fault_plan.every_ms > 0) else { return };
        self.manage_menu(node);
        let is_low = !self.is_healed && self.chance.happens(500);
        self.limit_bakes(node, if is_low { 170_000 / self.speed } else { BAKE_MS_MAX });
        let device = self.devices[self.chance.below(self.devices.len())].id.clone();
        let actor = "operator".to_owned();
        let all = [
            Directive::Drain,
            Directive::Hold,
            Directive::Resume,
            Directive::Resume,
            Directive::Maintain,
            Directive::Release,
        ];
        let command = if self.is_healed {
            Command::DirectDevice { device, directive: Directive::Resume, actor }
        } else if self.chance.happens(1_000) {
            self.changed_recipe()
        } else if let Some(command) = self.chance.happens(700).then(|| self.bad_pizza(node)).flatten() {
            command
        } else if self.chance.happens(2_000) {
            let held = !self.nodes[node].kitchen.held_zones().contains("");
            Command::HoldZone { zone: String::new(), held, actor }
        } else {
            Command::DirectDevice { device, directive: all[self.chance.below(all.len())], actor }
        };
        self.propose(node, command, None, Purpose::Other);
    }

    /// Sets the ceiling on baking times, as a restart with another configuration does. A low ceiling strands the longer recipes.
    fn limit_bakes(&mut self, node: usize, bake_ms_max: Millis) {
        let kitchen = &self.nodes[node].kitchen;
        if kitchen.rules() == Rules::NEWEST && kitchen.meta().bake_ms_max.unwrap_or(BAKE_MS_MAX) != bake_ms_max {
            self.propose(node, Command::LimitBakes { bake_ms_max }, Some(kitchen.epoch()), Purpose::Other);
        }
    }

    /// Reports a random pizza as bad, regardless of its location.
    fn bad_pizza(&mut self, node: usize) -> Option<Command> {
        let begun = |p: &&brigade_kitchen::Pizza| p.state != brigade_kitchen::PizzaState::Queued;
        let pizzas: Vec<PizzaId> = self.nodes[node].kitchen.pizzas().filter(begun).map(|p| p.id).collect();
        if pizzas.is_empty() {
            return None;
        }
        self.seen.count("pizzas reported as bad");
        let pizza = pizzas[self.chance.below(pizzas.len())];
        Some(Command::RemakePizza { pizza, actor: "operator".to_owned(), reason: "wrong topping".to_owned() })
    }

    /// Slightly changes the preparation and baking times of a random recipe.
    fn changed_recipe(&mut self) -> Command {
        self.seen.count("recipes changed");
        let menu = self.list_menu();
        let dish = menu[self.chance.below(menu.len())].sped_up(self.speed);
        let pct = self.chance.between(80, 125);
        // A belt that is the only oven fixes the baking time.
        let bake_pct = if self.find_only_belt().is_some() { 100 } else { pct };
        let recipe = Recipe { prep_ms: dish.prep_ms * pct / 100, bake_ms: dish.bake_ms * bake_pct / 100, ..dish };
        Command::PutRecipe { recipe }
    }

    /// Releases all devices and zones that the operator has held, drained or put into maintenance.
    pub fn release_all(&mut self) {
        let Some(node) = self.in_charge() else { return };
        self.restock(node);
        self.limit_bakes(node, BAKE_MS_MAX);
        // A ready-made line may have no spare for a device, so even one that holds an unknown object can't be left for later.
        let idle = |d: &brigade_kitchen::Device| {
            self.layout.is_some() || d.lanes.values().all(|l| l.content != Some(Content::Unknown))
        };
        let kitchen = &self.nodes[node].kitchen;
        let stuck = |d: &&brigade_kitchen::Device| d.held || d.standing != brigade_kitchen::Standing::Adopted;
        let devices: Vec<_> = kitchen.devices().filter(stuck).filter(|d| idle(d)).map(|d| d.id.clone()).collect();
        let held: Vec<String> = kitchen.held_zones().iter().cloned().collect();
        for device in devices {
            let (directive, actor) = (Directive::Resume, "operator".to_owned());
            self.propose(node, Command::DirectDevice { device, directive, actor }, None, Purpose::Other);
        }
        for zone in held {
            let command = Command::HoldZone { zone, held: false, actor: "operator".to_owned() };
            self.propose(node, command, None, Purpose::Other);
        }
    }
}
