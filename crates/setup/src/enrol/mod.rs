//! `brigade ctl devices enrol`: gives devices access to the kitchen's brokers. The command only writes files, and does not contact any
//! replica. It generates mosquitto's password file, access rules and configuration, as well as the nodes' secrets. It also creates a
//! directory for each device, which holds the device's key.
//!
//! Enrolment lets a device connect to the brokers. The device must also be adopted before it is given work.

mod firmware;
mod nodes;
pub(super) mod passwords;
pub(super) mod rules;

use std::io;
use std::path::{Path, PathBuf};

use clap::{Args, ValueEnum};
use serde_json::{Value, json};

use brigade_controller::config::{BrokerUser, Config};
use brigade_ctl::output::table::pairs;
use brigade_ctl::{Failure, Out, Session, text};
use brigade_host::{files, secret};
use brigade_protocol::{DeviceId, Id, Lane};

use passwords::Passwords;

/// Names of the generated mosquitto files. The same names are used on the broker hosts.
const PASSWORDS: &str = "brigade.passwd";
const RULES: &str = "brigade.acl";
const CONFIGURATION: &str = "brigade.conf";
/// MQTT user name that all nodes share in older installations. A device must not use this name, because the access rules may still grant
/// controller permissions to this user.
const CONTROLLER_USER: &str = "controller";
/// IDs that have a special meaning in MQTT topics. A device with such an ID could impersonate another participant.
const RESERVED_IDS: [&str; 2] = ["all", "ctl"];

#[derive(Clone, Debug, Args)]
pub struct Enrol {
    /// Device ID, also used as the device's MQTT user name.
    #[arg(required_unless_present = "controller")]
    id: Option<DeviceId>,
    /// Configuration file (TOML) of any node; provides the kitchen name and brokers.
    #[arg(long, value_name = "FILE")]
    config: PathBuf,
    /// Output directory (created if missing).
    #[arg(long, value_name = "DIR", default_value = "mosquitto")]
    dir: PathBuf,
    /// Path to mosquitto's configuration directory on the broker hosts.
    #[arg(long, value_name = "DIR", default_value = "/etc/mosquitto")]
    broker_dir: PathBuf,
    /// Kind of device.
    #[arg(long, value_enum, required_unless_present = "controller")]
    kind: Option<Kind>,
    /// Comma-separated lane numbers (grippers, slots or camera views), such as 0,1. [default: 0]
    #[arg(long = "lane", value_name = "NUMBER", value_delimiter = ',')]
    lanes: Vec<Lane>,
    /// Comma-separated stages that the camera inspects.
    #[arg(long = "stage", value_name = "ID", value_delimiter = ',')]
    stages: Vec<Id>,
    /// Zone where the device is located.
    #[arg(long, value_name = "ID")]
    zone: Option<Id>,
    /// Generate a new key and invalidate the old one.
    #[arg(long)]
    rotate: bool,
    /// Enrol the controllers instead of a device.
    #[arg(long, conflicts_with_all = ["id", "kind", "lanes", "stages", "zone"])]
    controller: bool,
}

#[derive(Clone, Debug, Args)]
pub struct Unenrol {
    /// Device ID.
    id: DeviceId,
    /// Directory containing the files written by `enrol`.
    #[arg(long, value_name = "DIR", default_value = "mosquitto")]
    dir: PathBuf,
    #[command(flatten)]
    confirm: brigade_ctl::Confirm,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
pub enum Kind {
    /// Makes pizzas and puts them into ovens
    #[value(name = "robot.before_oven")]
    BeforeOven,
    /// Takes pizzas out of ovens and finishes them
    #[value(name = "robot.after_oven")]
    AfterOven,
    /// One arm that loads and unloads ovens
    #[value(name = "robot.both")]
    Both,
    /// Bakes pizzas
    Oven,
    /// Inspects pizzas
    Camera,
    /// A person with a tablet
    Human,
}

impl Kind {
    fn word(self) -> &'static str {
        match self {
            Self::BeforeOven => "robot.before_oven",
            Self::AfterOven => "robot.after_oven",
            Self::Both => "robot.both",
            Self::Oven => "oven",
            Self::Camera => "camera",
            Self::Human => "human",
        }
    }
}

