//! Answers the questions of the leader and the API. Each method calls the function of the same name in its subject's folder.

use crate::dish::Amounts;
use crate::ids::IngredientId;
use crate::menu::{Outlook, Unavailable};
use crate::schedule::explain::Explanation;
use crate::schedule::forecast::Quote;
use crate::schedule::limit::{Belt, Line, SteadyRate, Workload};
use crate::{DeviceId, Item, Kitchen, Millis, OrderId, PizzaId, Recipe, RecipeId, Refusal, Rival};
use crate::{backend, devices, leadership, menu, orders, people, schedule, work};

impl Kitchen {
    /// Returns true if the assignment lease has expired. In that case, no more backend orders are started.
    pub fn lease_is_over(&self) -> bool {
        backend::lease_is_over(self)
    }

    /// Returns true if a device is alive but has not yet reported to the node that is now in charge. Its reports to the previous node may
    /// be stale.
    pub fn has_yet_to_report(&self, id: &DeviceId) -> bool {
        devices::has_yet_to_report(self, id)
    }

    /// Returns true if at least one device is suspect and none is live. This usually means that all brokers are down.
    pub fn are_devices_silent(&self) -> bool {
        devices::are_devices_silent(self)
    }

    /// Returns true if the device can do its part without a person, so that new pizzas may depend on it.
    pub fn is_available(&self, device: &crate::Device) -> bool {
        devices::is_available(self, device)
    }

    /// Returns the ovens with pizzas that no robot can take out, by ID.
    pub fn list_unattended_ovens(&self, now: Millis) -> Vec<crate::UnattendedOven> {
        work::list_unattended_ovens(self, now)
    }

    /// Returns whether a person may reach into a device or a shelf.
    pub fn find_clearance(&self, station: &DeviceId) -> crate::Clearance {
        people::find_clearance(self, station)
    }

    /// Returns true if the device is a robot on hold that has not confirmed that it stands still.
    pub fn is_stopping(&self, device: &crate::Device) -> bool {
        people::is_stopping(self, device)
    }

    pub fn list_stopping_robots(&self) -> impl Iterator<Item = &DeviceId> {
        self.devices.values().filter(|device| self.is_stopping(device)).map(|robot| &robot.id)
    }

    /// Returns how loudly an open incident must be shown.
    pub fn measure_urgency(&self, incident: &crate::Incident, now: Millis) -> crate::Urgency {
        people::measure_urgency(self, incident, now)
    }

    /// Returns the time from the packing of the oldest of these pizzas until the last entry, if it is known.
    pub fn measure_holding_age(&self, pizzas: &[PizzaId]) -> Option<Millis> {
        orders::measure_holding_age(self, pizzas)
    }

    /// Returns the time until a device must be cleaned, which is 0 once it is due. None if it is clean, or needs no cleaning.
    pub fn measure_until_cleaning(&self, device: &crate::Device) -> Option<Millis> {
        devices::measure_until_cleaning(self, device)
    }

    /// Returns the current incarnation, or the next one if a takeover is about to begin.
    pub fn incarnation(&self) -> u32 {
        leadership::incarnation(self)
    }

    /// Returns true if a device has obeyed this cluster, or an operator has ordered a takeover. Always false while this cluster has yielded
    /// to a rival.
    pub fn is_established(&self) -> bool {
        leadership::is_established(self)
    }

    /// Returns true if `Command::NoteRival` would change the state.
    pub fn is_rival_unrecorded(&self, rival: Rival) -> bool {
        leadership::is_rival_unrecorded(self, rival)
    }

    /// Checks whether the kitchen can accept `items`, which are due in `due_in_ms` milliseconds. `replaced` lists the queued pizzas that
    /// these items replace. The ingredients reserved for those pizzas are treated as available.
    pub fn admit_items(&self, items: &[Item], replaced: &[PizzaId], due_in_ms: Millis) -> Result<(), Refusal> {
        Ok(menu::admit_items(self, items, replaced, due_in_ms)?)
    }

    /// Checks that an item can be ordered now. `reserved` is the result of `sum_reserved`.
    pub fn check_available(&self, recipe: &Recipe, item: &Item, reserved: &Amounts) -> Result<(), Unavailable> {
        menu::check_available(self, recipe, item, reserved, 0)
    }

    /// Returns true if an oven of this kitchen could bake the recipe, once it has the right temperature.
    pub fn has_oven_for(&self, recipe: &Recipe) -> bool {
        devices::find_misfit(self, recipe).is_none()
    }

    /// Returns true if an oven's new temperature must be recorded, because it affects what the oven may bake or has moved far.
    pub fn is_temperature_news(&self, recorded_c: i32, new_c: i32) -> bool {
        devices::is_temperature_news(self, recorded_c, new_c)
    }

