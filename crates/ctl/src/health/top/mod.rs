//! `brigade ctl top`: shows a live view of the kitchen in a terminal. By default, it polls a replica twice a second. If that replica fails,
//! it switches to another.
//!
//! `link` fetches the kitchen's state, `screen` holds the view state, `draw` renders the view, and `terminal` sets up and restores the
//! terminal.

mod draw;
mod head;
mod line;
mod link;
mod paint;
mod rows;
mod screen;
mod terminal;
#[cfg(test)]
mod tests;

use std::io::{self, IsTerminal};
use std::time::{Duration, Instant};

use clap::Args;
use ratatui::backend::TestBackend;
use ratatui::buffer::Buffer;
use serde_json::Value;
use tokio::sync::watch;

use brigade_host::shutdown;

use crate::{Failure, Out, Session};
use link::{Link, Seen};
use screen::Screen;
use terminal::{Input, Terminal};

/// Interval at which countdowns are redrawn.
const TICK: Duration = Duration::from_millis(250);
/// Size of a printed snapshot, in characters.
const PRINT_SIZE: (u16, u16) = (80, 24);

#[derive(Clone, Debug, Args)]
pub struct Top {
    /// Refresh interval in milliseconds.
    #[arg(long, value_name = "MS", default_value_t = 500, value_parser = clap::value_parser!(u64).range(100..=60_000))]
    every_ms: u64,
    /// Print a single 80 × 24 snapshot and exit.
    ///
    /// This also works without a terminal.
    #[arg(long)]
    once: bool,
}

/// The time and result of one attempt to read the kitchen's state.
type Reading = (Instant, Result<Seen, String>);

/// Shows the kitchen until the user quits or the process receives a signal.
pub async fn run(session: &Session, top: &Top, out: Out<'_>) -> Result<(), Failure> {
    // Report an unreachable kitchen or a missing permission before the terminal is set up.
    session.client.get("/v1/kitchen?consistency=stale").await?;
    let mut link = Link::new(&session.client);
    let unreachable = |why| Failure::Unreachable { tried: format!("  {why}") };
    // Read twice: the first read finds out which node is the leader, and the second read queries that node directly.
    link.read().await.map_err(unreachable)?;
    let seen = link.read().await.map_err(unreachable)?;
    // https://no-color.org: any non-empty value disables colours.
    let has_colours = std::env::var_os("NO_COLOR").is_none_or(|value| value.is_empty());
    let screen = Screen { seen, has_colours, ..Screen::default() };
    if top.once {
        return session.print(out, &screen.seen.json, |_: &Value| print(&screen, PRINT_SIZE));
    }
    if session.json || !io::stdout().is_terminal() || !io::stdin().is_terminal() {
        return Err(Failure::NoTerminal);
    }
    let (sender, readings) = watch::channel((Instant::now(), Ok(screen.seen.clone())));
    tokio::select! {
        () = poll(&mut link, Duration::from_millis(top.every_ms), &sender) => Ok(()),
        shown = show(screen, readings) => Ok(shown?),
    }
}

/// Reads the kitchen's state in a loop. This runs in parallel with the view, so that keys still work while a replica is not responding.
async fn poll(link: &mut Link<'_>, every: Duration, sender: &watch::Sender<Reading>) {
    loop {
        tokio::time::sleep(every).await;
        let result = link.read().await;
        let _ = sender.send((Instant::now(), result));
    }
}

/// Redraws the screen after every change, until the view closes.
async fn show(mut screen: Screen, mut readings: watch::Receiver<Reading>) -> io::Result<()> {
    let stop = shutdown::on_signals()?;
    let (mut terminal, mut inputs) = Terminal::open()?;
    let mut seen_at = Instant::now();
    loop {
        screen.age_ms = i64::try_from(seen_at.elapsed().as_millis()).unwrap_or(i64::MAX);
        terminal.show(&screen)?;
        tokio::select! {
            () = stop.cancelled() => return Ok(()),
            input = inputs.recv() => if !handle_input(&mut screen, input) { return Ok(()) },
            _ = readings.changed() => {
                let (at, result) = readings.borrow_and_update().clone();
                match result {
                    Ok(seen) => (screen.seen, screen.error, seen_at) = (seen, None, at),
                    Err(why) => screen.error = Some(why),
                }
            }
            () = tokio::time::sleep(TICK) => {}
        }
    }
}

/// Handles an input event. Returns false if the view should close.
fn handle_input(screen: &mut Screen, input: Option<Input>) -> bool {
    match input {
        Some(Input::Key(key)) => screen.press(key),
        Some(Input::Size) => true,
        None => false,
    }
}

/// Returns the screen as lines of text.
fn print(screen: &Screen, (width, height): (u16, u16)) -> String {
    let mut terminal =
        ratatui::Terminal::new(TestBackend::new(width, height)).expect("a buffer in memory can have any size");
    let frame = terminal.draw(|frame| draw::draw(frame, screen)).expect("drawing to a buffer in memory can't fail");
    lines(frame.buffer)
}

fn lines(buffer: &Buffer) -> String {
    let line = |y: u16| {
        let cells = (0..buffer.area.width).filter_map(|x| buffer.cell((x, y)));
        format!("{}\n", cells.map(|cell| cell.symbol()).collect::<String>().trim_end())
    };
    (0..buffer.area.height).map(line).collect()
}
