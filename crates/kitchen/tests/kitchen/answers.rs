//! Simulates an operator who resolves incidents truthfully and does the physical work involved.

use brigade_kitchen::{Command, Decision, PizzaId, Place, Question, Reply};

use crate::line::Line;

impl Line {
    /// Resolves all open incidents truthfully, and does the physical work involved.
    pub fn answer_all(&mut self) {
        for incident in self.questions() {
            let still_open = self.questions().iter().any(|i| i.id == incident.id);
            if still_open {
                let decision = self.answer_to(&incident.question);
                self.decide(incident.id, decision);
            }
        }
    }

    pub fn decide(&mut self, incident: u64, decision: Decision) -> Reply {
        let (actor, reason) = ("ada".to_owned(), "I looked".to_owned());
        self.request(Command::DecideIncident { incident, decision, actor, reason })
    }

    fn answer_to(&mut self, question: &Question) -> Decision {
        match question {
            Question::WhereIsPizza { pizza } => match self.whereabouts(*pizza) {
                Some(place) => Decision::OnDevice { place },
                None => Decision::PizzaGone,
            },
            Question::ClearLane { place }
            | Question::SlotDisputed { place, .. }
            | Question::RemoveFromOven { place, .. } => {
                self.world.take(place);
                if let Some(device) = self.devices.get_mut(&place.device) {
                    device.forget(place);
                }
                Decision::LaneClear
            }
            Question::JudgePizza { .. } => Decision::Good,
            Question::BakeUnconfirmed { pizza, .. } if self.world.baked.contains(pizza) => Decision::Good,
            Question::BakeUnconfirmed { pizza, .. } => {
                self.world.counter.retain(|p| p != pizza);
                Decision::Bad
            }
            Question::NoTemperature { .. } => Decision::Good,
            Question::AllClear { .. } => Decision::Resolved,
            Question::PrecautionKept(_) => Decision::Keep,
            Question::PizzaTakenOut { .. } => Decision::Bad,
            Question::ItemFails { .. } | Question::OrderOverdue { .. } => Decision::Retry,
            Question::NoOven(_) => Decision::GiveUp,
            Question::HoldingLimit { .. } | Question::AllergyConflict { .. } => Decision::HandOut,
            Question::Cleaning { .. } => Decision::Cleaned,
            Question::AllergenRemoved(_)
            | Question::AllergenAdded(_)
            | Question::AllergyUnread { .. }
            | Question::AllergenServed { .. }
            | Question::MenuRestored { .. } => Decision::Resolved,
            Question::RemoveFromCounter { pizza } => {
                self.world.counter.retain(|p| p != pizza);
                Decision::Resolved
            }
            Question::EmergencyStop { .. } => {
                self.devices.values_mut().for_each(|d| d.estop = false);
                self.tick();
                Decision::Resolved
            }
            Question::TwinDevices { .. }
            | Question::ObeysAnotherController { .. }
            | Question::DevicesUncontrolled { .. }
            | Question::PizzaFell { .. }
            | Question::Refill(_)
            | Question::RobotInTheWay { .. }
            | Question::ColdOven { .. }
            | Question::AnotherCluster { .. } => Decision::Resolved,
        }
    }

    /// Returns the actual location of a pizza.
    pub fn whereabouts(&self, pizza: PizzaId) -> Option<Place> {
        self.world.lanes.iter().find(|(_, p)| **p == pizza).map(|(place, _)| place.clone())
    }
}
