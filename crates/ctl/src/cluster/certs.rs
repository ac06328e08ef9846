//! `brigade ctl certs`: shows when each replica's certificates expire, as reported by the replicas. To create or renew certificates, run
//! `brigade certs` on the machine that stores the CAs.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use futures::future::join_all;
use serde_json::{Value, json};

use brigade_api::rfc3339;

use super::members;
use crate::output::table::table;
use crate::output::time::time;
use crate::{Failure, Out, Session, raw_items, text};

/// Timeout for each request.
const TIMEOUT: Duration = Duration::from_secs(10);
/// Metric for certificate expiry, in seconds since the Unix epoch. The `path` label identifies the certificate.
const METRIC: &str = "brigade_certificate_expiry_timestamp_seconds{path=\"";

pub async fn run(session: &Session, out: Out<'_>) -> Result<(), Failure> {
    let cluster = session.client.get_as("/v1/cluster").await?;
    let urls = members(session.client.urls(), &cluster);
    let now_s = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_secs();
    let answers = join_all(urls.iter().map(|url| session.client.read(url, "/metrics", TIMEOUT))).await;
    let rows: Vec<Value> = urls.iter().zip(answers).flat_map(|(url, answer)| rows(url, answer, now_s)).collect();
    session.print(out, &json!({ "items": rows }), list)
}

/// Returns a row for each certificate of a replica, or one row that explains why there are none.
fn rows(url: &str, answer: Result<String, String>, now_s: u64) -> Vec<Value> {
    let none = |why: String| vec![json!({ "replica": url, "why": why })];
    let metrics = match answer {
        Ok(metrics) => metrics,
        Err(why) => return none(why),
    };
    let certificates: Vec<Value> = metrics.lines().filter_map(certificate).map(|(path, end_s)| {
        let days = (i128::from(end_s) - i128::from(now_s)).div_euclid(86_400);
        json!({ "replica": url, "path": path, "until": rfc3339(end_s.saturating_mul(1_000)), "days_left": i64::try_from(days).unwrap_or(i64::MAX) })
    }).collect();
    if certificates.is_empty() { none("no certificate: this replica uses plain HTTP".to_owned()) } else { certificates }
}

/// Parses a metrics line into a certificate path and its expiry time, in seconds since the Unix epoch.
fn certificate(line: &str) -> Option<(&str, u64)> {
    let (path, end) = line.strip_prefix(METRIC)?.split_once("\"} ")?;
    let end: f64 = end.trim().parse().ok()?;
    // The cast is lossless, because the expiry time is a whole number of seconds.
    (end >= 0.0).then_some((path, end as u64))
}

fn list(answer: &Value) -> String {
    let row = |c: &Value| {
        let until = if c["why"].is_string() { text(&c["why"]) } else { time(&c["until"].as_str().map(str::to_owned)) };
        [text(&c["replica"]), text(&c["days_left"]), until, text(&c["path"])]
    };
    table(["REPLICA", "DAYS LEFT", "EXPIRES", "CERTIFICATE"], raw_items(answer).iter().map(row))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn expired_certificate_has_negative_days_left() {
        let metrics =
            "# HELP x\nbrigade_certificate_expiry_timestamp_seconds{path=\"/etc/node.pem\"} 1900000000\nother 1\n";
        let of = |now_s| rows("http://a", Ok(metrics.to_owned()), now_s);
        assert_eq!((&of(1_899_900_000)[0]["days_left"], &of(1_900_000_001)[0]["days_left"]), (&1.into(), &(-1).into()));
        assert_eq!(of(0)[0]["path"], "/etc/node.pem");
        assert_eq!(rows("http://a", Ok(String::new()), 0)[0]["why"], "no certificate: this replica uses plain HTTP");
        assert!(list(&json!({ "items": rows("http://a", Err("refused".into()), 0) })).contains("refused"));
    }
}
