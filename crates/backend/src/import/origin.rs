//! Reads the facts around an order. Each is read on its own, so that it is known even if the order can't be translated.

use serde_json::Value;

use super::{Mapping, Platform, deliverect, read_id, square, tastyigniter};

/// The location that a payload belongs to, and the revision of the order in it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Origin {
    pub location: Option<String>,
    /// A number that grows with each edit on the platform.
    pub revision: Option<u64>,
}

pub(crate) fn read_origin(platform: Platform, payload: &Value) -> Origin {
    let (order, location, revision) = match platform {
        Platform::Deliverect => (payload, "location", "_updated"),
        Platform::Square => (square::find_order(payload), "location_id", "version"),
        Platform::TastyIgniter => {
            (tastyigniter::find_parts(payload).map_or(&Value::Null, |parts| parts.order), "location_id", "updated_at")
        }
    };
    let (location, revision) = (&order[location], &order[revision]);
    Origin {
        location: location.as_str().map(str::to_owned).or_else(|| location.as_u64().map(|id| id.to_string())),
        revision: revision.as_u64().or_else(|| brigade_api::parse_rfc3339(revision.as_str()?)),
    }
}

/// Returns `Import::key`.
pub(crate) fn read_key(platform: Platform, payload: &Value) -> Option<String> {
    let id = match platform {
        Platform::Deliverect => read_id(payload, "_id"),
        Platform::Square => read_id(square::find_order(payload), "id"),
        Platform::TastyIgniter => tastyigniter::find_parts(payload).map(|parts| parts.id),
    };
    Some(format!("{}/{}", platform.as_str(), id.ok()?))
}

/// Returns the order's `reference`.
pub(crate) fn read_reference(platform: Platform, payload: &Value) -> Option<String> {
    square::read_reference(payload)
        .ok()
        .filter(|_| platform == Platform::Square)
        .or_else(|| read_key(platform, payload))
}

/// Returns when the food is picked up. The platforms also say this of an order for now.
pub(crate) fn read_due_time(platform: Platform, payload: &Value, mapping: &Mapping) -> Option<u64> {
    match platform {
        Platform::Deliverect => deliverect::read_due_time(payload, mapping).ok()?,
        Platform::Square => square::read_due_time(payload, mapping).ok()?,
        Platform::TastyIgniter => tastyigniter::read_due_time(payload, mapping).ok(),
    }
}
