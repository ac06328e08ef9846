//! Invitations, the requests that use them, and the connection to the backend.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::words::TokenRoleWord;

/// The kind of newcomer that an invitation admits.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum InvitationKind {
    Node,
    Device,
    Person,
}

/// A request to add an invitation. The invitation's ID is taken from the `Idempotency-Key` header.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({ "kind": "person", "name": "Anna Rossi", "role": "operator" })))]
pub struct NewInvitationBody {
    /// Kind of newcomer that may use the invitation. A screen counts as a person.
    pub kind: InvitationKind,
    /// Number of machines or browsers that it admits. Default: 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 1, maximum = 100)]
    pub uses: Option<u32>,
    /// Time until it expires, in milliseconds. Default: one hour.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 1_000, maximum = 2_592_000_000_u64)]
    pub life_ms: Option<u64>,
    /// Name of the person or screen, without a colon. Required for `person`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(max_length = 48)]
    pub name: Option<String>,
    /// Role of the person or screen. Required for `person`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<TokenRoleWord>)]
    pub role: Option<String>,
    /// Whether an admin gets a root token, and can therefore invite others.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub root: bool,
    /// Address of the page for the sign-in link, such as `https://kitchen.example`. Default: the leader's address.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(max_length = 200)]
    pub base: Option<String>,
}

/// An invitation, without its code.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct InvitationView {
    /// Invitation ID. It is not secret.
    pub id: String,
    /// Kind of newcomer that may use the invitation.
    #[schema(value_type = InvitationKind)]
    pub kind: String,
    /// Name of the person or screen. Null for other kinds.
    pub name: Option<String>,
    /// Number of times that it has been used.
    pub used: u32,
    /// Number of times that it may be used.
    pub uses: u32,
    /// Whether it can still be used.
    pub open: bool,
    /// Whether it has been revoked.
    pub revoked: bool,
    /// Name of the person or program that added it.
    pub added_by: String,
    /// Time when it expires (RFC 3339, UTC).
    pub ends_at: String,
}

/// A new invitation. Its code is shown only in this response.
#[derive(Clone, Serialize, Deserialize, ToSchema)]
pub struct InvitedView {
    /// The code for a node or a device, or the sign-in link for a person. Null if an earlier request had added the invitation.
    pub code: Option<String>,
    /// Width of the sign-in link's QR code, in modules. Null for other kinds.
    pub qr_size: Option<i32>,
    /// SVG path that draws the QR code. Null for other kinds.
    pub qr_path: Option<String>,
    /// Stored details of the invitation.
    pub invitation: InvitationView,
}

/// A machine's request to become a node. The invitation's secret is the bearer token.
#[derive(Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NodeRequest {
    /// A random secret that the machine has stored. A request with the same key is a retry.
    #[schema(min_length = 32, max_length = 128)]
    pub key: String,
    /// Address at which other replicas reach the node: `host:port`. The machine must already accept connections there.
    pub peer: String,
    /// Address at which clients reach the node: `host:port`.
    pub api: String,
    /// Address of the node's embedded broker: `host:port`. Null for a witness.
    pub broker: Option<String>,
    /// Time that the machine's disk needs for a sync, in milliseconds.
    pub sync_ms: u64,
    /// ID of the voter to replace. Default: a voter that has the same address or does not respond, if the kitchen has three or more.
    pub replace: Option<u64>,
}

