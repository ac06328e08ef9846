//! Presence messages: `conn` reports whether a device is connected, and `ctl/leader` announces the node in charge. Both are retained
//! messages. A device also uses `conn` as its MQTT will message. Controllers do not set a will message.

use serde::{Deserialize, Serialize};

use super::id::boot;
use brigade_types::{Epoch, NodeId};

/// `conn`: connection status of a device. The device sends this message after connecting and before a graceful disconnect. If the
/// connection is lost, the broker sends it as the device's will message.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Conn {
    /// Boot ID, chosen at random at power-up.
    #[serde(with = "boot")]
    pub boot: u64,
    /// Connection counter, reset at boot. A will message carries the number of the connection for which it was set. Receivers can therefore
    /// ignore a stale will message that arrives after the ONLINE message of a newer connection.
    pub n: u64,
    pub st: ConnState,
}

/// Connection status of a device.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "UPPERCASE")]
pub enum ConnState {
    /// Connected.
    Online,
    /// Disconnected gracefully.
    Offline,
    /// Connection lost. The broker publishes this status as the will message.
    Lost,
}

/// `ctl/leader`: the node in charge.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Leader {
    /// Epoch of the node's tenure.
    pub epoch: Epoch,
    /// ID of the controller node in charge.
    pub node: NodeId,
    /// UP while the node is in charge; DOWN once it has stopped or is handing over.
    pub st: LeaderState,
    /// Addresses of all brokers (`mqtt://host:port`), in order of preference.
    pub brokers: Vec<String>,
}

/// Status of the node in charge.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "UPPERCASE")]
pub enum LeaderState {
    /// In charge.
    Up,
    /// Stopped or handing over. Devices ignore everything in a DOWN message except the epoch.
    Down,
}
