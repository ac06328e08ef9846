//! Signs this node's messages, and detects nodes and devices whose keys don't match this node's key. This module is called from `link` and
//! `serve`, so neither the decision logic nor the simulation handles signatures.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

use parking_lot::Mutex;
use tracing::warn;

use brigade_host::clock::boottime_ms;
use brigade_kitchen::{DeviceId, Kitchen, Standing};
use brigade_mqtt::{Message, Publication};
use brigade_protocol::signature::{self, Rejection, SigningKey};
use brigade_protocol::{Facts, Leaf, Topic, decode};

use crate::leader::Options;

/// Maximum number of distinct warnings per minute, so that an attacker can't flood the log.
const WARNINGS_MAX: usize = 32;

/// Signing state for one set of broker connections. Each set is used for at most one tenure.
pub(crate) struct Signing {
    options: Arc<Options>,
    counter: AtomicU64,
    /// The current minute (CLOCK_BOOTTIME), and the warnings logged in it.
    warnings: Mutex<(u64, BTreeSet<String>)>,
}

impl Signing {
    pub(crate) fn new(options: Arc<Options>) -> Self {
        Self { options, counter: AtomicU64::new(1), warnings: Mutex::default() }
    }

    /// Signs a message if this node has a key. Devices ignore signed messages that arrive out of order on a topic, so only one task may
    /// publish to each topic. This restriction does not apply to `ctl/leader`.
    pub(crate) fn sign_publication(&self, publication: Publication) -> Publication {
        let Some(key) = &self.options.signing_key else { return publication };
        let payload =
            signature::sign(key, &publication.topic, &publication.payload, self.counter.fetch_add(1, Relaxed));
        Publication { payload: payload.into(), ..publication }
    }

    /// Returns true if the signature on a `ctl/leader` message does not match this node's key. If this node has no key, any signed message
    /// is a mismatch; if it has one, so is any unsigned message. Followers perform this check too, so that a wrong key is noticed before a
    /// failover.
    pub(crate) fn is_foreign_announcement(&self, message: &Message) -> bool {
        if !message.topic().ends_with("/ctl/leader") {
            return false;
        }
        let key = self.options.signing_key.as_ref().map(SigningKey::public_key);
        let why = match (key, signature::verify(key.as_slice(), message.topic(), message.payload())) {
            (None, Err(Rejection::Untrusted)) => "it is signed, but this node has no key".to_owned(),
            (Some(_), Err(rejection)) => rejection.to_string(),
            (None, Err(_)) | (_, Ok(_)) => return false,
        };
        let cause = "That is normal during `brigade rotate-keys`. Otherwise, it is forged, or signing_key_file differs between the nodes";
        self.log_warning(format!("Ignored a ctl/leader message: {why}. {cause}"));
        true
    }

    /// Returns false if this is a `facts` message from a device that is not allowed to join the kitchen.
    pub(crate) fn admits_message(&self, kitchen: &Kitchen, topic: &Topic, message: &Message) -> bool {
        let Topic::Device(device, Leaf::Facts) = topic else { return true };
        // The brokers allow each user to publish on the topics of the device whose ID matches the user name. Anyone with the controllers'
        // credentials could therefore join as a device. To prevent this, reject a device whose ID is the controllers' user name.
        if self.options.credentials.as_ref().is_some_and(|(user, _)| user == device.as_str()) {
            return false;
        }
        let facts = decode::<Facts>(message.payload()).ok().filter(|_| !message.is_retained());
        facts.is_none_or(|facts| self.admits_device(kitchen, device, &facts))
    }

    fn admits_device(&self, kitchen: &Kitchen, device: &DeviceId, facts: &Facts) -> bool {
        let key = self.options.signing_key.as_ref().map(SigningKey::public_key);
        if facts.controller_keys.is_empty() {
            return key.is_none()
                || self.options.allow_unsigned_devices
                || self.admits_unsigned_device(kitchen, device);
        }
        if !key.is_some_and(|key| facts.controller_keys.contains(&key)) {
            self.log_warning(format!(
                "Device {device} will ignore this node: its controller_keys don't match signing_key_file"
            ));
        }
        true
    }

    /// Decides whether to admit a device that does not verify signatures. It is admitted only if it already belongs to the kitchen, so that
    /// enabling signatures never brings a site to a halt.
    fn admits_unsigned_device(&self, kitchen: &Kitchen, device: &DeviceId) -> bool {
        let is_known = kitchen.device(device).is_some_and(|known| known.standing != Standing::Retired);
        let result = if is_known { "is UNSAFE" } else { "was refused" };
        self.log_warning(format!("Device {device} {result}: it does not verify signatures. Give it controller_keys, or set allow_unsigned_devices = true"));
        is_known
    }

    fn log_warning(&self, text: String) {
        let (mut warnings, minute) = (self.warnings.lock(), boottime_ms() / 60_000);
        if warnings.0 != minute {
            *warnings = (minute, BTreeSet::new());
        }
        if warnings.1.len() < WARNINGS_MAX && warnings.1.insert(text.clone()) {
            warn!("{text}");
        }
    }
}
