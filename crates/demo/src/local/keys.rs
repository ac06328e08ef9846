//! Secures a local kitchen's MQTT traffic by setting up signatures, passwords and access rules. Enrolment does the same for a real site.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use toml::{Table, Value};

use brigade_controller::config::{BrokerUser, Config, EmbeddedAccess};
use brigade_host::{files, secret};
use brigade_line_file::{DeviceLine, Line};
use brigade_protocol::signature::SigningKey;
use brigade_setup::{Passwords, broker_rules};

/// Adds a signing key to the nodes' configurations. If `closed` is true, also adds passwords. Copies the line's configuration file, adds
/// the devices' keys to the copy, and returns the copy's path.
pub(super) fn secure_kitchen(dir: &Path, configs: &mut [Config], line: Option<&Path>, closed: bool) -> Result<PathBuf> {
    let mut line = line.map_or_else(|| describe_built_in_line(&configs[0]), read_line)?;
    let key = secret::draw("");
    let key_file = write_secret(dir, "signing-key", &key)?;
    configs.iter_mut().for_each(|config| config.signing_key_file = Some(key_file.clone()));
    line.insert("controller_keys".to_owned(), Value::try_from([key.parse::<SigningKey>()?.public_key()])?);
    if closed {
        close_brokers(dir, configs, &mut line)?;
    }
    write_secret(dir, "line-with-keys.toml", &toml::to_string(&line)?)
}

fn close_brokers(dir: &Path, configs: &mut [Config], line: &mut Table) -> Result<()> {
    let acl_file = write_secret(dir, "brigade.acl", &broker_rules(&configs[0]))?;
    let access = EmbeddedAccess { password_file: dir.join("brigade.passwd"), acl_file };
    let mut passwords = Passwords::read(&access.password_file)?;
    for config in configs {
        let password = add_user(&mut passwords, &BrokerUser::name_of(config.node));
        let password_file = Some(write_secret(dir, &format!("password-{}", config.node), &password)?);
        config.broker_user = Some(BrokerUser { name: None, password: None, password_file });
        config.embedded_broker_access = Some(access.clone());
    }
    let devices = line.get_mut("device").and_then(Value::as_array_mut);
    for device in devices.into_iter().flatten().filter_map(Value::as_table_mut) {
        let key = add_user(&mut passwords, device.get("id").and_then(Value::as_str).context("a device has no ID")?);
        device.insert("key".to_owned(), key.into());
    }
    passwords.write(&access.password_file)?;
    Ok(())
}

/// Adds a user with a random password, and returns the password.
fn add_user(passwords: &mut Passwords, user: &str) -> String {
    let password = secret::draw("");
    passwords.set(user, &password);
    password
}

fn read_line(path: &Path) -> Result<Table> {
    let mut line: Table = brigade_api::toml_file::parse_untyped(&Line::read_text(path)?)?;
    // Remove the CA path. Local brokers don't use TLS, and a relative path would no longer be valid in the copied file.
    line.remove("ca");
    Ok(line)
}

fn describe_built_in_line(config: &Config) -> Result<Table> {
    let line = Line::built_in(config.kitchen.clone(), config.brokers.clone());
    let describe = |d: &DeviceLine| serde_json::json!({ "id": d.id, "kind": d.kind, "stages": d.stages });
    let devices: Vec<_> = line.devices.iter().map(describe).collect();
    Ok(Table::try_from(serde_json::json!({ "kitchen": line.kitchen, "brokers": line.brokers, "device": devices }))?)
}

fn write_secret(dir: &Path, name: &str, text: &str) -> Result<PathBuf> {
    let path = dir.join(name);
    files::replace(&path, text, files::PRIVATE).with_context(|| format!("can't write {}", path.display()))?;
    Ok(path)
}
