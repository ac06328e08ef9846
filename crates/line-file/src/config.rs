//! Parses the TOML file that configures a production line of simulated devices (the line file). Also defines the demo's built-in line.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use serde::Deserialize;
use toml::Spanned;
use toml::de::DeTable;

use brigade_api::toml_file;
use brigade_protocol::signature::PublicKey;
use brigade_protocol::{Action, Conveyor, DeviceId, DeviceKind, HEARTBEAT_MS, Id, Lane, Millis, ProgramId};

use crate::Faults;

/// A line of simulated devices.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Line {
    /// Name of the kitchen.
    #[serde(deserialize_with = "Id::deserialize_strictly")]
    pub kitchen: Id,
    /// Addresses of the brokers (`mqtt://host:port`), in order of preference.
    pub brokers: Vec<String>,
    /// CA certificate (PEM) for brokers at `mqtts://host:port`. A relative path is resolved from the line file's directory.
    #[serde(default)]
    pub ca: Option<PathBuf>,
    /// Public keys of the kitchen's controllers. If empty, the devices obey unsigned messages.
    #[serde(default)]
    pub controller_keys: Vec<PublicKey>,
    /// Simulation speed in percent: 100 is real time. Durations specified in instructions are not scaled.
    #[serde(default = "speed_pct_default")]
    pub speed_pct: u32,
    /// File in which physical events are recorded (JSON lines). If None, the events are kept in memory.
    #[serde(default)]
    pub record: Option<PathBuf>,
    /// Heartbeat interval, in milliseconds.
    #[serde(default = "hb_ms_default")]
    pub hb_ms: Millis,
    /// Grace period after the last lease expires, in milliseconds. During this period, the device may still start an accepted task that has
    /// an `after` condition. Default: 10,000.
    #[serde(default)]
    pub orphan_ms: Option<Millis>,
    /// Seed for the devices' random behaviour, such as wrong verdicts.
    #[serde(default)]
    pub seed: u64,
    /// The number of slots on each shelf. Only for `brigade demo` and `brigade simulate`: a real kitchen has the setting `shelves`.
    #[serde(default)]
    pub shelves: BTreeMap<DeviceId, Lane>,
    /// The ovens in which each slot has its own door. Like `shelves`, it stands for the kitchen's setting of this name.
    #[serde(default)]
    pub multi_door_ovens: Vec<DeviceId>,
    #[serde(rename = "device", default)]
    pub devices: Vec<DeviceLine>,
}

/// One device in a line.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct DeviceLine {
    #[serde(deserialize_with = "Id::deserialize_strictly")]
    pub id: DeviceId,
    pub kind: DeviceKind,
    /// Lane numbers of the device's grippers, slots or camera views.
    #[serde(default = "lanes_default")]
    pub lanes: Vec<Lane>,
    /// Stages that the device inspects. Only for cameras.
    #[serde(default)]
    pub stages: Vec<Id>,
    /// Belt of a conveyor oven. Its timings are scaled by `speed_pct`.
    #[serde(default)]
    pub conveyor: Option<Conveyor>,
    /// The actions that the device performs. Default: all actions of its kind.
    pub actions: Option<Vec<Action>>,
    /// This field and the next five are those of `Layout`. The times are scaled by `speed_pct`.
    pub programs: Option<Vec<ProgramId>>,
    #[serde(default)]
    pub changeover_ms: Millis,
    pub reach: Option<Vec<DeviceId>>,
    #[serde(default)]
    pub interval_ms: Millis,
    pub rows: Option<u8>,
    #[serde(default)]
    pub overlap_ms: Millis,
    /// Kitchen zone where the device is located.
    #[serde(default)]
    pub zone: Option<Id>,
    /// The device's password for the brokers, if they require one. The user name is the device's ID.
    #[serde(default)]
    pub key: Option<String>,
    /// Fault injection settings.
    #[serde(default)]
    pub faults: Faults,
}

fn speed_pct_default() -> u32 {
    100
}

fn hb_ms_default() -> Millis {
    HEARTBEAT_MS
}

fn lanes_default() -> Vec<Lane> {
    vec![0]
}

/// Maximum length of an error message, in characters.
const ERROR_CHARS_MAX: usize = 1_000;
/// Maximum length of the line that an error quotes, in characters.
const QUOTE_CHARS_MAX: usize = 200;