/// Everything that a new node needs.
#[derive(Clone, Serialize, Deserialize, ToSchema)]
pub struct NodeGrant {
    /// Name of the kitchen.
    pub kitchen: String,
    /// The node's ID.
    pub node: u64,
    /// ID of the voter that the node replaces, or null.
    pub replaces: Option<u64>,
    /// The other nodes.
    pub nodes: Vec<GrantedPeer>,
    /// URLs of the other nodes' brokers.
    pub brokers: Vec<String>,
    /// Incarnation of the cluster.
    pub incarnation: u32,
    /// Display name of the kitchen, or null.
    pub title: Option<String>,
    /// The kitchen's time zone.
    pub time_zone: String,
    /// Local time at which a business day begins.
    pub day_starts_at: String,
    /// Maximum baking time, in milliseconds.
    pub bake_ms_max: u64,
    /// Raft's heartbeat interval, and its minimum and maximum election timeout, in milliseconds.
    #[schema(value_type = Vec<u64>)]
    pub timers_ms: [u64; 3],
    /// Round-trip time between the leader and the node, in milliseconds.
    pub round_trip_ms: u64,
    /// Certificates and secrets, by file name.
    pub files: BTreeMap<String, String>,
}

/// A node that a new node must know.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct GrantedPeer {
    /// Node ID.
    pub node: u64,
    /// Address for other replicas: `host:port`.
    pub peer: String,
    /// Address for clients: `host:port`.
    pub api: String,
    /// Whether the node is a witness.
    pub witness: bool,
}

/// A machine's request to pair its devices. The invitation's secret is the bearer token.
#[derive(Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct DevicesRequest {
    /// A random secret that the machine has stored. Only a request with the same key can pair these devices again.
    #[schema(min_length = 32, max_length = 128)]
    pub key: String,
    /// IDs of the machine's devices.
    #[schema(min_items = 1, max_items = 64)]
    pub devices: Vec<String>,
}

/// Everything that paired devices need.
#[derive(Clone, Serialize, Deserialize, ToSchema)]
pub struct DevicesGrant {
    /// Name of the kitchen.
    pub kitchen: String,
    /// URLs of the brokers.
    pub brokers: Vec<String>,
    /// Public keys with which instructions are signed.
    pub controller_keys: Vec<String>,
    /// The heartbeat interval with which a device notices a silent broker in time, in milliseconds.
    pub hb_ms: u64,
    /// Each device's broker password.
    pub passwords: BTreeMap<String, String>,
}

/// Whether a device may still log in to the kitchen's brokers.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct PairingView {
    /// False if the device was removed, or if the password is not its own.
    pub paired: bool,
    /// The certificates of the CAs that the device must trust from now on (PEM). Only a paired device gets them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ca: Option<String>,
    /// The same CAs for firmware, as in `/device-ca.pem`. Present only if `Brigade-Keys` differs from `controller_keys`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub device_ca: Option<String>,
    /// The public keys whose instructions the device must obey from now on.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub controller_keys: Vec<String>,
}

impl PairingView {
    pub fn new(paired: bool) -> Self {
        Self { paired, ca: None, device_ca: None, controller_keys: Vec::new() }
    }

    /// Adds the kitchen's current CAs and public keys.
    pub fn with_keys(self, ca: Option<String>, controller_keys: Vec<String>) -> Self {
        Self { ca, controller_keys, ..self }
    }
}

/// A device whose access has ended.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct RemovedView {
    /// Device ID.
    pub id: String,
    /// False if the device was busy. Retire it once it counts as lost.
    pub retired: bool,
}

/// A browser's request to sign in. The invitation's secret is the bearer token.
#[derive(Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PersonRequest {
    /// A random secret. A request with the same key is a retry.
    #[schema(min_length = 32, max_length = 128)]
    pub key: String,
}

/// The token of a person or a screen.
#[derive(Clone, Serialize, Deserialize, ToSchema)]
pub struct PersonGrant {
    /// API token. It is valid until it is revoked.
    pub token: String,
}

/// A request to connect the kitchen to a backend.
#[derive(Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ConnectBody {
    /// The code from `brigade backend invite`.
    #[schema(pattern = r"^\s*brigade-backend-")]
    pub code: String,
}

/// The kitchen's connection to its backend.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ConnectionView {
    /// URLs of the backend. Empty if the kitchen has none, or if the backend polls the kitchen.
    pub urls: Vec<String>,
    /// True if the backend polls the kitchen, or if only the nodes' files can change the connection until an upgrade is finished.
    pub configured: bool,
}
