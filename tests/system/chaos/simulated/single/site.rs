//! The files and commands of the table's kitchen. It has a backend, a printer, passwords and signatures, and no spare device.

use std::path::Path;
use std::process::Command;

use anyhow::Result;
use brigade_controller::config::Mode;
use brigade_kitchen::Rules;
use brigade_mqtt::broker::password;
use brigade_protocol::signature::SigningKey;
use serde_json::{Value, json};

use crate::chaos::harness::{KITCHEN, TOKEN, program};
use crate::chaos::simulated::effects::count_on;
use crate::chaos::simulated::files::{BACKEND, BOXES, CLIENTS, HISTORY, Programs, locate_api, locate_machine};
use crate::chaos::simulated::partial::Service;
use crate::chaos::simulated::scenario::Site;

/// The two sources of orders. Each has a recipe and an oven of the same name, so the devices' records tell them apart.
pub const LOCAL: &str = "local";
pub const ONLINE: &str = "online";

/// The body with which the clients register the kitchen at the backend.
pub const REGISTRATION: &str = "registration.json";
pub const BACKEND_TOKEN: &str = "backend-token";

pub const SITE: Site = Site {
    witness_ms: None,
    has_maintenance: false,
    delay_us: 300,
    sync_us: 2_000,
    // Each turn handles more events at once, which saves processor time.
    turn_us: 10_000,
    worker_threads: 1,
    snapshot_every: 20_000,
    rush: None,
};

const DEVICES: [(&str, &str); 4] =
    [("loader", "robot.before_oven"), (LOCAL, "oven"), (ONLINE, "oven"), ("packer", "robot.after_oven")];
const PASSWORD: &str = "simulated-password";
const SIGNING_KEY: &str = "1111111111111111111111111111111111111111111111111111111111111111";

pub struct Files<'a> {
    pub programs: Programs<'a>,
    mode: Mode,
}

impl<'a> Files<'a> {
    /// The devices and a polling backend try `favourite` first, so that a fault of that node meets them.
    pub fn create(dir: &'a Path, mode: Mode, favourite: u64) -> Result<Self> {
        let boxes = [0, 1, 2].map(|places| count_on(favourite, places));
        let registration = match mode {
            Mode::Pull => json!({}),
            Mode::Poll => json!({ "mode": "poll", "urls": boxes.map(locate_api), "api_token": TOKEN }),
        };
        let listen = format!("0.0.0.0:{}", Service::Backend as u16);
        let backend = json!({ "listen": listen, "database": "sqlite://backend.db", "operator_token": TOKEN });
        let files = [
            (REGISTRATION, registration.to_string()),
            (BACKEND_TOKEN, TOKEN.to_owned()),
            ("backend.toml", toml::to_string(&backend)?),
            ("line.toml", toml::to_string(&describe_line(boxes))?),
            ("signing-key", SIGNING_KEY.to_owned()),
            ("broker-password", PASSWORD.to_owned()),
            ("broker.passwd", list_broker_users()),
            ("broker.acl", "pattern readwrite brigade/#\npattern readwrite brigade-sim/#\n".to_owned()),
            ("nl.json", json!({ "allergen.milk": "melk" }).to_string()),
        ];
        files.iter().try_for_each(|(name, text)| std::fs::write(dir.join(name), text))?;
        Ok(Self { programs: Programs { dir, site: SITE }, mode })
    }

