//! Builds the three-line header. It shows the kitchen's headline and status, the node in charge, the amount of unfinished work, and the
//! throughput.

use ratatui::text::{Line, Span};

use brigade_api::kitchen::headline::Level;
use brigade_api::kitchen::status::{PromisesView, UpOf};

use super::paint::Tone;
use super::screen::Screen;
use crate::health::alarm;
use crate::text;

/// Returns the header lines. If there is an alarm, only the alarm is shown, because its text may need all the lines of the header.
pub(crate) fn lines(screen: &Screen) -> Vec<Line<'static>> {
    let headline = screen.seen.headline.as_ref();
    let has_level = |level| headline.is_some_and(|headline| headline.level == level);
    let line = |text: String, tone| Line::from(Span::styled(format!(" {text}"), screen.style(tone)));
    if screen.seen.is_cut_off || has_level(Level::Alarm) {
        return vec![line(alarm::describe(headline), Tone::Bad)];
    }
    let tone = if has_level(Level::Ok) { Tone::Good } else { Tone::Warning };
    vec![line(text(headline.map(|headline| &headline.text)), tone), standing(screen), figures(screen)]
}

/// Formats a stage's name, followed by its available and total capacity, for example `ovens 3/4`.
pub(crate) fn stage(name: &str, capacity: UpOf) -> String {
    format!("{name} {}/{}", capacity.up, capacity.of)
}

fn standing(screen: &Screen) -> Line<'static> {
    let (kitchen, cluster) = (&screen.seen.kitchen, &screen.seen.cluster);
    let tone = match kitchen.state.as_str() {
        _ if screen.seen.is_cut_off => Tone::Bad,
        "NORMAL" => Tone::Good,
        "OUT_OF_ORDER" => Tone::Bad,
        _ => Tone::Warning,
    };
    let charge = match kitchen.in_charge.map(|c| c.node).filter(|_| cluster.leader.is_some() && !screen.seen.is_cut_off)
    {
        Some(node) => Span::styled(format!("  node {node} in charge"), screen.style(Tone::Plain)),
        None => Span::styled("  NO NODE IN CHARGE", screen.style(Tone::Bad)),
    };
    let questions = match kitchen.open_incidents {
        0 => String::new(),
        1 => "  1 unanswered question".to_owned(),
        count => format!("  {count} unanswered questions"),
    };
    let held = !kitchen.held_zones.is_empty();
    Line::from(vec![
        Span::styled(format!(" {} ", crate::health::status::describe_name(kitchen)), screen.style(Tone::Head)),
        Span::styled(text(&kitchen.status), screen.style(tone)),
        Span::styled(if held { "  HELD" } else { "" }, screen.style(Tone::Bad)),
        charge,
        Span::styled(questions, screen.style(Tone::Warning)),
    ])
}

fn figures(screen: &Screen) -> Line<'static> {
    let (kitchen, statistics) = (&screen.seen.kitchen, &screen.seen.statistics);
    let open = format!(" {} orders, {} pizzas", kitchen.open_orders, kitchen.open_pizzas);
    let PromisesView { kept, broken } = statistics.promises;
    let kept = format!("  promises: {kept} kept, ");
    let rate = match &kitchen.rate {
        Some(r) => format!("  {:.0} of {:.0}/h ({:.0}%)", r.pizzas_per_hour, r.limit_per_hour, r.efficiency_percent),
        None => "  a stage has no available device".to_owned(),
    };
    Line::from(vec![
        Span::styled(open, screen.style(Tone::Plain)),
        Span::styled(rate, screen.style(Tone::Plain)),
        Span::styled(kept, screen.style(Tone::Plain)),
        Span::styled(format!("{broken} broken"), screen.style(if broken > 0 { Tone::Warning } else { Tone::Plain })),
    ])
}
