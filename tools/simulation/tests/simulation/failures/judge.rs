//! Judges a case. It learns what the devices can do from their own records and sensors, and from the line file. From the kitchen, it reads
//! only what staff are shown: the status, the alarm and the questions. It must never call the scheduler's functions.

use std::collections::{BTreeMap, BTreeSet};

use brigade_device::Device as _;
use brigade_device_sim::line::DeviceLine;
use brigade_device_sim::sim::Place;
use brigade_history::DeviceFact;
use brigade_kitchen::status::KitchenState;
use brigade_kitchen::{Action, DeviceId, Incident, Millis, Question};

use super::cases::{Breakdown, Case, Failure};
use crate::run::Simulation;

/// Time for the kitchen to react to a report.
const REPORT_MS: Millis = 1_500;
/// Time for the kitchen to give up on a silent device.
const SILENCE_MS: Millis = 9_000;
/// Time for which a station stays out of use after its question, until a person has stepped back.
const AFTER_QUESTION_MS: Millis = 7_000;

/// The known failures of one device.
#[derive(Clone, Default)]
struct Health {
    has_failed: bool,
    /// A failure that lasts until the repair.
    lasting: Option<Failure>,
    /// Time from which the kitchen must have noticed the lasting failure.
    noticed_at: Option<Millis>,
    /// Time since which the device has reported an object that it can't name.
    object_since: Option<Millis>,
    asked_at: Option<Millis>,
    /// The pizza that was loaded to find out whether the robot works again.
    trial: Option<String>,
}

pub struct Judge<'c> {
    case: &'c Case,
    health: Vec<Health>,
    first_failure_at: Option<Millis>,
    /// Time since which each oven has had a pizza, and when it last had one.
    occupied: BTreeMap<usize, (Millis, Millis)>,
    judged_incidents: BTreeSet<u64>,
}

impl<'c> Judge<'c> {
    pub fn new(case: &'c Case) -> Self {
        let (occupied, judged_incidents) = Default::default();
        let health = vec![Health::default(); case.line.devices.len()];
        Self { case, health, first_failure_at: None, occupied, judged_incidents }
    }

    pub fn first_failure_at(&self) -> Option<Millis> {
        self.first_failure_at
    }

    pub fn note_breakdown(&mut self, Breakdown { device, action, failure }: Breakdown, now: Millis) {
        self.first_failure_at.get_or_insert(now);
        let noticed_in_ms = match failure {
            Failure::Manual => Some(REPORT_MS),
            Failure::Silent => Some(SILENCE_MS),
            // A task is clearly late after twice its longest usual time.
            Failure::Hangs if matches!(action, Action::Prep | Action::Finish) => Some(50_000),
            Failure::Hangs => Some(8_000),
            Failure::Jams(_) | Failure::Restarts | Failure::KeepsFailing | Failure::Refuses => None,
        };
        let health = &mut self.health[device];
        health.lasting = Some(failure).filter(|failure| !matches!(failure, Failure::Jams(_) | Failure::Restarts));
        (health.has_failed, health.noticed_at) = (true, noticed_in_ms.map(|ms| now + ms));
    }

    pub fn note_repair(&mut self, now: Millis) {
        for health in self.health.iter_mut().filter(|health| health.lasting.is_some()) {
            *health = Health { has_failed: true, asked_at: Some(now), ..Health::default() };
        }
    }

    pub fn note_fact(&mut self, sim: &Simulation, fact: &DeviceFact) -> Result<(), String> {
        let Some(device) = self.find(&fact.device) else { return Ok(()) };
        match (fact.event.as_str(), fact.op.as_deref()) {
            ("failed" | "refused", _) if self.health[device].lasting.is_some() => {
                self.health[device].noticed_at.get_or_insert(fact.t_ms + REPORT_MS);
            }
            ("failed" | "refused" | "burnt" | "dropped", _) if self.case.breakdowns.is_empty() => {
                return Err(format!(
                    "no device is broken, but {} recorded {} {:?}",
                    fact.device, fact.event, fact.code
                ));
            }
            ("started", Some("load")) => return self.judge_load(sim, fact),
            _ => {}
        }
        Ok(())
    }

    /// A robot that reports itself as healthy gets one pizza to prove that. No other pizza may be loaded for a broken robot.
    fn judge_load(&mut self, sim: &Simulation, fact: &DeviceFact) -> Result<(), String> {
        let oven =
            sim.motions.loaded.get(&fact.device).and_then(|oven| self.find(oven)).expect("every load names an oven");
        let robots = self.list_robots(Action::Unload, oven);
        if robots.iter().any(|robot| !self.is_known_broken(*robot, fact.t_ms)) {
            return Ok(());
        }
        let may_try = |robot: &usize| {
            self.health[*robot].lasting.is_some_and(Failure::is_hidden)
                && (self.health[*robot].trial.is_none() || self.health[*robot].trial == fact.pizza)
        };
        let robot = robots.into_iter().find(may_try);
        let robot = robot.ok_or_else(|| format!("{:?} was loaded, although no robot can unload it", fact.pizza))?;
        self.health[robot].trial.clone_from(&fact.pizza);
        Ok(())
    }

