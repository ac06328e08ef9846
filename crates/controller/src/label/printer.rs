//! Talks to a network printer in ZPL. The fields of the status are those of `~HS` in Zebra's ZPL Programming Guide.

use std::time::Duration;

use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;
use tokio::time::{sleep, timeout};

use brigade_kitchen::orders::printing::PrinterFault;

const DEFAULT_PORT: u16 = 9_100;
/// A printer without paper may not answer at all.
const ANSWER_TIME: Duration = Duration::from_secs(3);
/// Time for one box, which may have several labels.
const PRINT_TIME: Duration = Duration::from_secs(30);
const POLL: Duration = Duration::from_millis(200);
/// Each of the three parts of a status ends with this byte.
const ETX: u8 = 3;
const PART_BYTES_MAX: u64 = 200;

/// A connection to a printer that is ready, and has nothing to print.
pub(crate) struct Printer(BufReader<TcpStream>);

impl Printer {
    pub async fn connect(address: &str) -> Result<Self, PrinterFault> {
        let has_port = address.rsplit_once(':').is_some_and(|(_, port)| port.parse::<u16>().is_ok());
        let address = if has_port { address.to_owned() } else { format!("{address}:{DEFAULT_PORT}") };
        let stream = timeout(ANSWER_TIME, TcpStream::connect(address)).await.ok().and_then(Result::ok);
        let mut printer = Self(BufReader::new(stream.ok_or(PrinterFault::Unreachable)?));
        timeout(PRINT_TIME, printer.wait_until_idle()).await.unwrap_or(Err(PrinterFault::Stuck))?;
        Ok(printer)
    }

    /// Returns once the label has left the printer's memory. After an error, it may still be printed.
    pub async fn print(&mut self, zpl: &str) -> Result<(), PrinterFault> {
        let printing = async {
            self.0.write_all(zpl.as_bytes()).await.map_err(|_| PrinterFault::Unreachable)?;
            // The request for the status overtakes any format that the printer has yet to read.
            sleep(POLL).await;
            self.wait_until_idle().await
        };
        timeout(PRINT_TIME, printing).await.unwrap_or(Err(PrinterFault::Stuck))
    }

    async fn wait_until_idle(&mut self) -> Result<(), PrinterFault> {
        loop {
            let status = timeout(ANSWER_TIME, self.read_status()).await.map_err(|_| PrinterFault::Silent)?;
            if is_idle(&status.map_err(|_| PrinterFault::Unreachable)?)? {
                return Ok(());
            }
            sleep(POLL).await;
        }
    }

    async fn read_status(&mut self) -> std::io::Result<String> {
        self.0.write_all(b"~HS").await?;
        let mut status = Vec::new();
        for _ in 0..3 {
            if (&mut self.0).take(PART_BYTES_MAX).read_until(ETX, &mut status).await? == 0 {
                return Err(std::io::ErrorKind::UnexpectedEof.into());
            }
        }
        Ok(String::from_utf8_lossy(&status).into_owned())
    }
}

/// Reads a status. One that is not understood is a fault, so that no other server gets a guest's label.
fn is_idle(status: &str) -> Result<bool, PrinterFault> {
    let parts: Vec<Vec<&str>> = status.split(char::from(ETX)).map(|part| part.split(',').collect()).collect();
    let is_set = |part: usize, field: usize| {
        let number = parts.get(part).and_then(|fields| fields.get(field)?.trim().parse::<u32>().ok());
        number.map(|number| number > 0).ok_or(PrinterFault::Silent)
    };
    let [paper_out, paused, formats, too_hot] = [1, 2, 4, 11].map(|field| is_set(0, field));
    let [head_up, ribbon_out, labels] = [2, 3, 8].map(|field| is_set(1, field));
    if paper_out? {
        Err(PrinterFault::PaperOut)
    } else if head_up? || ribbon_out? || too_hot? {
        Err(PrinterFault::Stuck)
    } else if paused? {
        Err(PrinterFault::Paused)
    } else {
        Ok(!formats? && !labels?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn status_is_read_by_the_positions_in_the_guide() {
        let read = |first: &str, second: &str| {
            is_idle(&format!("\u{2}{first}\u{3}\r\n\u{2}{second}\u{3}\r\n\u{2}1234,0\u{3}"))
        };
        let (first, second) = ("030,0,0,0600,000,0,0,0,000,0,0,0", "001,0,0,0,1,2,6,0,00000000,1,000");
        assert_eq!(read(first, second), Ok(true));
        assert_eq!(read("030,0,0,0600,001,0,0,0,000,0,0,0", second), Ok(false));
        assert_eq!(read(first, "001,0,0,0,1,2,6,0,00000001,1,000"), Ok(false));
        assert_eq!(read("030,1,1,0600,001,0,0,0,000,0,0,0", second), Err(PrinterFault::PaperOut));
        assert_eq!(read("030,0,1,0600,000,0,0,0,000,0,0,0", second), Err(PrinterFault::Paused));
        assert_eq!(read(first, "001,0,1,0,1,2,6,0,00000000,1,000"), Err(PrinterFault::Stuck));
        assert_eq!(is_idle("HTTP/1.1 400 Bad Request"), Err(PrinterFault::Silent));
    }
}
