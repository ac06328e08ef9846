//! Stores each kitchen's registration, latest report and exchange counter (`beat`).

pub(crate) mod claims;
pub(crate) mod escalations;
pub(crate) mod ledger;
pub(crate) mod profiles;
pub(crate) mod relayed;
pub(crate) mod renewal;
pub(crate) mod upgrades;

use sqlx::AnyConnection;
use sqlx::any::AnyRow;

use crate::orders::new_order::Place;
use brigade_protocol::Id;
use brigade_protocol::exchange::Report;
use brigade_protocol::health::KitchenHealth;

use super::{Error, Store, flag, id, int, json, number, text, to_json};

pub use brigade_api::backend::kitchen::Mode;

/// Sentinel value for an unknown location. No valid coordinate is this large.
const UNKNOWN_COORDINATE_E6: i64 = 200_000_000;

const PAGE_ROWS: usize = 500;

/// Registration of a kitchen, as entered by an operator.
#[derive(Clone, PartialEq)]
pub struct Registration {
    pub id: Id,
    /// Display name.
    pub name: String,
    pub place: Option<Place>,
    /// Whether the kitchen or the backend opens the connection.
    pub mode: Mode,
    /// Addresses of the kitchen's replicas for poll mode, as `http://host:port`.
    pub urls: Vec<String>,
    /// Token that the backend sends to the kitchen in poll mode; empty if there is none.
    pub api_token: String,
}

/// Omits the token, so that it never appears in logs.
impl std::fmt::Debug for Registration {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Registration({} {:?} {:?} {:?} {:?})", self.id, self.name, self.place, self.mode, self.urls)
    }
}

/// A row of the `kitchens` table.
#[derive(Clone, Debug)]
pub struct KitchenRow {
    pub registration: Registration,
    /// Incremented by every exchange that is stored.
    pub beat: u64,
    /// Longest lease ever granted to the kitchen, in milliseconds.
    pub lease_ms: u64,
    /// Change counter, used to detect a stale cached row. Incremented when the kitchen is registered, updated or retired, and when
    /// its state, menu, hours or configuration changes.
    pub stamp: u64,
    /// ID of the kitchen's current outcome series. Sequence numbers are scoped to a series.
    pub series: String,
    /// Sequence number of the last stored outcome.
    pub cursor: u64,
    /// Index of the last log line stored.
    pub logs_cursor: u64,
    /// Latest report. None before the first one.
    pub report: Option<Report>,
    /// Most recent non-empty menu reported by the kitchen.
    pub menu: Vec<Id>,
    /// Wall-clock time of the last contact, in milliseconds since 1970; 0 before the first contact.
    pub contact_wall: u64,
    /// Configuration version that the kitchen is using.
    pub configuration: u64,
    /// Why the kitchen rejected part of the configuration; empty if it accepted everything.
    pub configuration_refused: String,
    /// Incremented when the kitchen's area or groups change.
    pub(crate) profile_revision: u64,
    /// The last day for which the kitchen's counters were recorded, in days since 1970.
    pub(crate) tallied_day: u64,
    /// ID of the report's catalogue. Empty if the kitchen must send full reports.
    pub(crate) catalogue: String,
    /// The lasting problems and the nodes, if the kitchen reports them.
    pub(crate) health: Option<KitchenHealth>,
    /// The rules version to which head office has ordered the kitchen to switch.
    pub(crate) ordered_rules: Option<u32>,
    pub(crate) erasures: super::Erasures,
}

/// The column `report`.
#[derive(serde::Serialize)]
pub(crate) struct StoredReport<'a> {
    #[serde(flatten)]
    pub report: &'a Report,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub health: Option<&'a KitchenHealth>,
}

/// The part of a kitchen's row that the `keeper` task reads every second.
#[derive(Clone, Debug)]
pub struct Beat {
    pub id: Id,
    /// Incremented by every exchange that is stored.
    pub beat: u64,
    /// Longest lease ever granted to the kitchen, in milliseconds.
    pub lease_ms: u64,
    /// Change counter, used to detect that a cached row is stale.
    pub stamp: u64,
    /// Wall-clock time of the last contact, in milliseconds since 1970.
    pub contact_wall: u64,
    /// True if the kitchen has been retired. Even then, its orders can't be reassigned until its lease has expired.
    pub is_retired: bool,
}

/// Converts a location to latitude and longitude in millionths of a degree.
pub(crate) fn place_e6(place: Option<Place>) -> (i64, i64) {
    place.map_or((UNKNOWN_COORDINATE_E6, UNKNOWN_COORDINATE_E6), |p| {
        ((p.lat * 1e6).round() as i64, (p.lon * 1e6).round() as i64)
    })
}

/// Converts latitude and longitude, given in millionths of a degree, to a location.
pub(crate) fn place_of(lat_e6: i64, lon_e6: i64) -> Option<Place> {
    (lat_e6 != UNKNOWN_COORDINATE_E6).then(|| Place { lat: lat_e6 as f64 / 1e6, lon: lon_e6 as f64 / 1e6 })
}

