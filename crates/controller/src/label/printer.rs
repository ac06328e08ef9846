//! Talks to a network printer in ZPL. The fields of the status are those of `~HS` in Zebra's ZPL Programming Guide.

use std::io::{self, ErrorKind};
use std::time::Duration;

use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;
use tokio::time::timeout;

use brigade_kitchen::orders::printing::PrinterFault;
use brigade_net::probe::PADDING_BYTES;

use super::Stock;

const DEFAULT_PORT: u16 = 9_100;
/// A printer without paper may not answer at all.
const ANSWER_TIME: Duration = Duration::from_secs(3);
/// Time for one box, which may have several labels. Some printers answer only once they have printed.
pub(crate) const PRINT_TIME: Duration = Duration::from_secs(30);
/// Time for the printer to read a label. The request for the status overtakes any format that it has yet to read.
const READ_TIME: Duration = Duration::from_millis(200);
/// Each of the three parts of a status ends with this byte.
const ETX: u8 = 3;
const PART_BYTES_MAX: u64 = 200;
/// The bit of the function settings that marks continuous paper. Its labels are as long as their picture.
const CONTINUOUS: u32 = 0x80;
/// A label may be this much shorter than the picture, in percent, because a printer measures its labels inexactly.
const SHORTFALL_PCT: usize = 10;

/// A printer. Some close the connection after each label or each answer, so it is opened whenever it is needed.
pub(crate) struct Printer {
    address: String,
    connection: Option<BufReader<TcpStream>>,
    is_in_doubt: bool,
}

/// The state that a printer reports.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Status {
    pub fault: Option<PrinterFault>,
    /// True while it has a label to print.
    pub is_busy: bool,
    /// True while a peeled label waits to be taken.
    pub offers_label: bool,
    /// The length of its labels, in dots. None if it is unknown, or the paper is continuous.
    length: Option<usize>,
}

impl Printer {
    /// If the link `is_in_doubt`, each question is as large as a label, because a wrong MTU lets a short one pass.
    pub(crate) fn new(address: &str, is_in_doubt: bool) -> Self {
        let has_port = address.rsplit_once(':').is_some_and(|(_, port)| port.parse::<u16>().is_ok());
        let address = if has_port { address.to_owned() } else { format!("{address}:{DEFAULT_PORT}") };
        Self { address, connection: None, is_in_doubt }
    }

    /// Returns the status of a printer that has been sent nothing.
    pub(crate) async fn check(&mut self) -> Result<Status, PrinterFault> {
        self.read_status(ANSWER_TIME).await
    }

    /// Opens a new connection for a label, because the printer may have closed the last one unnoticed.
    pub(crate) async fn connect(&mut self) -> Result<(), PrinterFault> {
        self.connection = None;
        let stream = timeout(ANSWER_TIME, TcpStream::connect(&self.address)).await.ok().and_then(Result::ok);
        self.connection = Some(BufReader::new(stream.ok_or(PrinterFault::Unreachable)?));
        Ok(())
    }

    /// Sends a label on the connection that `connect` has opened. After an error, it may still be printed.
    pub(crate) async fn send(&mut self, zpl: &str) -> Result<(), PrinterFault> {
        let mut connection = self.connection.take().ok_or(PrinterFault::Unreachable)?;
        let written =
            timeout(PRINT_TIME, connection.write_all(zpl.as_bytes())).await.map_err(|_| PrinterFault::Stuck)?;
        written.map_err(|_| PrinterFault::Unreachable)?;
        // A printer that hangs up with unread bytes resets the connection. One that closes it has read the whole label.
        let is_closed =
            timeout(READ_TIME, connection.fill_buf()).await.map_or(Ok(false), |read| read.map(<[u8]>::is_empty));
        self.connection = (!is_closed.map_err(|_| PrinterFault::Unreachable)?).then_some(connection);
        Ok(())
    }

    /// Asks for the status, and waits this long for it. A printer that has hung up is asked again on a new connection.
    pub(crate) async fn read_status(&mut self, patience: Duration) -> Result<Status, PrinterFault> {
        let is_reused = self.connection.is_some();
        match self.ask(patience).await? {
            Err(error) if is_reused && error.kind() == ErrorKind::UnexpectedEof => self.ask(patience).await?,
            answer => answer,
        }
        .map_err(|_| PrinterFault::Unreachable)
        .and_then(|text| Status::parse(&text).ok_or(PrinterFault::Silent))
    }

    async fn ask(&mut self, patience: Duration) -> Result<io::Result<String>, PrinterFault> {
        if self.connection.is_none() {
            self.connect().await?;
        }
        let mut connection = self.connection.take().ok_or(PrinterFault::Unreachable)?;
        let answer = timeout(patience, exchange_status(&mut connection, self.is_in_doubt))
            .await
            .map_err(|_| PrinterFault::Silent)?;
        self.connection = answer.is_ok().then_some(connection);
        Ok(answer)
    }
}

