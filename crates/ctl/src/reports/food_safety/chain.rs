//! Verifies the hash chain of a CSV file, as described in docs/operate/food-safety.md. This module does not share any code with the export.
//!
//! The last field of each line is the SHA-256 hash of everything before the line's last comma. The second-to-last field is the hash of the
//! previous line.

use std::io::{self, BufRead, Read};

use sha2::{Digest, Sha256};

/// Value of the `previous` field in a kitchen's first record.
const GENESIS: &str = "0000000000000000000000000000000000000000000000000000000000000000";
const LINE_BYTES_MAX: usize = 1 << 20;
/// Start and end of the header line.
const HEADER: (&str, &str) = ("format,seq,", ",previous,hash");

/// Summary of an intact chain.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Checked {
    /// Number of records in the file.
    pub records: u64,
    /// Sequence number of the first record; 0 in an empty file.
    pub first: u64,
    /// Sequence number of the last record.
    pub last: u64,
    /// Hash of the last record; `GENESIS` in an empty file.
    pub hash: String,
}

/// Verifies a file. If the chain is broken, the inner error describes the first problem and gives its line number.
pub(crate) fn check(mut file: impl BufRead) -> io::Result<Result<Checked, String>> {
    let mut checked = Checked { records: 0, first: 0, last: 0, hash: GENESIS.to_owned() };
    let mut lines = std::iter::from_fn(|| read_line(&mut file).transpose());
    let header = lines.next().transpose()?.unwrap_or_default();
    let header = header.trim_start_matches('\u{feff}');
    if !(header.starts_with(HEADER.0) && header.ends_with(HEADER.1)) {
        return Ok(Err("the first line is not the header of a food-safety export".to_owned()));
    }
    for (n, line) in lines.enumerate() {
        let line = line?;
        if !line.is_empty()
            && let Err(why) = checked.check_next(&line)
        {
            return Ok(Err(format!("line {}: {why}", n + 2)));
        }
    }
    Ok(Ok(checked))
}

/// Returns the next line without the spaces at its end. A file may hold years of records, so only the length of a line is limited.
fn read_line(file: &mut impl BufRead) -> io::Result<Option<String>> {
    let mut line = String::new();
    match file.take(LINE_BYTES_MAX as u64).read_line(&mut line)? {
        0 => Ok(None),
        LINE_BYTES_MAX => Err(io::Error::new(io::ErrorKind::InvalidData, "a line is longer than the limit of 1 MiB")),
        _ => Ok(Some(line.trim_end().to_owned())),
    }
}

impl Checked {
    fn check_next(&mut self, line: &str) -> Result<(), String> {
        let parts = || {
            let (body, hash) = line.rsplit_once(',')?;
            let (_, previous) = body.rsplit_once(',')?;
            let (format, rest) = line.split_once(',')?;
            let number = rest.split_once(',')?.0.parse::<u64>().ok()?;
            matches!(format, "1" | "2" | "3").then_some((body, previous, hash, number))
        };
        let (body, previous, hash, number) = parts().ok_or("not a record in format 1, 2 or 3")?;
        if sha256(body) != hash {
            return Err(format!("record {number} was changed: its hash does not match its text"));
        }
        if self.records > 0 && number != self.last + 1 {
            return Err(format!("record {number} follows record {}: records were removed or moved", self.last));
        }
        // If the file begins in the middle of the chain, the hash before its first record is unknown.
        if (self.records > 0 || number == 1) && previous != self.hash {
            return Err(format!("record {number} contains the wrong hash for the previous record"));
        }
        if self.records == 0 {
            self.first = number;
        }
        (self.records, self.last) = (self.records + 1, number);
        hash.clone_into(&mut self.hash);
        Ok(())
    }
}

fn sha256(text: &str) -> String {
    Sha256::digest(text.as_bytes()).iter().map(|byte| format!("{byte:02x}")).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the lines of a file with `count` records.
    fn lines(count: u64) -> Vec<String> {
        let mut lines = vec!["format,seq,what,previous,hash".to_owned()];
        let mut previous = GENESIS.to_owned();
        for number in 1..=count {
            let body = format!("1,{number},\"pizza, no {number}\",{previous}");
            previous = sha256(&body);
            lines.push(format!("{body},{previous}"));
        }
        lines
    }

    fn checked(lines: &[String]) -> Result<Checked, String> {
        check((lines.join("\r\n") + "\r\n").as_bytes()).unwrap()
    }

    #[test]
    fn check_accepts_complete_file_and_contiguous_excerpt() {
        let all = checked(&lines(5)).unwrap();
        assert_eq!((all.records, all.first, all.last), (5, 1, 5));
        let piece: Vec<String> = [&lines(5)[..1], &lines(5)[2..5]].concat();
        let piece = checked(&piece).unwrap();
        assert_eq!((piece.records, piece.first, piece.last), (3, 2, 4));
        assert_eq!(checked(&lines(0)).unwrap().hash, GENESIS);
    }

    #[test]
    fn check_detects_removed_changed_moved_and_added_lines() {
        let because = |change: &dyn Fn(&mut Vec<String>)| {
            let mut lines = lines(5);
            change(&mut lines);
            checked(&lines).unwrap_err()
        };
        let removed = because(&|lines| drop(lines.remove(3)));
        assert_eq!(removed, "line 4: record 4 follows record 2: records were removed or moved");
        let changed = because(&|lines| lines[3] = lines[3].replace("pizza", "pasta"));
        assert_eq!(changed, "line 4: record 3 was changed: its hash does not match its text");
        assert!(because(&|lines| lines.swap(2, 3)).contains("removed or moved"));
        assert!(because(&|lines| lines.push(lines[5].clone())).contains("removed or moved"));
        assert!(because(&|lines| drop(lines.remove(0))).contains("header"));
        assert!(because(&|lines| lines[2] = "nonsense".to_owned()).contains("not a record in format 1, 2 or 3"));
    }

    #[test]
    fn check_detects_changed_record_with_recomputed_hash() {
        let mut lines = lines(3);
        let body = lines[2].rsplit_once(',').unwrap().0.replace("no 2", "no 9");
        lines[2] = format!("{body},{}", sha256(&body));
        assert_eq!(checked(&lines).unwrap_err(), "line 4: record 3 contains the wrong hash for the previous record");
        lines.truncate(2);
        let body = format!("1,1,another first,{}", sha256("x"));
        lines[1] = format!("{body},{}", sha256(&body));
        assert_eq!(checked(&lines).unwrap_err(), "line 2: record 1 contains the wrong hash for the previous record");
    }
}