/// An error that occurs while loading or starting a line.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// The file can't be read.
    #[error("the line file {} can't be read: {why}", path.display())]
    Read { path: PathBuf, why: String },
    /// The file has an unknown key.
    #[error("the line file has an unknown key {key:?}: {why}")]
    UnknownKey {
        key: String,
        /// Position of the unknown key in the file, and a list of the allowed keys.
        why: String,
    },
    /// The file is invalid.
    #[error("the line file is invalid: {why}")]
    Form {
        /// Description and position of the error.
        why: String,
    },
    /// The event log (`record`) can't be written.
    #[error("the record file {} can't be written: {why}", path.display())]
    Record { path: PathBuf, why: String },
}

impl Line {
    /// Reads a line file.
    pub fn load(path: &Path) -> Result<Self, Error> {
        let line = Self::parse(&Self::read_text(path)?)?;
        // Resolve the path relative to the line file, so that the whole directory can be moved.
        let ca = line.ca.map(|ca| path.parent().unwrap_or(Path::new("")).join(ca));
        Ok(Self { ca, ..line })
    }

    /// Parses and checks the text of a line file.
    pub fn parse(text: &str) -> Result<Self, Error> {
        Self::from_table(text, toml_file::parse(text).map_err(|error| Error::of_syntax(text, &error))?)
    }

    /// Reads a table that has been parsed from `text`, and perhaps edited. An error shows the line in `text`.
    pub fn from_table(text: &str, table: Spanned<DeTable<'_>>) -> Result<Self, Error> {
        let line = Self::deserialize(toml::Deserializer::from(table)).map_err(|error| Error::of_toml(text, error))?;
        line.check()?;
        Ok(line)
    }

    /// Returns the demo's line: two before-oven robots, four ovens with one slot each, two after-oven robots, and three cameras.
    pub fn built_in(kitchen: Id, brokers: Vec<String>) -> Self {
        let kinds = [
            ("robot1", DeviceKind::BeforeOven, None),
            ("robot2", DeviceKind::BeforeOven, None),
            ("oven1", DeviceKind::Oven, None),
            ("oven2", DeviceKind::Oven, None),
            ("oven3", DeviceKind::Oven, None),
            ("oven4", DeviceKind::Oven, None),
            ("robot3", DeviceKind::AfterOven, None),
            ("robot4", DeviceKind::AfterOven, None),
            ("camera1", DeviceKind::Camera, Some("prep")),
            ("camera2", DeviceKind::Camera, Some("bake")),
            ("camera3", DeviceKind::Camera, Some("finish")),
        ];
        let device = |(id, kind, stage): (&str, DeviceKind, Option<&str>)| DeviceLine {
            id: id.parse().expect("built-in names are valid IDs"),
            kind,
            lanes: lanes_default(),
            stages: stage.map(|stage| stage.parse().expect("built-in names are valid IDs")).into_iter().collect(),
            conveyor: None,
            actions: None,
            programs: None,
            changeover_ms: 0,
            reach: None,
            interval_ms: 0,
            rows: None,
            overlap_ms: 0,
            zone: None,
            key: None,
            faults: Faults::default(),
        };
        let devices = kinds.into_iter().map(device).collect();
        let (speed_pct, hb_ms) = (speed_pct_default(), hb_ms_default());
        Self {
            kitchen,
            brokers,
            ca: None,
            controller_keys: Vec::new(),
            speed_pct,
            record: None,
            hb_ms,
            orphan_ms: None,
            seed: 0,
            shelves: BTreeMap::new(),
            multi_door_ovens: Vec::new(),
            devices,
        }
    }

    fn check(&self) -> Result<(), Error> {
        let mut ids = BTreeSet::new();
        let twice = self.devices.iter().find(|device| !ids.insert(&device.id));
        if let Some(device) = twice {
            return Err(Error::Form { why: format!("device {} is listed twice", device.id) });
        }
        if self.brokers.is_empty() {
            return Err(Error::Form { why: "brokers is empty: list at least one broker".to_owned() });
        }
        if self.speed_pct == 0 || self.hb_ms == 0 {
            return Err(Error::Form { why: "speed_pct and hb_ms must be greater than 0".to_owned() });
        }
        self.devices.iter().try_for_each(DeviceLine::check)
    }
}