    /// Compares what staff are shown with the devices.
    pub fn look(&mut self, sim: &Simulation) -> Result<(), String> {
        let mut open: Vec<Incident> = sim.read_kitchen().incidents().filter(|i| i.answer.is_none()).cloned().collect();
        self.note_stopped_arms(sim);
        // A stopped robot explains other questions, even those that were raised before its own.
        open.sort_by_key(|incident| !matches!(incident.question, Question::RobotInTheWay { .. }));
        open.iter().try_for_each(|incident| self.judge_question(sim, incident))?;
        if !sim.read_kitchen().held_zones().is_empty() {
            self.health.iter_mut().for_each(|health| health.asked_at = Some(sim.now));
        }
        self.judge_status(sim)?;
        self.judge_alarm(sim, &open)?;
        let has_suffered =
            sim.checks.remade > 0 || sim.read_kitchen().devices().any(|device| device.failures_total > 0);
        if self.case.breakdowns.is_empty() && has_suffered {
            Err("a healthy line had a failure or a remake".to_owned())
        } else {
            Ok(())
        }
    }

    /// A place in which a failed robot stands is not sound, like one that a person must attend to.
    fn note_stopped_arms(&mut self, sim: &Simulation) {
        for (robot, it) in self.case.line.devices.iter().enumerate() {
            let station = sim.world.locate_arm(&it.id.clone().into());
            let is_moving =
                sim.motions.running.iter().any(|((task, _), motion)| motion.robot == it.id && task != "home");
            if let Some(station) =
                station.filter(|_| self.health[robot].has_failed && !is_moving).and_then(|id| self.find(id.as_str()))
            {
                self.health[station].asked_at = Some(sim.now);
            }
        }
    }

    /// Reads the sensors. Call this before judging the facts of the same step, because the kitchen may already have acted on a reading.
    pub fn read_devices(&mut self, sim: &mut Simulation) {
        for (n, device) in self.case.line.devices.iter().enumerate() {
            let holds =
                sim.devices[n].running.as_mut().map(|(machine, _)| machine.status(sim.now).holds).unwrap_or_default();
            let has_object =
                !device.can(Action::Bake) && self.case.lag_ms == 0 && holds.iter().any(|hold| hold.pizza.is_none());
            self.health[n].object_since = has_object.then(|| self.health[n].object_since.unwrap_or(sim.now));
            if device.can(Action::Bake) && !sim.world.occupied(&device.id.clone().into()).is_empty() {
                let since = self
                    .occupied
                    .get(&n)
                    .filter(|(_, last)| last + 500 >= sim.now)
                    .map_or(sim.now, |(since, _)| *since);
                self.occupied.insert(n, (since, sim.now));
            }
        }
    }

    /// A person is asked to remove only what is there, or may be there because a robot failed. A robot that can do it takes precedence.
    fn judge_question(&mut self, sim: &Simulation, incident: &Incident) -> Result<(), String> {
        let is_new = self.judged_incidents.insert(incident.id);
        let holder = match &incident.question {
            Question::JudgePizza { pizza, .. } => sim.find(&pizza.to_string()).map(|place| place.device),
            Question::RobotInTheWay { place, .. } => Some(place.device.clone()),
            question => question.find_station().cloned(),
        };
        let station = holder.and_then(|station| self.find(station.as_str()));
        let is_empty =
            |at: &brigade_kitchen::Place| sim.world.pizza_at(&Place::new(at.device.clone(), at.lane)).is_none();
        let is_false = match (&incident.question, station) {
            _ if self.first_failure_at.is_none() => true,
            (Question::ClearLane { place }, Some(at)) => is_empty(place) && !self.may_mislead(at),
            (Question::RemoveFromOven { place, .. }, Some(oven)) => {
                let is_deck = self.case.line.devices[oven].conveyor.is_none();
                let has_robot =
                    self.list_robots(Action::Unload, oven).iter().any(|robot| self.is_sound(*robot, sim.now));
                (is_empty(place) || (is_deck && has_robot && self.is_sound(oven, sim.now))) && !self.may_mislead(oven)
            }
            (Question::RobotInTheWay { robot, .. }, _) => {
                self.find(robot.as_str()).is_some_and(|robot| self.is_sound(robot, sim.now))
            }
            _ => false,
        };
        // A blocked shelf can stop any robot, and the line file does not say which.
        let names_place =
            incident.question.find_station().is_some() || matches!(incident.question, Question::RobotInTheWay { .. });
        let is_shelf = station.is_none() && names_place;
        for (n, health) in self.health.iter_mut().enumerate() {
            health.asked_at = (is_shelf || station == Some(n)).then_some(sim.now).or(health.asked_at);
        }
        if is_new && is_false {
            Err(format!("a person was asked needlessly: {}", incident.question.text()))
        } else {
            Ok(())
        }
    }

    /// Returns true if the kitchen can't know what a device holds, because the device, or a robot that picks from it, has failed.
    fn may_mislead(&self, device: usize) -> bool {
        let it = &self.case.line.devices[device];
        self.health[device].has_failed || (it.can(Action::Prep) && !it.can(Action::Load))
    }