fn report_of(row: &AnyRow) -> Result<Option<Report>, Error> {
    let (report, update) = (text(row, "report")?, text(row, "report_update")?);
    if report.is_empty() {
        return Ok(None);
    }
    let mut report: Report = json(&report, "a kitchen's report")?;
    if !update.is_empty() {
        report.apply_update(json(&update, "a kitchen's update")?);
    }
    Ok(Some(report))
}

fn health_of(row: &AnyRow) -> Result<Option<KitchenHealth>, Error> {
    #[derive(serde::Deserialize)]
    struct Stored {
        health: Option<KitchenHealth>,
    }
    let report = text(row, "report")?;
    if report.is_empty() { Ok(None) } else { Ok(json::<Stored>(&report, "a kitchen's health")?.health) }
}

/// The query for `kitchen_of`, which leaves out retired kitchens.
macro_rules! select_kitchens {
    ($condition:literal) => {
        concat!(
            "SELECT kitchens.*, COALESCE(ordered_rules, 0) AS ordered_rules, COALESCE(erasures, '{}') AS erasures ",
            "FROM kitchens LEFT JOIN kitchen_requests ON kitchen = id WHERE retired = 0 AND ",
            $condition
        )
    };
}

fn kitchen_of(row: &AnyRow) -> Result<KitchenRow, Error> {
    let e6 = |column| sqlx::Row::try_get::<i64, _>(row, column);
    let registration = Registration {
        id: id(&text(row, "id")?)?,
        name: text(row, "name")?,
        place: place_of(e6("lat_e6")?, e6("lon_e6")?),
        mode: if text(row, "mode")? == Mode::Poll.as_str() { Mode::Poll } else { Mode::Pull },
        urls: json(&text(row, "urls")?, "a kitchen's urls")?,
        api_token: text(row, "api_token")?,
    };
    Ok(KitchenRow {
        registration,
        beat: number(row, "beat")?,
        lease_ms: number(row, "lease_ms")?,
        stamp: number(row, "stamp")?,
        series: text(row, "series")?,
        cursor: number(row, "cursor")?,
        logs_cursor: number(row, "logs_cursor")?,
        report: report_of(row)?,
        catalogue: text(row, "catalogue")?,
        health: health_of(row)?,
        ordered_rules: u32::try_from(number(row, "ordered_rules")?).ok().filter(|rules| *rules > 0),
        erasures: json(&text(row, "erasures")?, "a kitchen's erasures")?,
        menu: json(&text(row, "menu")?, "a kitchen's menu")?,
        contact_wall: number(row, "contact_wall")?,
        configuration: number(row, "configuration")?,
        configuration_refused: text(row, "configuration_refused")?,
        profile_revision: number(row, "profile_revision")?,
        tallied_day: number(row, "tallied_day")?,
    })
}

impl Store {
    /// Returns all kitchens that are not retired.
    pub async fn kitchens(&self) -> Result<Vec<KitchenRow>, Error> {
        // Reports are large, so they are read in pages.
        let (sql, mut all) = (select_kitchens!("id > $1 ORDER BY id LIMIT $2"), Vec::<KitchenRow>::new());
        loop {
            let after = all.last().map_or("", |row| row.registration.id.as_str());
            let rows = sqlx::query(sql).bind(after).bind(PAGE_ROWS as i64).fetch_all(&self.read).await?;
            all.extend(rows.iter().map(kitchen_of).collect::<Result<Vec<_>, _>>()?);
            if rows.len() < PAGE_ROWS {
                return Ok(all);
            }
        }
    }

    /// Returns one kitchen, unless it is retired.
    pub async fn kitchen(&self, kitchen: &Id) -> Result<Option<KitchenRow>, Error> {
        self.read_with(kitchen, |c, kitchen| Box::pin(kitchen_in(c, kitchen))).await
    }

    /// Returns the time of the last stored exchange with any kitchen, or 0.
    pub(crate) async fn last_contact_wall(&self) -> Result<u64, Error> {
        let sql = "SELECT CAST(COALESCE(MAX(contact_wall), 0) AS BIGINT) AS wall FROM kitchens WHERE retired = 0";
        number(&sqlx::query(sql).fetch_one(&self.read).await?, "wall")
    }

    /// Returns the exchange counters of all kitchens, including retired ones.
    pub async fn beats(&self) -> Result<Vec<Beat>, Error> {
        let sql = "SELECT id, beat, lease_ms, stamp, contact_wall, retired FROM kitchens";
        let rows = sqlx::query(sql).fetch_all(&self.read).await?;
        let one = |row: &AnyRow| {
            Ok(Beat {
                id: id(&text(row, "id")?)?,
                beat: number(row, "beat")?,
                lease_ms: number(row, "lease_ms")?,
                stamp: number(row, "stamp")?,
                contact_wall: number(row, "contact_wall")?,
                is_retired: flag(row, "retired")?,
            })
        };
        rows.iter().map(one).collect()
    }
}

