//! The upper chart: one row for each lane, one rectangle for each task.

use std::collections::BTreeMap;

use brigade_kitchen::DeviceKind;

use super::super::plan::Plan;
use super::super::result::{Outcome, Span};
use super::super::world::create_machines;
use super::{COLOURS, FAILED, LEFT, ROW, Scale, TOP, clock, cross, escaped, line, text};

/// A lane of a device.
pub(crate) struct Row {
    device: String,
    lane: u8,
    name: String,
    /// Stage name. Set only on the first row of each stage.
    heading: Option<&'static str>,
}

/// Returns all lanes, including unused ones, because the chart should also show idle devices.
pub(crate) fn rows(plan: &Plan) -> Vec<Row> {
    let mut rows = Vec::new();
    let mut previous = None;
    for machine in create_machines(plan) {
        let (device, kind, lanes) = (machine.id.to_string(), machine.facts.kind, machine.facts.lanes);
        for lane in lanes.iter().copied() {
            let name = if lanes.len() == 1 { device.clone() } else { format!("{device}.{lane}") };
            let heading = (previous.replace(kind) != Some(kind)).then(|| name_kind(kind));
            rows.push(Row { device: device.clone(), lane, name, heading });
        }
    }
    rows
}

fn name_kind(kind: DeviceKind) -> &'static str {
    match kind {
        DeviceKind::BeforeOven => "Prep robots",
        DeviceKind::Both => "Arms",
        DeviceKind::Oven => "Ovens",
        DeviceKind::AfterOven => "Finishing robots",
        DeviceKind::Camera => "Cameras",
        DeviceKind::Human => "People",
    }
}

/// Draws the rows and all tasks.
pub(crate) fn draw(rows: &[Row], outcome: &Outcome, scale: Scale) -> String {
    let mut drawn = String::new();
    let mut tops = BTreeMap::new();
    for (n, row) in rows.iter().enumerate() {
        let top = TOP + ROW * n as f64;
        tops.insert((row.device.as_str(), row.lane), top);
        drawn += &text(LEFT - 8.0, top + 13.0, "end", "", &row.name);
        drawn.extend(row.heading.map(|heading| text(8.0, top + 13.0, "start", "font-weight=\"bold\"", heading)));
        let colour = if row.heading.is_some() { "#666666" } else { "#00000018" };
        drawn += &line(LEFT, top, LEFT + scale.width, top, colour);
    }
    let at = |span: &Span| tops.get(&(span.device.as_str(), span.lane)).copied();
    drawn.extend(outcome.spans.iter().filter_map(|span| Some(rectangle(span, at(span)?, scale))));
    // Draw the crosses last, so that later tasks do not hide them.
    let failed = outcome.spans.iter().filter(|span| !span.how.is_empty());
    drawn.extend(failed.filter_map(|span| {
        let (top, x) = (at(span)?, scale.x(span.until));
        Some(cross(x - 5.0, top + 4.0, x + 5.0, top + ROW - 4.0))
    }));
    drawn
}

fn rectangle(span: &Span, top: f64, scale: Scale) -> String {
    let colour =
        COLOURS.iter().find(|(_, _, jobs)| jobs.contains(&span.job)).map_or("#999999", |(_, colour, _)| colour);
    let (left, right) = (scale.x(span.from), scale.x(span.until));
    // Enforce a minimum width, so that zero-length tasks are still visible.
    let width = (right - left).max(0.8);
    let failed = !span.how.is_empty();
    // Narrow rectangles have no outline, because it would hide their colour.
    let edge = match (failed, width > 3.0) {
        (true, _) => FAILED,
        (false, true) => "#ffffff",
        (false, false) => "none",
    };
    let how = if failed { format!(", {}", span.how) } else { String::new() };
    let (job, pizza) = (span.job.as_str(), span.pizza);
    let what = format!("{}: {job} {pizza}, {} to {}{how}", span.device, clock(span.from), clock(span.until));
    format!(
        "<rect class=\"span\" x=\"{left:.1}\" y=\"{:.1}\" width=\"{width:.1}\" height=\"{:.1}\" fill=\"{colour}\" \
         stroke=\"{edge}\" stroke-width=\"0.5\"><title>{}</title></rect>\n",
        top + 2.0,
        ROW - 4.0,
        escaped(&what)
    )
}
