//! Converts orders from other platforms to Brigade's format, and converts order states to status updates for those platforms.
//!
//! All functions are pure, and are called from `api::imports`. See tests/golden/imports for examples and for the source of each format.

mod deliverect;
mod mapping;
mod square;
mod tastyigniter;

use std::str::FromStr;

use serde::de::IntoDeserializer;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use utoipa::ToSchema;

use crate::orders::new_order::NewOrder;
use crate::orders::order::State;

pub use mapping::Mapping;

/// A platform whose orders can be imported.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum Platform {
    Deliverect,
    Square,
    TastyIgniter,
}

/// The result of translating a platform's payload.
#[derive(Debug)]
pub struct Import {
    /// Key that identifies the order, such as `square/CAISEN`. It consists of the platform's name and the platform's order ID. The order's
    /// `reference` starts with this key.
    pub key: String,
    pub intent: Intent,
}

#[derive(Debug, PartialEq)]
pub enum Intent {
    /// Place the order. If all of its products were ignored during the import, the order has no items.
    Place(Box<NewOrder>),
    Cancel,
    /// The order is a draft, is unpaid, or has already been made.
    Ignore,
}

/// The request that reports an order's status to its platform.
#[derive(Debug, Serialize, ToSchema)]
pub struct StatusUpdate {
    /// HTTP method.
    method: String,
    /// Path in the platform's API.
    path: String,
    /// JSON body.
    #[schema(value_type = Object)]
    body: Value,
}

#[derive(Debug, thiserror::Error)]
pub enum ImportError {
    #[error("the platform's order can't be translated: {0}")]
    Format(#[from] serde_json::Error),
    #[error("{0}")]
    Invalid(String),
}

pub fn import_order(platform: Platform, payload: &Value, mapping: &Mapping) -> Result<Import, ImportError> {
    match platform {
        Platform::Deliverect => deliverect::read_order(payload, mapping),
        Platform::Square => square::read_order(payload, mapping),
        Platform::TastyIgniter => tastyigniter::read_order(payload, mapping),
    }
}

impl Platform {
    /// Returns the name used in paths and in the configuration.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Deliverect => "deliverect",
            Self::Square => "square",
            Self::TastyIgniter => "tastyigniter",
        }
    }
}

/// The location that a payload belongs to, and the revision of the order in it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Origin {
    pub location: Option<String>,
    /// A number that grows with each edit on the platform.
    pub revision: Option<u64>,
}

pub fn read_origin(platform: Platform, payload: &Value) -> Origin {
    let (location, revision) = match platform {
        Platform::Deliverect => (&payload["location"], &payload["_updated"]),
        Platform::Square => {
            let order = payload.get("order").unwrap_or(payload);
            (&order["location_id"], &order["version"])
        }
        Platform::TastyIgniter => {
            let data = payload.get("data").unwrap_or(payload);
            let order = &data.get(0).unwrap_or(data)["attributes"];
            (&order["location_id"], &order["updated_at"])
        }
    };
    Origin {
        location: location.as_str().map(str::to_owned).or_else(|| location.as_u64().map(|id| id.to_string())),
        revision: revision.as_u64().or_else(|| brigade_web::parse_rfc3339(revision.as_str()?)),
    }
}

/// Builds a status update for an imported order. `reference` comes from `import_order`. `version` is the order's current version, which
/// only Square needs.
pub fn export_status(
    reference: &str,
    state: State,
    reason: &str,
    version: Option<u64>,
) -> Result<StatusUpdate, ImportError> {
    let parts: Option<Vec<&str>> = reference.split('/').map(|part| check_key(part).ok()).collect();
    match parts.unwrap_or_default()[..] {
        ["deliverect", id] => Ok(deliverect::write_status(id, state, reason)),
        ["square", id, location, fulfillment] => square::write_status([id, location, fulfillment], state, version),
        ["tastyigniter", id] => Ok(tastyigniter::write_status(id, state, reason)),
        _ => Err(refuse("this order was not imported from a platform")),
    }
}

impl FromStr for Platform {
    type Err = serde::de::value::Error;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        Self::deserialize(text.into_deserializer())
    }
}

/// Checks that an ID received from a platform is safe to use in a URL path.
fn check_key(key: &str) -> Result<&str, ImportError> {
    let is_plain = key.bytes().all(|b| b.is_ascii_alphanumeric() || b"-_.".contains(&b)) && !key.starts_with('.');
    if is_plain && (1..=192).contains(&key.len()) {
        Ok(key)
    } else {
        Err(refuse("an ID is invalid: use letters, digits and - _ ."))
    }
}

fn refuse(why: impl Into<String>) -> ImportError {
    ImportError::Invalid(why.into())
}