/// Enrols a device or the controllers. Enrolling again updates the files but keeps the keys.
pub fn enrol(session: &Session, enrol: &Enrol, out: Out<'_>) -> Result<(), Failure> {
    let config = Config::read(&enrol.config).map_err(|why| Failure::Enrol(why.to_string()))?;
    let own_user = BrokerUser::name_of(config.node);
    let controller = config.shared_broker_user().unwrap_or(&own_user);
    let user = enrol.id.as_ref().map_or(controller, DeviceId::as_str);
    check_names(enrol, user, controller)?;
    let ca = authority(session, &config)?;
    std::fs::create_dir_all(&enrol.dir).map_err(at(&enrol.dir))?;
    let path = enrol.dir.join(PASSWORDS);
    let mut passwords = Passwords::read(&path).map_err(at(&path))?;
    require_signing(enrol, &config, &passwords)?;
    let has_new_signing_key = nodes::create_signing_key(&enrol.dir)?;
    let controller_keys = nodes::read_public_keys(&enrol.dir)?;
    // Write the keys before the password file, which is derived from them. That way, a crash between the two steps can't lock out a device.
    let mut is_new = nodes::set_passwords(enrol, &config, controller, &mut passwords)?;
    let mut folder = None;
    if let Some(id) = &enrol.id {
        let known = firmware::known_key(&enrol.dir, id.as_str());
        let key = known.filter(|_| !enrol.rotate);
        is_new = key.is_none();
        let key = key.map_or_else(|| create_key(enrol, id, &passwords), Ok)?;
        folder = Some(firmware::write(enrol, id.as_str(), &config, ca.as_deref(), &key, &controller_keys)?);
        passwords.set(id.as_str(), &key);
    }
    let is_changed = passwords.write(&path).map_err(at(&path))?;
    let rules = write_rules(enrol, &config)?;
    let configuration = write_once(&enrol.dir.join(CONFIGURATION), &rules::configuration(&config, &enrol.broker_dir))?;
    let answer = json!({
        "user": user, "kitchen": config.kitchen.as_str(), "key": if is_new { "new" } else { "kept" },
        "dir": enrol.dir, "broker_dir": enrol.broker_dir, "device_dir": folder,
        "signing_key": if has_new_signing_key { "new" } else { "kept" }, "controller_keys": controller_keys,
        "shared_user": config.shared_broker_user(), "binds_client_ids": rules::binds_client_ids(&enrol.dir.join(CONFIGURATION)),
        "rules": rules.word(), "configuration": configuration.word(),
        "reload": is_changed || rules == Written::New, "restart": configuration == Written::New,
    });
    session.print(out, &answer, enrolled)
}

/// Removes a device's password and key.
pub fn unenrol(session: &Session, unenrol: &Unenrol, out: Out<'_>) -> Result<(), Failure> {
    let (id, path) = (unenrol.id.as_str(), unenrol.dir.join(PASSWORDS));
    let mut passwords = Passwords::read(&path).map_err(at(&path))?;
    if !passwords.has(id) {
        return Err(Failure::Enrol(format!("{} has no password for {id}: nothing was changed", path.display())));
    }
    unenrol.confirm.ask(&format!("delete the password and key of {id}"))?;
    passwords.remove(id);
    passwords.write(&path).map_err(at(&path))?;
    let folder = firmware::folder(&unenrol.dir, id);
    match std::fs::remove_dir_all(&folder) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(at(&folder)(error)),
        _ => {}
    }
    let answer = json!({ "user": id, "dir": unenrol.dir, "reload": true });
    session.print(out, &answer, unenrolled)
}

fn check_names(enrol: &Enrol, user: &str, controller: &str) -> Result<(), Failure> {
    let no = |why: String| Err(Failure::Enrol(why));
    match user {
        _ if controller.contains(':') => no(format!(
            "broker_user.name is {controller:?}, but mosquitto does not allow colons in user names: choose another name"
        )),
        _ if user.contains(':') => {
            no(format!("mosquitto does not allow colons in user names, such as {user}: use another ID"))
        }
        _ if RESERVED_IDS.contains(&user) => {
            no(format!("{user} is reserved for the protocol's topics: use another ID"))
        }
        _ if enrol.id.is_some() && [controller, CONTROLLER_USER].contains(&user) => {
            no(format!("{user} is the controllers' user name (broker_user.name): use another ID"))
        }
        _ => Ok(()),
    }
}

/// Returns the certificate (PEM) of the CA that signs the brokers' certificates. None if the brokers do not use TLS.
fn authority(session: &Session, config: &Config) -> Result<Option<String>, Failure> {
    if !config.brokers.iter().any(|url| url.starts_with("mqtts://")) {
        return Ok(None);
    }
    let Some(path) = &session.ca else {
        let why = "the brokers use TLS, so the device needs their CA certificate: add --ca certs/ca.pem";
        return Err(Failure::Enrol(why.to_owned()));
    };
    brigade_host::input::read_text(path).map(Some).map_err(at(path))
}

/// Refuses to enrol a new device if the kitchen does not sign its messages, unless `allow_unsigned_devices` is set.
fn require_signing(enrol: &Enrol, config: &Config, passwords: &Passwords) -> Result<(), Failure> {
    let is_new = enrol.id.as_ref().is_some_and(|id| !passwords.has(id.as_str()));
    if is_new && config.signing_key_file.is_none() && !config.allow_unsigned_devices {
        return Err(Failure::Enrol(format!(
            "{} has no signing_key_file, so any broker could control this device: set that option (this command creates the key), or accept the risk with allow_unsigned_devices = true",
            enrol.config.display()
        )));
    }
    Ok(())
}

