//! Reads a line file for `brigade demo` and `brigade simulate`, which need to know how its devices work together.

use std::path::Path;

use brigade_controller::leader::intake::to_facts;
use brigade_line_file::{Error, Line, READY_MADE};
use brigade_simulate::{Floor, LinePlan};

/// Reads a line file, or the ready-made line with this name. The times are not scaled.
pub fn read_floor(path: &Path) -> Result<Floor, Error> {
    let line = Line { speed_pct: 100, ..Line::load(path)? };
    let devices = line.devices.iter().map(|device| (device.id.clone(), to_facts(&line.describe_device(device))));
    let floor = Floor::new(path.display().to_string(), devices, line.shelves.clone());
    Ok(Floor { multi_door_ovens: line.multi_door_ovens, ..floor })
}

/// Parses counts such as `2/4/2`, the name of a ready-made line, or the path of a line file.
pub fn parse_line(text: &str) -> Result<LinePlan, String> {
    let names = READY_MADE.map(|(name, _)| name);
    match text.parse() {
        Ok(line) => Ok(line),
        Err(_) if names.contains(&text) || text.ends_with(".toml") || Path::new(text).is_file() => {
            read_floor(Path::new(text)).map_err(|error| error.to_string())?.into_plan().map_err(|error| error.0)
        }
        Err(error) => Err(format!("{error}. A line file also works, and so do {}", names.join(", "))),
    }
}
