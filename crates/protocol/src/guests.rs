//! The messages of the exchange together with their newer members. Programs build the types in `exchange`, so those can't have them.

use std::collections::BTreeMap;
use std::fmt;
use std::marker::PhantomData;
use std::ops::{Deref, DerefMut};

use serde::de::value::MapAccessDeserializer;
use serde::de::{DeserializeSeed, IntoDeserializer, MapAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize};
use utoipa::ToSchema;

use brigade_types::allergens::Allergy;
use brigade_types::figures::DayFigures;
use brigade_types::handover::Handover;

use super::Id;
use super::exchange::{ExchangeAnswer, ExchangeRequest, Held};
use super::health::KitchenHealth;

/// Maximum size of one order's decisions as JSON. They share a kitchen's log entry with the largest order.
const DECISIONS_BYTES_MAX: usize = 4_096;

/// A kitchen's request, with the allergies of its orders, its time, its past days and its health.
#[derive(Clone, Debug, PartialEq, Serialize, ToSchema)]
#[non_exhaustive]
pub struct RequestEnvelope {
    #[serde(flatten)]
    pub message: ExchangeRequest,
    /// The allergies of the orders in `held`, `recalled` and the outcomes with a `change`. Omitted if the kitchen can't keep allergies.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub allergies: Option<Vec<OrderAllergy>>,
    /// The time on the kitchen's clocks, in milliseconds since 1970.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub wall: Option<u64>,
    /// The figures of the latest business days before the one in `report.statistics`, by days since 1970. Sent with a full `report`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<BTreeMap<String, DayFigures>>)]
    pub days: Option<PastDays>,
    /// The kitchen's lasting problems and its nodes. Sent with each `report` or `update`, since release 0.6.0.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub health: Option<KitchenHealth>,
    /// The destinations of the orders in `recalled`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub handovers: Option<Vec<OrderHandover>>,
    /// Orders whose guests the kitchen has erased on request. The backend erases them too, and stops asking for that.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub erased: Option<Vec<Id>>,
}

/// Figures by business day, in days since 1970.
pub type PastDays = BTreeMap<u64, DayFigures>;

/// The backend's response, with the allergies of its orders.
#[derive(Clone, Debug, Default, PartialEq, Serialize, ToSchema)]
#[non_exhaustive]
pub struct AnswerEnvelope {
    #[serde(flatten)]
    pub message: ExchangeAnswer,
    /// The allergies of the orders in `assignments` and `changes`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub allergies: Vec<OrderAllergy>,
    /// Head office's order to finish the upgrade to this rules version. It is repeated until the kitchen reports that version.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ordered_rules: Option<u32>,
    /// The destinations of the orders in `assignments`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub handovers: Option<Vec<OrderHandover>>,
    /// Orders whose guests the kitchen must erase. Each is repeated until a request lists it in `erased`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub erasures: Option<Vec<Id>>,
    /// Days for which a closed order keeps its guest. Omitted if the backend sets no limit.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub guests_keep_days: Option<u64>,
}

/// The destination of one order, and its guest's phone number.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct OrderHandover {
    pub order: Id,
    pub handover: Handover,
}

impl OrderHandover {
    /// Returns None if there is nothing to send.
    pub fn of(order: &Id, handover: &Handover) -> Option<Self> {
        (!handover.is_empty()).then(|| Self { order: order.clone(), handover: handover.clone() })
    }

    /// The result is empty if the list has no valid entry for the order.
    pub fn find(list: Option<&[Self]>, order: &Id) -> Handover {
        let entry = list.unwrap_or_default().iter().find(|entry| entry.order == *order);
        entry.map(|entry| entry.handover.clone()).filter(|handover| handover.check().is_ok()).unwrap_or_default()
    }
}

/// The allergy of one order. The receiver adds it to its own copy.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct OrderAllergy {
    pub order: Id,
    pub assignment: u64,
    pub allergy: Allergy,
}

impl OrderAllergy {
    /// Returns one entry for each assignment with an allergy. A decision that does not fit is left out, so its conflicts stay open.
    /// So are exemptions and texts. The receiver then checks every dish, and reads the notes itself.
    pub fn collect(allergies: impl IntoIterator<Item = (Held, Allergy)>) -> Vec<Self> {
        let mut merged = BTreeMap::<Held, Allergy>::new();
        for (held, allergy) in allergies.into_iter().filter(|(_, allergy)| !allergy.is_empty()) {
            merged.entry(held).or_default().merge(&allergy);
        }
        let shorten = |(Held { order, assignment }, mut allergy): (Held, Allergy)| {
            let mut room = DECISIONS_BYTES_MAX;
            allergy.staff_notes.retain(|note| take_room(&mut room, note));
            allergy.received.retain(|conflict| take_room(&mut room, conflict));
            if !allergy.exemptions.is_unused() && !take_room(&mut room, &allergy.exemptions) {
                allergy.exemptions.clear();
            }
            allergy.accepted.retain(|decision| take_room(&mut room, decision));
            allergy.unread.retain(|words| take_room(&mut room, words));
            Self { order, assignment, allergy }
        };
        merged.into_iter().map(shorten).collect()
    }