/// Reads one kitchen within a transaction, unless it is retired.
pub(crate) async fn kitchen_in(connection: &mut AnyConnection, kitchen: &Id) -> Result<Option<KitchenRow>, Error> {
    let sql = select_kitchens!("id = $1");
    sqlx::query(sql).bind(kitchen.as_str()).fetch_optional(connection).await?.as_ref().map(kitchen_of).transpose()
}

/// Locks a kitchen's row until the transaction ends, so that no other transaction promises the same stock or capacity.
pub(crate) async fn lock_kitchen(connection: &mut AnyConnection, kitchen: &Id) -> Result<(), Error> {
    sqlx::query("UPDATE kitchens SET beat = beat WHERE id = $1").bind(kitchen.as_str()).execute(connection).await?;
    Ok(())
}

/// Changes a kitchen's name and place. Unlike `put_kitchen`, this does not resynchronize the kitchen.
pub(crate) async fn rename_kitchen(connection: &mut AnyConnection, new: &Registration) -> Result<(), Error> {
    let sql = "UPDATE kitchens SET name = $1, lat_e6 = $2, lon_e6 = $3, stamp = stamp + 1 WHERE id = $4";
    let (lat_e6, lon_e6) = place_e6(new.place);
    sqlx::query(sql).bind(&new.name).bind(lat_e6).bind(lon_e6).bind(new.id.as_str()).execute(connection).await?;
    Ok(())
}

/// Adds a kitchen, or updates its registration. Returns true if the kitchen is new or had been retired.
///
/// An existing kitchen keeps its report and its orders, but its next request starts a new series of outcomes.
pub async fn put_kitchen(connection: &mut AnyConnection, new: &Registration) -> Result<bool, Error> {
    let known = sqlx::query("SELECT retired FROM kitchens WHERE id = $1").bind(new.id.as_str());
    let known = known.fetch_optional(&mut *connection).await?;
    let is_new = known.map(|row| flag(&row, "retired")).transpose()?.unwrap_or(true);
    let sql = "INSERT INTO kitchens (id, name, lat_e6, lon_e6, mode, urls, api_token, retired, beat, lease_ms, stamp, series, cursor, \
               logs_cursor, report, menu, contact_wall, configuration, configuration_refused) \
               VALUES ($1, $2, $3, $4, $5, $6, $7, 0, 0, 0, 1, '', 0, 0, '', '[]', 0, 0, '') ON CONFLICT (id) DO UPDATE SET \
               name = $2, lat_e6 = $3, lon_e6 = $4, mode = $5, urls = $6, api_token = $7, retired = 0, series = '', \
               stamp = kitchens.stamp + 1";
    let (lat_e6, lon_e6) = place_e6(new.place);
    let query = sqlx::query(sql).bind(new.id.as_str()).bind(&new.name).bind(lat_e6).bind(lon_e6);
    let query = query.bind(new.mode.as_str()).bind(to_json(&new.urls)).bind(&new.api_token);
    query.execute(connection).await?;
    Ok(is_new)
}

/// Retires a kitchen. The kitchen keeps its orders until its lease expires. Returns false if there is no such kitchen.
pub async fn retire_kitchen(connection: &mut AnyConnection, kitchen: &Id) -> Result<bool, Error> {
    let sql = "UPDATE kitchens SET retired = 1, stamp = stamp + 1 WHERE id = $1 AND retired = 0";
    Ok(sqlx::query(sql).bind(kitchen.as_str()).execute(connection).await?.rows_affected() == 1)
}

/// Increments the kitchen's exchange counter and returns the kitchen's row, which stays locked until the transaction ends.
pub async fn increment_beat(
    connection: &mut AnyConnection,
    kitchen: &Id,
    lease_ms: u64,
    wall: u64,
) -> Result<Option<KitchenRow>, Error> {
    if super::open_ledger(connection, kitchen, lease_ms, wall).await?.is_none() {
        return Ok(None);
    }
    kitchen_in(connection, kitchen).await
}

/// Locks the kitchen's row if the exchange counter is still `beat`. Returns false if the kitchen has made contact since.
pub async fn lock_at_beat(connection: &mut AnyConnection, kitchen: &Id, beat: u64) -> Result<bool, Error> {
    let sql = "UPDATE kitchens SET beat = beat WHERE id = $1 AND beat = $2";
    let done = sqlx::query(sql).bind(kitchen.as_str()).bind(int(beat)).execute(connection).await?;
    Ok(done.rows_affected() == 1)
}

/// Replaces the report without counting an exchange, unless the row has changed since `stamp`. The kitchen must then send a full report.
pub(crate) async fn replace_report(
    connection: &mut AnyConnection,
    kitchen: &Id,
    stamp: u64,
    report: &Report,
    health: &KitchenHealth,
) -> Result<(), Error> {
    let sql = "UPDATE kitchens SET report = $1, report_update = '', catalogue = '', stamp = stamp + 1 WHERE id = $2 AND stamp = $3";
    let report = to_json(&StoredReport { report, health: Some(health) });
    sqlx::query(sql).bind(report).bind(kitchen.as_str()).bind(int(stamp)).execute(connection).await?;
    Ok(())
}
