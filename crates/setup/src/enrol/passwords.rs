//! Reads and writes mosquitto's password file, which has one line per user: `name:$7$rounds$salt$hash` (see `mqtt::broker::password`).
//! All other lines are preserved.

use std::io;
use std::path::Path;

use brigade_host::files;
use brigade_mqtt::broker::password::{hash, is_hash_of};

/// Number of hash iterations, the same as in `mosquitto_passwd`. This is enough because the passwords are 256-bit keys. A higher count
/// would delay messages, because mosquitto is single-threaded and blocks while it checks a password.
const ROUNDS: u32 = 101;

/// The lines of a password file.
pub struct Passwords {
    lines: Vec<String>,
    is_changed: bool,
}

impl Passwords {
    /// Reads a password file. A missing file is treated as empty.
    pub fn read(path: &Path) -> io::Result<Self> {
        let text = match brigade_host::input::read_text(path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => String::new(),
            text => text?,
        };
        Ok(Self { lines: text.lines().map(str::to_owned).collect(), is_changed: false })
    }

    /// Returns true if this user has a password.
    pub fn has(&self, user: &str) -> bool {
        self.hash_of(user).is_some()
    }

    /// Sets a user's password to `key`. Does nothing if the password is unchanged.
    pub fn set(&mut self, user: &str, key: &str) {
        if self.hash_of(user).is_some_and(|hash| is_hash_of(hash, key)) {
            return;
        }
        let salt: [u8; 12] = rand::random();
        let line = format!("{user}:{}", hash(key, &salt, ROUNDS));
        match self.lines.iter_mut().find(|line| is_entry_for_user(line, user)) {
            Some(old) => *old = line,
            None => self.lines.push(line),
        }
        self.is_changed = true;
    }

    pub fn remove(&mut self, user: &str) {
        let before = self.lines.len();
        self.lines.retain(|line| !is_entry_for_user(line, user));
        self.is_changed |= self.lines.len() < before;
    }

    /// Writes the file if any password has changed, and returns whether it did.
    pub fn write(&self, path: &Path) -> io::Result<bool> {
        if self.is_changed {
            let text: String = self.lines.iter().map(|line| format!("{line}\n")).collect();
            files::replace(path, &text, files::PRIVATE)?;
        }
        Ok(self.is_changed)
    }

    fn hash_of(&self, user: &str) -> Option<&str> {
        self.lines.iter().find(|line| is_entry_for_user(line, user))?.split_once(':').map(|(_, hash)| hash)
    }
}

fn is_entry_for_user(line: &str, user: &str) -> bool {
    line.split_once(':').is_some_and(|(name, _)| name == user)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Written by `mosquitto_passwd` 2.0.11 for the password `secret`.
    const OF_MOSQUITTO: &str = "$7$101$XdEi1VXyeYDZXFoG$qZ2TsaR7XJ3x7kkVC2crjU1zxw5U4x/LcLk3ytBMucTgNSkrfx/4N5mKlIiGmfOhZUtTEHPAr/Txxz45YmkzpQ==";

    #[test]
    fn update_preserves_comments_and_unchanged_entries() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("passwd");
        std::fs::write(&path, format!("# ours\nann:{OF_MOSQUITTO}\nrobot10:old\n")).unwrap();
        let mut passwords = Passwords::read(&path).unwrap();
        passwords.set("ann", "secret");
        passwords.remove("nobody");
        assert!(!passwords.write(&path).unwrap(), "nothing changed");
        passwords.set("robot1", "key");
        assert!(passwords.has("robot1") && !passwords.has("robot"));
        passwords.remove("robot10");
        assert!(passwords.write(&path).unwrap());
        let text = std::fs::read_to_string(&path).unwrap();
        let start = format!("# ours\nann:{OF_MOSQUITTO}\nrobot1:$7$101$");
        assert!(text.starts_with(&start) && text.lines().count() == 3, "{text}");
        let mut again = Passwords::read(&path).unwrap();
        again.set("robot1", "key");
        assert!(!again.is_changed, "the same key again");
        again.set("robot1", "another");
        assert!(again.is_changed);
    }
}
