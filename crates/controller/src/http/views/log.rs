//! Lines of the kitchen's event log.

use brigade_protocol::exchange::LogLine;

use super::time::rfc3339;

pub use brigade_api::kitchen::log::{LogPage, LogView};

pub fn describe_log_line(line: LogLine) -> LogView {
    let LogLine { index, wall, event, order, device, text } = line;
    LogView { index, at: rfc3339(wall), event, order, device, text }
}
