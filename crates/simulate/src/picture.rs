//! Renders a run as SVG. The upper chart shows the tasks on each lane, and the lower chart shows how long each order took.
//!
//! The charts share a time axis, so that a backlog can be correlated with device activity. The SVG is written directly, because each task
//! and order has a tooltip, which `plotters` can't draw. A white background keeps it readable in dark mode.

mod chart;
mod comparison;
mod ready;
mod waits;

use brigade_kitchen::Millis;
use brigade_kitchen::report::Job;

use super::plan::Plan;
use super::result::Outcome;
use super::time_of_day;

pub use comparison::draw_comparison;

/// Left margin of the charts, used for labels.
const LEFT: f64 = 170.0;
/// Space to the right of the charts.
const RIGHT: f64 = 24.0;
/// Height of the title and the legend.
const TOP: f64 = 64.0;
/// Height of one lane.
const ROW: f64 = 18.0;
/// Height of the time axis labels below each chart.
const AXIS: f64 = 44.0;
/// Height of the lower chart, which shows the times at which orders became ready.
const READY: f64 = 180.0;

/// Kinds of work, with their colours.
const COLOURS: [(&str, &str, &[Job]); 8] = [
    ("prep", "#4e79a7", &[Job::Prep]),
    ("load", "#a0cbe8", &[Job::Pick, Job::Load]),
    ("bake", "#f28e2b", &[Job::Bake]),
    ("unload", "#8cd17d", &[Job::Unload]),
    ("finish", "#59a14f", &[Job::Finish]),
    ("shelf", "#edc948", &[Job::Shelve, Job::Fetch]),
    ("inspect", "#b07aa1", &[Job::InspectPrep, Job::InspectBake, Job::InspectFinish]),
    ("discard", "#4a4a4a", &[Job::Discard]),
];
/// Colour of failures and late orders.
const FAILED: &str = "#d1001f";

/// Maps times to positions on the page.
#[derive(Clone, Copy)]
struct Scale {
    width: f64,
    until: Millis,
}

impl Scale {
    /// Returns the scale for a run. A minute is normally at least 9 pixels wide, so that an 8 s transfer is visible. Very long runs use a
    /// smaller scale, because image viewers can't display images much wider than 24,000 pixels.
    fn of(outcome: &Outcome) -> Self {
        let ends = outcome.spans.iter().map(|s| s.until).chain(outcome.order_results.iter().filter_map(|o| o.ready_at));
        let until = ends.max().unwrap_or(0).max(60_000);
        let minutes = until as f64 / 60_000.0;
        Self { width: (minutes * 9.0).clamp(1_100.0, 24_000.0), until }
    }

    fn x(self, at: Millis) -> f64 {
        LEFT + self.width * at as f64 / self.until as f64
    }

    /// Returns the tick interval of the time axis, in minutes. It is chosen so that labels do not overlap.
    fn minutes_between_marks(self) -> u64 {
        let pixels_per_minute = self.width / (self.until as f64 / 60_000.0);
        let steps = [1, 2, 5, 10, 15, 30, 60, 120, 240, 480, 1_440];
        steps.into_iter().find(|step| *step as f64 * pixels_per_minute >= 60.0).unwrap_or(10_080)
    }
}

/// Draws a run, with a title.
pub fn svg(title: &str, plan: &Plan, outcome: &Outcome) -> String {
    draw_timeline(title, None, plan, outcome)
}

