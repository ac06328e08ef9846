//! Passes arbitrary and corrupted input to every decoder. Decoders must not panic or hang, and their errors must be clear. They also must
//! not allocate much more memory than the size of the input. Encoding a decoded value and decoding it again must yield the same value.
//!
//! This suite covers MQTT payloads and topics, configuration and line files, the kitchen's rows, and the devices' record.
//! tests/light/http/fuzz.rs tests complete HTTP requests.
//!
//! Private decoders are tested in their own crates, with the same mutations. `crates/replica/src/decoders.rs` covers Raft messages, log
//! entries and snapshot files. `crates/controller/src/http/routes/decoders.rs` covers HTTP bodies and queries. To run these tests:
//! `cargo test --workspace decoders`.

mod asyncapi;
mod files;
mod fuzzed;
mod mqtt;
mod readers;
mod record;
mod rows;

use brigade_testkit::mutation;
