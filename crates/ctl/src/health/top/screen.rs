//! View state and key handling.

use ratatui::crossterm::event::{KeyCode, KeyEvent, KeyModifiers};

use super::link::Seen;

/// Content of the screen below the three-line header.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Pane {
    /// Overview.
    #[default]
    Kitchen,
    /// Open orders.
    Orders,
    /// All devices.
    Devices,
    /// Replicas and brokers.
    Cluster,
    /// Open incidents.
    Incidents,
}

/// All panes, ordered by shortcut key.
pub(crate) const PANES: [(Pane, &str); 5] = [
    (Pane::Kitchen, "kitchen"),
    (Pane::Orders, "orders"),
    (Pane::Devices, "devices"),
    (Pane::Cluster, "cluster"),
    (Pane::Incidents, "incidents"),
];

/// All state needed to draw a frame.
#[derive(Clone, Debug, Default)]
pub(crate) struct Screen {
    /// Result of the last successful read.
    pub seen: Seen,
    /// Age of `seen`, in milliseconds.
    pub age_ms: i64,
    /// Error from the latest read, if it failed.
    pub error: Option<String>,
    pub pane: Pane,
    /// Number of rows scrolled off the top.
    pub scroll: usize,
    pub shows_help: bool,
    /// False if NO_COLOR is set and not empty.
    pub has_colours: bool,
}

impl Screen {
    /// Handles a key. Returns false if the view should close.
    pub(crate) fn press(&mut self, key: KeyEvent) -> bool {
        let is_control = key.modifiers.contains(KeyModifiers::CONTROL);
        match key.code {
            KeyCode::Char('c') if is_control => return false,
            KeyCode::Char('q') | KeyCode::Esc if !self.shows_help => return false,
            KeyCode::Char('?' | 'h') => self.shows_help = !self.shows_help,
            KeyCode::Char('q') | KeyCode::Esc => self.shows_help = false,
            KeyCode::Char(digit @ '1'..='5') => self.show(digit as usize - '1' as usize),
            KeyCode::Tab | KeyCode::Right => self.show(self.position() + 1),
            KeyCode::BackTab | KeyCode::Left => self.show(self.position() + PANES.len() - 1),
            KeyCode::Down | KeyCode::Char('j') => self.scroll = self.scroll.saturating_add(1),
            KeyCode::Up | KeyCode::Char('k') => self.scroll = self.scroll.saturating_sub(1),
            KeyCode::PageDown | KeyCode::Char(' ') => self.scroll = self.scroll.saturating_add(10),
            KeyCode::PageUp => self.scroll = self.scroll.saturating_sub(10),
            KeyCode::Home => self.scroll = 0,
            _ => {}
        }
        true
    }

    fn position(&self) -> usize {
        PANES.iter().position(|(pane, _)| *pane == self.pane).unwrap_or(0)
    }

    fn show(&mut self, position: usize) {
        (self.pane, self.scroll) = (PANES[position % PANES.len()].0, 0);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn press(screen: &mut Screen, code: KeyCode) -> bool {
        screen.press(KeyEvent::new(code, KeyModifiers::NONE))
    }

    #[test]
    fn keys_switch_panes_scroll_show_help_and_quit() {
        let mut screen = Screen::default();
        assert!(press(&mut screen, KeyCode::Tab) && screen.pane == Pane::Orders);
        assert!(press(&mut screen, KeyCode::PageDown) && press(&mut screen, KeyCode::Up) && screen.scroll == 9);
        assert!(press(&mut screen, KeyCode::Char('5')) && screen.pane == Pane::Incidents && screen.scroll == 0);
        assert!(press(&mut screen, KeyCode::Right) && screen.pane == Pane::Kitchen);
        assert!(press(&mut screen, KeyCode::Left) && screen.pane == Pane::Incidents);
        assert!(press(&mut screen, KeyCode::Char('?')) && screen.shows_help);
        assert!(press(&mut screen, KeyCode::Char('q')) && !screen.shows_help, "q closes the help first");
        assert!(!press(&mut screen, KeyCode::Char('q')) && !press(&mut screen, KeyCode::Esc));
        assert!(!screen.press(KeyEvent::new(KeyCode::Char('c'), KeyModifiers::CONTROL)));
        assert!(press(&mut screen, KeyCode::Char('c')), "c without Ctrl does not quit");
    }
}
