//! Read-only accessors for the kitchen's state, used by the leader and the API.

use std::collections::BTreeSet;

use crate::backend::feed::Outcome as FeedOutcome;
use crate::devices::learned::{Learned, Pace};
use crate::leadership::cluster::Cluster;
use crate::menu::{Article, Mark};
use crate::webhooks::Webhooks;
use crate::{
    Action, Attempt, AttemptId, Device, DeviceId, Epoch, Escalation, Hold, HoldTarget, InCharge, Incident, Instruction,
    InstructionId, Kitchen, KitchenStatus, Order, OrderId, Pizza, PizzaId, Recipe, RecipeId, Rules, Token, TokenId,
};

impl Kitchen {
    /// Returns the wall-clock time of the last entry, in milliseconds since 1970.
    pub fn wall(&self) -> u64 {
        self.clock.wall()
    }

    /// Returns the log index of the last entry.
    pub fn index(&self) -> u64 {
        self.clock.index()
    }

    /// Returns the rules version that is in force.
    pub fn rules(&self) -> Rules {
        self.leadership.rules()
    }

    /// Returns true if the settings have been stored at least once.
    pub fn is_configured(&self) -> bool {
        !self.settings.is_empty()
    }

    /// Returns the opening hours. A kitchen without hours is always open.
    pub fn hours(&self) -> Option<&crate::hours::Hours> {
        self.hours.get(&0)
    }

    /// Returns true if this wall-clock time is within the opening hours.
    pub fn is_open_at(&self, wall: u64) -> bool {
        self.hours().is_none_or(|hours| hours.is_open(wall))
    }

    /// Returns the recipes and settings whose earlier values a rollback can restore.
    pub fn originals(&self) -> impl Iterator<Item = &crate::backend::originals::Part> {
        self.originals.keys()
    }

    /// Returns the current epoch, or 0 if no node has ever been in charge.
    pub fn epoch(&self) -> Epoch {
        self.in_charge().map_or(Epoch(0), |c| c.epoch)
    }

    /// Returns the node in charge.
    pub fn in_charge(&self) -> Option<InCharge> {
        self.leadership.in_charge()
    }

    /// Returns the status after the last entry.
    pub fn status(&self) -> KitchenStatus {
        self.status.current()
    }

    /// Returns this cluster's identity, and its claim to the devices.
    pub fn cluster(&self) -> Cluster {
        self.leadership.cluster()
    }

    /// Returns the open orders, by ID.
    pub fn orders(&self) -> impl DoubleEndedIterator<Item = &Order> {
        self.orders.values()
    }

    /// Returns the scheduled orders that have not been queued yet.
    pub fn scheduled_orders(&self) -> impl Iterator<Item = &Order> {
        self.orders.values().filter(|order| order.is_scheduled)
    }

    /// Returns the open orders, excluding those still scheduled for later.
    pub fn active_orders(&self) -> impl Iterator<Item = &Order> {
        self.orders.values().filter(|order| !order.is_scheduled)
    }

    /// Returns an open order.
    pub fn order(&self, id: &OrderId) -> Option<&Order> {
        self.orders.get(id)
    }

    /// Returns the pizzas of open orders, in order of arrival.
    pub fn pizzas(&self) -> impl DoubleEndedIterator<Item = &Pizza> {
        self.pizzas.values()
    }

    /// Returns a pizza of an open order.
    pub fn pizza(&self, id: PizzaId) -> Option<&Pizza> {
        self.pizzas.get(&id)
    }

    /// Returns the devices, by ID.
    pub fn devices(&self) -> impl DoubleEndedIterator<Item = &Device> {
        self.devices.values()
    }

    pub fn device(&self, id: &DeviceId) -> Option<&Device> {
        self.devices.get(id)
    }

    /// Returns a device's learned timing statistics for an action. Falls back to the statistics for all devices if this device has not
    /// completed the action yet.
    pub fn learned(&self, device: &DeviceId, action: Action) -> Option<&Learned> {
        self.learned.find(device, action)
    }

    /// Returns the pace that was measured on this device, or None if it has not completed the action yet.
    pub fn find_own_pace(&self, device: &DeviceId, action: Action) -> Option<Pace> {
        self.learned.get(&(Some(device.clone()), action)).map(|learned| learned.overall)
    }

    /// Returns a device's expected pace for the given action and recipe.
    pub fn pace(&self, device: &DeviceId, action: Action, recipe: &RecipeId) -> Pace {
        self.learned.pace(device, action, recipe)
    }

