//! Records which node is in charge and which rules version is in force, and recovers pizzas in progress after a takeover.

use serde::{Deserialize, Serialize};

use super::cluster;
use crate::command::{Entry, Reply};
use crate::event::Event;
use crate::ids::{Epoch, Millis, NodeId};
use crate::message::Denial;
use crate::orders::pizza::{Custody, DiscardReason, PizzaState};
use crate::refusal::Refusal;
use crate::report::Job;
use crate::{Command, Kitchen, Rules, devices, journal, migrate, orders, work};

/// The node in charge.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct InCharge {
    pub node: NodeId,
    pub epoch: Epoch,
    /// Kitchen time of the takeover.
    pub since: Millis,
}

/// Rejects entries from a tenure that has ended. Requests from clients and operators are exempt, because they have no epoch.
pub(crate) fn check_epoch(kitchen: &Kitchen, entry: &Entry) -> Result<(), Denial> {
    let needs_epoch = match entry.command {
        Command::RaiseRules { .. }
        | Command::LimitBakes { .. }
        | Command::LocalizeHours { .. }
        | Command::SetBusinessDay(_)
        | Command::NoteSetup { .. }
        | Command::RecordObservation { .. }
        | Command::IdentifyCluster { .. }
        | Command::NoteRival(_)
        | Command::RecordForeignReport { .. }
        | Command::NoteDeafDevice { .. }
        | Command::RecordFacts { .. }
        | Command::RecordReport { .. }
        | Command::RecordClearReport { .. }
        | Command::RecordUnclearReport { .. }
        | Command::NoteStandstill { .. }
        | Command::RecordPrinting(_)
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
        | Command::EditMenu(_)
        | Command::WriteOffPizza { .. }
        | Command::ConfirmCleaning { .. }
        | Command::PutHours { .. }
        | Command::ChangeOriginals(_)
        | Command::Drain { .. }
        | Command::HoldZone { .. }
        | Command::DirectDevice { .. }
        | Command::DecideIncident { .. }
        | Command::ClaimIncident { .. }
        | Command::AnnouncePause { .. }
        | Command::ChangeGuests(_)
        | Command::RemakePizza { .. }
        | Command::AddToken { .. }
        | Command::RevokeToken { .. }
        | Command::NoteTokenUse { .. }
        | Command::NoteAuditSent { .. }
        | Command::ChangeWebhook(_)
        | Command::ChangeEnrolment(_)
        | Command::FollowRecipe(_)
        | Command::NoteAct { .. }
        | Command::TakeCharge { .. } => false,
    };
    let current = kitchen.epoch();
    match entry.epoch {
        Some(epoch) if epoch == current => Ok(()),
        Some(epoch) => Err(Refusal::StaleEpoch { epoch, current }.into()),
        None if needs_epoch => Err(Refusal::StaleEpoch { epoch: Epoch(0), current }.into()),
        None => Ok(()),
    }
}

/// Switches to a newer rules version. This can't be undone, because entries may already have been applied under the new
/// version.
pub(crate) fn raise_rules(kitchen: &mut Kitchen, to: Rules) -> Reply {
    if to <= kitchen.leadership.rules {
        return Reply::Unchanged;
    }
    let from = std::mem::replace(&mut kitchen.leadership.rules, to);
    kitchen.event(Event::RulesRaised { rules: to });
    migrate::run_steps(kitchen, from, to);
    Reply::Done
}

pub(crate) fn take_charge(
    kitchen: &mut Kitchen,
    node: NodeId,
    incarnation: u32,
    gap_measured: bool,
) -> Result<Reply, Denial> {
    let incarnation = incarnation.max(cluster::incarnation(kitchen));
    let epoch = Epoch::new(incarnation, kitchen.index());
    journal::note_predecessor(kitchen);
    kitchen.leadership.in_charge = Some(InCharge { node, epoch, since: kitchen.now() });
    if kitchen.leadership.born_wall == 0 {
        kitchen.leadership.born_wall = kitchen.wall().max(1);
    }
    if !gap_measured {
        handle_unmeasured_gap(kitchen);
    }
    work::extend_report_deadlines(kitchen);
    work::cancel_expired_unloads(kitchen);
    devices::update_control_incident(kitchen);
    kitchen.event(Event::InCharge { node, epoch });
    Ok(Reply::InCharge { epoch })
}

/// Handles an outage of unknown length, for example after a cold start of all replicas. Pizzas that were waiting for their next step
/// are discarded as stale. A pizza in an oven is kept only if the oven reports that the bake is still running, or reports the exact
/// time at which the bake ended.
fn handle_unmeasured_gap(kitchen: &mut Kitchen) {
    kitchen.leadership.note_outage(kitchen.now());
    kitchen.orders.hasten_review(kitchen.now());
    orders::begin_counting_outage(kitchen);
    // During the downtime, the backend may have reassigned this kitchen's orders to other kitchens.
    kitchen.feed.end_lease(kitchen.now());
    for id in kitchen.pizzas.active().keys().copied().collect::<Vec<_>>() {
        let Some(pizza) = kitchen.pizzas.get(&id) else { continue };
        // Discard any pizza on a conveyor, because the kitchen no longer knows when the pizza will fall off the belt.
        if kitchen.devices.ride_of(pizza).is_some() {
            orders::discard(kitchen, id, DiscardReason::Stale, true);
            continue;
        }
        let loading = kitchen.attempts.latest(id, Job::Load).is_some() || matches!(pizza.custody, Custody::Between(..));
        let bakes_unseen = kitchen.attempts.is_bake_unmonitored(pizza);
        match pizza.state {
            PizzaState::Prepped | PizzaState::Baked | PizzaState::Unloaded | PizzaState::Shelved => {
                orders::discard(kitchen, id, DiscardReason::Stale, true);
            }
            PizzaState::Loading if !loading => orders::discard(kitchen, id, DiscardReason::Stale, true),
            PizzaState::Baking if bakes_unseen => orders::discard(kitchen, id, DiscardReason::Stale, true),
            PizzaState::Prepping
            | PizzaState::Loading
            | PizzaState::Baking
            | PizzaState::Unloading
            | PizzaState::Uncertain => kitchen.pizzas.mark_unmeasured(id),
            PizzaState::Queued | PizzaState::Finishing | PizzaState::Finished | PizzaState::Packed => {
                kitchen.pizzas.touch(id)
            }
        }
    }
}