/// Writes the access rules. If the file already exists and `--controller` is given, appends rules for each node that is missing from the
/// file.
fn write_rules(enrol: &Enrol, config: &Config) -> Result<Written, Failure> {
    let path = enrol.dir.join(RULES);
    let written = write_once(&path, &rules::rules(config))?;
    let present = brigade_host::input::read_text(&path).map_err(at(&path))?;
    let missing = rules::missing_node_rules(config, &present);
    if !enrol.controller || missing.is_empty() {
        return Ok(written);
    }
    files::replace(&path, present + &missing, files::PUBLIC).map_err(at(&path))?;
    Ok(Written::New)
}

/// Creates a key for a device. If the device already has a broker password, this function fails unless `--rotate` is given, because a new
/// key would invalidate the device's current key.
fn create_key(enrol: &Enrol, id: &DeviceId, passwords: &Passwords) -> Result<String, Failure> {
    if passwords.has(id.as_str()) && !enrol.rotate {
        let why = format!("{id} has a password, but its key is not in this directory: create a new key with --rotate");
        return Err(Failure::Enrol(why));
    }
    Ok(secret::draw(""))
}

/// Result of writing a file that an operator may have edited.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Written {
    /// The file did not exist and was written.
    New,
    /// The file already exists with the same contents.
    Same,
    /// The file already exists with different contents, and was left untouched.
    Differs,
}

impl Written {
    fn word(self) -> &'static str {
        match self {
            Self::New => "new",
            Self::Same => "same",
            Self::Differs => "differs",
        }
    }
}

fn write_once(path: &Path, text: &str) -> Result<Written, Failure> {
    match brigade_host::input::read_text(path) {
        Ok(present) if present == text => Ok(Written::Same),
        Ok(_) => Ok(Written::Differs),
        Err(error) if error.kind() == io::ErrorKind::NotFound => {
            files::replace(path, text, files::PUBLIC).map_err(at(path))?;
            Ok(Written::New)
        }
        Err(error) => Err(at(path)(error)),
    }
}

fn at(path: &Path) -> impl FnOnce(io::Error) -> Failure + use<> {
    let path = path.to_owned();
    move |why| Failure::File { path, why }
}

fn enrolled(a: &Value) -> String {
    let (user, dir) = (text(&a["user"]), text(&a["dir"]));
    let key = if a["key"] == "new" { "is new" } else { "was kept" };
    let password = if a["shared_user"].is_string() { nodes::SHARED_PASSWORD } else { "nodes/password-N" };
    let signing_key = format!("{dir}/{} ({})", nodes::SIGNING_KEY, text(&a["signing_key"]));
    let mut lines = vec![
        ("enrolled", format!("{user} in kitchen {}; its key {key}", text(&a["kitchen"]))),
        ("nodes", format!("copy {dir}/{password} to each node N, and set broker_user.password_file to its path")),
        (
            "signing",
            format!("copy {signing_key} to each node (never to a broker), and set signing_key_file to its path"),
        ),
        ("devices", format!("verify signatures with controller_keys = {}", a["controller_keys"])),
        (
            "brokers",
            format!(
                "on each broker's machine, copy {dir}/{PASSWORDS} and {RULES} to {0}, owned by mosquitto, and {CONFIGURATION} to {0}/conf.d",
                text(&a["broker_dir"])
            ),
        ),
    ];
    if a["device_dir"].is_string() {
        lines.insert(
            1,
            (
                "device",
                format!("copy {} to the device: it contains the configuration and the key", text(&a["device_dir"])),
            ),
        );
    }
    for (file, member) in [(RULES, "/rules"), (CONFIGURATION, "/configuration")] {
        if a.pointer(member).is_some_and(|word| word == "differs") {
            lines.push((
                "note",
                format!("{file} has been edited, so it was not overwritten: to replace it, delete it and run this command again"),
            ));
        }
    }
    if a["binds_client_ids"] == false {
        let advice =
            format!("remove broker_user.name from every node, then delete {CONFIGURATION} and run this command again");
        lines.push(("UNSAFE", format!("mosquitto lets devices disconnect each other: {advice}")));
    }
    lines.push(("mosquitto", reload(a)));
    pairs(&lines)
}

/// Returns a message that tells the operator whether to reload or restart mosquitto.
fn reload(a: &Value) -> String {
    match (a["restart"] == true, a["reload"] == true) {
        (true, _) => format!("once {CONFIGURATION} is in place, restart mosquitto to load it"),
        (false, true) => "once the files are in place, reload mosquitto on each machine (systemctl reload mosquitto, or SIGHUP). It keeps running, but closes connections whose keys are no longer valid".to_owned(),
        (false, false) => "unchanged: no reload is needed".to_owned(),
    }
}

fn unenrolled(a: &Value) -> String {
    let user = text(&a["user"]);
    pairs(&[
        (
            "unenrolled",
            format!("{user}: deleted its key and removed its password from {}/{PASSWORDS}", text(&a["dir"])),
        ),
        ("mosquitto", reload(a)),
        ("kitchen", format!("still lists the device: run brigade ctl devices retire {user}")),
    ])
}
