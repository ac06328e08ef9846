//! Escapes control characters in logs, so that text from the network can't inject fake log lines or send commands to a terminal.
//! `telemetry` applies this to all events, including those emitted by libraries.

use std::fmt;
use std::io::{self, Write};

use tracing_subscriber::field::RecordFields;
use tracing_subscriber::fmt::FormatFields;
use tracing_subscriber::fmt::format::{DefaultFields, Writer};

use brigade_host::output::Log;

/// Escapes the message and fields of a text log line. Colour codes in the rest of the line are preserved.
pub(crate) struct EscapedFields;

impl<'writer> FormatFields<'writer> for EscapedFields {
    fn format_fields<R: RecordFields>(&self, mut writer: Writer<'writer>, fields: R) -> fmt::Result {
        let mut text = String::new();
        DefaultFields::new().format_fields(Writer::new(&mut text), fields)?;
        writer.write_str(&escape_controls(&text))
    }
}

/// A writer that escapes control characters in JSON log lines. Each call writes one line to the log. JSON's own escaping is not
/// enough, because it only covers control characters below U+0020.
pub(crate) struct EscapedLines;

impl Write for EscapedLines {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        let escaped = escape_controls(String::from_utf8_lossy(line).trim_end_matches('\n')) + "\n";
        Log::default().write_all(escaped.as_bytes()).map(|()| line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Replaces control characters, line separators and bidirectional text controls with JSON escapes.
fn escape_controls(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    for c in text.chars() {
        if c.is_control()
            || matches!(c, '\u{61c}' | '\u{200e}' | '\u{200f}' | '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
        {
            escaped += &format!("\\u{:04x}", u32::from(c));
        } else {
            escaped.push(c);
        }
    }
    escaped
}
