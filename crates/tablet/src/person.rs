//! Implements `Device` for a person. The person uses a tablet to report the start and end of each task.

use std::sync::Arc;

use super::desk::{Light, Presence, Shared};
use super::station::Station;
use super::world::Hands;
use brigade_device::session::{Notice, Session};
use brigade_device::{Device, DeviceEvent, End, Status};
use brigade_protocol::{
    Attempt, DeviceId, Facts, Fault, Hold, Id, Lane, Layout, Level, Millis, Mode, TaskStart, TaskState,
};

/// The controllers are considered unreachable after this many heartbeat intervals without a response.
const MISSED_HEARTBEATS_MAX: Millis = 3;

pub(crate) struct Person {
    /// Station at which the person works.
    pub station: Station,
    /// Zone of the kitchen in which the person works.
    pub zone: Option<Id>,
    pub reach: Option<Vec<DeviceId>>,
    /// State shared with the web page on the person's tablet.
    pub desk: Arc<Shared>,
    /// A pair of values: a handle that applies the person's actions to the simulated world, and the person's current task, if any. The
    /// whole field is None in a real kitchen.
    pub hands: Option<(Hands, Option<TaskStart>)>,
}

impl Device for Person {
    fn facts(&self) -> Facts {
        Facts {
            layout: Layout { reach: self.reach.clone(), ..Layout::default() },
            ..self.station.facts(self.zone.clone())
        }
    }

    /// An arm has picked the pizza that the person prepared.
    fn on_lane_cleared(&mut self, _now: Millis, _lane: Lane) {
        if self.station == Station::Prep {
            self.desk.change(|desk| desk.hands = None);
        }
    }

    /// While the person is away, the device is in MANUAL mode, so the controller gives it no tasks.
    fn status(&mut self, now: Millis) -> Status {
        self.desk.change(|desk| {
            desk.pass_time(now);
            let is_there = desk.presence == Presence::Present;
            let away = !is_there && desk.hands.is_some();
            let detail = desk.hands.as_ref().map_or(String::new(), |pizza| format!("still holds pizza {pizza}"));
            let fault = Fault { code: "PERSON_AWAY".to_owned(), lvl: Level::Urgent, task: None, detail };
            Status {
                mode: if is_there { Mode::Automatic } else { Mode::Manual },
                holds: desk.hands.iter().map(|pizza| Hold { lane: 0, pizza: Some(pizza.clone()) }).collect(),
                errors: if away { vec![fault] } else { Vec::new() },
                begins: Some(desk.begins().to_vec()),
                ..Status::default()
            }
        })
    }

    fn start(&mut self, _now: Millis, task: &TaskStart) {
        if let Some((hands, doing)) = &mut self.hands {
            hands.begin(task);
            *doing = Some(task.clone());
        }
        self.desk.change(|desk| desk.started(task));
    }

    fn stop(&mut self, _now: Millis, attempt: &Attempt) {
        self.desk.change(|desk| desk.stop(attempt));
    }

    fn hold(&mut self, _now: Millis, held: bool) {
        self.desk.change(|desk| desk.is_held = held);
    }

    fn pauses_on_hold(&self) -> bool {
        true
    }

    fn on_overdue(&mut self, _now: Millis, _lane: Lane) {}

    fn poll(&mut self, _now: Millis) -> Vec<DeviceEvent> {
        let events = self.desk.change(|desk| desk.take_events());
        if let Some((hands, doing)) = &self.hands {
            let is_completed = |order: &&TaskStart| {
                let done = |h: &DeviceEvent| matches!(h, DeviceEvent::Ended { attempt, end: End::Finished { .. } } if *attempt == order.attempt);
                events.iter().any(done)
            };
            doing.iter().filter(is_completed).for_each(|order| hands.complete(order));
        }
        events
    }

    fn on_notice(&mut self, _now: Millis, notice: &Notice) {
        if let Notice::Expired { attempt } = notice {
            self.desk.change(|desk| desk.expired(attempt));
        }
    }

    fn on_step(&mut self, now: Millis, session: &Session) {
        let mut open: Vec<_> = session.open_tasks().collect();
        // If a task is in progress, show it instead of a waiting task.
        open.sort_by_key(|task| task.state == TaskState::Waiting);
        let patience_ms = MISSED_HEARTBEATS_MAX * session.heartbeat_ms();
        let answered = session.answered_at().is_some_and(|at| now < at.saturating_add(patience_ms));
        let light = match (session.is_connected(), answered) {
            (true, true) => Light::Kitchen,
            (true, false) => Light::Broker,
            (false, _) => Light::Nobody,
        };
        self.desk.change(|desk| {
            desk.show_task(open.into_iter().next());
            (desk.light, desk.is_held) = (light, session.is_held());
            desk.headline = session.headline().filter(|_| light == Light::Kitchen).cloned();
            if let Some(headline) = &mut desk.headline {
                desk.tickets.take_part(headline);
            }
        });
    }
}