    /// Returns the allergy of an assignment. It is empty if the list has none.
    pub fn find(list: &[Self], order: &Id, assignment: u64) -> Allergy {
        let mut found = Allergy::default();
        for entry in list.iter().filter(|entry| entry.order == *order && entry.assignment == assignment) {
            found.merge(&entry.allergy);
        }
        found
    }
}

/// Returns false if `part` does not fit in `room` bytes.
fn take_room(room: &mut usize, part: &impl Serialize) -> bool {
    let left = serde_json::to_vec(part).ok().and_then(|json| room.checked_sub(json.len()));
    *room = left.unwrap_or(*room);
    left.is_some()
}

/// The members of an envelope that its message lacks.
trait Extras: Default {
    /// Reads a member's value. Returns false, and reads nothing, if the member belongs to the message.
    fn read<'de, Map: MapAccess<'de>>(&mut self, key: &str, map: &mut Map) -> Result<bool, Map::Error>;
}

macro_rules! wrap {
    ($envelope:ty, $message:ty, $extras:ident { allergies: $allergies:ty $(, $member:ident: $type:ty)* }) => {
        impl $envelope {
            pub fn new(message: $message, allergies: $allergies) -> Self {
                Self { message, allergies $(, $member: None)* }
            }
        }

        impl Deref for $envelope {
            type Target = $message;

            fn deref(&self) -> &$message {
                &self.message
            }
        }

        impl DerefMut for $envelope {
            fn deref_mut(&mut self) -> &mut $message {
                &mut self.message
            }
        }

        #[derive(Default)]
        struct $extras {
            allergies: $allergies,
            $($member: Option<$type>,)*
        }

        impl Extras for $extras {
            fn read<'de, Map: MapAccess<'de>>(&mut self, key: &str, map: &mut Map) -> Result<bool, Map::Error> {
                match key {
                    "allergies" => self.allergies = map.next_value()?,
                    $(stringify!($member) => self.$member = map.next_value()?,)*
                    _ => return Ok(false),
                }
                Ok(true)
            }
        }

        impl<'de> Deserialize<'de> for $envelope {
            fn deserialize<D: Deserializer<'de>>(input: D) -> Result<Self, D::Error> {
                let (message, $extras { allergies $(, $member)* }) = input.deserialize_map(Opener(PhantomData))?;
                Ok(Self { message, allergies $(, $member)* })
            }
        }
    };
}

wrap!(
    RequestEnvelope,
    ExchangeRequest,
    RequestExtras {
        allergies: Option<Vec<OrderAllergy>>,
        wall: u64,
        days: PastDays,
        health: KitchenHealth,
        handovers: Vec<OrderHandover>,
        erased: Vec<Id>
    }
);
wrap!(
    AnswerEnvelope,
    ExchangeAnswer,
    AnswerExtras {
        allergies: Vec<OrderAllergy>,
        ordered_rules: u32,
        handovers: Vec<OrderHandover>,
        erasures: Vec<Id>,
        guests_keep_days: u64
    }
);

/// Reads an envelope in one pass. serde's `flatten` would copy each message first, and its errors would name no field.
struct Opener<M, E>(PhantomData<(M, E)>);

impl<'de, M: Deserialize<'de>, E: Extras> Visitor<'de> for Opener<M, E> {
    type Value = (M, E);

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a JSON object")
    }

    fn visit_map<Map: MapAccess<'de>>(self, map: Map) -> Result<(M, E), Map::Error> {
        let mut members = Members { map, extras: E::default() };
        let message = M::deserialize(MapAccessDeserializer::new(&mut members))?;
        Ok((message, members.extras))
    }
}

/// Passes on the members of the message.
struct Members<Map, E> {
    map: Map,
    extras: E,
}

impl<'de, Map: MapAccess<'de>, E: Extras> MapAccess<'de> for Members<Map, E> {
    type Error = Map::Error;

    fn next_key_seed<K: DeserializeSeed<'de>>(&mut self, seed: K) -> Result<Option<K::Value>, Map::Error> {
        while let Some(key) = self.map.next_key::<String>()? {
            if !self.extras.read(&key, &mut self.map)? {
                return seed.deserialize(key.into_deserializer()).map(Some);
            }
        }
        Ok(None)
    }

    fn next_value_seed<V: DeserializeSeed<'de>>(&mut self, seed: V) -> Result<V::Value, Map::Error> {
        self.map.next_value_seed(seed)
    }
}
