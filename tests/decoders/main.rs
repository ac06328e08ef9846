//! Passes arbitrary and damaged input to every decoder. Decoders must not panic, hang, or allocate much more memory than the size of the input,
//! and their errors must be clear. Encoding a decoded value and decoding it again must yield the same value.
//!
//! This suite covers MQTT payloads and topics, configuration and line files, the kitchen's rows, and the devices' record. Private decoders are
//! tested in their own crates, with the same mutations: Raft messages, log entries and snapshot files in `crates/replica/src/decoders.rs`,
//! HTTP bodies and queries in `crates/controller/src/http/decoders.rs`. To run these tests: `cargo test --package brigade-replica --package
//! brigade-controller decoders`. tests/http/fuzz.rs sends complete requests.

mod asyncapi;
mod files;
mod mqtt;
#[path = "../support/mutation.rs"]
mod mutation;
mod record;
mod rows;
