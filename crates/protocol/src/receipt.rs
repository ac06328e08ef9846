//! The `l` field of a heartbeat, with which a device confirms its latest lease. Device programs build `Heartbeat`, so that type can't have it.

use serde::{Deserialize, Deserializer, Serialize};

use super::{Heartbeat, Millis};

/// A heartbeat's statement about the device's leases.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum Receipt {
    /// The device does not confirm its leases.
    #[default]
    Unsupported,
    /// The device has had no lease since power-up.
    Never,
    /// The device's uptime when its latest usable lease arrived, in milliseconds.
    At(Millis),
}

impl Receipt {
    /// Reads the payload of a heartbeat. Firmware may have its own field of this name, so an impossible value counts as absent.
    pub fn read(payload: &[u8]) -> Self {
        #[derive(Deserialize)]
        struct Fields {
            up: Millis,
            #[serde(default, deserialize_with = "read_field")]
            l: Receipt,
        }
        match serde_json::from_slice(payload) {
            Ok(Fields { up, l: Self::At(leased_up) }) if leased_up > up => Self::Unsupported,
            Ok(fields) => fields.l,
            Err(_) => Self::Unsupported,
        }
    }
}

fn read_field<'de, D: Deserializer<'de>>(field: D) -> Result<Receipt, D::Error> {
    Ok(Option::deserialize(field)?.map_or(Receipt::Never, Receipt::At))
}

impl Heartbeat {
    /// Returns the payload with a receipt. `leased_up_ms` is the uptime at which the latest lease arrived, if there was one.
    pub fn encode_with_receipt(&self, leased_up_ms: Option<Millis>) -> Vec<u8> {
        #[derive(Serialize)]
        struct Fields<'a> {
            #[serde(flatten)]
            heartbeat: &'a Heartbeat,
            l: Option<Millis>,
        }
        serde_json::to_vec(&Fields { heartbeat: self, l: leased_up_ms }).expect("a heartbeat has only plain fields")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn absent_null_and_impossible_receipts_differ_from_a_lease() {
        let heartbeat = Heartbeat { boot: 7, seq: 2, rev: 1, up_ms: 900 };
        let payloads = [Some(400), None, Some(901)].map(|up_ms| heartbeat.encode_with_receipt(up_ms));
        assert_eq!(crate::decode::<Heartbeat>(&payloads[0]).unwrap(), heartbeat);
        assert_eq!(payloads.map(|it| Receipt::read(&it)), [Receipt::At(400), Receipt::Never, Receipt::Unsupported]);
        assert_eq!(Receipt::read(&crate::encode(&heartbeat)), Receipt::Unsupported);
    }
}
