//! Converts orders from other platforms to Brigade's format, and converts order states to status updates for those platforms.
//!
//! All functions are pure, and are called from `api::imports`. See tests/golden/imports for examples and for the source of each format.

mod allergies;
mod catalogue;
mod deliverect;
mod groups;
mod line;
mod mapping;
mod origin;
mod square;
mod tastyigniter;

use std::str::FromStr;

use serde::de::{DeserializeOwned, IntoDeserializer};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use utoipa::ToSchema;

use crate::orders::new_order::NewOrder;
use crate::orders::order::State;

pub use catalogue::Catalogue;
pub use groups::Group;
pub use mapping::Mapping;
pub use origin::Origin;
pub(crate) use origin::read_origin;
pub(crate) use origin::{read_due_time, read_key, read_reference};
pub(crate) use square::is_event as is_square_event;
pub use tastyigniter::Statuses;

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
    /// The order is a draft or a test, is unpaid, or has already been made.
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
    /// Contains the group's name.
    #[error(
        "the option group \"{0:.100}\" is unknown: say on head office's page whether it adds or removes, or list it under `groups` in the configuration"
    )]
    UnknownGroup(String),
    #[error(
        "the menu has no dish \"{0:.100}\": give a dish that title, or list it under `recipes` in the configuration"
    )]
    UnknownDish(String),
    #[error(
        "{dish} has no size or topping \"{name:.100}\": give one that title, or list it under `imports` in the configuration"
    )]
    UnknownChoice { dish: String, name: String },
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

/// Builds a status update for an imported order. `reference` comes from `import_order`. `version` is the order's current version, which
/// only Square needs. `statuses` are those of a TastyIgniter.
pub fn export_status(
    reference: &str,
    state: State,
    reason: &str,
    version: Option<u64>,
    statuses: &Statuses,
) -> Result<StatusUpdate, ImportError> {
    let parts: Option<Vec<&str>> = reference.split('/').map(|part| check_key(part).ok()).collect();
    match parts.unwrap_or_default()[..] {
        ["deliverect", id] => Ok(deliverect::write_status(id, state, reason)),
        ["square", id, location, fulfillment] => square::write_status([id, location, fulfillment], state, version),
        ["tastyigniter", id] => Ok(tastyigniter::write_status(id, state, reason, statuses)),
        _ => Err(refuse("this order was not imported from a platform")),
    }
}

impl FromStr for Platform {
    type Err = serde::de::value::Error;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        Self::deserialize(text.into_deserializer())
    }
}

/// Converts the part of a payload that is at `path`.
fn read_part<T: DeserializeOwned>(part: &Value, path: &str) -> Result<T, ImportError> {
    Ok(brigade_api::json::convert(part.clone(), path)?)
}

/// Reads an optional time. An empty text is none.
fn read_time(object: &Value, field: &str) -> Result<Option<u64>, ImportError> {
    let time = object.get(field).filter(|time| *time != "").unwrap_or(&Value::Null);
    Ok(read_part::<Option<brigade_api::Timestamp>>(time, field)?.map(|time| time.0))
}

/// Reads a text or a number. Anything else is none, because an order must not be refused for a detail.
fn read_label(value: &Value) -> Option<String> {
    value.as_str().map(str::to_owned).or_else(|| value.as_u64().map(|number| number.to_string()))
}

/// Reads an ID, which may be a text or a number.
fn read_id(object: &Value, field: &str) -> Result<String, ImportError> {
    let id = read_label(&object[field]);
    let id = id.ok_or_else(|| refuse(format!("the field `{field}` is missing: send the platform's whole order")))?;
    check_key(&id).map(str::to_owned).map_err(|why| refuse(format!("{field}: {why}")))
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
