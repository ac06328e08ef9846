//! Separates a machine's messages from its log output, for all drivers. Output that may mean "no" must never count as success, and log
//! output must never fail a task. If a line could be either, it is an error.

mod fields;
#[cfg(test)]
mod tests;
mod text;

use std::collections::BTreeSet;

use parking_lot::Mutex;

use super::message::{Failure, Message};
use brigade_protocol::DeviceId;

pub(super) use text::mentions_failure;

pub(super) const MESSAGE_BYTES_MAX: usize = 64 * 1_024;

/// Maximum number of distinct warnings, so that a program that keeps inventing fields can't flood the log or exhaust the memory.
const WARNINGS_MAX: usize = 200;

/// The meaning of a piece of output.
#[derive(Debug, PartialEq)]
pub(super) enum Reading {
    Message(Box<Message>),
    /// Output that is only logged.
    Log(String),
}

/// Reads a program's standard output line by line. An object may span several lines.
#[derive(Default)]
pub(super) struct Reader {
    /// The lines of an object that is not closed yet, and the number of its open braces.
    unfinished: String,
    depth: i64,
}

impl Reader {
    /// Returns None if the line belongs to an object that continues on the next line.
    pub(super) fn read_line(&mut self, id: &DeviceId, line: &str) -> Result<Option<Reading>, Failure> {
        let line = text::clean(line);
        let opens_object = line.starts_with('{') && line.ends_with(['{', '[', ',', ':']);
        if self.unfinished.is_empty() && !opens_object {
            return read(id, &line).map(Some);
        }
        self.depth += text::count_open_braces(&line);
        self.unfinished.extend([&line, "\n"]);
        if self.unfinished.len() > MESSAGE_BYTES_MAX {
            return Err(Failure::bad_output("the program printed an object larger than 64 KiB"));
        }
        if self.depth > 0 { Ok(None) } else { read(id, &std::mem::take(self).unfinished).map(Some) }
    }

    /// Fails if the output has ended in the middle of an object.
    pub(super) fn finish(self) -> Result<(), Failure> {
        match self.unfinished.is_empty() {
            true => Ok(()),
            false => Err(Failure::bad_output(format!("the output ended inside a message: {}", self.unfinished))),
        }
    }
}

/// Reads the body of an HTTP response. A body holds no log lines, so any text but an acknowledgement or a verdict is an error.
pub(super) fn read_body(id: &DeviceId, body: &str) -> Result<Message, Failure> {
    match read(id, body)? {
        Reading::Message(message) => Ok(*message),
        Reading::Log(text) if text::is_acknowledgement(&text) || fields::parse_object(&text).is_ok() => {
            Ok(Message::default())
        }
        Reading::Log(text) => Err(Failure::bad_output(format!("expected a message, `OK` or an empty body: {text}"))),
    }
}

fn read(id: &DeviceId, output: &str) -> Result<Reading, Failure> {
    let output = text::clean(output);
    if output.contains('\0') {
        return Err(Failure::bad_output("the machine sent binary data or UTF-16: use UTF-8"));
    }
    let message = match fields::parse_object(&output) {
        Ok(fields) => fields::read_message(fields, |warning| warn_once(id, warning)),
        Err(error) if may_be_message(&output) => Err(error.to_string()),
        Err(_) => {
            Ok(text::read_verdict(&output).map(|verdict| Message { verdict: Some(verdict), ..Message::default() }))
        }
    };
    let message = message.map_err(|why| Failure::bad_output(format!("invalid message ({why}): {output}")))?;
    Ok(message.map_or(Reading::Log(output), |message| Reading::Message(Box::new(message))))
}

/// Returns true if output that is not a JSON object may have been meant as a message: it is cut off, has the wrong quotes, or follows other
/// text on the same line.
fn may_be_message(output: &str) -> bool {
    match output.find('{') {
        Some(0) => text::count_open_braces(output) > 0 || text::list_keys(output).any(fields::can_refuse),
        Some(start) => fields::starts_with_refusal(&output[start..]),
        None => false,
    }
}

/// Logs a warning, unless it has been logged before. A status arrives five times a second.
pub(super) fn warn_once(id: &DeviceId, warning: &str) {
    static WARNED: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());
    let (line, mut warned) = (format!("Device {id} {warning}"), WARNED.lock());
    if warned.len() < WARNINGS_MAX && warned.insert(line.clone()) {
        tracing::warn!("{line}");
    }
}
