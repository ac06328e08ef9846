//! Seals what a kitchen does not otherwise learn about an order into the receipt of its assignment.
//!
//! If the database forgets the order, the receipt restores its owner, and proves that the backend assigned it to this kitchen. The key is in
//! the database, so a kitchen can neither read the guest's place nor forge a receipt.

use base64::prelude::{BASE64_URL_SAFE_NO_PAD as BASE64, Engine};
use ring::aead::{Aad, CHACHA20_POLY1305, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use serde::{Deserialize, Serialize};

use brigade_protocol::recall::RecalledOrder;
use brigade_protocol::{Id, Millis};

use super::new_order::Place;
use crate::core::Core;
use crate::store::OrderRow;

/// The contents of a receipt. Kitchens keep receipts across upgrades, so fields may only be added.
#[derive(Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Origin {
    pub owner: String,
    pub placed_wall: u64,
    pub promise_ms: Millis,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub place: Option<Place>,
    /// The kitchen that the order names.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub kitchen: Option<Id>,
}

pub(crate) fn draw_key() -> String {
    BASE64.encode(rand::random::<[u8; 32]>())
}

impl Core {
    /// Returns the receipt for the order's current assignment.
    pub(crate) fn seal_receipt(&self, kitchen: &Id, row: &OrderRow) -> String {
        let (owner, body) = (row.client.clone(), &row.body);
        let origin = Origin {
            owner,
            placed_wall: row.placed_wall,
            promise_ms: body.promise_ms,
            place: body.place,
            kitchen: body.kitchen.clone(),
        };
        let key = self.state.lock().receipt_key.clone();
        seal(&key, bind(kitchen, &row.id, row.standing.assignment), &origin).unwrap_or_default()
    }
}

fn seal(key: &str, assignment: Aad<String>, origin: &Origin) -> Option<String> {
    let (nonce, mut sealed) = (rand::random::<[u8; NONCE_LEN]>(), serde_json::to_vec(origin).ok()?);
    read_key(key)?.seal_in_place_append_tag(Nonce::assume_unique_for_key(nonce), assignment, &mut sealed).ok()?;
    Some(BASE64.encode([&nonce, sealed.as_slice()].concat()))
}

/// Returns None unless the receipt was sealed with this key, for this kitchen and this assignment.
pub(crate) fn open(key: &str, kitchen: &Id, order: &RecalledOrder) -> Option<Origin> {
    let mut bytes = BASE64.decode(&order.receipt).ok()?;
    let (nonce, sealed) = bytes.split_first_chunk_mut::<NONCE_LEN>()?;
    let assignment = bind(kitchen, &order.order, order.assignment);
    serde_json::from_slice(read_key(key)?.open_in_place(Nonce::assume_unique_for_key(*nonce), assignment, sealed).ok()?)
        .ok()
}

fn bind(kitchen: &Id, order: &Id, assignment: u64) -> Aad<String> {
    Aad::from(format!("{kitchen} {order} {assignment}"))
}

fn read_key(key: &str) -> Option<LessSafeKey> {
    UnboundKey::new(&CHACHA20_POLY1305, &BASE64.decode(key).ok()?).ok().map(LessSafeKey::new)
}
