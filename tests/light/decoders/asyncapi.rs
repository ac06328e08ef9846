//! Checks that docs/devices/asyncapi.json matches the code: topics, quality of service, retained messages, size limits and payloads.
//!
//! To compare the schemas with the decoders, the tests change or remove each field of every golden message in turn. The schema and the
//! decoder must agree on whether the modified message is valid, because firmware developers may rely on either of them.

use std::collections::BTreeSet;

use brigade_protocol::{
    AllCmd, Cmd, Conn, Facts, Heartbeat, Id, Leader, Leaf, Lease, Message, Observation, Payload, State, Topic,
};
use jsonschema::{Draft, Registry, Resource, Validator};
use serde_json::{Value, json};

use crate::decoders::mqtt::golden_by_name;

fn document() -> Value {
    serde_json::from_str(include_str!("../../../docs/devices/asyncapi.json")).expect("the document is JSON")
}

/// The name of each channel, its topic leaf, and the maximum payload size in bytes.
const CHANNELS: [(&str, Leaf, usize); 9] = [
    ("conn", Leaf::Conn, Conn::BYTES_MAX),
    ("facts", Leaf::Facts, Facts::BYTES_MAX),
    ("state", Leaf::State, State::BYTES_MAX),
    ("hb", Leaf::Hb, Heartbeat::BYTES_MAX),
    ("obs", Leaf::Obs, Observation::BYTES_MAX),
    ("lease", Leaf::Lease, Lease::BYTES_MAX),
    ("cmd", Leaf::Cmd, Cmd::BYTES_MAX),
    ("all_cmd", Leaf::AllCmd, AllCmd::BYTES_MAX),
    ("leader", Leaf::Leader, Leader::BYTES_MAX),
];

/// Returns the name and definition of a channel's message.
fn message_of<'a>(document: &'a Value, channel: &str) -> (&'a str, &'a Value) {
    let messages = document["channels"][channel]["messages"].as_object().expect("a channel has messages");
    let (name, _) = messages.iter().next().expect("the channel has a message");
    (name, &document["components"]["messages"][name])
}

fn validator(document: &Value, schema: &str) -> Validator {
    let registry = Registry::new().add("urn:protocol", Resource::from_contents(document.clone()));
    let registry = registry.expect("the document can be registered").prepare().expect("all references are valid");
    let options = jsonschema::options().with_draft(Draft::Draft7).with_registry(&registry);
    options.build(&json!({ "$ref": format!("urn:protocol{schema}") })).expect("the schema is valid")
}

#[test]
fn topics_in_asyncapi_document_match_code() {
    let document = document();
    let (kitchen, device) = ("k1".parse::<Id>().unwrap(), "robot1".parse().unwrap());
    assert_eq!(document["channels"].as_object().map(serde_json::Map::len), Some(CHANNELS.len()));
    assert_eq!(document["operations"].as_object().map(serde_json::Map::len), Some(CHANNELS.len()));
    for (channel, leaf, bytes_max) in CHANNELS {
        let topic = match leaf {
            Leaf::AllCmd => Topic::All,
            Leaf::Leader => Topic::Leader,
            leaf => Topic::Device(std::clone::Clone::clone(&device), leaf),
        };
        let address = document["channels"][channel]["address"].as_str().unwrap();
        assert_eq!(address.replace("{kitchen}", "k1").replace("{device}", "robot1"), topic.name(&kitchen));
        let is_received = Leaf::FROM_DEVICE.contains(&leaf);
        let (verb, action) = if is_received { ("hear", "receive") } else { ("say", "send") };
        let operation = &document["operations"][format!("{verb}_{channel}")];
        assert_eq!(
            (&operation["action"], &operation["channel"]["$ref"]),
            (&json!(action), &json!(format!("#/channels/{channel}")))
        );
        let mqtt = &operation["bindings"]["mqtt"];
        assert_eq!((&mqtt["qos"], &mqtt["retain"]), (&json!(leaf.qos()), &json!(leaf.retain())), "{channel}");
        assert_eq!(message_of(&document, channel).1["x-bytes-max"], json!(bytes_max), "{channel}");
    }
}