impl DeviceLine {
    fn check(&self) -> Result<(), Error> {
        let checked = match self.conveyor {
            Some(_) if self.kind != DeviceKind::Oven => Err("has a conveyor, but only ovens can have one".to_owned()),
            Some(belt) => belt.check(),
            None => Ok(()),
        };
        checked
            .and_then(|()| self.check_layout())
            .map_err(|why| Error::Form { why: format!("device {} {why}", self.id) })
    }
}

impl Error {
    /// Converts an error in the syntax of the file with this text.
    pub fn of_syntax(text: &str, error: &toml_file::Error) -> Self {
        Self::Form { why: describe_error(text, error) }
    }

    /// Converts an error about a key or a value in the file with this text. The message never reveals a device's key.
    pub fn of_toml(text: &str, error: toml::de::Error) -> Self {
        let mut located = toml_file::Error::of_value(text, &error);
        if find_public_line(text, located.line).is_none() {
            located.why = "invalid value".to_owned();
        }
        let why = describe_error(text, &located);
        match brigade_types::error_text::find_unknown_field(error.message()) {
            Some(key) => Error::UnknownKey { key: key.to_owned(), why },
            None => Error::Form { why },
        }
    }
}

fn describe_error(text: &str, error: &toml_file::Error) -> String {
    let toml_file::Error { line, column, why } = error;
    match find_public_line(text, *line) {
        Some(quoted) => format!("line {line}, column {column} (`{quoted:.QUOTE_CHARS_MAX$}`): {why:.ERROR_CHARS_MAX$}"),
        None => format!("{error}. The line is not shown, because it contains a key. Keys must be in double quotes"),
    }
}

/// Returns the line with this number, unless it contains a device's key.
fn find_public_line(text: &str, number: usize) -> Option<&str> {
    let line = text.lines().nth(number - 1).unwrap_or_default().trim_ascii();
    (!line.replace(|c: char| !c.is_ascii_graphic(), "").contains("key=")).then_some(line)
}

#[cfg(test)]
mod tests {
    use super::*;

    const FILE: &str = r#"
        kitchen = "k1"
        brokers = ["mqtt://127.0.0.1:1883"]
        speed_pct = 1000
        [[device]]
        id = "robot1"
        kind = "robot.before_oven"
        [[device]]
        id = "oven1"
        kind = "oven"
        lanes = [0, 1]
        faults = { slow_pct = 200 }
        [[device]]
        id = "camera1"
        kind = "camera"
        stages = ["prep"]
    "#;

    #[test]
    fn line_file_is_parsed() {
        let line = Line::parse(FILE).unwrap();
        assert_eq!(line.devices.len(), 3);
        assert_eq!((line.devices[1].lanes.clone(), line.devices[1].faults.slow_pct), (vec![0, 1], 200));
        assert_eq!((line.speed_pct, line.hb_ms), (1_000, HEARTBEAT_MS));
    }

    #[test]
    fn parse_error_contains_unknown_key() {
        for (from, to, key) in
            [("speed_pct", "sped_pct", "sped_pct"), ("slow_pct", "slow", "slow"), ("stages", "stage", "stage")]
        {
            let error = Line::parse(&FILE.replace(from, to)).unwrap_err();
            assert!(matches!(&error, Error::UnknownKey { key: named, .. } if named == key), "{error}");
        }
    }

    #[test]
    fn invisible_character_is_named_and_key_stays_hidden() {
        for line in ["key =\u{a0}\"hunter2\"", "key\u{a0}= \"hunter2\""] {
            let error = Line::parse(&format!("{FILE}\n{line}")).unwrap_err().to_string();
            assert!(error.contains("U+00A0") && !error.contains("hunter2"), "{error}");
        }
    }

    #[test]
    fn duplicate_device_id_is_rejected() {
        let error = Line::parse(&FILE.replace("camera1", "robot1")).unwrap_err();
        assert!(error.to_string().contains("robot1"), "{error}");
    }

    #[test]
    fn built_in_line_has_eleven_devices() {
        let line = Line::built_in("k1".parse().unwrap(), vec!["mqtt://127.0.0.1:1883".to_owned()]);
        assert_eq!(line.devices.len(), 11);
        line.check().unwrap();
    }
}
