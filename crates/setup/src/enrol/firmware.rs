//! Writes a device's directory, which contains the device's configuration and key, and the CA certificate that the device should trust. The
//! configuration has the format of a line file (a description of a production line), but lists only this device. Both a real device and
//! `brigade device --line` can therefore use the configuration.

use std::fmt::Write;
use std::path::{Path, PathBuf};

use brigade_controller::config::Config;
use brigade_host::files;
use brigade_line_file::Line;
use brigade_net::tls::CA;
use brigade_protocol::Id;
use brigade_protocol::signature::PublicKey;

use super::{Enrol, Failure, at};

/// Name of the configuration file in the device's directory.
pub(crate) const FILE: &str = "device.toml";

/// Returns the path of a device's directory.
pub(crate) fn folder(dir: &Path, id: &str) -> PathBuf {
    dir.join("devices").join(id)
}

/// Returns the key in the device's configuration, if there is one.
pub(crate) fn known_key(dir: &Path, id: &str) -> Option<String> {
    let line = Line::load(&folder(dir, id).join(FILE)).ok()?;
    line.devices.into_iter().find(|device| device.id.as_str() == id)?.key
}

/// Writes the device's directory. `ca` is the certificate (PEM) of the CA that signs the brokers' certificates.
pub(crate) fn write(
    enrol: &Enrol,
    id: &str,
    config: &Config,
    ca: Option<&str>,
    key: &str,
    controller_keys: &[PublicKey],
) -> Result<PathBuf, Failure> {
    let folder = folder(&enrol.dir, id);
    std::fs::create_dir_all(&folder).map_err(at(&folder))?;
    if let Some(ca) = ca {
        let path = folder.join(CA);
        files::replace(&path, ca, files::PUBLIC).map_err(at(&path))?;
    }
    let path = folder.join(FILE);
    files::replace(&path, text(enrol, id, config, ca.is_some(), key, controller_keys), files::PRIVATE)
        .map_err(at(&path))?;
    Ok(folder)
}

fn text(enrol: &Enrol, id: &str, config: &Config, has_ca: bool, key: &str, controller_keys: &[PublicKey]) -> String {
    let mut text = format!(
        "# Device {id} of kitchen {}. It logs in to the brokers with its ID as the user name and the key as the password.\n",
        config.kitchen
    );
    // IDs and keys need no escaping.
    let mut put = |line: String| writeln!(text, "{line}").expect("a String can be written");
    put(format!("kitchen = \"{}\"", config.kitchen));
    put(format!("brokers = {}", toml::Value::from(config.brokers.clone())));
    if has_ca {
        put(format!("ca = \"{CA}\""));
    }
    // Add the controllers' public keys only if the kitchen signs its messages. Once a device has these keys, it ignores unsigned messages.
    if config.signing_key_file.is_some() {
        put(format!("controller_keys = {:?}", controller_keys.iter().map(PublicKey::to_string).collect::<Vec<_>>()));
    }
    put("\n[[device]]".to_owned());
    put(format!("id = \"{id}\""));
    put(format!("kind = \"{}\"", enrol.kind.map_or("", super::Kind::word)));
    if !enrol.lanes.is_empty() {
        put(format!("lanes = {:?}", enrol.lanes));
    }
    if !enrol.stages.is_empty() {
        put(format!("stages = {:?}", enrol.stages.iter().map(Id::as_str).collect::<Vec<_>>()));
    }
    if let Some(zone) = &enrol.zone {
        put(format!("zone = \"{zone}\""));
    }
    put(format!("key = \"{key}\""));
    text
}