async fn exchange_status(connection: &mut BufReader<TcpStream>, is_padded: bool) -> io::Result<String> {
    // ZPL ignores line breaks.
    let padding = "\n".repeat(if is_padded { PADDING_BYTES } else { 0 });
    connection.write_all(format!("{padding}~HS").as_bytes()).await?;
    let mut status = Vec::new();
    for _ in 0..3 {
        if (&mut *connection).take(PART_BYTES_MAX).read_until(ETX, &mut status).await? == 0 {
            return Err(ErrorKind::UnexpectedEof.into());
        }
    }
    Ok(String::from_utf8_lossy(&status).into_owned())
}

impl Status {
    /// Returns None for a status that is not understood, so that no other server gets a guest's label.
    fn parse(status: &str) -> Option<Self> {
        let parts: Vec<Vec<&str>> = status.split(char::from(ETX)).map(|part| part.split(',').collect()).collect();
        let read = |part: usize, field: usize| {
            parts.get(part)?.get(field)?.trim_matches(|c: char| !c.is_ascii_alphanumeric()).parse::<u32>().ok()
        };
        let is_set = |part, field| read(part, field).map(|number| number > 0);
        let [paper_out, paused, formats, too_hot] = [1, 2, 4, 11].map(|field| is_set(0, field));
        let [head_up, ribbon_out, uses_ribbon, offers_label, labels] = [2, 3, 4, 7, 8].map(|field| is_set(1, field));
        let fault = if paper_out? {
            Some(PrinterFault::PaperOut)
        } else if head_up? || (ribbon_out? && uses_ribbon?) || too_hot? {
            Some(PrinterFault::Stuck)
        } else {
            paused?.then_some(PrinterFault::Paused)
        };
        let is_continuous = read(1, 0)? & CONTINUOUS != 0;
        let length = Some(read(0, 3)? as usize).filter(|dots| *dots > 0 && !is_continuous);
        Some(Self { fault, is_busy: formats? || labels?, offers_label: offers_label?, length })
    }

    /// Returns true if a picture for this stock would run off the printer's labels.
    pub(crate) fn is_too_short_for(self, stock: Stock) -> bool {
        self.length.is_some_and(|dots| 100 * dots < (100 - SHORTFALL_PCT) * stock.height)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const FIRST: &str = "030,0,0,0600,000,0,0,0,000,0,0,0";
    const SECOND: &str = "001,0,0,0,1,2,6,0,00000000,1,000";

    fn read(first: &str, second: &str) -> Status {
        Status::parse(&format!("\u{2}{first}\u{3}\r\n\u{2}{second}\u{3}\r\n\u{2}1234,0\u{3}")).unwrap()
    }

    #[test]
    fn status_is_read_by_the_positions_in_the_guide() {
        assert_eq!(read(FIRST, SECOND), Status { fault: None, is_busy: false, offers_label: false, length: Some(600) });
        assert!(read("030,0,0,0600,001,0,0,0,000,0,0,0", SECOND).is_busy);
        assert!(read(FIRST, "001,0,0,0,1,2,6,0,00000001,1,000").is_busy);
        assert!(read(FIRST, "001,0,0,0,1,1,6,1,00000000,1,000").offers_label);
        assert_eq!(read("030,1,1,0600,001,0,0,0,000,0,0,0", SECOND).fault, Some(PrinterFault::PaperOut));
        assert_eq!(read("030,0,1,0600,000,0,0,0,000,0,0,0", SECOND).fault, Some(PrinterFault::Paused));
        assert_eq!(read(FIRST, "001,0,1,0,1,2,6,0,00000000,1,000").fault, Some(PrinterFault::Stuck));
        assert_eq!(Status::parse("HTTP/1.1 400 Bad Request"), None);
    }

    #[test]
    fn missing_ribbon_counts_only_in_thermal_transfer() {
        assert_eq!(read(FIRST, "000,0,0,1,0,2,6,0,00000000,1,000").fault, None);
        assert_eq!(read(FIRST, "001,0,0,1,1,2,6,0,00000000,1,000").fault, Some(PrinterFault::Stuck));
    }

    #[test]
    fn only_die_cut_label_can_be_too_short() {
        let is_too_short = |first, second| read(first, second).is_too_short_for(Stock::default());
        assert!(is_too_short("030,0,0,0256,000,0,0,0,000,0,0,0", SECOND));
        assert!(!is_too_short("030,0,0,0590,000,0,0,0,000,0,0,0", SECOND));
        assert!(!is_too_short("030,0,0,0256,000,0,0,0,000,0,0,0", "129,0,0,0,1,2,6,0,00000000,1,000"));
    }
}