    fn judge_status(&self, sim: &Simulation) -> Result<(), String> {
        let status = sim.read_kitchen().status();
        match status.state == KitchenState::OutOfOrder {
            true if self.has_path(&|device| self.is_sound(device, sim.now)) => {
                Err(format!("the status is {}, although sound devices can cook", status.text()))
            }
            false if !self.has_path(&|device| !self.shows_failure(device, sim.now)) => {
                Err(format!("the status is {}, although no devices can cook", status.text()))
            }
            true | false => Ok(()),
        }
    }

    fn judge_alarm(&self, sim: &Simulation, open: &[Incident]) -> Result<(), String> {
        let kitchen = sim.read_kitchen();
        let named: Vec<DeviceId> =
            kitchen.list_unattended_ovens(sim.read_kitchen_time()).into_iter().map(|found| found.oven).collect();
        for (oven, it) in self.case.line.devices.iter().enumerate().filter(|(_, device)| device.can(Action::Bake)) {
            let (since, last) = self.occupied.get(&oven).copied().unwrap_or_default();
            let robots = self.list_robots(Action::Unload, oven);
            // A broken robot inside the oven keeps the others out, and a broken finisher stops the robot that passes pizzas to it.
            let is_obstructed = kitchen.attempts().any(|attempt| {
                attempt.touches.iter().any(|place| place.device == it.id)
                    && self.find(attempt.device.as_str()).is_some_and(|robot| self.health[robot].has_failed)
            });
            let is_served =
                robots.iter().any(|robot| self.can_finish(*robot, &|device| self.is_sound(device, sim.now)));
            if named.contains(&it.id) && is_served && self.is_sound(oven, sim.now) && !is_obstructed {
                return Err(format!("the alarm names {}, although a sound robot serves it", it.id));
            }
            let is_wanted = |lane: &u8| {
                let pizza = sim.world.pizza_at(&Place::new(it.id.clone(), *lane));
                pizza.is_some_and(|id| it.conveyor.is_none() || kitchen.pizza(id.as_str().parse().unwrap()).is_some())
            };
            let is_abandoned = last == sim.now
                && since + SILENCE_MS < sim.now
                && it.lanes.iter().any(is_wanted)
                && robots.iter().all(|robot| self.shows_failure(*robot, sim.now));
            if is_abandoned
                && !named.contains(&it.id)
                && !open.iter().any(|i| i.question.find_station() == Some(&it.id))
            {
                return Err(format!("no robot can empty {}, and no alarm says so", it.id));
            }
        }
        Ok(())
    }

    /// Returns true if the device has never failed, and no person has had to attend to it lately.
    fn is_sound(&self, device: usize, now: Millis) -> bool {
        let health = &self.health[device];
        !health.has_failed && health.asked_at.is_none_or(|at| now > at + AFTER_QUESTION_MS)
    }

    /// Returns true if the device's own reports, or their absence, have shown for a while that it can't work.
    fn shows_failure(&self, device: usize, now: Millis) -> bool {
        self.is_known_broken(device, now) && !self.health[device].lasting.is_some_and(Failure::is_hidden)
    }

    fn is_known_broken(&self, device: usize, now: Millis) -> bool {
        let health = &self.health[device];
        health.noticed_at.is_some_and(|at| now >= at)
            || health.object_since.is_some_and(|at| now >= at + SILENCE_MS / 2)
    }

    /// Returns true if these devices can take a pizza from the dough to the box.
    fn has_path(&self, works: &dyn Fn(usize) -> bool) -> bool {
        let devices = &self.case.line.devices;
        let has_station =
            (0..devices.len()).any(|n| devices[n].can(Action::Prep) && !devices[n].can(Action::Load) && works(n));
        let loads = |robot: &usize| works(*robot) && (devices[*robot].can(Action::Prep) || has_station);
        (0..devices.len()).filter(|n| devices[*n].can(Action::Bake) && works(*n)).any(|oven| {
            self.list_robots(Action::Load, oven).iter().any(loads)
                && self.list_robots(Action::Unload, oven).iter().any(|robot| self.can_finish(*robot, works))
        })
    }

    fn can_finish(&self, robot: usize, works: &dyn Fn(usize) -> bool) -> bool {
        let devices = &self.case.line.devices;
        works(robot)
            && (devices[robot].can(Action::Finish)
                || (0..devices.len()).any(|n| devices[n].can(Action::Finish) && works(n)))
    }

    fn list_robots(&self, action: Action, oven: usize) -> Vec<usize> {
        let (devices, oven) = (&self.case.line.devices, &self.case.line.devices[oven].id);
        let serves =
            |robot: &DeviceLine| robot.can(action) && robot.reach.as_ref().is_none_or(|reach| reach.contains(oven));
        (0..devices.len()).filter(|n| serves(&devices[*n])).collect()
    }

    fn find(&self, name: &str) -> Option<usize> {
        self.case.line.devices.iter().position(|device| device.id.as_str() == name)
    }
}
