//! Moves bytes between a process's Unix socket and a simulated TCP socket. shim/sockets.c describes the process's side.

use std::io::{self, ErrorKind, Read, Write};
use std::net::Shutdown;
use std::os::unix::net::UnixStream;

use smoltcp::socket::tcp::{Socket, State};

/// Must exceed a quarter of a Unix socket's send buffer, and be less than all of it.
pub(crate) const PADDING_BYTES: usize = 96 * 1024;

pub(crate) struct Connection {
    process: UnixStream,
    /// True until the process has been told the result of its `connect`.
    is_connecting: bool,
    /// False once all of the process's output has been read, until its next turn.
    pub may_have_output: bool,
    has_passed_end: bool,
}

impl Connection {
    pub fn new(process: UnixStream, is_connecting: bool) -> io::Result<Self> {
        process.set_nonblocking(true)?;
        Ok(Self { process, is_connecting, may_have_output: false, has_passed_end: false })
    }

    /// Returns true if the process has news.
    pub fn transfer(&mut self, socket: &mut Socket) -> bool {
        let transferred =
            if self.is_connecting { self.finish_connecting(socket) } else { self.transfer_both_ways(socket) };
        // Like Linux, reset a connection whose process has closed it with data unread, or that receives more.
        transferred.inspect_err(|_| socket.abort()).unwrap_or(false)
    }

    fn finish_connecting(&mut self, socket: &mut Socket) -> io::Result<bool> {
        // An empty write fails if the process has given up.
        self.process.write(&[]).map(drop)?;
        if socket.may_send() {
            self.process.read_exact(&mut vec![0; PADDING_BYTES])?;
            self.is_connecting = false;
            self.pass_input(socket)?;
        }
        Ok(!self.is_connecting)
    }

    fn transfer_both_ways(&mut self, socket: &mut Socket) -> io::Result<bool> {
        self.take_output(socket)?;
        self.pass_input(socket)
    }

    fn take_output(&mut self, socket: &mut Socket) -> io::Result<()> {
        while self.may_have_output && socket.can_send() {
            match socket.send(|room| count_bytes(self.process.read(room))).map_err(io::Error::other)?? {
                Some(0) => socket.close(),
                Some(_) => {}
                None => self.may_have_output = false,
            }
        }
        Ok(())
    }

    fn pass_input(&mut self, socket: &mut Socket) -> io::Result<bool> {
        let mut has_news = false;
        while socket.can_recv() {
            match socket.recv(|bytes| count_bytes(self.process.write(bytes))).map_err(io::Error::other)?? {
                Some(_) => has_news = true,
                None => return Ok(has_news),
            }
        }
        if !self.has_passed_end && socket.state() == State::CloseWait {
            self.process.shutdown(Shutdown::Write)?;
            (self.has_passed_end, has_news) = (true, true);
        }
        Ok(has_news)
    }
}

/// Returns the number of bytes moved, which smoltcp needs, and the result. That is None if the call would block.
fn count_bytes(result: io::Result<usize>) -> (usize, io::Result<Option<usize>>) {
    match result {
        Ok(bytes) => (bytes, Ok(Some(bytes))),
        Err(error) if error.kind() == ErrorKind::WouldBlock => (0, Ok(None)),
        Err(error) => (0, Err(error)),
    }
}
