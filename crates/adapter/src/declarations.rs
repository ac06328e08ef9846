//! The optional requests that a machine's program implements. None may be assumed, because a script often succeeds at actions that it
//! does not know.

use serde::Deserialize;
use toml::Spanned;
use toml::de::{DeTable, DeValue};

use super::Error;
use super::facts::{LONGEST_MS, TYPICAL_MS, default_max_ms};
use super::message::CONTROL_MS;
use brigade_protocol::{Action, DeviceId, Facts, Millis};

/// The keys of a `[[device]]` table that this module reads, besides `typ_ms.home` and `max_ms.home`.
pub(super) const KEYS: [&str; 3] = ["home", "stop_retreats", "selftest"];

/// The support that a machine's owner has declared.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub(super) struct Declarations {
    pub home: bool,
    pub stop_retreats: bool,
    pub selftest: bool,
    /// The times of `home`.
    typ_ms: Option<Millis>,
    max_ms: Option<Millis>,
}

impl Declarations {
    pub(crate) fn with_home(home: bool) -> Self {
        Self { home, ..Self::default() }
    }

    /// Takes the declarations out of a `[[device]]` table.
    pub(crate) fn extract(device: &mut Spanned<DeValue<'_>>) -> Result<Self, toml::de::Error> {
        let mut own = DeTable::new();
        if let DeValue::Table(table) = device.get_mut() {
            own.extend(KEYS.into_iter().filter_map(|key| table.remove_entry(key)));
            for (key, times) in table.iter_mut().filter(|(key, _)| matches!(&**key.get_ref(), "typ_ms" | "max_ms")) {
                if let DeValue::Table(times) = times.get_mut() {
                    own.extend(times.remove("home").map(|ms| (key.clone(), ms)));
                }
            }
        }
        Self::deserialize(toml::Deserializer::from(Spanned::new(device.span(), own)))
    }

    /// Adds `home` to a robot's facts if it is declared.
    pub(crate) fn declare(self, id: &DeviceId, facts: Facts) -> Result<Facts, Error> {
        let reject = |why: &str| Err(Error::Config(format!("device {id}: {why}")));
        let typ_ms = self.typ_ms.unwrap_or(TYPICAL_MS);
        let max_ms = self.max_ms.unwrap_or(default_max_ms(Action::Unload));
        let longest_ms = LONGEST_MS - CONTROL_MS;
        if (Self { selftest: false, ..self }) != Self::default() && !facts.kind.is_robot() {
            reject("only robots have home and stop_retreats")
        } else if !self.home && self.typ_ms.or(self.max_ms).is_some() {
            reject("it has a time for home, but not that action: set home = true")
        } else if !(typ_ms.max(1)..=longest_ms).contains(&max_ms) {
            reject(&format!("set max_ms for home to a value from {typ_ms} to {longest_ms}"))
        } else {
            Ok(if self.home { facts.with_home(typ_ms, max_ms + CONTROL_MS) } else { facts })
        }
    }
}
