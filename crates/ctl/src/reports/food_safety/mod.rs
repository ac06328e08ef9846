//! `brigade ctl food-safety`: exports the kitchen's food-safety records as a CSV file, and verifies exported files.
//!
//! Verification needs only the file, so an inspector can do it without access to the kitchen. `--live` also compares the file with the
//! kitchen's records.

mod chain;

use std::fs::File;
use std::io::{BufReader, BufWriter, IsTerminal};
use std::path::{Path, PathBuf};

use clap::Subcommand;
use serde_json::{Map, Value, json};

use brigade_api::WrittenTime;
use brigade_api::kitchen::food_safety::FoodPage;
use brigade_host::clock::wall_ms;
use brigade_host::files;

use crate::orders::escape;
use crate::time_argument::{TimeArgument, parse_limit, resolve_time};
use crate::{Failure, Out, Session, text};
use chain::Checked;

/// Maximum number of records per request.
const PAGE: usize = 500;

#[derive(Clone, Debug, Subcommand)]
pub enum FoodSafety {
    /// Export the food-safety records as CSV.
    Export {
        /// Start at this business day or time: 2026-07-28 or 2026-07-28T12:34:56-06:00.
        #[arg(long, value_parser = parse_limit)]
        from: Option<TimeArgument>,
        /// End before this business day or time.
        #[arg(long, value_parser = parse_limit)]
        to: Option<TimeArgument>,
        /// Output file. [default: standard output]
        #[arg(long)]
        out: Option<PathBuf>,
    },
    /// Save a workbook in local time, with each pizza's number and allergens.
    Workbook {
        /// Output file, such as july.xlsx.
        file: PathBuf,
        /// Start at this business day or time: 2026-07-28 or 2026-07-28T12:34:56-06:00.
        #[arg(long, value_parser = parse_limit)]
        from: Option<TimeArgument>,
        /// End before this business day or time.
        #[arg(long, value_parser = parse_limit)]
        to: Option<TimeArgument>,
        /// Language of the workbook.
        #[arg(long, value_parser = ["en", "de"])]
        language: Option<String>,
    },
    /// Verify that no records were changed, removed or added since the export.
    ///
    /// Only --live requires a connection to the kitchen.
    Verify {
        /// Exported file.
        file: PathBuf,
        /// Also compare the file with the kitchen's records.
        #[arg(long)]
        live: bool,
    },
}

impl Default for FoodSafety {
    fn default() -> Self {
        let yesterday = WrittenTime::Instant(wall_ms().saturating_sub(86_400_000));
        Self::Export { from: Some(TimeArgument::Written(yesterday)), to: None, out: None }
    }
}

pub async fn run(session: &Session, what: FoodSafety, out: Out<'_>) -> Result<(), Failure> {
    match what {
        FoodSafety::Export { from, to, out: None } => {
            let period = build_period(session, from, to).await?;
            export(session, &period, std::io::stdout().is_terminal(), out).await.map(drop)
        }
        FoodSafety::Export { from, to, out: Some(path) } => {
            let records = export_to(session, &build_period(session, from, to).await?, &path).await?;
            let said = json!({ "records": records, "file": path.to_string_lossy() });
            session.print(out, &said, |_: &Value| format!("Exported {records} records to {}\n", path.display()))
        }
        FoodSafety::Workbook { file, from, to, language } => {
            let language = language.map(|language| format!("&language={language}")).unwrap_or_default();
            let query = build_period(session, from, to).await? + &language;
            super::report::save_download(session, &format!("/v1/food-safety?format=xlsx{query}"), file, out).await
        }
        FoodSafety::Verify { file, live } => verify(session, &file, live, out).await,
    }
}

/// Returns the period as part of a query string.
async fn build_period(
    session: &Session,
    from: Option<TimeArgument>,
    to: Option<TimeArgument>,
) -> Result<String, Failure> {
    let mut query = String::new();
    for (name, limit) in [("from", from), ("to", to)] {
        let time = resolve_time(session, limit.as_ref()).await?;
        query.extend(time.map(|time| format!("&{name}={}", escape(&time))));
    }
    Ok(query)
}

