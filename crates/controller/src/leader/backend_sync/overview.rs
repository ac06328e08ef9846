//! Describes the kitchen for head office in the words that its own staff see.

use brigade_api::{parse_rfc3339, rfc3339};
use brigade_kitchen::{Device, Kitchen, Standing};
use brigade_protocol::overview::{DEVICES_MAX, DeviceSummary, Overview, QUESTIONS_MAX, Sentence};

use crate::headline::question::describe_question;
use crate::headline::{Headline, Level};

pub(crate) fn describe_kitchen(kitchen: &Kitchen, headline: Headline) -> Overview {
    let open = kitchen.incidents().filter(|incident| incident.answer.is_none()).take(QUESTIONS_MAX);
    let mut devices: Vec<&Device> = kitchen.devices().filter(|device| device.standing != Standing::Retired).collect();
    devices.sort_by_key(|device| kitchen.is_available(device));
    let level = match headline.level {
        Level::Ok => "ok",
        Level::Warning => "warning",
        Level::Alarm => "alarm",
    };
    // Pages show minutes, and a finer time would change the report every second.
    let next_wall = headline.next_order_at.as_deref().and_then(parse_rfc3339).map(|wall| wall - wall % 60_000);
    Overview {
        level: level.to_owned(),
        messages: headline.messages.into_iter().map(Sentence::from).collect(),
        next_order_at: next_wall.map(rfc3339),
        questions: open.map(|incident| describe_question(&incident.question, kitchen).into()).collect(),
        devices: devices.into_iter().take(DEVICES_MAX).map(|device| summarize(device, kitchen)).collect(),
    }
}

fn summarize(device: &Device, kitchen: &Kitchen) -> DeviceSummary {
    let (kind, state) = (device.facts.kind.as_str().to_owned(), kitchen.name_device_state(device).to_string());
    DeviceSummary { id: device.id.to_string(), kind, state }
}
