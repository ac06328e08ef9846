//! Builds and parses topics: `brigade/v1/{kitchen}/{device}/{leaf}`, `…/ctl/leader`, `…/all/cmd`.

use std::fmt;

use super::error::Error;
use super::id::Id;
use brigade_types::DeviceId;

/// Last part of a topic, which determines the payload type.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, strum::IntoStaticStr)]
#[strum(serialize_all = "lowercase")]
pub enum Leaf {
    /// From a device: ONLINE, OFFLINE or LOST. Retained. The MQTT will message also uses this topic.
    Conn,
    /// From a device: identity and capabilities. Retained.
    Facts,
    /// From a device: the complete state. Retained.
    State,
    /// From a device: a heartbeat, which requests a lease.
    Hb,
    /// From a camera: an observation with a preliminary verdict.
    Obs,
    /// From the controller: the instructions that the device is allowed to start.
    Lease,
    /// From the controller: one instruction. Never retained.
    Cmd,
    /// From the controller to all devices: HOLD and RESUME.
    #[strum(serialize = "cmd")]
    AllCmd,
    /// From the controller to all devices: which node is in charge. Retained.
    Leader,
}

impl Leaf {
    /// Leaves of the per-device topics.
    pub const OF_DEVICE: [Self; 7] =
        [Self::Conn, Self::Facts, Self::State, Self::Hb, Self::Obs, Self::Lease, Self::Cmd];

    /// Leaves that devices publish and controllers subscribe to.
    pub const FROM_DEVICE: [Self; 5] = [Self::Conn, Self::Facts, Self::State, Self::Hb, Self::Obs];

    /// Returns the last part of the topic.
    pub fn as_str(self) -> &'static str {
        self.into()
    }

    /// Returns the MQTT QoS level: 0 for heartbeats and leases, which are useless if late, and 1 (at least once) for everything
    /// else.
    pub fn qos(self) -> u8 {
        match self {
            Self::Hb | Self::Lease => 0,
            Self::Conn | Self::Facts | Self::State | Self::Obs | Self::Cmd | Self::AllCmd | Self::Leader => 1,
        }
    }

    /// Returns whether the broker retains the last message for new subscribers.
    pub fn retain(self) -> bool {
        match self {
            Self::Conn | Self::Facts | Self::State | Self::Leader => true,
            Self::Hb | Self::Obs | Self::Lease | Self::Cmd | Self::AllCmd => false,
        }
    }
}

impl fmt::Display for Leaf {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Topic {
    /// Topic of one device.
    Device(DeviceId, Leaf),
    /// `all/cmd`.
    All,
    /// `ctl/leader`.
    Leader,
}

impl Topic {
    /// Returns the leaf, which determines the payload type.
    pub fn leaf(&self) -> Leaf {
        match self {
            Self::Device(_, leaf) => *leaf,
            Self::All => Leaf::AllCmd,
            Self::Leader => Leaf::Leader,
        }
    }

    /// Returns the full topic name for this kitchen.
    pub fn name(&self, kitchen: &Id) -> String {
        match self {
            Self::Device(device, leaf) => format!("brigade/v1/{kitchen}/{device}/{leaf}"),
            Self::All => format!("brigade/v1/{kitchen}/all/cmd"),
            Self::Leader => format!("brigade/v1/{kitchen}/ctl/leader"),
        }
    }

    /// Parses a topic name into the kitchen and the topic.
    pub fn parse(name: &str) -> Result<(Id, Self), Error> {
        let parse = || {
            let mut parts = name.strip_prefix("brigade/v1/")?.split('/');
            let kitchen: Id = parts.next()?.parse().ok()?;
            let (who, leaf) = (parts.next()?, parts.next()?);
            let topic = match (who, leaf) {
                ("all", "cmd") => Self::All,
                ("ctl", "leader") => Self::Leader,
                ("all" | "ctl", _) => return None,
                (device, leaf) => {
                    let leaf = Leaf::OF_DEVICE.into_iter().find(|l| l.as_str() == leaf)?;
                    Self::Device(device.parse().ok()?, leaf)
                }
            };
            parts.next().is_none().then_some((kitchen, topic))
        };
        parse().ok_or_else(|| Error::Topic { topic: name.chars().take(200).collect() })
    }
}

/// Returns the topic filters for a controller: all messages from devices, and `ctl/leader`.
pub fn controller_filters(kitchen: &Id) -> Vec<String> {
    let of_devices = Leaf::FROM_DEVICE.iter().map(|leaf| format!("brigade/v1/{kitchen}/+/{leaf}"));
    of_devices.chain([Topic::Leader.name(kitchen)]).collect()
}

/// Returns the topic filters for a device: its instructions and leases, `all/cmd` and `ctl/leader`.
pub fn device_filters(kitchen: &Id, device: &DeviceId) -> Vec<String> {
    let own = |leaf| Topic::Device(device.clone(), leaf).name(kitchen);
    vec![own(Leaf::Cmd), own(Leaf::Lease), Topic::All.name(kitchen), Topic::Leader.name(kitchen)]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn topic_name_round_trips() {
        let kitchen: Id = "k1".parse().unwrap();
        let device: DeviceId = "robot1".parse().unwrap();
        let of_device = Leaf::OF_DEVICE.map(|leaf| Topic::Device(device.clone(), leaf));
        for topic in of_device.into_iter().chain([Topic::All, Topic::Leader]) {
            assert_eq!(Topic::parse(&topic.name(&kitchen)), Ok((kitchen.clone(), topic)));
        }
    }

    #[test]
    fn parsing_invalid_topic_fails() {
        for name in [
            "",
            "brigade/v1/k/d",
            "brigade/v2/k/d/hb",
            "brigade/v1/k/d/hb/x",
            "brigade/v1/k/all/hb",
            "brigade/v1//d/hb",
        ] {
            assert!(Topic::parse(name).is_err(), "{name}");
        }
    }
}
