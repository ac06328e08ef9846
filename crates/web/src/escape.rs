//! Escapes control characters in logs, so that text from the network can't forge a line or send commands to a terminal. `telemetry`
//! applies this to all events, including those of libraries.

use std::fmt;
use std::io::{self, Write};

use tracing_subscriber::field::RecordFields;
use tracing_subscriber::fmt::FormatFields;
use tracing_subscriber::fmt::format::{DefaultFields, Writer};

/// Formats the message and the fields of a text log. The rest of the line keeps its colours.
pub struct EscapedFields;

impl<'writer> FormatFields<'writer> for EscapedFields {
    fn format_fields<R: RecordFields>(&self, mut writer: Writer<'writer>, fields: R) -> fmt::Result {
        let mut text = String::new();
        DefaultFields::new().format_fields(Writer::new(&mut text), fields)?;
        writer.write_str(&escape_controls(&text))
    }
}

/// Writes a JSON log to standard error, one line per call. JSON itself escapes only the characters below U+0020.
pub struct EscapedLines;

impl Write for EscapedLines {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        let escaped = escape_controls(String::from_utf8_lossy(line).trim_end_matches('\n')) + "\n";
        io::stderr().write_all(escaped.as_bytes()).map(|()| line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        io::stderr().flush()
    }
}

/// Replaces control characters, line separators and changes of the text direction with JSON escapes.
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
