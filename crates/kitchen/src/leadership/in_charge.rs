//! Records which node is in charge and which rules version is in force, and recovers pizzas in progress after a takeover.

use serde::{Deserialize, Serialize};

use crate::command::{Entry, Reply};
use crate::event::Event;
use crate::ids::{Epoch, Millis, NodeId};
use crate::pizza::{Custody, DiscardReason, PizzaState};
use crate::refusal::Refusal;
use crate::report::Job;
use crate::{Command, Kitchen, Rules};

/// The node in charge.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct InCharge {
    pub node: NodeId,
    pub epoch: Epoch,
    /// Kitchen time of the takeover.
    pub since: Millis,
}

impl Kitchen {
    /// Rejects entries from a tenure that has ended. Requests from clients and operators are exempt, because they have no epoch.
    pub(crate) fn check_epoch(&self, entry: &Entry) -> Result<(), Refusal> {
        let needs_epoch = match entry.command {
            Command::RaiseRules { .. }
            | Command::LimitBakes { .. }
            | Command::IdentifyCluster { .. }
            | Command::NoteRival(_)
            | Command::RecordForeignReport { .. }
            | Command::NoteDeafDevice { .. }
            | Command::RecordFacts { .. }
            | Command::RecordReport { .. }
            | Command::JudgeDevice { .. }
            | Command::DeadlinesDue
            | Command::FollowBackend(_)
            | Command::TakeAssignment(_) => true,
            Command::PlaceOrder(_)
            | Command::CancelOrder { .. }
            | Command::CollectOrder { .. }
            | Command::ChangeOrder { .. }
            | Command::PutRecipe { .. }
            | Command::Configure { .. }
            | Command::ChangeMenu(_)
            | Command::Drain { .. }
            | Command::HoldZone { .. }
            | Command::DirectDevice { .. }
            | Command::DecideIncident { .. }
            | Command::RemakePizza { .. }
            | Command::AddToken { .. }
            | Command::RevokeToken { .. }
            | Command::NoteTokenUse { .. }
            | Command::NoteAuditSent { .. }
            | Command::ChangeWebhook(_)
            | Command::NoteAct { .. }
            | Command::TakeCharge { .. } => false,
        };
        let current = self.epoch();
        match entry.epoch {
            Some(epoch) if epoch == current => Ok(()),
            Some(epoch) => Err(Refusal::StaleEpoch { epoch, current }),
            None if needs_epoch => Err(Refusal::StaleEpoch { epoch: Epoch(0), current }),
            None => Ok(()),
        }
    }

    /// Returns the current epoch, or 0 if no node has ever been in charge.
    pub fn epoch(&self) -> Epoch {
        self.leadership.in_charge.map_or(Epoch(0), |c| c.epoch)
    }

    /// Returns the node in charge.
    pub fn in_charge(&self) -> Option<InCharge> {
        self.leadership.in_charge()
    }

    /// Returns the rules version that is in force.
    pub fn rules(&self) -> Rules {
        self.leadership.rules
    }

    /// Switches to a newer rules version. This can't be undone, because entries may already have been applied under the new
    /// version.
    pub(crate) fn raise_rules(&mut self, to: Rules) -> Reply {
        if to <= self.leadership.rules {
            return Reply::Unchanged;
        }
        if self.leadership.rules < Rules::OWNED_HOLDS && to >= Rules::OWNED_HOLDS {
            self.audit.begin_sections();
        }
        self.leadership.rules = to;
        self.event(Event::RulesRaised { rules: to });
        Reply::Done
    }

    pub(crate) fn take_charge(&mut self, node: NodeId, incarnation: u32, gap_measured: bool) -> Result<Reply, Refusal> {
        let incarnation = incarnation.max(self.incarnation());
        let epoch = Epoch::new(incarnation, self.index());
        self.leadership.in_charge = Some(InCharge { node, epoch, since: self.now() });
        if self.leadership.born_wall == 0 {
            self.leadership.born_wall = self.wall().max(1);
        }
        if !gap_measured {
            self.handle_unmeasured_gap();
        }
        if self.has_safe_food_rules() {
            self.extend_report_deadlines();
        }
        if self.rules() >= Rules::TIMED_UNLOADS {
            self.cancel_expired_unloads();
        }
        self.update_control_incident();
        self.event(Event::InCharge { node, epoch });
        Ok(Reply::InCharge { epoch })
    }

    /// Handles an outage of unknown length, for example after a cold start of all replicas. Pizzas that were waiting for their next step
    /// are discarded as stale. A pizza in an oven is kept only if the oven reports that the bake is still running, or reports the exact
    /// time at which the bake ended.
    fn handle_unmeasured_gap(&mut self) {
        if self.rules() >= Rules::ORDER_CHANGES {
            self.leadership.outage_at = Some(self.now());
            self.orders.hasten_review(self.now());
        }
        // During the downtime, the backend may have reassigned this kitchen's orders to other kitchens.
        self.feed.end_lease(self.now());
        for id in self.pizzas.active().keys().copied().collect::<Vec<_>>() {
            let Some(pizza) = self.pizzas.get(&id) else { continue };
            // Discard any pizza on a conveyor, because the kitchen no longer knows when the pizza will fall off the belt.
            if self.ride_of(pizza).is_some() {
                self.discard(id, DiscardReason::Stale, true);
                continue;
            }
            let loading =
                self.attempts.latest(id, Job::Load).is_some() || matches!(pizza.custody, Custody::Between(..));
            let bakes_unseen = self.is_bake_unmonitored(pizza);
            match pizza.state {
                PizzaState::Prepped | PizzaState::Baked | PizzaState::Unloaded | PizzaState::Shelved => {
                    self.discard(id, DiscardReason::Stale, true);
                }
                PizzaState::Loading if !loading => self.discard(id, DiscardReason::Stale, true),
                PizzaState::Baking if bakes_unseen => self.discard(id, DiscardReason::Stale, true),
                PizzaState::Prepping | PizzaState::Loading | PizzaState::Baking | PizzaState::Unloading => {
                    self.pizzas.mark_unmeasured(id)
                }
                PizzaState::Uncertain if self.rules() >= Rules::TIMED_UNLOADS => self.pizzas.mark_unmeasured(id),
                PizzaState::Queued
                | PizzaState::Finishing
                | PizzaState::Finished
                | PizzaState::Packed
                | PizzaState::Uncertain => {}
            }
        }
    }
}