/// Exports to a temporary file and renames it when done, so that a partial export can't be mistaken for a complete one.
async fn export_to(session: &Session, period: &str, path: &Path) -> Result<usize, Failure> {
    let mut part = path.as_os_str().to_owned();
    part.push(".part");
    let file = |why| Failure::File { path: path.to_owned(), why };
    let mut written = BufWriter::new(File::create(&part).map_err(file)?);
    let records = export(session, period, false, &mut written).await?;
    written.into_inner().map_err(|e| file(e.into_error()))?.sync_all().map_err(file)?;
    files::rename(Path::new(&part), path).map_err(file)?;
    Ok(records)
}

/// Exports page by page, so that the export can continue from another replica if one fails.
async fn export(session: &Session, period: &str, is_terminal: bool, out: Out<'_>) -> Result<usize, Failure> {
    let (mut cursor, mut records) = ("0".to_owned(), 0);
    loop {
        let page: FoodPage =
            session.client.get_as(&format!("/v1/food-safety?limit={PAGE}&cursor={cursor}{period}")).await?;
        if records == 0 {
            write!(out, "{}\r\n", text(&page.header))?;
        }
        for line in page.items.iter().map(|item| item.get("line")) {
            // When not writing to a terminal, output each line verbatim, so that its hash remains valid.
            let exact = line.and_then(Value::as_str).filter(|_| !is_terminal).map(str::to_owned);
            write!(out, "{}\r\n", exact.unwrap_or_else(|| text(line)))?;
        }
        records += page.items.len();
        match page.next {
            Some(next) => cursor = next,
            None => return Ok(records),
        }
    }
}

async fn verify(session: &Session, path: &Path, live: bool, out: Out<'_>) -> Result<(), Failure> {
    let broken = |why: String| Failure::Chain { file: path.to_owned(), why };
    let unread = |why| Failure::File { path: path.to_owned(), why };
    let file = BufReader::new(File::open(path).map_err(unread)?);
    let checked = chain::check(file).map_err(unread)?.map_err(broken)?;
    let mut said = json!({
        "records": checked.records, "first": checked.first, "last": checked.last, "hash": checked.hash,
    });
    if live {
        said["behind"] = compare(session, &checked).await?.map_err(broken)?.into();
    }
    session.print(out, &said, |said: &Value| sentence(&checked, said["behind"].as_u64()))
}

/// Compares a verified file with the kitchen's records. If they match, returns how many newer records the kitchen has. Otherwise, the inner
/// error describes the mismatch.
async fn compare(session: &Session, checked: &Checked) -> Result<Result<u64, String>, Failure> {
    let cursor = checked.last.saturating_sub(1);
    let page: FoodPage = session.client.get_as(&format!("/v1/food-safety?limit=1&cursor={cursor}")).await?;
    let records = page.chain.records;
    let same = page
        .items
        .first()
        .is_some_and(|item| has(item, "seq", &checked.last.to_string()) && has(item, "hash", &checked.hash));
    let Some(behind) = records.checked_sub(checked.last) else {
        return Ok(Err(format!(
            "the kitchen has only {records} records, but the file ends with record {}",
            checked.last
        )));
    };
    if checked.records > 0 && !same {
        return Ok(Err(format!("the kitchen's record {} is different or missing", checked.last)));
    }
    let ends_alike = behind > 0 || page.chain.head == checked.hash;
    Ok(if ends_alike { Ok(behind) } else { Err("the kitchen's last hash is different".to_owned()) })
}

fn has(record: &Map<String, Value>, column: &str, text: &str) -> bool {
    record.get(column).is_some_and(|value| value == text)
}

fn sentence(checked: &Checked, behind: Option<u64>) -> String {
    if checked.records == 0 {
        return "The file has no records.\n".to_owned();
    }
    let Checked { records, first, last, hash } = checked;
    let begins =
        if *first == 1 { "It starts with the kitchen's first record" } else { "Earlier records are not included" };
    let live = match behind {
        None => String::new(),
        Some(0) => "The kitchen has the same records, and no newer ones.\n".to_owned(),
        Some(more) => format!("The kitchen has the same records, and {more} more.\n"),
    };
    format!(
        "{records} records, {first} to {last}: the chain is intact.\n{begins}. The last record's hash is {hash}.\n{live}"
    )
}
