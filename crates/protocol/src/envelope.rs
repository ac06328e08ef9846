//! The messages of the exchange together with their member `allergies`. Programs build the types in `exchange`, so those can't have it.

use std::collections::BTreeMap;
use std::fmt;
use std::marker::PhantomData;
use std::ops::{Deref, DerefMut};

use serde::de::value::MapAccessDeserializer;
use serde::de::{DeserializeSeed, IntoDeserializer, MapAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize};
use utoipa::ToSchema;

use brigade_types::allergens::Allergy;

use super::Id;
use super::exchange::{ExchangeAnswer, ExchangeRequest, Held};

/// Maximum size of one order's decisions as JSON. They share a kitchen's log entry with the largest order.
const DECISIONS_BYTES_MAX: usize = 4_096;

/// A kitchen's request, with the allergies of its orders.
#[derive(Clone, Debug, PartialEq, Serialize, ToSchema)]
#[non_exhaustive]
pub struct RequestEnvelope {
    #[serde(flatten)]
    pub message: ExchangeRequest,
    /// The allergies of the orders in `held`, `recalled` and the outcomes with a `change`. Omitted if the kitchen can't keep allergies.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub allergies: Option<Vec<OrderAllergy>>,
}

/// The backend's response, with the allergies of its orders.
#[derive(Clone, Debug, Default, PartialEq, Serialize, ToSchema)]
#[non_exhaustive]
pub struct AnswerEnvelope {
    #[serde(flatten)]
    pub message: ExchangeAnswer,
    /// The allergies of the orders in `assignments` and `changes`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub allergies: Vec<OrderAllergy>,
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
    pub fn collect(allergies: impl IntoIterator<Item = (Held, Allergy)>) -> Vec<Self> {
        let mut merged = BTreeMap::<Held, Allergy>::new();
        for (held, allergy) in allergies.into_iter().filter(|(_, allergy)| !allergy.is_empty()) {
            merged.entry(held).or_default().merge(&allergy);
        }
        let shorten = |(Held { order, assignment }, mut allergy): (Held, Allergy)| {
            let mut room = DECISIONS_BYTES_MAX;
            allergy.accepted.retain(|decision| {
                let left = serde_json::to_vec(decision).ok().and_then(|json| room.checked_sub(json.len()));
                room = left.unwrap_or(room);
                left.is_some()
            });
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

macro_rules! wrap {
    ($envelope:ty, $message:ty, $allergies:ty) => {
        impl $envelope {
            pub fn new(message: $message, allergies: $allergies) -> Self {
                Self { message, allergies }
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

        impl<'de> Deserialize<'de> for $envelope {
            fn deserialize<D: Deserializer<'de>>(input: D) -> Result<Self, D::Error> {
                let (message, allergies) = input.deserialize_map(Opener(PhantomData))?;
                Ok(Self { message, allergies })
            }
        }
    };
}

wrap!(RequestEnvelope, ExchangeRequest, Option<Vec<OrderAllergy>>);
wrap!(AnswerEnvelope, ExchangeAnswer, Vec<OrderAllergy>);

/// Reads an envelope in one pass. serde's `flatten` would copy each message first, and its errors would name no field.
struct Opener<M, A>(PhantomData<(M, A)>);

impl<'de, M: Deserialize<'de>, A: Deserialize<'de> + Default> Visitor<'de> for Opener<M, A> {
    type Value = (M, A);

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a JSON object")
    }

    fn visit_map<Map: MapAccess<'de>>(self, map: Map) -> Result<(M, A), Map::Error> {
        let mut members = Members { map, allergies: A::default() };
        let message = M::deserialize(MapAccessDeserializer::new(&mut members))?;
        Ok((message, members.allergies))
    }
}

/// Passes on all members except `allergies`.
struct Members<Map, A> {
    map: Map,
    allergies: A,
}

impl<'de, Map: MapAccess<'de>, A: Deserialize<'de>> MapAccess<'de> for Members<Map, A> {
    type Error = Map::Error;

    fn next_key_seed<K: DeserializeSeed<'de>>(&mut self, seed: K) -> Result<Option<K::Value>, Map::Error> {
        while let Some(key) = self.map.next_key::<String>()? {
            if key != "allergies" {
                return seed.deserialize(key.into_deserializer()).map(Some);
            }
            self.allergies = self.map.next_value()?;
        }
        Ok(None)
    }

    fn next_value_seed<V: DeserializeSeed<'de>>(&mut self, seed: V) -> Result<V::Value, Map::Error> {
        self.map.next_value_seed(seed)
    }
}
