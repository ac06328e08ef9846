//! Lines of the kitchen's event log.

use serde::Serialize;
use utoipa::ToSchema;

use brigade_protocol::exchange::LogLine;

use super::time::rfc3339;
use super::words::EventWord;

brigade_api::define_log_views!();

impl LogView {
    pub fn of(line: LogLine) -> Self {
        let LogLine { index, wall, event, order, device, text } = line;
        Self { index, at: rfc3339(wall), event, order, device, text }
    }
}
