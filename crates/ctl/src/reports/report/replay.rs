//! Fetches and prints the replay of a day.

use serde_json::Value;

use brigade_api::kitchen::replay::{DayReplay, ReplayResult};

use crate::orders::escape;
use crate::output::table::table;
use crate::{Failure, Session, text};

/// Each request waits for some seconds, so the loop needs no pause.
pub(super) async fn fetch(session: &Session, day: &str) -> Result<Value, Failure> {
    loop {
        let answer = session.client.get(&format!("/v1/report/replay?day={}", escape(day))).await?;
        if answer["state"] != "running" {
            return Ok(answer);
        }
    }
}

pub(super) fn describe(replay: &DayReplay) -> String {
    let (Some(actual), Some(unchanged)) = (&replay.actual, &replay.unchanged) else {
        return format!("What would have helped\n{}\n", text(&replay.text));
    };
    let variants = replay.variants.iter().map(|variant| {
        let change = if variant.change > 0 { "one more like" } else { "without" };
        row(&format!("{change} {}", text(&variant.device)), &variant.result)
    });
    let rows = [row("what happened", actual), row("replay, unchanged", unchanged)].into_iter().chain(variants);
    let deviation = replay.deviation_permille.map_or(String::new(), |permille| {
        format!("The unchanged replay's mean time differs from the real one by {:+.1}%.\n", permille as f64 / 10.0)
    });
    format!(
        "What would have helped\n{}{deviation}",
        table(["LINE", "LATE ORDERS", "MINUTES LATE", "MEAN TIME TO READY"], rows)
    )
}

fn row(name: &str, result: &ReplayResult) -> [String; 4] {
    let unfinished = if result.unfinished_orders > 0 {
        format!(", and {} not made", result.unfinished_orders)
    } else {
        String::new()
    };
    [
        name.to_owned(),
        format!("{}{unfinished}", result.late_orders),
        result.late_ms.div_ceil(60_000).to_string(),
        result.ready_mean_ms.map_or("-".to_owned(), brigade_report::format_duration),
    ]
}
