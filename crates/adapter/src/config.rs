//! Reads and checks a cell's configuration. The format is that of a line file, with additional keys that specify how to connect to each
//! machine.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use serde::Deserialize;
use toml::de::{DeTable, DeValue};
use toml::{Spanned, Table};

use super::Error;
use super::declarations::{self, Declarations};
use brigade_line_file::{DeviceLine, Line};
use brigade_protocol::{Action, DeviceId, DeviceKind, Leaf, Millis, Topic};

/// The devices of one adapter process.
pub struct Cell {
    pub line: Line,
    /// One entry for each device in `line`, in the same order.
    pub machines: Vec<Machine>,
    /// One entry for each device, too.
    pub(crate) declarations: Vec<Declarations>,
    /// Whether these devices exchange pizzas with any simulated devices.
    pub is_simulated: bool,
}

/// How to reach a device's machine.
#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(default)]
pub struct Machine {
    pub exec: Option<String>,
    pub lines: Option<String>,
    pub http: Option<String>,
    pub stop: Option<String>,
    pub status: Option<String>,
    pub typ_ms: BTreeMap<Action, Millis>,
    pub max_ms: BTreeMap<Action, Millis>,
    pub filled_by: Vec<DeviceId>,
    pub emptied_by: Vec<DeviceId>,
    /// Working directory for the commands. If None, the current directory is used.
    #[serde(skip)]
    pub dir: Option<PathBuf>,
}

const MACHINE_KEYS: [&str; 9] =
    ["exec", "lines", "http", "stop", "status", "typ_ms", "max_ms", "filled_by", "emptied_by"];

impl Cell {
    /// Takes the top-level keys that the file lacks from `defaults`.
    pub(super) fn read_with_defaults(path: &Path, defaults: Table) -> Result<Self, Error> {
        let unreadable =
            |error: std::io::Error| brigade_line_file::Error::Read { path: path.to_owned(), why: error.to_string() };
        let mut cell = Self::parse_with_defaults(&brigade_host::input::read_text(path).map_err(unreadable)?, defaults)?;
        if let Some(dir) = path.parent().filter(|dir| !dir.as_os_str().is_empty()) {
            cell.line.ca = cell.line.ca.map(|ca| dir.join(ca));
            cell.machines.iter_mut().for_each(|machine| machine.dir = Some(dir.to_owned()));
        }
        Ok(cell)
    }

    pub fn parse(text: &str) -> Result<Self, Error> {
        Self::parse_with_defaults(text, Table::new())
    }

    fn parse_with_defaults(text: &str, defaults: Table) -> Result<Self, Error> {
        let (defaults, describe) = (defaults.to_string(), |error| brigade_line_file::Error::of_toml(text, error));
        let mut table =
            brigade_api::toml_file::parse(text).map_err(|error| brigade_line_file::Error::of_syntax(text, &error))?;
        for (key, value) in DeTable::parse(&defaults).expect("it was written as TOML").into_inner() {
            table.get_mut().entry(key).or_insert(value);
        }
        let (declarations, machines) = match table.get_mut().get_mut("device").map(Spanned::get_mut) {
            Some(DeValue::Array(devices)) => devices
                .iter_mut()
                .map(|device| Ok((Declarations::extract(device)?, extract_machine(device)?)))
                .collect::<Result<_, _>>()
                .map_err(describe)?,
            _ => Default::default(),
        };
        let line = Line::from_table(text, table).map_err(list_machine_keys)?;
        Ok(Self { line, machines, declarations, is_simulated: false })
    }

    pub(super) fn devices(&self) -> impl Iterator<Item = (&DeviceLine, &Machine)> {
        self.line.devices.iter().zip(&self.machines)
    }

