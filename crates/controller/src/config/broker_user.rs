//! User name and password for the brokers.

use std::path::PathBuf;

use serde::{Deserialize, Serialize};

use brigade_kitchen::NodeId;

/// Placeholder passwords used in the examples. These passwords are rejected.
const PLACEHOLDERS: [&str; 2] = ["change-me", "changeme"];

/// User name and password for the brokers.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct BrokerUser {
    /// User name shared by all nodes. If None, this node connects with its own user name.
    #[serde(default)]
    pub name: Option<String>,
    #[serde(default)]
    pub password: Option<String>,
    /// File that contains the password. Use either this or `password`.
    #[serde(default)]
    pub password_file: Option<PathBuf>,
}

/// Omits the password.
impl std::fmt::Debug for BrokerUser {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "BrokerUser({:?})", self.name)
    }
}

impl BrokerUser {
    /// Returns a node's own user name. The name is deliberately not a valid device ID, so nodes and devices can't impersonate each
    /// other.
    pub fn name_of(node: NodeId) -> String {
        format!("controller@{node}")
    }

    /// Returns the user name and the password.
    pub fn credentials(&self, node: NodeId) -> (String, String) {
        (self.name.clone().unwrap_or_else(|| Self::name_of(node)), self.read_password().unwrap_or_default())
    }

    /// Validates the settings and returns the error, if any.
    pub(super) fn fault(&self) -> Option<String> {
        match self.read_password() {
            Ok(password) if PLACEHOLDERS.contains(&password.as_str()) => Some(
                "broker_user still has the placeholder password from the examples: create a new one with `openssl rand -hex 32`"
                    .to_owned(),
            ),
            Ok(password) if password.is_empty() && self.password_file.is_some() => Some("broker_user.password_file is empty".to_owned()),
Ok(_) => None,
            Err(why) => Some(why),
        }
    }

    fn read_password(&self) -> Result<String, String> {
        match (&self.password, &self.password_file) {
            (Some(password), None) => Ok(password.clone()),
            (None, Some(path)) => brigade_host::input::read_secret(path)
                .map_err(|error| format!("broker_user.password_file {} can't be read: {error}", path.display())),
            (Some(_), Some(_)) => Err("broker_user: use password or password_file, not both".to_owned()),
            (None, None) => Err("broker_user: password or password_file is missing".to_owned()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn password_can_be_inline_or_read_from_file() {
        let user = |text: &str| toml::from_str::<BrokerUser>(text).unwrap();
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("password");
        std::fs::write(&path, "secret word\n").unwrap();
        let file = user(&format!("name = \"c\"\npassword_file = {path:?}"));
        assert_eq!(file.credentials(1), ("c".to_owned(), "secret word".to_owned()));
        assert_eq!(user("name = \"c\"\npassword = \"x\"").credentials(1).1, "x");
        assert!(!format!("{file:?} {:?}", user("name = \"c\"\npassword = \"secret\"")).contains("secret"));
        assert!(user("name = \"c\"").fault().is_some_and(|why| why.contains("missing")));
        let both = user(&format!("name = \"c\"\npassword = \"x\"\npassword_file = {path:?}"));
        assert!(both.fault().is_some_and(|why| why.contains("not both")));
        assert!(user("name = \"c\"\npassword_file = \"/no/such\"").fault().is_some_and(|why| why.contains("read")));
    }
}
