//! A process that runs only when it is given a turn. shim/control.c implements the other end of the connection.

use std::io::{self, ErrorKind, Read, Write};
use std::net::{Ipv4Addr, SocketAddrV4};
use std::os::fd::OwnedFd;
use std::os::unix::net::UnixStream;
use std::process::{Child, Command, ExitStatus};
use std::time::Duration;

use crate::connection::PADDING_BYTES;
use crate::disk::FileId;

/// Real time after which a turn is given up. The process has then blocked in a call that the shim does not replace.
const TURN_LIMIT: Duration = Duration::from_secs(120);

/// Returns the C source of the library that every simulated process must preload.
pub fn assemble_shim_source() -> String {
    let files = [
        ("shim.h", include_str!("shim/shim.h")),
        ("control.c", include_str!("shim/control.c")),
        ("scheduler.c", include_str!("shim/scheduler.c")),
        ("clock.c", include_str!("shim/clock.c")),
        ("waiting.c", include_str!("shim/waiting.c")),
        ("disk.c", include_str!("shim/disk.c")),
        ("sockets.c", include_str!("shim/sockets.c")),
        ("unsupported.c", include_str!("shim/unsupported.c")),
    ];
    // With `#line`, the compiler's messages name the original file and line.
    let parts = files.map(|(name, text)| format!("#line 1 \"{name}\"\n{}", text.replace("#include \"shim.h\"", "")));
    let check = format!("_Static_assert(PADDING_BYTES == {PADDING_BYTES}, \"shim.h and connection.rs must agree\");\n");
    parts.concat() + &check
}

/// The process is killed when this value is dropped.
pub(crate) struct Process {
    child: Child,
    control: UnixStream,
    address: Ipv4Addr,
}

pub(crate) enum Report {
    /// The turn is over. A thread waits until the machine's clock shows this reading.
    Idle(Duration),
    /// The process has connected a socket to the door, and wants it to lead to this address.
    Connecting(SocketAddrV4),
    Synced(FileId, u64),
    Exited(ExitStatus),
}

impl Process {
    pub fn start(mut command: Command, address: Ipv4Addr, seed: u64) -> io::Result<Self> {
        let (control, other_end) = UnixStream::pair()?;
        control.set_read_timeout(Some(TURN_LIMIT))?;
        command.env("MACHINE_ADDRESS", address.to_string()).env("MACHINE_SEED", seed.to_string());
        Ok(Self { child: command.stdin(OwnedFd::from(other_end)).spawn()?, control, address })
    }

    /// `sync` is the time that a sync takes. None means that the disk hangs.
    pub fn begin_turn(&mut self, clock: Duration, sync: Option<Duration>) -> io::Result<()> {
        let words = [clock.as_nanos() as u64, sync.map_or(u64::MAX, |sync| sync.as_nanos() as u64)];
        self.control.write_all(words.map(u64::to_ne_bytes).as_flattened())
    }

    /// Fails with the shim's reason if the shim has ended the process.
    pub fn read_report(&mut self) -> io::Result<Report> {
        let mut words = [[0; 8]; 4];
        match self.control.read_exact(words.as_flattened_mut()) {
            Err(error) if [ErrorKind::UnexpectedEof, ErrorKind::ConnectionReset].contains(&error.kind()) => {
                return self.child.wait().map(Report::Exited);
            }
            Err(error) if error.kind() == ErrorKind::WouldBlock => {
                let late = format!("the program on {} did not end its turn in {TURN_LIMIT:?}", self.address);
                let cause = "It loops, or blocks in a call that is missing from shim/unsupported.c.";
                return Err(io::Error::new(ErrorKind::TimedOut, format!("{late}. {cause}")));
            }
            read => read?,
        }
        match words.map(u64::from_ne_bytes) {
            [0, deadline_ns, ..] => Ok(Report::Idle(Duration::from_nanos(deadline_ns.min(u64::MAX / 4)))),
            [1, host, port, _] => Ok(Report::Connecting(SocketAddrV4::new((host as u32).into(), port as u16))),
            [2, inode, born, bytes] => Ok(Report::Synced((inode, born), bytes)),
            [3, reason_bytes, ..] => {
                let reason = io::read_to_string((&self.control).take(reason_bytes))?;
                Err(io::Error::other(format!("the shim ended the program on {}: {reason}", self.address)))
            }
            unknown => Err(io::Error::other(format!("the shim sent an unknown report: {unknown:?}"))),
        }
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        // Both calls fail only if the process has already ended.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
