//! The person in a case. They repair the broken devices, and follow the kitchen's instructions to the letter.

use brigade_kitchen::{Clearance, Command, Decision, Directive, Incident, Millis, Question};

use super::cases::Staff;
use crate::raft::Purpose;
use crate::run::Simulation;
use crate::storm::Fault;

/// Time after the first failure at which the person comes, and the time that each of their steps takes.
const ABSENT_MS: (Millis, Millis) = (300_000, 2_000);
const SLOW_MS: (Millis, Millis) = (45_000, 20_000);
/// Even a slow person hurries while the kitchen is on hold.
const HELD_STEP_MS: Millis = 2_000;

pub struct Person {
    staff: Staff,
    next_at: Option<Millis>,
}

impl Person {
    pub fn new(staff: Staff) -> Self {
        Self { staff, next_at: None }
    }

    /// Takes the next step if it is due. Returns true if the person has been at the devices, which then all work again.
    pub fn work(&mut self, sim: &mut Simulation, failed_at: Option<Millis>) -> bool {
        let (delay_ms, step_ms) = if self.staff == Staff::Absent { ABSENT_MS } else { SLOW_MS };
        let first_question = sim
            .read_kitchen()
            .incidents()
            .any(|it| !matches!(it.question, brigade_kitchen::Question::AllClear { .. }))
            .then_some(sim.now);
        self.next_at = self.next_at.or(failed_at.or(first_question).map(|at| at + delay_ms));
        if self.next_at.is_none_or(|at| sim.now < at) {
            return false;
        }
        let commands: Vec<Command> = choose_step(sim).into_iter().chain(repair_devices(sim)).collect();
        let holds = commands.iter().any(|command| matches!(command, Command::HoldZone { held: true, .. }));
        let is_held = holds || !sim.read_kitchen().held_zones().is_empty();
        self.next_at = Some(sim.now + if is_held { HELD_STEP_MS } else { step_ms });
        for command in commands {
            sim.trace.note(|| format!("!! person: {command:?}"));
            sim.propose(sim.in_charge().expect("a node is in charge"), command, None, Purpose::Other);
        }
        true
    }
}

fn repair_devices(sim: &mut Simulation) -> Vec<Command> {
    for device in 0..sim.count_installed() {
        sim.devices[device].knobs.switch_mode(brigade_protocol::Mode::Automatic);
        if sim.devices[device].knobs.get() != Default::default() {
            sim.repair(Fault::Bad(device));
        }
    }
    let quarantined = sim.read_kitchen().devices().filter(|device| device.quarantine.is_some());
    let release = |device| Command::DirectDevice { device, directive: Directive::Release, actor: "cook".to_owned() };
    quarantined.map(|device| release(device.id.clone())).collect()
}

pub fn choose_step(sim: &mut Simulation) -> Option<Command> {
    let kitchen = sim.read_kitchen();
    let hold = |held| Command::HoldZone { zone: String::new(), held, actor: "cook".to_owned() };
    let Some(incident) = kitchen.incidents().find(|incident| incident.answer.is_none()).cloned() else {
        return (!kitchen.held_zones().is_empty()).then(|| hold(false));
    };
    match incident.question.find_station().map(|station| kitchen.find_clearance(station)) {
        Some(Clearance::NeedsHold) => Some(hold(true)),
        None | Some(Clearance::Given) => Some(answer(sim, &incident)),
        // The repair makes a robot obey again, so the person can wait for the clearance.
        Some(_) => None,
    }
}

fn answer(sim: &mut Simulation, incident: &Incident) -> Command {
    let decision = match &incident.question {
        Question::ItemFails { .. } | Question::OrderOverdue { .. } => Decision::Retry,
        Question::JudgePizza { .. } => Decision::Good,
        Question::NoOven(_) => Decision::Resolved,
        question => sim.decide(question),
    };
    Command::DecideIncident { incident: incident.id, decision, actor: "cook".to_owned(), reason: "looked".to_owned() }
}