    /// Returns a node's healthy file. It has as many keys as a simulated node can use, and few have their default values.
    pub fn describe_node(&self, node: u64) -> Result<Value> {
        let mut config: Value = toml::from_str(&self.programs.render_config(node, node))?;
        let backend = match self.mode {
            Mode::Pull => json!({
                "mode": "pull", "urls": [locate_backend()], "token_file": BACKEND_TOKEN,
                "wait_ms": 9_000, "lease_margin_ms": 9_000, "accept_configuration": false,
            }),
            Mode::Poll => json!({ "mode": "poll" }),
        };
        let more = json!({
            "access": { "names": ["kitchen.example"], "requests_per_s": 1_000, "failures_per_min": 50 },
            "allow_unsigned_devices": false,
            "backend": backend,
            "backup": { "dir": format!("node{node}-backups"), "every_h": 12, "keep": 7 },
            "bake_ms_max": 1_200_000,
            "broker_user": { "password_file": "broker-password" },
            // All machines share a directory, so a path with another last letter must not be another node's.
            "data_dir": format!("node{node}-data"),
            "embedded_broker": "0.0.0.0:1883",
            "embedded_broker_access": { "password_file": "broker.passwd", "acl_file": "broker.acl" },
            "guests_keep_days": 90,
            "incarnation": 2,
            "listen_api": "0.0.0.0:7400",
            "listen_peer": "0.0.0.0:7300",
            "log": { "format": "text", "filter": "info,openraft=warn,mqtt5=warn" },
            "menu": { "start_empty": true },
            // `init` chooses these timers for a slow disk. Fewer heartbeats save processor time, and make no limit easier to meet.
            "raft": { "heartbeat_ms": 150, "election_min_ms": 450, "election_max_ms": 600 },
            "rules_max": Rules::NEWEST.0,
            "settings": { "label_printer": locate_machine(CLIENTS), "n_minus_one": "off" },
            "signing_key_file": "signing-key",
            "site": {
                "title": "Simulated", "time_zone": "Europe/Berlin", "day_starts_at": "04:00",
                "guest_url": "https://pizza.example", "label_size": "50x25", "label_dpi": 203,
                "language": "nl", "language_files": { "nl": "nl.json" },
            },
            "storage": { "free_min_mb": 16 },
            "webhooks": { "allow": ["192.0.2.0/24"] },
        });
        merge(&mut config, more);
        Ok(config)
    }

    pub fn prepare_controller(&self, node: u64, config: &Value) -> Result<Command> {
        let mut command = self.programs.prepare_node(node, node, &toml::to_string(config)?);
        // The verdict needs the node's record, whatever its file says.
        command.env("BRIGADE_HISTORY", HISTORY);
        Ok(command)
    }

    pub fn prepare_backend(&self) -> Command {
        let mut command = self.programs.prepare(&program(), "backend");
        command.args(["backend", "--config", "backend.toml"]);
        command
    }

    pub fn prepare_devices(&self) -> Command {
        let mut command = self.programs.prepare(&program(), "devices");
        command.args(["device", "--line", "line.toml", "--record", HISTORY]);
        command
    }
}

pub fn locate_backend() -> String {
    format!("http://{}:{}", locate_machine(BACKEND), Service::Backend as u16)
}

fn describe_line(boxes: [u64; 3]) -> Value {
    let describe = |(id, kind): (&str, &str)| {
        let mut device = json!({ "id": id, "kind": kind, "key": PASSWORD });
        if kind == "oven" {
            device["programs"] = json!([id]);
        }
        device
    };
    json!({
        "kitchen": KITCHEN,
        "brokers": boxes.map(|machine| format!("mqtt://{}:1883", locate_machine(machine))),
        "controller_keys": [SIGNING_KEY.parse::<SigningKey>().expect("the key is valid").public_key()],
        "speed_pct": 4_000,
        "device": DEVICES.map(describe),
    })
}

fn list_broker_users() -> String {
    let hash = password::hash(PASSWORD, b"twelve bytes", 1);
    let users = BOXES.map(|node| format!("controller@{node}")).into_iter().chain(DEVICES.map(|(id, _)| id.to_owned()));
    users.map(|user| format!("{user}:{hash}\n")).collect()
}

fn merge(config: &mut Value, more: Value) {
    match more {
        Value::Object(table) => table.into_iter().for_each(|(name, value)| merge(&mut config[name], value)),
        value => *config = value,
    }
}
