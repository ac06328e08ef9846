//! The location of a kitchen or a customer.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// A geographic location, in degrees.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Place {
    /// Latitude; positive values are north.
    #[schema(minimum = -90, maximum = 90)]
    pub lat: f64,
    /// Longitude; positive values are east.
    #[schema(minimum = -180, maximum = 180)]
    pub lon: f64,
}

impl Place {
    /// Describes the error if the coordinates are out of range.
    pub fn fault(&self) -> Option<String> {
        let fine = (-90.0..=90.0).contains(&self.lat) && (-180.0..=180.0).contains(&self.lon);
        (!fine).then(|| format!("place is {} {}: use lat -90 to 90 and lon -180 to 180", self.lat, self.lon))
    }

    /// Returns the great-circle distance to another place, in metres.
    ///
    /// Uses the haversine formula on a sphere with a radius of 6,371 km (R. W. Sinnott, "Virtues of the Haversine", Sky and Telescope 68,
    /// 1984). The error is at most half a percent.
    pub fn metres_to(&self, other: &Self) -> u64 {
        let (lat1, lat2) = (self.lat.to_radians(), other.lat.to_radians());
        let half_lat = (lat2 - lat1) / 2.0;
        let half_lon = (other.lon - self.lon).to_radians() / 2.0;
        let a = half_lat.sin().powi(2) + lat1.cos() * lat2.cos() * half_lon.sin().powi(2);
        (2.0 * 6_371_000.0 * a.sqrt().min(1.0).asin()) as u64
    }
}
