//! `brigade ctl devices`: shows devices and changes their state.

pub mod drain;
pub mod holds;
pub mod incidents;

use clap::Subcommand;
use reqwest::Method;
use serde_json::json;

use brigade_api::Items;
use brigade_api::kitchen::device::{DeviceView, LaneView, QuarantineView};
use brigade_api::kitchen::enrolment::RemovedView;

use super::confirm::Confirm;
use super::orders::escape;
use super::{Failure, Out, Session, span, text};
use crate::output::table::{pairs, table};

#[derive(Clone, Debug, Default, Subcommand)]
pub enum Devices {
    /// List all devices.
    #[default]
    List,
    /// Show a device and its lanes.
    Show {
        /// Device ID.
        id: String,
    },
    /// Adopt a new or retired device, so it can be assigned work.
    Adopt {
        /// Device ID.
        id: String,
    },
    /// Stop assigning work to a device; let its current work finish.
    Drain {
        /// Device ID.
        id: String,
    },
    /// Pause a device without turning off its heat.
    #[command(after_help = holds::WARNING)]
    Hold {
        /// Device ID.
        id: String,
    },
    /// Resume a device after a hold, drain or maintenance.
    Resume {
        /// Device ID.
        id: String,
        #[command(flatten)]
        owners: holds::Override,
    },
    /// Mark a device as under maintenance.
    #[command(after_help = holds::WARNING)]
    Maintenance {
        /// Device ID.
        id: String,
    },
    /// Release a device from quarantine.
    ///
    /// The device returns to service after a self-test and one trial task.
    Release {
        /// Device ID.
        id: String,
    },
    /// Retire a device; it can be adopted again later.
    Retire {
        /// Device ID.
        id: String,
        #[command(flatten)]
        owners: holds::Override,
        #[command(flatten)]
        confirm: Confirm,
    },
    /// End the access of a device that was paired with a code, and retire it.
    Remove {
        /// Device ID.
        id: String,
        #[command(flatten)]
        confirm: Confirm,
    },
    /// Switch off an oven; its pizzas are discarded and remade.
    HeatOff {
        /// Device ID of the oven.
        id: String,
    },
    /// Record that a device has been cleaned.
    Cleaned {
        /// Device ID.
        id: String,
    },
}

pub async fn run(session: &Session, devices: Devices, out: Out<'_>) -> Result<(), Failure> {
    let (id, word, body) = match devices {
        Devices::List => {
            let answer = session.client.get("/v1/devices").await?;
            return session.print(out, &answer, list);
        }
        Devices::Show { id } => {
            let answer = session.client.get(&format!("/v1/devices/{}", escape(&id))).await?;
            return session.print(out, &answer, describe);
        }
        Devices::Adopt { id } => (id, "adopt", json!({})),
        Devices::Drain { id } => (id, "drain", json!({})),
        Devices::Hold { id } => (id, "hold", json!({})),
        Devices::Resume { id, owners } => (id, "resume", owners.to_body()),
        Devices::Maintenance { id } => (id, "maintenance", json!({})),
        Devices::Release { id } => (id, "release", json!({})),
        Devices::Retire { id, owners, confirm } => {
            confirm.ask(&format!("retire {id}, and remake any pizzas that it holds"))?;
            (id, "retire", owners.to_body())
        }
        Devices::Remove { id, confirm } => {
            confirm.ask(&format!("disconnect {id} until it is paired again"))?;
            let path = format!("/v1/devices/{}/pairing", escape(&id));
            return session.print(out, &session.client.send(Method::DELETE, &path, json!({})).await?, describe_removal);
        }
        Devices::HeatOff { id } => (id, "heat-off", json!({})),
        Devices::Cleaned { id } => (id, "cleaning", json!({})),
    };
    let path = format!("/v1/devices/{}/{word}", escape(&id));
    let answer = session.client.send(Method::POST, &path, body).await?;
    session.print(out, &answer, describe)
}

fn describe_removal(RemovedView { id, retired }: &RemovedView) -> String {
    let rest = if *retired {
        String::new()
    } else {
        format!(" It was busy: once it is LOST, run `brigade ctl devices retire {id}`.")
    };
    format!("Device {id} has no access any more.{rest}\n")
}

fn name_state(device: &DeviceView) -> String {
    if device.stopping { format!("STOPPING ({})", text(&device.state)) } else { text(&device.state) }
}

fn list(devices: &Items<DeviceView>) -> String {
    let row = |d: &DeviceView| {
        let holds: Vec<String> = d.lanes.iter().map(|l| text(&l.content)).collect();
        let done = format!("{}/{}", d.successes_total, d.failures_total);
        [
            text(&d.id),
            text(&d.kind),
            name_state(d),
            text(&d.zone),
            holds.join(" "),
            done,
            text(&d.errors),
            holds::join(d.holds.iter().map(|hold| text(&hold.owner))),
        ]
    };
    table(
        ["DEVICE", "KIND", "STATE", "ZONE", "HOLDS", "DONE/FAILED", "ERRORS", "HELD BY"],
        devices.items.iter().map(row),
    )
}

fn describe(d: &DeviceView) -> String {
    let head = pairs(&[
        ("device", text(&d.id)),
        ("kind", format!("{} ({}, firmware {})", text(&d.kind), text(&d.model), text(&d.firmware))),
        ("state", name_state(d)),
        ("standing", text(&d.standing)),
        ("life", text(&d.life)),
        ("mode", format!("{}, {}", text(&d.mode), text(&d.condition))),
        ("held", text(d.held)),
        ("held by", holds::join(d.holds.iter().map(holds::describe))),
        ("zone", text(&d.zone)),
        ("actions", text(&d.actions)),
        ("errors", text(&d.errors)),
        ("failures", format!("{} recently, {} in total", d.failures_recent, d.failures_total)),
        ("quarantine", quarantine(d)),
    ]);
    let row = |l: &LaneView| [text(l.lane), text(&l.content), text(&l.attempts), text(l.incident)];
    format!(
        "{head}{}\n{}",
        holds::warn_if_held(&d.holds),
        table(["LANE", "HOLDS", "ATTEMPTS", "INCIDENT"], d.lanes.iter().map(row))
    )
}

fn quarantine(d: &DeviceView) -> String {
    match d.quarantine {
        None => "-".to_owned(),
        Some(QuarantineView { ends_in_ms: None, .. }) => "until it is released".to_owned(),
        Some(QuarantineView { ends_in_ms: Some(ms), .. }) => format!("ends in {}", span(ms)),
    }
}
