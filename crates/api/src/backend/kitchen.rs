//! Registered kitchens.

use serde::{Deserialize, Serialize};
use serde_json::Value;
use utoipa::ToSchema;

use brigade_protocol::Id;

use super::place::Place;
use crate::fields::{Extensible, read_nullable};
use crate::hours::HoursView;

/// A kitchen.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct KitchenView {
    /// ID of the kitchen.
    pub id: String,
    /// Display name.
    pub name: String,
    /// Location of the kitchen.
    #[schema(value_type = Option<Place>)]
    pub place: Option<Extensible<Place>>,
    /// Delivery area. Present only in the response about a single kitchen, because polygons are large.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Object>)]
    pub area: Option<Value>,
    /// Groups that the kitchen belongs to.
    #[serde(default)]
    #[schema(required = true)]
    pub groups: Vec<String>,
    /// Opening hours, as last reported. Omitted if the kitchen is always open.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub hours: Option<HoursView>,
    /// Which side opens the connection.
    #[schema(value_type = Mode)]
    pub mode: Extensible<Mode>,
    /// Addresses of the kitchen's replicas, for mode `poll`.
    pub urls: Vec<String>,
    /// Status of the kitchen, as seen by the backend.
    #[schema(value_type = KitchenState)]
    pub status: Extensible<KitchenState>,
    /// Time of the last contact, according to the backend's wall clock; null before the first contact.
    pub last_contact_at: Option<String>,
    /// The kitchen's latest report: capacity, queue, throughput, quotes and statistics.
    #[schema(value_type = Option<Object>)]
    pub report: Option<Value>,
    /// Current throughput, as a percentage of the kitchen's maximum.
    pub efficiency_pct: Option<u64>,
    /// Number of escalations that have not been acknowledged.
    pub open_escalations: u64,
    /// Configuration version that the kitchen is using.
    pub configuration: u64,
    /// Configuration version that the kitchen should use.
    pub configuration_wanted: u64,
    /// Why the kitchen rejected part of the configuration.
    pub configuration_refused: Option<String>,
}

/// Registration of a kitchen. For a known kitchen, an omitted `name`, `place`, `area` or `groups` is kept, and null removes it.
#[derive(Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewKitchen {
    /// Display name. Default: the kitchen's ID.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(max_length = 100)]
    pub name: Option<String>,
    /// Location of the kitchen.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub place: Option<Place>,
    /// Delivery area: `{"radius_m": 5000}`, or a GeoJSON Polygon, MultiPolygon, Feature or FeatureCollection with at most 2,000 positions.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Object>)]
    pub area: Option<Value>,
    /// Names of up to 16 groups that the kitchen belongs to.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(max_items = 16)]
    pub groups: Option<Vec<Id>>,
    /// `pull`: the kitchen calls the backend. `poll`: the backend calls the kitchen.
    #[serde(default)]
    pub mode: Mode,
    /// Addresses of the kitchen's replicas, as `http://host:port`. Required in `poll` mode.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(value_type = Vec<Url>)]
    pub urls: Vec<String>,
    /// Token that the backend uses to call the kitchen in `poll` mode. Create it in the kitchen, with the `backend` role
    /// (docs/operate/access.md).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub api_token: Option<String>,
}

/// Changes to a registered kitchen. An omitted field is kept, and null removes it.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct KitchenChanges {
    /// Display name.
    #[serde(deserialize_with = "read_nullable", skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, max_length = 100)]
    pub name: Option<Option<String>>,
    /// Location of the kitchen.
    #[serde(deserialize_with = "read_nullable", skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Place>)]
    pub place: Option<Option<Place>>,
    /// Delivery area: `{"radius_m": 5000}`, or a GeoJSON Polygon, MultiPolygon, Feature or FeatureCollection with at most 2,000 positions.
    #[serde(deserialize_with = "read_nullable", skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Object>)]
    pub area: Option<Option<Value>>,
    /// Names of up to 16 groups that the kitchen belongs to.
    #[serde(deserialize_with = "read_nullable", skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Vec<Id>>, max_items = 16)]
    pub groups: Option<Option<Vec<Id>>>,
}

/// A URL: `http://host:port` or `https://host:port`.
#[derive(ToSchema)]
#[schema(value_type = String, pattern = "^https?://")]
#[expect(dead_code, reason = "only used in the OpenAPI description")]
struct Url(String);

/// A kitchen's new token.
#[derive(Serialize, Deserialize, ToSchema)]
pub struct KitchenTokenView {
    /// ID of the kitchen.
    pub kitchen: String,
    /// The token. It is shown only once, and replaces the kitchen's previous tokens.
    pub token: String,
}

/// Status of a kitchen, as seen by the backend.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema, strum::IntoStaticStr,
)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schema(as = KitchenStateWord)]
#[strum(serialize_all = "SCREAMING_SNAKE_CASE")]
pub enum KitchenState {
    /// Accepts orders.
    Normal,
    /// Accepts orders, but some devices in a stage are not working.
    Degraded,
    /// Finishes its open orders and accepts no new ones.
    Draining,
    /// A stage has no working device.
    OutOfOrder,
    /// Has not made contact for a while.
    Unreachable,
    /// Has not sent a report yet.
    #[default]
    Unknown,
    /// Is outside its opening hours and has nothing to cook. Its devices may be off, and it accepts orders for later.
    Closed,
}

impl KitchenState {
    /// Returns the name used on the wire.
    pub fn as_str(self) -> &'static str {
        self.into()
    }

    /// Parses the state in a kitchen's report; Unknown if it is not recognized.
    pub fn reported(word: &str) -> Self {
        let all = [Self::Normal, Self::Degraded, Self::Draining, Self::OutOfOrder];
        all.into_iter().find(|state| state.as_str() == word).unwrap_or_default()
    }
}

/// Which side opens the connection.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum Mode {
    /// The kitchen calls the backend.
    #[default]
    Pull,
    /// The backend calls the kitchen.
    Poll,
}

impl Mode {
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Pull => "pull",
            Self::Poll => "poll",
        }
    }
}
