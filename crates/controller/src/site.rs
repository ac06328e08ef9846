//! The kitchen's title, time zone and business day. They affect the API, the opening hours and the daily numbers; stored times are always in UTC.

use std::net::SocketAddr;

use jiff::Timestamp;
use jiff::civil::{Date, DateTime};
use jiff::tz::TimeZone;
use serde::{Deserialize, Serialize};

use brigade_api::Language;
use brigade_api::languages::{Translation, check_code};
use brigade_kitchen::Kitchen;
use brigade_kitchen::hours::{OFFSETS_MAX, Offset, Zone};
use brigade_kitchen::text::is_control;
use brigade_web::Fault;
use brigade_web::calendar::{Calendar, load_zone, parse_day_start};
use brigade_web::languages::{self, LanguageFiles};

/// Maximum length of a title, in characters.
const TITLE_LENGTH_MAX: usize = 100;

/// The `[site]` section.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct SiteConfig {
    /// Display name. Defaults to the value of `kitchen`.
    pub title: Option<String>,
    /// Name of an IANA time zone, such as `America/Chicago`.
    pub time_zone: String,
    /// Local time at which a business day begins, as `HH:MM`.
    pub day_starts_at: String,
    /// URL of the `brigade demo` control API, such as `http://127.0.0.1:7409`. Not set in real kitchens.
    pub demo_url: Option<String>,
    /// URL at which guests reach the kitchen's guest page, such as `https://pizza.example`. The counter's QR codes use it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub guest_url: Option<String>,
    /// Language of the labels, for a program that builds this type. `language_code` takes precedence.
    #[serde(skip)]
    pub language: Option<Language>,
    /// Language of the labels. Default: English.
    #[serde(rename = "language", skip_serializing_if = "Option::is_none")]
    pub language_code: Option<String>,
    /// The owner's own languages and texts.
    #[serde(skip_serializing_if = "LanguageFiles::is_empty")]
    pub language_files: LanguageFiles,
    /// Size of the labels, such as `100x75` or `4x6in`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub label_size: Option<String>,
    /// Resolution of the label printer.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub label_dpi: Option<u16>,
}

impl Default for SiteConfig {
    fn default() -> Self {
        Self {
            title: None,
            time_zone: "UTC".to_owned(),
            day_starts_at: "00:00".to_owned(),
            demo_url: None,
            guest_url: None,
            language: None,
            language_code: None,
            language_files: LanguageFiles::new(),
            label_size: None,
            label_dpi: None,
        }
    }
}

impl SiteConfig {
    /// Returns true if all settings have their default values. In that case, the section is left out of generated configuration files, so
    /// that those files remain readable by earlier releases.
    pub(crate) fn is_default(&self) -> bool {
        *self == Self::default()
    }

    pub(crate) fn faults(&self) -> impl Iterator<Item = String> {
        let title = self.title.as_deref().filter(|title| !is_title(title));
        let title = title.map(|_| format!("site.title: use 1 to {TITLE_LENGTH_MAX} printable characters"));
        let demo_url = self.demo_url.as_deref().filter(|url| !is_loopback_url(url));
        let demo_url =
            demo_url.map(|_| "site.demo_url: use a loopback URL such as \"http://127.0.0.1:7409\"".to_owned());
        let guest_url = self.guest_url.as_deref().filter(|url| !is_base_url(url));
        let guest_url = guest_url
            .map(|_| "site.guest_url: use a URL of at most 200 bytes, such as \"https://pizza.example\"".to_owned());
        let stock = crate::label::Stock::new(self.label_size.as_deref(), self.label_dpi)
            .err()
            .map(|why| format!("site.label_{why}"));
        [
            title,
            demo_url,
            guest_url,
            stock,
            self.language_code
                .as_deref()
                .and_then(|code| check_code(code).err())
                .map(|why| format!("site.language: {why}")),
            load_zone(&self.time_zone).err(),
            parse_day_start(&self.day_starts_at).err(),
        ]
        .into_iter()
        .flatten()
        .chain(languages::list_faults(&self.language_files))
    }

    /// A node that has just joined may lack the file of the kitchen's language, and must start all the same.
    pub(crate) fn install_languages(&self) {
        languages::install(&self.language_files);
        if let Some(code) = self.language_code.as_ref().filter(|code| Translation::find(code).is_none()) {
            tracing::warn!(
                "This node prints English labels, because it has no language {code}: set site.language_files.{code}"
            );
        }
    }

