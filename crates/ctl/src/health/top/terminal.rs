//! Sets up the terminal and restores it, even after a panic or a signal.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use ratatui::DefaultTerminal;
use ratatui::crossterm::event::{self, Event, KeyEvent, KeyEventKind};
use tokio::sync::mpsc;

use super::draw::draw;
use super::screen::Screen;

/// Maximum time that the input thread blocks before it checks whether the view has closed.
const POLL: Duration = Duration::from_millis(100);

/// Input from the terminal.
pub(crate) enum Input {
    /// A key was pressed.
    Key(KeyEvent),
    /// The terminal was resized.
    Size,
}

/// Guard that owns the terminal and restores it when dropped.
pub(crate) struct Terminal {
    terminal: DefaultTerminal,
    ended: Arc<AtomicBool>,
}

impl Terminal {
    /// Sets up the terminal. If the program panics, the terminal is restored before the message is printed.
    pub(crate) fn open() -> io::Result<(Self, mpsc::Receiver<Input>)> {
        let terminal = ratatui::try_init()?;
        // Input is dropped once 16 events are queued. This is rare, because redrawing is faster than typing.
        let (inputs, received) = mpsc::channel(16);
        let ended = Arc::new(AtomicBool::new(false));
        let until = ended.clone();
        // The thread is never joined, because its read may block forever if the terminal is gone. The program exits anyway once the view
        // closes.
        #[cfg_attr(not(test), expect(clippy::disallowed_methods, reason = "it only waits for input"))]
        std::thread::spawn(move || read(&inputs, &until));
        Ok((Self { terminal, ended }, received))
    }

    pub(crate) fn show(&mut self, screen: &Screen) -> io::Result<()> {
        self.terminal.draw(|frame| draw(frame, screen)).map(drop)
    }
}

impl Drop for Terminal {
    fn drop(&mut self) {
        self.ended.store(true, Ordering::Relaxed);
        ratatui::restore();
    }
}

/// Reads input until the view closes or the terminal is gone. The channel then closes.
fn read(inputs: &mpsc::Sender<Input>, ended: &AtomicBool) {
    while !ended.load(Ordering::Relaxed) {
        let input = match event::poll(POLL).and_then(|is_there| is_there.then(event::read).transpose()) {
            Ok(Some(Event::Key(key))) if key.kind != KeyEventKind::Release => Input::Key(key),
            Ok(Some(Event::Resize(..))) => Input::Size,
            Ok(_) => continue,
            Err(_) => return,
        };
        let _ = inputs.try_send(input);
    }
}
