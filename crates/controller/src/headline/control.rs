//! The answer to the question whether the devices are obeying a current controller. `leader::control` collects the evidence.

use brigade_api::Message;
use brigade_kitchen::{Kitchen, LongWait, NodeId};
use brigade_replica::Stage;

use super::ReplicaFacts;
use super::nodes::describe_stall;

/// The conclusion from the messages that the devices have recently sent.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum Control {
    /// There is nothing to judge by: the kitchen has no devices.
    #[default]
    Unobserved,
    /// A device has confirmed a recent lease.
    Obeyed,
    /// Every device is recorded as lost, or as obeying another cluster.
    DevicesOff,
    /// This node knows of no recent lease, and can't ask the leader.
    Unknown,
    /// The leader reaches no broker, although another node does.
    NoBroker,
    /// The devices of a whole stage ask for leases in vain, or no instruction arrives.
    Unanswered,
    /// No node hears from any device.
    Silent,
}

/// This node's conclusions from the devices' messages and from the pizzas.
#[derive(Clone, Debug, Default)]
pub(crate) struct Evidence {
    pub control: Control,
    /// Since when `control` has shown a standstill, in milliseconds (CLOCK_BOOTTIME).
    pub standstill_since: Option<u64>,
    pub is_cooking_stuck: bool,
    pub long_wait: Option<LongWait>,
}

impl Control {
    /// Returns true if devices that should be working are known to have no leases.
    pub(crate) fn is_standstill(self) -> bool {
        match self {
            Self::NoBroker | Self::Unanswered | Self::Silent => true,
            Self::Unobserved | Self::Obeyed | Self::DevicesOff | Self::Unknown => false,
        }
    }
}

impl ReplicaFacts {
    /// Returns true if a node is in charge, and the devices obey it. The devices of a closed kitchen may be switched off.
    pub(crate) fn is_under_control(&self, kitchen: &Kitchen, wall: u64) -> bool {
        let is_obeyed = matches!(self.control, Control::Obeyed | Control::Unobserved) && !kitchen.are_devices_silent();
        self.has_controller(kitchen) && (is_obeyed || super::is_closed(kitchen, wall))
    }

    /// Returns true if control has been missing for longer than a failover takes, or no pizza advances. No promise can then be kept.
    pub(crate) fn is_standing_still(&self, kitchen: &Kitchen, wall: u64) -> bool {
        self.is_cooking_stuck || (self.is_control_lost && !self.is_under_control(kitchen, wall))
    }

    /// Returns true if work waits at this stage, and no other node does better than the leader.
    pub(crate) fn is_stuck_at(&self, stage: Stage) -> bool {
        self.stuck_stage.as_deref() == Some(stage.as_str())
    }

    pub(super) fn has_controller(&self, kitchen: &Kitchen) -> bool {
        let is_claimed = kitchen.in_charge().is_some() && !kitchen.meta().cluster.has_yielded;
        is_claimed && !self.is_cut_off && !self.is_leader_sidelined && !self.is_halted
    }

    /// Returns the cause and the cure of a standstill, if the leader is the cause. The messages name no device and no person.
    pub(crate) fn explain_standstill(&self) -> Option<[Message; 2]> {
        let (cause, cure) = match self.control {
            _ if self.is_cut_off => return None,
            _ if self.is_leader_sidelined => ("headline.sidelined", "headline.start_node"),
            Control::NoBroker => ("headline.no_broker", "headline.network"),
            Control::Unanswered => ("headline.unheard", "headline.brokers"),
            Control::Unobserved | Control::Obeyed | Control::DevicesOff | Control::Unknown | Control::Silent => {
                return None;
            }
        };
        let end_maintenance = |node: NodeId| Message::new("headline.end_maintenance").with("node", node);
        // The brokers are blamed only if nothing is known against the nodes.
        // A node that has only given way to let another one try is not known to be at fault.
        let stall = self.stalls.iter().find(|stall| stall.place != Stage::Confirmed.as_str());
        let of_nodes = stall.map(describe_stall).or_else(|| self.describe_delay());
        let of_nodes = of_nodes.filter(|_| self.control == Control::Unanswered && !self.is_leader_sidelined);
        let cure = self.node_in_maintenance.map(end_maintenance).or(of_nodes).unwrap_or_else(|| Message::new(cure));
        Some([Message::new(cause), cure])
    }
}
