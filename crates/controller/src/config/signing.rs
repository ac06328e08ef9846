//! The settings that protect devices from forged instructions: the signing key, and a separate broker user for each node.

use brigade_protocol::signature::SigningKey;

use super::{BrokerUser, Config, Error};

impl Config {
    /// Reads the key in `signing_key_file`, if that is set.
    pub fn read_signing_key(&self) -> Result<Option<SigningKey>, Error> {
        let Some(path) = &self.signing_key_file else { return Ok(None) };
        let fail = |why: String| Error::Value(format!("signing_key_file {} {why}", path.display()));
        let text = brigade_host::input::read_text(path).map_err(|error| fail(format!("can't be read: {error}")))?;
        text.parse().map(Some).map_err(|error| fail(format!("is invalid: {error}")))
    }

    /// Returns the broker user that all nodes share, or None if each node has its own.
    pub fn shared_broker_user(&self) -> Option<&str> {
        self.broker_user.as_ref()?.name.as_deref().filter(|name| *name != BrokerUser::name_of(self.node))
    }
}

/// Reports insecure settings as warnings rather than errors, so that a site with an older configuration still starts.
pub(super) fn unsafe_notes(config: &Config) -> impl Iterator<Item = String> {
    let notes = [
        (
            config.broker_user.is_some() && config.signing_key_file.is_none(),
            "UNSAFE: instructions are not signed: any broker, and anyone with a node's broker password, can move the robots. Set signing_key_file",
        ),
        (
            config.allow_unsigned_devices && config.signing_key_file.is_some(),
            "UNSAFE: allow_unsigned_devices: any broker can control devices that don't verify signatures",
        ),
        (
            config.shared_broker_user().is_some(),
            "UNSAFE: the nodes share a broker user, so mosquitto can't stop devices from disconnecting each other. Give each node its own: see docs/operate/upgrades.md",
        ),
    ];
    notes.into_iter().filter(|(applies, _)| *applies).map(|(_, note)| note.to_owned())
}
