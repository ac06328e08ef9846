//! Requests to a kitchen's API that head office sends through the exchange, and their responses.
//!
//! Each process of a node has an inbox with a random ID. The backend gives a change to one inbox only, and repeats it until the response
//! arrives. An inbox runs each request once, so neither a repetition nor a failover can carry a change out twice.

use serde::{Deserialize, Serialize};
use serde_json::Value;
use utoipa::ToSchema;

use super::Id;

/// The only role that may send requests.
pub const OPERATOR: &str = "operator";

/// A request to a kitchen's API.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({ "method": "GET", "path": "/v1/kitchen" })))]
pub struct KitchenCall {
    #[schema(pattern = "^(GET|POST|PUT|DELETE)$")]
    pub method: String,
    /// Path and query, such as `/v1/report?day=yesterday`.
    #[schema(pattern = "^/v1/[!-~]{1,996}$")]
    pub path: String,
    /// The JSON body, if the route takes one.
    #[serde(default, skip_serializing_if = "Value::is_null")]
    pub body: Value,
}

/// The person who has sent a request.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RelaySender {
    /// The name on their token at the backend.
    pub name: String,
    /// The role of that token.
    pub role: String,
    /// A name that they have given, which is not verified. May be empty.
    pub actor: String,
    /// May be empty.
    pub reason: String,
}

/// A request on its way to a kitchen.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RelayedRequest {
    pub id: Id,
    /// The inbox that may run it.
    pub inbox: Id,
    /// It must not begin later than this after the answer's `as_of`, in milliseconds.
    pub valid_ms: u64,
    pub sender: RelaySender,
    pub call: KitchenCall,
}

/// A kitchen's response.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RelayedResponse {
    /// ID of the request.
    pub id: Id,
    /// The HTTP status of the kitchen's response.
    pub status: u16,
    /// Its JSON body. For an error, this is the kitchen's problem document.
    pub body: Value,
    /// The kitchen's time zone.
    pub time_zone: String,
}

impl KitchenCall {
    pub fn is_read(&self) -> bool {
        self.method == "GET"
    }

    pub fn is_valid(&self) -> bool {
        let rest = self.path.strip_prefix("/v1/").unwrap_or_default();
        ["GET", "POST", "PUT", "DELETE"].contains(&self.method.as_str())
            && (1..=996).contains(&rest.len())
            && rest.bytes().all(|byte| byte.is_ascii_graphic())
    }
}