    /// Returns how many more pizzas can be ordered, and which ingredient limits that number. Returns None if there is no limit.
    pub fn count_pizzas_left<'a>(&self, uses: &'a Amounts, reserved: &Amounts) -> Option<(u64, &'a IngredientId)> {
        menu::count_pizzas_left(self, uses, reserved)
    }

    /// Returns a forecast for every ingredient that is used in a recipe, has a stock count, or is reported by a device.
    pub fn forecast_stock(&self) -> Vec<Outlook> {
        menu::forecast_stock(self)
    }

    /// Returns the ingredients that are reserved for pizzas that are queued or being prepared.
    pub fn sum_reserved(&self) -> Amounts {
        menu::sum_reserved(self)
    }

    /// Returns the unreserved amount of each ingredient that has a stock count or a hopper.
    pub fn list_free_stock(&self) -> Amounts {
        menu::list_free_stock(self)
    }

    /// Checks that the opening hours allow an order that is placed at the time `wall`.
    pub fn check_hours(&self, ready_wall: Option<u64>, wall: u64) -> Result<(), Refusal> {
        Ok(orders::check_hours(self, crate::Source::Local, ready_wall, wall)?)
    }

    /// Returns the orders for later that are due while the kitchen is closed.
    pub fn list_orders_outside_hours(&self) -> impl Iterator<Item = &crate::Order> {
        orders::list_orders_outside_hours(self)
    }

    /// Returns the throughput of all installed devices for one pizza of each recipe, in thousandths of a pizza per hour.
    pub fn compute_installed_rate(&self) -> Option<u64> {
        orders::compute_installed_rate(self)
    }

    /// Checks that there is enough capacity to finish `items` by `due_at` (in kitchen time), given the other scheduled orders.
    pub fn check_room(&self, items: &[Item], due_at: Millis, replaced: Option<&OrderId>) -> Result<(), Refusal> {
        Ok(orders::check_room(self, items, due_at, replaced)?)
    }

    /// Returns one explanation for each attempt that the device is working on, or a single explanation if it is idle.
    pub fn explain_device(&self, id: &DeviceId) -> Option<Vec<Explanation>> {
        schedule::explain_device(self, id)
    }

    /// Explains the state of a pizza and what it is waiting for.
    pub fn explain_pizza(&self, id: PizzaId) -> Option<Explanation> {
        schedule::explain_pizza(self, id)
    }

    /// Returns a quote for an order with these items, or None if a stage has no working device or a recipe is not on the menu.
    pub fn quote(&self, items: &[RecipeId], priority: i8, promise_ms: Option<Millis>) -> Option<Quote> {
        self.quote_items(&items.iter().cloned().map(Item::from).collect::<Vec<_>>(), priority, promise_ms)
    }

    /// Like `quote`, but with the times of each item's size.
    pub fn quote_items(&self, items: &[Item], priority: i8, promise_ms: Option<Millis>) -> Option<Quote> {
        schedule::quote(self, items, priority, promise_ms)
    }

    /// Checks that this kitchen could take a recipe now.
    pub fn check_recipe(&self, recipe: &Recipe) -> Result<(), Refusal> {
        Ok(menu::check_recipe(self, recipe)?)
    }

    /// Returns the current throughput in thousandths of a pizza per hour. It is the average over the period from the oldest timestamp in
    /// `packed_at` until `now`. The value falls whenever no pizzas are being packed, even if the kitchen is simply idle.
    pub fn current_rate(&self, now: Millis) -> u64 {
        schedule::current_rate(self, now)
    }

    /// Returns the steady-state throughput for the pizzas at the head of the queue. If the queue is empty, assumes one pizza of each
    /// recipe.
    pub fn current_limit(&self) -> Option<SteadyRate> {
        schedule::current_limit(self)
    }

    /// Returns the work that these pizzas would cause for the devices that are up. None for a plain line, which `line` describes.
    pub fn measure_workload<'r>(&self, pizzas: impl IntoIterator<Item = &'r Recipe>) -> Option<Workload> {
        schedule::measure_workload(self, pizzas)
    }

    /// Returns the program of an oven that has several, and the time until it can bake with that program.
    pub fn find_program<'k>(&'k self, oven: &'k crate::Device) -> Option<(&'k crate::ids::ProgramId, Millis)> {
        devices::find_program(self, oven)
    }

    /// Returns the conveyor ovens that are up.
    pub fn list_belts(&self) -> Vec<Belt> {
        schedule::list_belts(self)
    }

    /// Returns the number of executors that are up at each stage.
    pub fn line(&self) -> Line {
        schedule::line(self)
    }

    /// Estimates the time until an open order is ready. Returns None if the order is waiting for a person or a device, or is scheduled for
    /// later.
    pub fn forecast_order(&self, id: &OrderId) -> Option<Quote> {
        schedule::forecast_order(self, id)
    }

    /// Returns the earliest deadline, in kitchen time. The leader proposes `DeadlinesDue` at that time.
    pub fn next_deadline(&self) -> Option<Millis> {
        work::next_deadline(self)
    }
}
