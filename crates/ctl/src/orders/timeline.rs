//! `brigade ctl orders timeline`: prints everything that happened to an order.

use brigade_api::kitchen::timeline::{OrderTimeline, TimelineEntry};

use super::path;
use crate::output::format::seconds;
use crate::output::table::table;
use crate::output::time::time;
use crate::{Failure, Out, Session, text};

const INCOMPLETE: &str = "The devices' words, decisions and interruptions were not recorded for this order.\n";

pub(crate) async fn run(session: &Session, id: &str, out: Out<'_>) -> Result<(), Failure> {
    let answer = session.client.get(&format!("{}/timeline", path(id))).await?;
    session.print(out, &answer, |timeline: &OrderTimeline| {
        list(timeline.items.iter()) + if timeline.is_complete { "" } else { INCOMPLETE }
    })
}

/// Returns the failures of an order, or an empty text. The backend has no timelines, and a shop may not read them.
pub(crate) async fn describe_failures(session: &Session, id: &str) -> String {
    let timeline: OrderTimeline = session.client.get_as(&format!("{}/timeline", path(id))).await.unwrap_or_default();
    let failures = || timeline.items.iter().filter(|entry| entry.is_failure);
    failures().next().map_or(String::new(), |_| {
        format!("\nWhat went wrong (`orders timeline` shows everything):\n{}", list(failures()))
    })
}

fn list<'a>(entries: impl Iterator<Item = &'a TimelineEntry>) -> String {
    let row = |entry: &TimelineEntry| {
        let words = entry.words.as_ref().map(|words| format!(" \"{}\"", text(words)));
        let photo = entry.photo.as_ref().map(|photo| format!(" (photo: {})", text(photo)));
        let what = [text(&entry.text)].into_iter().chain(words).chain(photo).collect();
        [time(&entry.at), seconds(entry.duration_ms), text(&entry.pizza), text(&entry.device), what]
    };
    table(["TIME", "TOOK", "PIZZA", "DEVICE", "WHAT"], entries.map(row))
}
