//! `--jam-robots-times`: jams every robot that unloads, and keeps the cook away for a while.

use std::time::Duration;

use anyhow::Result;
use tokio::time::Instant;

use brigade_protocol::DeviceId;

use super::Args;
use super::kitchen::Kitchen;
use super::waiting::Progress;
use crate::Mishap;
use crate::local::cook::{Cook, list_questions, needs_hands};

/// The cook's absence at normal speed.
const AWAY: Duration = Duration::from_secs(300);

pub(crate) struct Jams {
    times: usize,
    done: usize,
    away: Duration,
    stage: Stage,
    cook: Cook,
}

enum Stage {
    /// The cook answers every question.
    Attended,
    /// The cook has left, and each robot will jam during its next unload.
    Armed,
    /// No robot can unload any more. The cook comes back at this time.
    Unattended(Instant),
}

impl Jams {
    pub(crate) fn start(args: &Args) -> Self {
        let away = args.cook_away.map_or(AWAY / args.speed as u32, Duration::from_secs);
        let times = args.jam_robots_times.unwrap_or(0) as usize;
        Self { times, done: 0, away, stage: Stage::Attended, cook: Cook::default() }
    }

    /// Takes the next step if it is due, and returns what to tell the user.
    pub(crate) async fn advance(&mut self, kitchen: &Kitchen, progress: Progress) -> Result<Option<String>> {
        match self.stage {
            Stage::Attended
                if self.times > 0
                    && self.cook.work(&kitchen.client, &kitchen.processes).await?
                    && self.is_due(progress) =>
            {
                self.stage = Stage::Armed;
                Ok(None)
            }
            Stage::Armed if waits_for_cook(kitchen).await => {
                (self.done, self.stage) = (self.done + 1, Stage::Unattended(Instant::now() + self.away));
                Ok(Some(format!("The robots have jammed, and the cook is away for {} s", self.away.as_secs())))
            }
            Stage::Unattended(until) if Instant::now() >= until => {
                tell_unloaders(kitchen, Mishap::Spare).await?;
                self.stage = Stage::Attended;
                Ok(Some("The cook is back".to_owned()))
            }
            // This is repeated, because a robot that finds its oven empty fails without jamming.
            Stage::Armed => tell_unloaders(kitchen, Mishap::Jam).await.map(|()| None),
            Stage::Attended | Stage::Unattended(_) => Ok(None),
        }
    }

    fn is_due(&self, Progress { closed, total, is_baking }: Progress) -> bool {
        self.done < self.times && closed >= total * (self.done + 1) / (self.times + 1) && is_baking
    }
}

async fn waits_for_cook(kitchen: &Kitchen) -> bool {
    list_questions(&kitchen.client).await.is_some_and(|open| open.iter().any(needs_hands))
        && kitchen.client.get("/v1/kitchen").await.is_some_and(|view| view["state"] == "OUT_OF_ORDER")
}

async fn tell_unloaders(kitchen: &Kitchen, mishap: fn(DeviceId) -> Mishap) -> Result<()> {
    let mut processes = kitchen.processes.lock().await;
    kitchen.unloaders.iter().try_for_each(|robot| processes.tell_devices(&mishap(robot.clone())))
}