/// Draws a run. If `start_ms` is set, it gives the run's start as a time of day, and the axes are labelled with times of day.
pub fn draw_timeline(title: &str, start_ms: Option<Millis>, plan: &Plan, outcome: &Outcome) -> String {
    let scale = Scale::of(outcome);
    let rows = chart::rows(plan);
    let chart_bottom = TOP + ROW * rows.len() as f64;
    let ready_top = chart_bottom + AXIS + 20.0;
    let (width, height) = (LEFT + scale.width + RIGHT, ready_top + READY + AXIS);
    let mut page = format!(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"{width:.0}\" height=\"{height:.0}\" \
         viewBox=\"0 0 {width:.0} {height:.0}\" font-family=\"sans-serif\" font-size=\"11\" fill=\"#222222\">\n\
         <title>{}</title>\n<path class=\"ground\" d=\"M0 0H{width:.0}V{height:.0}H0Z\" fill=\"#ffffff\"/>\n",
        escaped(title)
    );
    page += &text(LEFT, 20.0, "start", "font-size=\"15\" font-weight=\"bold\"", title);
    page += &legend();
    page += &chart::draw(&rows, outcome, scale);
    page += &time_axis(scale, start_ms, TOP, chart_bottom);
    page += &ready::draw(outcome, scale, ready_top);
    page += &time_axis(scale, start_ms, ready_top, ready_top + READY);
    page + "</svg>\n"
}

fn legend() -> String {
    let mut x = LEFT;
    let mut drawn = String::new();
    for (name, colour, _) in COLOURS {
        drawn += &format!(
            "<path class=\"legend\" d=\"M{x:.0} 34h12v12h-12Z\" fill=\"{colour}\"/>\n{}",
            text(x + 17.0, 44.0, "start", "", name)
        );
        x += 84.0;
    }
    drawn + &cross(x, 34.0, x + 12.0, 46.0) + &text(x + 17.0, 44.0, "start", "", "cut short by a failure")
}

/// Draws the vertical grid lines of a chart, with time labels below them.
fn time_axis(scale: Scale, start_ms: Option<Millis>, top: f64, bottom: f64) -> String {
    let step = scale.minutes_between_marks();
    let mut drawn = String::new();
    for minute in (0..=scale.until / 60_000).step_by(step as usize) {
        let x = scale.x(minute * 60_000);
        drawn += &line(x, top, x, bottom + 4.0, "#00000022");
        let label = start_ms.map_or(minute.to_string(), |start| time_of_day::format(start + minute * 60_000));
        drawn += &text(x, bottom + 16.0, "middle", "", &label);
    }
    drawn += &line(LEFT, bottom, LEFT + scale.width, bottom, "#666666");
    let unit = if start_ms.is_some() { "time of day" } else { "minutes from the start" };
    drawn + &text(LEFT + scale.width / 2.0, bottom + 32.0, "middle", "", unit)
}

fn line(x1: f64, y1: f64, x2: f64, y2: f64, colour: &str) -> String {
    format!("<line x1=\"{x1:.1}\" y1=\"{y1:.1}\" x2=\"{x2:.1}\" y2=\"{y2:.1}\" stroke=\"{colour}\"/>\n")
}

/// Draws a cross, which marks a failure.
fn cross(x1: f64, y1: f64, x2: f64, y2: f64) -> String {
    let path = format!("M{x1:.1} {y1:.1}L{x2:.1} {y2:.1}M{x1:.1} {y2:.1}L{x2:.1} {y1:.1}");
    format!("<path class=\"failure\" d=\"{path}\" stroke=\"{FAILED}\" stroke-width=\"1.6\" fill=\"none\"/>\n")
}

fn text(x: f64, y: f64, anchor: &str, more: &str, content: &str) -> String {
    format!("<text x=\"{x:.1}\" y=\"{y:.1}\" text-anchor=\"{anchor}\" {more}>{}</text>\n", escaped(content))
}

/// Escapes text for XML, because names come from the user.
fn escaped(text: &str) -> String {
    let mut safe = String::with_capacity(text.len());
    for c in text.chars() {
        match c {
            '&' => safe += "&amp;",
            '<' => safe += "&lt;",
            '>' => safe += "&gt;",
            '"' => safe += "&quot;",
            '\'' => safe += "&#39;",
            // XML forbids most control characters, even when escaped.
            c if c.is_control() => safe.push(' '),
            c => safe.push(c),
        }
    }
    safe
}

/// Formats a time as minutes and seconds.
fn clock(at: Millis) -> String {
    format!("{}:{:02}", at / 60_000, at / 1_000 % 60)
}

#[cfg(test)]
mod tests;
