//! Builds the three-line header. It shows the kitchen's headline and status, the node in charge, the amount of unfinished work, and the
//! throughput.

use ratatui::text::{Line, Span};
use serde_json::Value;

use super::super::{alarm, text};
use super::paint::Tone;
use super::screen::Screen;

/// Returns the header lines. If there is an alarm, only the alarm is shown, because its text may need all the lines of the header.
pub fn lines(screen: &Screen) -> Vec<Line<'static>> {
    let headline = &screen.seen.headline;
    let line = |text: String, tone| Line::from(Span::styled(format!(" {text}"), screen.style(tone)));
    if screen.seen.is_cut_off || headline["level"] == "alarm" {
        return vec![line(alarm::describe(headline), Tone::Bad)];
    }
    let tone = if headline["level"] == "ok" { Tone::Good } else { Tone::Warning };
    vec![line(text(headline, "/text"), tone), standing(screen), figures(screen)]
}

/// Formats a stage's name, followed by its available and total capacity, for example `ovens 3/4`.
pub fn stage(screen: &Screen, name: &str, stage: &str) -> String {
    let capacity = &screen.seen.kitchen["capacity"][stage];
    format!("{name} {}/{}", text(capacity, "/up"), text(capacity, "/of"))
}

fn standing(screen: &Screen) -> Line<'static> {
    let (kitchen, cluster) = (&screen.seen.kitchen, &screen.seen.cluster);
    let tone = match kitchen["state"].as_str() {
        _ if screen.seen.is_cut_off => Tone::Bad,
        Some("NORMAL") => Tone::Good,
        Some("OUT_OF_ORDER") => Tone::Bad,
        _ => Tone::Warning,
    };
    let charge =
        match kitchen["in_charge"]["node"].as_u64().filter(|_| cluster["leader"].is_u64() && !screen.seen.is_cut_off) {
            Some(node) => Span::styled(format!("  node {node} in charge"), screen.style(Tone::Plain)),
            None => Span::styled("  NO NODE IN CHARGE", screen.style(Tone::Bad)),
        };
    let questions = match kitchen["open_incidents"].as_u64().unwrap_or(0) {
        0 => String::new(),
        1 => "  1 unanswered question".to_owned(),
        count => format!("  {count} unanswered questions"),
    };
    let held = kitchen["held_zones"].as_array().is_some_and(|zones| !zones.is_empty());
    Line::from(vec![
        Span::styled(format!(" {} ", crate::cli::ctl::status::describe_name(kitchen)), screen.style(Tone::Head)),
        Span::styled(text(kitchen, "/status"), screen.style(tone)),
        Span::styled(if held { "  HELD" } else { "" }, screen.style(Tone::Bad)),
        charge,
        Span::styled(questions, screen.style(Tone::Warning)),
    ])
}

fn figures(screen: &Screen) -> Line<'static> {
    let (kitchen, statistics) = (&screen.seen.kitchen, &screen.seen.statistics);
    let open = format!(" {} orders, {} pizzas", text(kitchen, "/open_orders"), text(kitchen, "/open_pizzas"));
    let count = |pointer: &str| statistics.pointer(pointer).and_then(Value::as_u64).unwrap_or(0);
    let broken = count("/promises/broken");
    let kept = format!("  promises: {} kept, ", count("/promises/kept"));
    let rate = &kitchen["rate"];
    let figure = |name: &str| rate[name].as_f64().unwrap_or(0.0);
    let rate = match rate.is_object() {
        true => format!(
            "  {:.0} of {:.0}/h ({:.0}%)",
            figure("pizzas_per_hour"),
            figure("limit_per_hour"),
            figure("efficiency_percent")
        ),
        false => "  a stage has no available device".to_owned(),
    };
    Line::from(vec![
        Span::styled(open, screen.style(Tone::Plain)),
        Span::styled(rate, screen.style(Tone::Plain)),
        Span::styled(kept, screen.style(Tone::Plain)),
        Span::styled(format!("{broken} broken"), screen.style(if broken > 0 { Tone::Warning } else { Tone::Plain })),
    ])
}
