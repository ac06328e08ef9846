//! Says what each key of a server's configuration is. Joining, `doctor`, backups, restores and the debug bundle follow these declarations,
//! and keep no lists of their own. tests/light/config_keys.rs fails for a key without one.

use serde_json::Value;

/// Whether the machines of one kitchen, or the instances of one backend, have the same value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Scope {
    /// The kitchen stores the value, and a file gives only the first one.
    Stored,
    /// All have the same value, and a new machine inherits it.
    Shared,
    /// All have the same value, but no machine inherits it, for example because it weakens or grants access.
    Equal,
    Local,
}

/// The declaration of one key, or of a table with all its keys.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Key {
    /// The dotted name. A part `*` stands for any name.
    pub name: &'static str,
    pub scope: Scope,
    /// If the key names a file, this is about the file's content.
    pub is_secret: bool,
    /// True if the key names a file that the server reads.
    pub is_file: bool,
    /// True if machines with different values still do the same work.
    pub may_differ: bool,
}

impl Key {
    pub const fn shared(name: &'static str) -> Self {
        Self { name, scope: Scope::Shared, is_secret: false, is_file: false, may_differ: false }
    }

    pub const fn stored(name: &'static str) -> Self {
        Self { scope: Scope::Stored, ..Self::shared(name) }
    }

    pub const fn equal(name: &'static str) -> Self {
        Self { scope: Scope::Equal, ..Self::shared(name) }
    }

    pub const fn local(name: &'static str) -> Self {
        Self { scope: Scope::Local, ..Self::shared(name).advisory() }
    }

    pub const fn advisory(self) -> Self {
        Self { may_differ: true, ..self }
    }

    pub const fn secret(self) -> Self {
        Self { is_secret: true, ..self }
    }

    pub const fn file(self) -> Self {
        Self { is_file: true, ..self }
    }

    /// Returns true if this declaration is about the value at `path`, or about a table that contains it.
    pub fn covers(&self, path: &[&str]) -> bool {
        let mut path = path.iter();
        self.name.split('.').all(|part| path.next().is_some_and(|name| part == "*" || part == *name))
    }

    /// Returns the values of this key in a configuration, each with its JSON pointer.
    pub fn list_values<'v>(&self, config: &'v Value) -> Vec<(String, &'v Value)> {
        let descend = |found: Vec<(String, &'v Value)>, part: &str| {
            let mut below = Vec::new();
            for (pointer, table) in found {
                let members = table.as_object().into_iter().flatten();
                for (name, value) in members.filter(|(name, value)| (part == "*" || part == *name) && !value.is_null())
                {
                    below.push((format!("{pointer}/{}", name.replace('~', "~0").replace('/', "~1")), value));
                }
            }
            below
        };
        self.name.split('.').fold(vec![(String::new(), config)], descend)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn wildcard_finds_each_value_by_its_pointer() {
        let config = json!({ "shops": { "a/b.c": { "file": "x" }, "d": { "file": null }, "e": { "file": "y" } } });
        let key = Key::shared("shops.*.file");
        let found = key.list_values(&config);
        let values: Vec<_> = found.iter().map(|(pointer, _)| config.pointer(pointer).unwrap()).collect();
        assert_eq!(values, ["x", "y"]);
        assert!(key.covers(&["shops", "a", "file", "below"]) && !key.covers(&["shops", "a"]));
    }
}
