//! Helpers for tests with several kitchens: towns, registrations, and short forms of the API's responses.

use brigade_api::rfc3339;
use brigade_host::clock::wall_ms;
use reqwest::{Method, StatusCode};
use serde_json::{Value, json};

use super::support::{Instance, Line};

pub const HOUR: u64 = 3_600_000;

pub fn berlin() -> Value {
    json!({ "lat": 52.52, "lon": 13.405 })
}

pub fn munich() -> Value {
    json!({ "lat": 48.135, "lon": 11.582 })
}

pub fn in_hours(hours: u64) -> String {
    rfc3339(wall_ms() + hours * HOUR)
}

/// Returns `body` with the fields of `more`.
pub fn merge(mut body: Value, more: &Value) -> Value {
    body.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
    body
}

/// Returns the kitchen of an order or a quote, or else the problem type and its field.
pub fn summarize((_, body): (StatusCode, Value)) -> String {
    let Some(problem) = body["type"].as_str() else { return body["kitchen"].as_str().unwrap_or("accepted").to_owned() };
    let words = [problem.rsplit(':').next(), body["field"].as_str()];
    words.into_iter().flatten().collect::<Vec<_>>().join(" ")
}

impl Instance {
    /// Registers a kitchen that runs the newest rules version.
    pub async fn open_kitchen(&self, name: &str, profile: Value) -> Line {
        let mut line = self.register(name).await;
        let (status, body) = self.patch(&format!("/v1/kitchens/{name}"), &profile).await;
        assert_eq!(status, StatusCode::OK, "{body}");
        let report = &mut line.kitchen.report;
        report.menu = report.quotes.keys().map(|recipe| (recipe.clone(), Default::default())).collect();
        (report.bookings, report.rules) = (Some(Vec::new()), Some(brigade_kitchen::Rules::NEWEST.0));
        line.turn(0).await;
        line
    }

    pub async fn patch(&self, path: &str, body: &Value) -> (StatusCode, Value) {
        self.call(&self.operator, Method::PATCH, path, Some(body)).await
    }

    /// Places an order for one margherita, with further fields. Returns the result of `summarize`.
    pub async fn route(&self, id: &str, fields: &Value) -> String {
        summarize(self.put(&format!("/v1/orders/{id}"), &merge(json!({ "items": ["margherita"] }), fields)).await)
    }

    /// Advances the monotonic clock until the leases of all kitchens except `living` have expired, and runs the keeper.
    pub async fn expire_leases(&self, living: &mut [&mut Line]) {
        self.backend.keeper.round().await.unwrap();
        self.ahead_ms.fetch_add(HOUR, std::sync::atomic::Ordering::Relaxed);
        for line in living {
            line.turn(0).await;
        }
        for _ in 0..2 {
            self.backend.keeper.round().await.unwrap();
        }
    }

    /// Makes all orders older, as if this much time had passed since their last change.
    pub async fn age_orders(&self, ms: u64) {
        let sql = "UPDATE orders SET changed_wall = changed_wall - $1, placed_wall = placed_wall - $1";
        let query = sqlx::query(sql).bind(ms as i64);
        self.backend.store().write(move |c| Box::pin(async move { Ok(query.execute(c).await?) })).await.unwrap();
        self.backend.keeper.round().await.unwrap();
    }
}