    /// Returns the language of the labels.
    pub(crate) fn find_translation(&self) -> Translation {
        self.language_code
            .as_deref()
            .and_then(Translation::find)
            .unwrap_or_else(|| self.language.unwrap_or_default().into())
    }

    /// Parses the query parameter `name` into milliseconds since 1970. A date is interpreted as the start of that business day.
    pub fn parse_timestamp(&self, name: &str, text: Option<&str>) -> Result<Option<u64>, Fault> {
        self.to_calendar().parse_parameter(name, text)
    }

    /// Formats a time of day, such as `19:04`. Times in UTC are labelled as such, because UTC is the default and is rarely the reader's
    /// time zone.
    pub fn format_time(&self, wall_ms: u64) -> String {
        let format = if self.time_zone == "UTC" { "%H:%M UTC" } else { "%H:%M" };
        self.to_local(wall_ms).strftime(format).to_string()
    }

    pub(crate) fn to_local(&self, wall_ms: u64) -> DateTime {
        let time = i64::try_from(wall_ms).ok().and_then(|ms| Timestamp::from_millisecond(ms).ok());
        self.to_calendar().zone.to_datetime(time.unwrap_or(Timestamp::MAX))
    }

    /// Returns the start of a business day, in milliseconds since 1970.
    pub fn find_day_start(&self, date: Date) -> Result<u64, String> {
        Ok(Calendar::new(&self.time_zone, &self.day_starts_at)?.find_day_start(date))
    }

    /// Returns the time zone with its offsets, from the start of the year before `wall_ms` for twelve years.
    pub fn tabulate_zone(&self, wall_ms: u64) -> Zone {
        let (zone, year) = (self.to_calendar().zone, self.to_local(wall_ms).year());
        let begin = |year| Date::new(year, 1, 1).and_then(|day| TimeZone::UTC.to_timestamp(day.at(0, 0, 0, 0)));
        let (first, last) =
            (begin(year - 1).unwrap_or(Timestamp::UNIX_EPOCH), begin(year + 11).unwrap_or(Timestamp::MAX));
        let changes = zone.following(first).map(|change| change.timestamp()).take_while(|time| *time < last);
        let describe = |time: Timestamp| Offset {
            from_wall: u64::try_from(time.as_millisecond()).unwrap_or(0),
            seconds: zone.to_offset(time).seconds(),
        };
        let offsets = [first].into_iter().chain(changes).take(OFFSETS_MAX).map(describe).collect();
        Zone { name: self.time_zone.clone(), offsets }
    }

    pub(crate) fn describe_business_day(&self, zone: Zone) -> brigade_kitchen::BusinessDay {
        let start = self.to_calendar().day_start;
        brigade_kitchen::BusinessDay { zone, starts_minute: start.hour() as u16 * 60 + start.minute() as u16 }
    }

    /// Returns the business days as the kitchen has recorded them. They follow its opening hours.
    pub(crate) fn read_calendar(&self, kitchen: &Kitchen) -> Calendar {
        self.to_calendar().with_starts(kitchen.day_starts().cloned())
    }

    /// Returns the local time at which the kitchen's next business day begins, such as `03:00`.
    pub(crate) fn describe_day_start(&self, kitchen: &Kitchen) -> String {
        let minute = kitchen.day_starts().and_then(|starts| starts.find_minute(u64::MAX));
        minute.map_or_else(|| self.day_starts_at.clone(), |minute| format!("{:02}:{:02}", minute / 60, minute % 60))
    }

    pub(crate) fn to_calendar(&self) -> Calendar {
        Calendar::new(&self.time_zone, &self.day_starts_at).unwrap_or_default()
    }
}

/// Accepts only a URL that consists of a loopback address and a port, because the URL becomes part of the web page's Content Security
/// Policy.
fn is_loopback_url(url: &str) -> bool {
    let address = url.strip_prefix("http://").and_then(|address| address.parse::<SocketAddr>().ok());
    address.is_some_and(|address| address.ip().is_loopback())
}

fn is_base_url(text: &str) -> bool {
    let is_plain =
        |url: reqwest::Url| matches!(url.scheme(), "http" | "https") && url.query().or(url.fragment()).is_none();
    text.len() <= 200 && reqwest::Url::parse(text).is_ok_and(is_plain)
}

fn is_title(text: &str) -> bool {
    !text.trim().is_empty() && text.chars().count() <= TITLE_LENGTH_MAX && !text.contains(is_control)
}
