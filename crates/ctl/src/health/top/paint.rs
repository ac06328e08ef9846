//! Text styles. When colours are disabled, bold, dim and reverse video are used instead.

use ratatui::style::{Color, Modifier, Style};

use super::screen::Screen;

/// Semantic style of a piece of text.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Tone {
    /// Normal.
    #[default]
    Plain,
    /// Working normally.
    Good,
    /// Needs attention.
    Warning,
    /// Needs action.
    Bad,
    /// Secondary text.
    Quiet,
    /// Heading.
    Head,
}

impl Screen {
    /// Returns the style for a tone. The whole screen is dimmed while its data is stale.
    pub(crate) fn style(&self, tone: Tone) -> Style {
        let style = match (tone, self.has_colours) {
            (Tone::Plain, _) => Style::new(),
            (Tone::Good, true) => Style::new().fg(Color::Green),
            (Tone::Good, false) => Style::new(),
            (Tone::Warning, true) => Style::new().fg(Color::Yellow),
            (Tone::Warning, false) => Style::new().add_modifier(Modifier::BOLD),
            (Tone::Bad, true) => Style::new().fg(Color::Red).add_modifier(Modifier::BOLD),
            (Tone::Bad, false) => Style::new().add_modifier(Modifier::BOLD | Modifier::REVERSED),
            (Tone::Quiet, _) => Style::new().add_modifier(Modifier::DIM),
            (Tone::Head, true) => Style::new().fg(Color::Cyan),
            (Tone::Head, false) => Style::new().add_modifier(Modifier::BOLD),
        };
        if self.error.is_some() && tone != Tone::Bad { style.add_modifier(Modifier::DIM) } else { style }
    }
}
