//! The six kitchens, and what a person with a clock and a map would say about them.

use jiff::Timestamp;
use jiff::civil::{Date, Weekday, date};
use serde_json::{Value, json};

pub const MINUTE: u64 = 60_000;
pub const HOUR: u64 = 60 * MINUTE;
pub const DAY: u64 = 24 * HOUR;
/// Thursday, 25 March 2027, 06:00 UTC. Both time zones change to summer time on the Sunday.
pub const START: u64 = 1_805_954_400_000;
pub const HOLIDAY: Date = date(2027, 3, 26);
pub const LAST_ORDER_MS: u64 = 30 * MINUTE;

#[derive(Clone, Copy, Debug)]
pub struct Point {
    pub lat: f64,
    pub lon: f64,
}

#[derive(Clone, Copy)]
pub enum Reach {
    RadiusKm(f64),
    /// A rectangle around the kitchen: half its height and half its width, in degrees.
    Rectangle(f64, f64),
    /// The kitchen has no location, and serves only guests who collect.
    None,
}

/// Minutes since midnight. A period that ends before it begins runs into the next day.
type Period = (u64, u64);

pub struct Shop {
    pub id: &'static str,
    pub zone: &'static str,
    pub place: Point,
    pub reach: Reach,
    pub weekdays: &'static [Period],
    /// The periods of Friday and Saturday.
    pub weekend: &'static [Period],
    pub keeps_holiday: bool,
}

const DAYTIME: &[Period] = &[(11 * 60, 22 * 60)];
const LATE: &[Period] = &[(11 * 60, 4 * 60)];
const TWO_MEALS: &[Period] = &[(12 * 60, 15 * 60), (19 * 60, 2 * 60 + 30)];

const fn describe(id: &'static str, zone: &'static str, lat: f64, lon: f64, reach: Reach) -> Shop {
    Shop { id, zone, place: Point { lat, lon }, reach, weekdays: DAYTIME, weekend: DAYTIME, keeps_holiday: false }
}

pub const SHOPS: [Shop; 6] = [
    Shop { weekend: LATE, ..describe("berlin-mitte", "Europe/Berlin", 52.52, 13.40, Reach::RadiusKm(5.0)) },
    describe("berlin-south", "Europe/Berlin", 52.49, 13.42, Reach::Rectangle(0.04, 0.06)),
    Shop { keeps_holiday: true, ..describe("munich", "Europe/Berlin", 48.14, 11.58, Reach::RadiusKm(4.0)) },
    Shop { keeps_holiday: true, ..describe("munich-kiosk", "Europe/Berlin", 48.15, 11.56, Reach::None) },
    Shop {
        weekdays: TWO_MEALS,
        weekend: TWO_MEALS,
        ..describe("lisbon-baixa", "Europe/Lisbon", 38.71, -9.14, Reach::Rectangle(0.03, 0.04))
    },
    describe("lisbon-north", "Europe/Lisbon", 38.74, -9.15, Reach::RadiusKm(4.5)),
];

impl Shop {
    fn list_periods(&self, day: Date) -> &'static [Period] {
        match day.weekday() {
            _ if self.keeps_holiday && day == HOLIDAY => &[],
            Weekday::Friday | Weekday::Saturday => self.weekend,
            _ => self.weekdays,
        }
    }

    /// Reads the kitchen's wall clock, and compares it with the sign on the door.
    pub fn is_open(&self, wall: u64) -> bool {
        let zone = jiff::tz::TimeZone::get(self.zone).unwrap();
        let local = zone.to_datetime(Timestamp::from_millisecond(wall as i64).unwrap());
        let minute = local.hour() as u64 * 60 + local.minute() as u64;
        let is_today = |&(opens, closes): &Period| opens <= minute && (minute < closes || closes < opens);
        let is_last_night = |&(opens, closes): &Period| closes < opens && minute < closes;
        self.list_periods(local.date()).iter().any(is_today)
            || self.list_periods(local.date().yesterday().unwrap()).iter().any(is_last_night)
    }

    pub fn takes_orders_for_now(&self, wall: u64) -> bool {
        self.is_open(wall) && self.is_open(wall + LAST_ORDER_MS)
    }

    /// An order may be due at the very moment of closing.
    pub fn can_hand_out(&self, wall: u64) -> bool {
        self.is_open(wall) || self.is_open(wall - 1)
    }

    /// Returns true if the guest is in the area, after the area has been scaled. The scale absorbs differences between models of the Earth.
    pub fn reaches(&self, guest: Point, scale: f64) -> bool {
        let (north, east) = (guest.lat - self.place.lat, guest.lon - self.place.lon);
        match self.reach {
            Reach::RadiusKm(km) => 111.2 * north.hypot(east * guest.lat.to_radians().cos()) <= km * scale,
            Reach::Rectangle(height, width) => north.abs() <= height * scale && east.abs() <= width * scale,
            Reach::None => false,
        }
    }

    /// Returns the location and the area, as the backend's API takes them.
    pub fn write_profile(&self) -> Value {
        let Point { lat, lon } = self.place;
        let area = match self.reach {
            Reach::RadiusKm(km) => json!({ "radius_m": (km * 1_000.0) as u64 }),
            Reach::Rectangle(height, width) => {
                let corners = [(-1.0, -1.0), (1.0, -1.0), (1.0, 1.0), (-1.0, 1.0), (-1.0, -1.0)];
                json!({ "type": "Polygon", "coordinates": [corners.map(|(x, y)| [lon + x * width, lat + y * height])] })
            }
            Reach::None => return json!({}),
        };
        json!({ "place": { "lat": lat, "lon": lon }, "area": area })
    }

    /// Returns the hours, as the kitchen's API takes them.
    pub fn write_hours(&self) -> Value {
        let write = |&(a, b): &Period| format!("{}:{:02}-{}:{:02}", a / 60, a % 60, b / 60, b % 60);
        let days = ["mon", "tue", "wed", "thu", "fri", "sat", "sun"].map(|day| {
            let periods = if matches!(day, "fri" | "sat") { self.weekend } else { self.weekdays };
            (day, Value::from_iter(periods.iter().map(write)))
        });
        let exceptions = Value::from_iter(self.keeps_holiday.then(|| (HOLIDAY.to_string(), json!([]))));
        json!({ "weekly": Value::from_iter(days), "exceptions": exceptions, "last_order_ms": LAST_ORDER_MS })
    }
}