    /// Returns the open attempts, including those in doubt.
    pub fn attempts(&self) -> impl DoubleEndedIterator<Item = &Attempt> {
        self.attempts.values()
    }

    /// Returns an open attempt.
    pub fn attempt(&self, id: AttemptId) -> Option<&Attempt> {
        self.attempts.get(&id)
    }

    /// Returns the instructions that devices have not confirmed yet, oldest first.
    pub fn outbox(&self) -> impl DoubleEndedIterator<Item = &Instruction> {
        self.outbox.values()
    }

    /// Returns true if the instruction is in the outbox or its attempt may still be running.
    pub fn is_open(&self, id: &InstructionId) -> bool {
        self.outbox.contains(id) || self.attempts.values().any(|a| a.instruction == *id)
    }

    /// Returns the menu.
    pub fn recipes(&self) -> impl DoubleEndedIterator<Item = &Recipe> {
        self.recipes.values().filter(|recipe| !recipe.is_removed)
    }

    /// Returns true if the recipe is on the menu, or has been.
    pub fn has_had_recipe(&self, id: &RecipeId) -> bool {
        self.recipes.contains(id)
    }

    /// Returns a recipe from the menu.
    pub fn recipe(&self, id: &RecipeId) -> Option<&Recipe> {
        self.recipes.get(id).filter(|recipe| !recipe.is_removed)
    }

    /// Returns a recipe, even if it has been removed from the menu.
    pub fn known_recipe(&self, id: &RecipeId) -> Option<&Recipe> {
        self.recipes.get(id)
    }

    /// Returns a number that grows with each change of the recipes.
    pub fn menu_revision(&self) -> u64 {
        self.recipes.revision()
    }

    /// Returns the unit in which an ingredient is counted, if staff have named one.
    pub fn unit_of(&self, id: &crate::ids::IngredientId) -> Option<&str> {
        self.stock.get(id).map(|stock| stock.unit.as_str()).filter(|unit| !unit.is_empty())
    }

    /// Returns when the daily numbers start again, unless that is at midnight UTC by default.
    pub fn business_day(&self) -> Option<&crate::BusinessDay> {
        self.numbering.get(&0).and_then(|calendar| calendar.day.as_ref())
    }

    /// Returns all recipes, including removed ones.
    pub fn known_recipes(&self) -> impl Iterator<Item = &Recipe> {
        self.recipes.values()
    }

    /// Returns the incidents, open and recently closed, oldest first.
    pub fn incidents(&self) -> impl DoubleEndedIterator<Item = &Incident> {
        self.incidents.values()
    }

    /// Returns the escalations, oldest first.
    pub fn escalations(&self) -> impl DoubleEndedIterator<Item = (&u64, &Escalation)> {
        self.escalations.iter()
    }

    /// Returns the outcomes that the backend has not acknowledged yet, in order.
    pub fn feed(&self) -> impl DoubleEndedIterator<Item = &FeedOutcome> {
        self.feed.values()
    }

    /// Returns the API tokens by ID, including expired ones.
    pub fn tokens(&self) -> impl DoubleEndedIterator<Item = &Token> {
        self.tokens.values()
    }

    /// Returns an API token, even if it has expired.
    pub fn token(&self, id: &TokenId) -> Option<&Token> {
        self.tokens.get(id)
    }

    /// Returns true if there is an admin token that never expires.
    pub fn has_lasting_admin(&self) -> bool {
        self.tokens.has_lasting_admin()
    }

    /// Returns the invitations, and the nodes and devices that they have admitted.
    pub fn enrolment(&self) -> &crate::enrolment::Enrolment {
        &self.enrolment
    }

    /// Returns the webhooks and their deliveries.
    pub fn webhooks(&self) -> &Webhooks {
        &self.webhooks
    }

    /// Returns the sold-out marks that staff have set.
    pub fn marks(&self) -> impl Iterator<Item = (&Article, &Mark)> {
        self.marks.iter()
    }

    /// Returns the zones that are on hold. An empty name means the whole kitchen.
    pub fn held_zones(&self) -> &BTreeSet<String> {
        self.holds.zones()
    }

    /// Returns the holds on a device or zone, oldest first.
    pub fn holds_on(&self, target: &HoldTarget) -> &[Hold] {
        self.holds.on(target)
    }

    /// Returns true if the device, its zone or the whole kitchen is on hold.
    pub fn is_held(&self, device: &DeviceId) -> bool {
        self.devices.get(device).is_some_and(|d| d.held || d.is_held_by_lock || self.holds.covers_zone(&d.facts.zone))
    }
}
