//! The commands of `brigade ctl` that use only a server's HTTP API. Each prints tables, or JSON with `--json`.
//!
//! This crate must never open a node's files, so it needs no database. `brigade-setup` has the commands that do. `src/cli/ctl.rs` lists
//! all of them.

#![warn(unreachable_pub)]
#![cfg_attr(not(test), warn(clippy::disallowed_methods))]

// Unlike the standard macros, these don't panic if the reader has gone.
#[macro_use(eprintln)]
extern crate brigade_host;

pub mod access;
mod chain;
mod client;
pub mod cluster;
mod confirm;
pub mod devices;
mod failure;
pub mod health;
mod json_file;
pub mod menu;
pub mod orders;
pub mod output;
pub mod reports;
mod time_argument;

use std::io::Write;
use std::path::PathBuf;

use serde::de::DeserializeOwned;
use serde_json::Value;

use brigade_kitchen::text::escape_controls;

pub use access::said::AuditArgs;
pub use client::Client;
pub use confirm::Confirm;
pub use failure::{Failure, Refused, hint_for_connection};
use output::format::span;
pub use output::format::text;
pub use output::time::time;

pub type Out<'a> = &'a mut (dyn Write + Send);

/// Context shared by all subcommands.
pub struct Session {
    pub client: Client,
    /// The kitchen's CA certificate, if given.
    pub ca: Option<PathBuf>,
    /// Bearer token sent with each request.
    pub token: Option<String>,
    pub json: bool,
    pub said: AuditArgs,
}

impl Session {
    /// Prints the whole response with `--json`, including unknown fields. Otherwise, parses it and formats it with `text`.
    pub fn print<T: DeserializeOwned>(
        &self,
        out: Out<'_>,
        answer: &Value,
        text: impl FnOnce(&T) -> String,
    ) -> Result<(), Failure> {
        let text = if self.json { format!("{answer:#}\n") } else { text(&parse(answer)?) };
        Ok(out.write_all(escape_lines(&text).as_bytes())?)
    }
}

pub fn with_scheme(url: &str) -> String {
    let url = url.trim_end_matches('/');
    if url.contains("://") { url.to_owned() } else { format!("http://{url}") }
}

/// Escapes all control characters except line feeds.
pub fn escape_lines(text: &str) -> String {
    text.split('\n').map(escape_controls).collect::<Vec<_>>().join("\n")
}

/// Converts a response to its type.
pub fn parse<T: DeserializeOwned>(answer: &Value) -> Result<T, Failure> {
    T::deserialize(answer).map_err(|why| Failure::Unreadable { why: why.to_string() })
}

/// Returns the items of a list as the server sent them, for output with `--json` or to send them back.
fn raw_items(answer: &Value) -> &[Value] {
    answer["items"].as_array().map_or(&[], Vec::as_slice)
}