    /// Rejects configurations that can't work.
    pub fn check(&self) -> Result<(), Error> {
        if self.machines.is_empty() {
            return Err(Error::Config("the file has no devices: add a [[device]] table".to_owned()));
        }
        let is_mqtt = |url: &str| url.starts_with("mqtt://") || url.starts_with("mqtts://");
        if let Some(url) = self.line.brokers.iter().find(|url| !is_mqtt(url)) {
            return Err(Error::Config(format!("invalid broker {url}: use mqtt://HOST:PORT or mqtts://HOST:PORT")));
        }
        self.devices().try_for_each(|(device, machine)| match self.find_config_error(device, machine) {
            Some(mistake) => Err(Error::Config(format!("device {}: {mistake}", device.id))),
            None => super::facts::build_facts(&self.line, device, machine).map(drop),
        })
    }

    fn find_config_error(&self, device: &DeviceLine, machine: &Machine) -> Option<&'static str> {
        let Machine { exec, lines, http, stop, status, filled_by, emptied_by, .. } = machine;
        let (is_oven, is_robot) = (device.kind == DeviceKind::Oven, device.kind.is_robot());
        let forms = [exec, lines, http].into_iter().flatten().count();
        let has_blank = [exec, lines, stop, status].into_iter().flatten().any(|command| command.trim().is_empty());
        let heartbeats = Topic::Device(device.id.clone(), Leaf::Hb).name(&self.line.kitchen);
        let mistakes = [
            (Topic::parse(&heartbeats).is_err(), "this name is reserved for the protocol's topics: use another"),
            (device.kind == DeviceKind::Human, "use `brigade human` for a person"),
            (forms > 1 || (forms == 0 && !is_oven), "specify exactly one of --exec, --lines and --http"),
            (has_blank, "a command is empty"),
            (
                http.as_deref().is_some_and(|url| !is_http(url)),
                "invalid URL: use http://HOST:PORT or https://HOST:PORT",
            ),
            (!(1..=16).contains(&device.lanes.len()), "list 1 to 16 lanes"),
            (forms == 0 && device.changeover_ms > 0, "an oven with a changeover needs exec, lines or http"),
            (
                is_robot && device.lanes.len() > 1 && device.interval_ms == 0,
                "a robot has one lane: make each arm a separate device",
            ),
            (!is_robot && stop.is_some(), "only robots have a stop command"),
            (!is_oven && !filled_by.is_empty(), "only ovens have filled_by and emptied_by"),
            (filled_by.is_empty() != emptied_by.is_empty(), "specify both filled_by and emptied_by"),
            (!self.has_all(filled_by, DeviceKind::BeforeOven), "filled_by must list before-oven robots in this file"),
            (!self.has_all(emptied_by, DeviceKind::AfterOven), "emptied_by must list after-oven robots in this file"),
        ];
        mistakes.into_iter().find_map(|(applies, mistake)| applies.then_some(mistake))
    }

    fn has_all(&self, ids: &[DeviceId], kind: DeviceKind) -> bool {
        ids.iter().all(|id| {
            self.line.devices.iter().any(|device| device.id == *id && [kind, DeviceKind::Both].contains(&device.kind))
        })
    }
}

fn is_http(url: &str) -> bool {
    reqwest::Url::parse(url).is_ok_and(|url| matches!(url.scheme(), "http" | "https"))
}

fn extract_machine(device: &mut Spanned<DeValue<'_>>) -> Result<Machine, toml::de::Error> {
    let mut own = DeTable::new();
    if let DeValue::Table(table) = device.get_mut() {
        own.extend(MACHINE_KEYS.into_iter().filter_map(|key| table.remove_entry(key)));
    }
    Machine::deserialize(toml::Deserializer::from(Spanned::new(device.span(), own)))
}

fn list_machine_keys(mut error: brigade_line_file::Error) -> brigade_line_file::Error {
    if let brigade_line_file::Error::UnknownKey { why, .. } = &mut error {
        *why =
            format!("{why}. Other valid device keys: {}, {}", MACHINE_KEYS.join(", "), declarations::KEYS.join(", "));
    }
    error
}
