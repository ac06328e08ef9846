//! Maps a replay onto the hours of its day, for the report's page. The kitchen knows only the few minutes that the replay really takes.

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::Json;
use axum::extract::State;
use jiff::Timestamp;
use jiff::civil::Date;
use serde_json::{Value, json};

use brigade_api::kitchen::report::ReportVolume;
use brigade_api::parse_rfc3339;
use brigade_kitchen::Millis;
use brigade_simulate::time_of_day::HOUR_MS;

use super::control::{Problem, report_failure};
use super::kitchen::Kitchen;

#[derive(Clone)]
pub(crate) struct ReplayedDay {
    /// None for a file without dates.
    pub day: Option<Date>,
    pub speed: u64,
    /// Wall-clock times, each with the time in the file that it stands for. There is one for each skip ahead.
    pub anchors: Vec<(u64, Millis)>,
    /// The price of each order that has one.
    pub values: BTreeMap<String, u32>,
}

/// `GET /demo/replayed`: returns null unless the demo replays a file.
pub(crate) async fn show_day(State(kitchen): State<Arc<Kitchen>>) -> Result<Json<Value>, Problem> {
    let Some(day) = kitchen.replayed.lock().clone() else { return Ok(Json(Value::Null)) };
    let orders = kitchen.client.list_orders("completed").await;
    let orders = orders.ok_or_else(|| report_failure(anyhow::anyhow!("no node lists the orders")))?;
    let date = day.day.map(|date| date.to_string());
    Ok(Json(json!({ "day": date, "speed": day.speed, "anchors": day.anchors, "hours": day.count_hours(&orders) })))
}

impl ReplayedDay {
    fn find_time(&self, wall: u64) -> Option<Millis> {
        let (anchor_wall, at) =
            self.anchors.iter().rfind(|(anchor_wall, _)| *anchor_wall <= wall).or(self.anchors.first())?;
        Some(at + wall.saturating_sub(*anchor_wall) * self.speed)
    }

    fn count_hours(&self, ready: &[Value]) -> Vec<ReportVolume> {
        let mut hours = BTreeMap::<Millis, ReportVolume>::new();
        for order in ready {
            let Some(at) = order["ended_at"].as_str().and_then(parse_rfc3339).and_then(|wall| self.find_time(wall))
            else {
                continue;
            };
            let hour = hours.entry(at - at % HOUR_MS).or_default();
            let start = Timestamp::from_millisecond((at - at % HOUR_MS) as i64).unwrap_or_default();
            hour.time = start.strftime("%Y-%m-%dT%H:%M").to_string();
            hour.orders += 1;
            hour.pizzas += order["items"].as_array().map_or(0, Vec::len) as u64;
            if let Some(amount) = order["id"].as_str().and_then(|id| self.values.get(id)) {
                *hour.value.get_or_insert(0) += u64::from(*amount);
            }
        }
        hours.into_values().collect()
    }
}
