//! A label printer that always works, and records when it has received each whole label.

use std::fs::File;
use std::io::{self, Write};

use brigade_host::clock::boottime_ms;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

use crate::chaos::simulated::partial::Service;

/// This file has a line for each label, with its time.
pub const LABELS: &str = "labels.txt";

/// The answer to `~HS` of an idle printer.
const STATUS: &[u8] =
    b"\x02030,0,0,0600,000,0,0,0,000,0,0,0\x03\r\n\x02001,0,0,0,1,2,6,0,00000000,1,000\x03\r\n\x021234,0\x03\r\n";

pub async fn run_printer() {
    let listener = TcpListener::bind(("0.0.0.0", Service::Printer as u16)).await.unwrap();
    loop {
        tokio::spawn(serve(listener.accept().await.unwrap().0));
    }
}

async fn serve(mut connection: TcpStream) -> io::Result<()> {
    let mut received = Vec::new();
    let mut checked = 0;
    while connection.read_buf(&mut received).await? > 0 {
        for command in received[checked..].windows(3) {
            checked += 1;
            match command {
                b"~HS" => connection.write_all(STATUS).await?,
                b"^XZ" => record_label(),
                _ => {}
            }
        }
    }
    Ok(())
}

fn record_label() {
    let mut file = File::options().create(true).append(true).open(LABELS).unwrap();
    file.write_all(format!("{}\n", boottime_ms()).as_bytes()).unwrap();
}
