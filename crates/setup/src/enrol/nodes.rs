//! Creates the nodes' secrets: the signing key, and a broker password for each node. These files must never be copied to a broker.

use std::io::ErrorKind;
use std::path::Path;

use brigade_controller::config::{BrokerUser, Config};
use brigade_host::{files, secret};
use brigade_protocol::signature::{PublicKey, SigningKey};

use super::passwords::Passwords;
use super::{Enrol, Failure, at};

pub(crate) const SIGNING_KEY: &str = "nodes/signing-key";
/// File that holds the previous signing key during a rotation. Devices continue to trust that key as long as this file exists.
const OLD_SIGNING_KEY: &str = "nodes/signing-key.old";
/// Password file for the broker user that all nodes share (`broker_user.name`).
pub(crate) const SHARED_PASSWORD: &str = "controller-password";

/// Returns the nodes' broker user names, each paired with the name of its password file. Every node gets its own user, even if the nodes
/// currently share one. This lets an operator switch the nodes to separate users one at a time.
pub(crate) fn list_users(config: &Config) -> Vec<(String, String)> {
    let own = config.nodes.iter().map(|node| (BrokerUser::name_of(node.id), format!("nodes/password-{}", node.id)));
    own.chain(config.shared_broker_user().map(|user| (user.to_owned(), SHARED_PASSWORD.to_owned()))).collect()
}

/// Sets the nodes' broker passwords, and returns true if a new password was generated for `own_user`. `--rotate` affects only `own_user`.
/// Passwords that were not set by this command are preserved.
pub(crate) fn set_passwords(
    enrol: &Enrol,
    config: &Config,
    own_user: &str,
    passwords: &mut Passwords,
) -> Result<bool, Failure> {
    let mut is_new = false;
    for (user, file) in list_users(config) {
        let (path, rotates) = (enrol.dir.join(file), enrol.controller && enrol.rotate && user == own_user);
        match read_secret(&path)?.filter(|_| !rotates) {
            Some(password) => passwords.set(&user, &password),
            None if passwords.has(&user) && !rotates => {}
            None => {
                passwords.set(&user, &create_secret(&path)?);
                is_new |= user == own_user;
            }
        }
    }
    Ok(is_new)
}

/// Creates the signing key if it does not exist. Returns true if a key was created.
pub(crate) fn create_signing_key(dir: &Path) -> Result<bool, Failure> {
    let path = dir.join(SIGNING_KEY);
    match read_secret(&path)? {
        Some(_) => Ok(false),
        None => create_secret(&path).map(|_| true),
    }
}

/// Returns the public keys that devices must trust.
pub(crate) fn read_public_keys(dir: &Path) -> Result<Vec<PublicKey>, Failure> {
    let mut keys = Vec::new();
    for path in [SIGNING_KEY, OLD_SIGNING_KEY].map(|name| dir.join(name)) {
        let Some(text) = read_secret(&path)? else { continue };
        let key: SigningKey = text.parse().map_err(|why| Failure::Enrol(format!("{}: {why}", path.display())))?;
        keys.push(key.public_key());
    }
    Ok(keys)
}

fn read_secret(path: &Path) -> Result<Option<String>, Failure> {
    match brigade_host::input::read_text(path) {
        Ok(text) => Ok(Some(text.trim().to_owned())),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        Err(error) => Err(at(path)(error)),
    }
}

fn create_secret(path: &Path) -> Result<String, Failure> {
    let secret = secret::draw("");
    path.parent().map_or(Ok(()), std::fs::create_dir_all).map_err(at(path))?;
    files::replace(path, format!("{secret}\n"), files::PRIVATE).map_err(at(path))?;
    Ok(secret)
}
