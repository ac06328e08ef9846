//! The waiting-time chart in a comparison. It has one curve per line layout. Each curve shows how long guests waited, plotted against the
//! time of their order.

use crate::compare::Comparison;
use crate::time_of_day;
use brigade_kitchen::Millis;

use super::comparison::{BOLD, MARGIN, SOFT, WIDTH, colour};
use super::{line, text};

const LEFT: f64 = MARGIN + 76.0;
const HEIGHT: f64 = 190.0;

/// Draws the chart below `y`, and advances `y`. Draws nothing if all orders arrive at about the same time.
pub(crate) fn draw(comparison: &Comparison, y: &mut f64) -> String {
    *y += 12.0;
    if comparison.lines[0].waits.len() < 2 {
        return String::new();
    }
    let points = || comparison.lines.iter().flat_map(|summary| &summary.waits);
    let until = points().map(|(at, _)| *at).max().unwrap_or(0) + 300_000;
    let longest = points().map(|(_, wait)| *wait).fold(1.0, f64::max).ceil() as u64;
    let step = choose_step(longest, 4);
    let (highest, bottom) = (longest.next_multiple_of(step), *y + 52.0 + HEIGHT);
    let x = |at: Millis| LEFT + (WIDTH - MARGIN - LEFT) * at as f64 / until as f64;
    let height = |minutes: f64| bottom - HEIGHT * minutes / highest as f64;
    let mut drawn = text(MARGIN, *y + 28.0, "start", BOLD, "Average wait by order time");
    for minutes in (0..=highest).step_by(step as usize) {
        let at = height(minutes as f64);
        drawn += &line(LEFT, at, WIDTH - MARGIN, at, "#dddddd");
        drawn += &text(LEFT - 10.0, at + 5.0, "end", SOFT, &format!("{minutes} min"));
    }
    for (at, label) in list_marks(comparison.start_ms, until) {
        drawn += &(line(x(at), bottom, x(at), bottom + 6.0, "#666666")
            + &text(x(at), bottom + 24.0, "middle", SOFT, &label));
    }
    for (n, summary) in comparison.lines.iter().enumerate().rev() {
        let points: Vec<_> =
            summary.waits.iter().map(|(at, wait)| format!("{:.1},{:.1}", x(*at), height(*wait))).collect();
        drawn += &curve(&points.join(" "), colour(n), n == comparison.verdict.choice);
    }
    *y = bottom + 40.0;
    drawn
}

fn curve(points: &str, colour: &str, is_chosen: bool) -> String {
    let width = if is_chosen { 5.0 } else { 2.5 };
    format!(
        "<polyline points=\"{points}\" fill=\"none\" stroke=\"{colour}\" stroke-width=\"{width}\" stroke-linejoin=\"round\"/>\n"
    )
}

/// Returns the ticks for the time axis. Labels are times of day if the start time is known, and elapsed minutes otherwise.
fn list_marks(start_ms: Option<Millis>, until: Millis) -> impl Iterator<Item = (Millis, String)> {
    let (start, step) = (start_ms.unwrap_or(0), choose_step(until / 60_000, 10) * 60_000);
    let label = move |at| if start_ms.is_some() { time_of_day::format(at) } else { format!("+{} min", at / 60_000) };
    (start.next_multiple_of(step)..=start + until).step_by(step as usize).map(move |at| (at - start, label(at)))
}

/// Returns the tick interval: a round number of minutes that splits `minutes` into at most `parts` intervals.
fn choose_step(minutes: u64, parts: u64) -> u64 {
    let least = minutes.div_ceil(parts);
    [1, 2, 5, 10, 15, 30, 60, 120, 240].into_iter().find(|step| *step >= least).unwrap_or(least.next_multiple_of(360))
}
