//! Compares the screens with golden files. `UPDATE_GOLDEN=1 cargo test --workspace --lib top` updates them.

use std::path::PathBuf;

use brigade_api::kitchen::device::ConveyorView;
use brigade_api::kitchen::headline::{Headline, Level};

use super::link::Seen;
use super::print;
use super::screen::{PANES, Pane, Screen};

fn folder() -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../../tests/golden/top")
}

/// A kitchen at dinner time, with a late order, a lost camera, an open incident and a disconnected broker. Its responses have
/// only the fields of the first release.
fn dinner() -> Screen {
    let text = std::fs::read_to_string(folder().join("kitchen.json")).expect("the golden kitchen can be read");
    let mut seen = Seen::parse(serde_json::from_str(&text).expect("the golden kitchen is JSON")).unwrap();
    seen.headline = headline(Level::Warning, "Something was left in robot2. Remove it.");
    Screen { seen, has_colours: true, ..Screen::default() }
}

fn headline(level: Level, text: &str) -> Option<Headline> {
    let text = text.to_owned();
    Some(Headline { level, text, messages: Vec::new(), next_order_at: None, ovens_in_use: Vec::new() })
}

fn assert_matches_golden_file(name: &str, screen: &Screen, size: (u16, u16)) {
    let (path, text) = (folder().join(format!("{name}.txt")), print(screen, size));
    if std::env::var_os("UPDATE_GOLDEN").is_some() {
        std::fs::write(&path, &text).expect("tests/golden/top can be written");
    }
    let on_file = std::fs::read_to_string(&path).unwrap_or_default();
    assert_eq!(on_file, text, "{name} has changed: review the difference, then update the file with UPDATE_GOLDEN=1");
}

#[test]
fn every_pane_matches_golden_file() {
    for (pane, name) in PANES {
        assert_matches_golden_file(name, &Screen { pane, ..dinner() }, (80, 24));
    }
    assert_matches_golden_file("kitchen-wide", &dinner(), (132, 43));
    assert_matches_golden_file("help", &Screen { shows_help: true, ..dinner() }, (80, 24));
}

#[test]
fn lost_connection_shows_error_and_keeps_countdowns_running() {
    let error = Some("http://10.0.0.12:7400: Connection refused (os error 111)".to_owned());
    let lost = Screen { error, age_ms: 7_300, ..dinner() };
    assert_matches_golden_file("lost", &lost, (80, 24));
    let text = print(&lost, (80, 24));
    assert!(text.contains("No new data for 7 s") && text.contains("bakes 33s"), "{text}");
}

#[test]
fn alarm_is_shown_if_no_replica_controls_kitchen() {
    let mut screen = dinner();
    screen.seen.is_cut_off = true;
    let election = print(&screen, (80, 24));
    assert!(election.contains("Switching to another") && !election.contains("by hand"), "{election}");
    screen.seen.headline = None;
    assert!(print(&screen, (80, 24)).contains("No control computer responds, so this screen can't tell"));
    let text = "Nobody controls the kitchen. Stop the robots with their own buttons. Take the pizzas out of oven1, oven2 by hand.";
    screen.seen.headline = headline(Level::Alarm, text);
    assert_matches_golden_file("nobody", &screen, (80, 24));
}

#[test]
fn panes_handle_missing_data_and_any_terminal_size() {
    for pane in PANES.map(|(pane, _)| pane) {
        for size in [(1, 1), (2, 3), (10, 4), (40, 10), (79, 23), (300, 100)] {
            print(&Screen { pane, ..Screen::default() }, size);
            print(&Screen { pane, scroll: usize::MAX, shows_help: true, ..dinner() }, size);
        }
    }
}

#[test]
fn scrolling_stops_at_last_full_page() {
    let last = Screen { pane: Pane::Devices, scroll: 1_000, ..dinner() };
    let text = print(&last, (80, 11));
    assert!(text.contains("robot4") && !text.contains("camera1") && text.contains("devices: 6 to 9 of 9"), "{text}");
}

#[test]
fn faults_use_reverse_video_when_colours_are_disabled() {
    use ratatui::backend::TestBackend;
    use ratatui::style::{Color, Modifier};
    let screen = Screen { has_colours: false, ..dinner() };
    let mut terminal = ratatui::Terminal::new(TestBackend::new(80, 24)).unwrap();
    let frame = terminal.draw(|frame| super::draw::draw(frame, &screen)).unwrap();
    let cells = &frame.buffer.content;
    assert!(cells.iter().all(|cell| cell.fg == Color::Reset && cell.bg == Color::Reset));
    assert!(cells.iter().any(|cell| cell.modifier.contains(Modifier::REVERSED)), "the late order");
}

#[test]
fn conveyor_countdown_warns_that_pizza_will_fall_rather_than_burn() {
    let mut screen = dinner();
    for device in &mut screen.seen.devices {
        device.conveyor = Some(ConveyorView { travel_ms: 150_000, spacing_ms: 45_000, exit_ms: 45_000 });
    }
    assert!(print(&screen, (80, 24)).contains("40.1.0 FALLS 16s"));
}