#[test]
fn examples_are_valid_and_match_golden_messages() {
    let document = document();
    let golden = golden_by_name();
    let mut shown = BTreeSet::new();
    for (channel, leaf, _) in CHANNELS {
        let (name, message) = message_of(&document, channel);
        let validator = validator(&document, message["payload"]["$ref"].as_str().unwrap());
        for example in message["examples"].as_array().unwrap() {
            let (file, payload) = (example["name"].as_str().unwrap(), &example["payload"]);
            let (golden_leaf, bytes) = &golden[file];
            assert_eq!((*golden_leaf, &serde_json::from_slice::<Value>(bytes).unwrap()), (leaf, payload), "{file}");
            validator.validate(payload).unwrap_or_else(|e| panic!("{name}, {file}: {e}"));
            Message::decode(leaf, payload.to_string().as_bytes()).unwrap_or_else(|e| panic!("{name}, {file}: {e}"));
            shown.insert(file.to_owned());
        }
    }
    assert_eq!(shown, golden.into_keys().collect(), "every golden message must be used as an example");
}

/// Returns true for fields where the schema is stricter than the decoder.
fn is_checked_only_by_schema(pointer: &str) -> bool {
    // Measurements are only used for display, so an out-of-range value is harmless.
    pointer.starts_with("/telem") || ["/conf", "/pct", "/temp_dc"].iter().any(|end| pointer.ends_with(end))
}

/// Collects the JSON pointers of all fields in a value.
fn pointers(value: &Value, at: &str, found: &mut Vec<String>) {
    let mut inside = |name: &str, value: &Value| {
        let at = format!("{at}/{name}");
        pointers(value, &at, found);
        found.push(at);
    };
    match value {
        Value::Object(members) => members.iter().for_each(|(name, value)| inside(name, value)),
        Value::Array(items) => items.iter().enumerate().for_each(|(n, value)| inside(&n.to_string(), value)),
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {}
    }
}

/// Replaces one field of a value, or removes the field if `to` is None.
fn changed(value: &Value, pointer: &str, to: Option<&Value>) -> Value {
    let mut value = value.clone();
    let (parent, name) = pointer.rsplit_once('/').expect("the pointer has a parent");
    match (value.pointer_mut(parent).expect("the parent exists"), to) {
        (Value::Object(members), None) => drop(members.remove(name)),
        (Value::Object(members), Some(to)) => drop(members.insert(name.to_owned(), to.clone())),
        (Value::Array(items), None) => drop(items.remove(name.parse().expect("an index"))),
        (Value::Array(items), Some(to)) => items[name.parse::<usize>().expect("an index")] = to.clone(),
        (Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_), _) => unreachable!("no members"),
    }
    value
}

#[test]
fn schemas_and_decoders_accept_the_same_payloads() {
    let document = document();
    let others =
        [json!(-1), json!(1.5), json!(7), json!("x y"), json!("x-y"), json!(true), json!([{}]), json!({ "a": 1 })];
    let (mut refused, mut accepted) = (0, 0);
    for (channel, leaf, _) in CHANNELS {
        let message = message_of(&document, channel).1;
        let validator = validator(&document, message["payload"]["$ref"].as_str().unwrap());
        for example in message["examples"].as_array().unwrap() {
            let payload = &example["payload"];
            let mut places = Vec::new();
            pointers(payload, "", &mut places);
            for place in places.iter().filter(|place| !is_checked_only_by_schema(place)) {
                for other in others.iter().map(Some).chain([None]) {
                    let value = changed(payload, place, other);
                    let (by_schema, decoded) =
                        (validator.is_valid(&value), Message::decode(leaf, value.to_string().as_bytes()));
                    assert_eq!(by_schema, decoded.is_ok(), "{}: {place} as {other:?}: {decoded:?}", example["name"]);
                    if by_schema { accepted += 1 } else { refused += 1 }
                }
            }
        }
    }
    assert!(refused > 1_000 && accepted > 300, "too few cases: {refused} refused, {accepted} accepted");
}
