//! A kitchen's delivery area: a radius, or polygons from GeoJSON (RFC 7946).

use geo::{BoundingRect, Coord, CoordsIter, Intersects, LineString, MultiPolygon, Polygon, Rect, Validation};
use geojson::{GeoJson, Geometry, GeometryValue, PolygonType, Position};
use serde::Deserialize;
use serde_json::Value;

use brigade_api::FieldError;

use crate::orders::new_order::Place;

/// No delivery goes further than this, in metres.
pub(crate) const REACH_M_MAX: u64 = 100_000;
/// Maximum number of positions in an area. Checking a polygon for crossing lines takes quadratic time.
const POSITIONS_MAX: usize = 2_000;
/// Maximum size of an area as JSON, including any properties of its features.
const BYTES_MAX: usize = 256 << 10;

#[derive(Clone, Debug)]
pub(crate) struct Area {
    source: Value,
    shape: Shape,
}

#[derive(Clone, Debug)]
enum Shape {
    RadiusM(u64),
    /// The polygons, which may overlap, and their bounding box.
    Polygons(MultiPolygon, Rect),
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Circle {
    radius_m: u64,
}

fn refuse(why: impl ToString) -> FieldError {
    FieldError::new("area", why)
}

impl Area {
    /// Reads an area that has been checked before.
    pub(crate) fn read(source: Value) -> Result<Self, FieldError> {
        if source.get("type").is_none() {
            let circle =
                Circle::deserialize(&source).ok().filter(|circle| (1..=REACH_M_MAX).contains(&circle.radius_m));
            let advice = format!("use a GeoJSON polygon, or radius_m with a whole number from 1 to {REACH_M_MAX}");
            return Ok(Self { shape: Shape::RadiusM(circle.ok_or_else(|| refuse(advice))?.radius_m), source });
        }
        let polygons = read_polygons(&source)?;
        let bounds = polygons.bounding_rect().ok_or_else(|| refuse("it contains no polygon"))?;
        Ok(Self { source, shape: Shape::Polygons(polygons, bounds) })
    }

    /// Reads and checks a new area.
    pub(crate) fn check(mut source: Value) -> Result<Self, FieldError> {
        if let Some(radius) = source.get_mut("radius_m") {
            brigade_api::json::make_numbers_whole(radius);
        }
        if source.to_string().len() > BYTES_MAX {
            return Err(refuse(format!("it is larger than {BYTES_MAX} bytes: simplify it")));
        }
        let area = Self::read(source)?;
        if let Shape::Polygons(polygons, _) = &area.shape {
            check_polygons(polygons)?;
        }
        Ok(area)
    }

    /// Refuses an area that its kitchen can't serve. This also catches swapped coordinates.
    pub(crate) fn check_kitchen(&self, kitchen: Option<&Place>) -> Result<(), FieldError> {
        let missing = || FieldError::new("place", "a kitchen with an area needs a place: set one, or remove the area");
        let kitchen = kitchen.ok_or_else(missing)?;
        let farthest_m = self.measure_reach_m(kitchen);
        if farthest_m <= REACH_M_MAX {
            return Ok(());
        }
        let (km, km_max) = (farthest_m / 1_000, REACH_M_MAX / 1_000);
        Err(refuse(format!(
            "it reaches {km} km from the kitchen: use at most {km_max} km. GeoJSON gives the longitude first"
        )))
    }

    /// Returns the distance from the kitchen to the farthest point of the area, in metres.
    pub(crate) fn measure_reach_m(&self, kitchen: &Place) -> u64 {
        match &self.shape {
            Shape::RadiusM(radius_m) => *radius_m,
            Shape::Polygons(polygons, _) => {
                polygons.coords_iter().map(|c| kitchen.metres_to(&Place { lat: c.y, lon: c.x })).max().unwrap_or(0)
            }
        }
    }

    /// Returns the area as the operator sent it.
    pub(crate) fn source(&self) -> &Value {
        &self.source
    }

    /// Returns true if the guest is within the area, or on its edge.
    pub(crate) fn contains(&self, kitchen: &Place, guest: &Place) -> bool {
        match &self.shape {
            Shape::RadiusM(radius_m) => kitchen.metres_to(guest) <= *radius_m,
            Shape::Polygons(polygons, bounds) => {
                let point = Coord { x: guest.lon, y: guest.lat };
                bounds.intersects(&point) && polygons.iter().any(|polygon| polygon.intersects(&point))
            }
        }
    }
}

fn read_polygons(source: &Value) -> Result<MultiPolygon, FieldError> {
    let document = GeoJson::deserialize(source).map_err(|error| refuse(format!("it is not GeoJSON: {error:.200}")))?;
    let geometries: Vec<Geometry> = match document {
        GeoJson::Geometry(geometry) => vec![geometry],
        GeoJson::Feature(feature) => feature.geometry.into_iter().collect(),
        GeoJson::FeatureCollection(all) => all.features.into_iter().filter_map(|feature| feature.geometry).collect(),
    };
    let polygons: Vec<Vec<Polygon>> = geometries.iter().map(convert_geometry).collect::<Result<_, _>>()?;
    Ok(MultiPolygon(polygons.concat()))
}

fn convert_geometry(geometry: &Geometry) -> Result<Vec<Polygon>, FieldError> {
    match &geometry.value {
        GeometryValue::Polygon { coordinates } => Ok(vec![convert_polygon(coordinates)?]),
        GeometryValue::MultiPolygon { coordinates } => coordinates.iter().map(convert_polygon).collect(),
        GeometryValue::GeometryCollection { geometries } => {
            Ok(geometries.iter().map(convert_geometry).collect::<Result<Vec<_>, _>>()?.concat())
        }
        // A map that was drawn as KML often has a pin for the shop. A line could be the outline of a zone, so it is not skipped.
        GeometryValue::Point { .. } | GeometryValue::MultiPoint { .. } => Ok(Vec::new()),
        GeometryValue::LineString { .. } | GeometryValue::MultiLineString { .. } => {
            Err(refuse(format!("it contains a {}: use only Polygon and MultiPolygon", geometry.value.type_name())))
        }
    }
}

/// The conversions in `geojson` panic if a position has fewer than two numbers.
fn convert_polygon(rings: &PolygonType) -> Result<Polygon, FieldError> {
    let convert = |position: &Position| match position.as_slice() {
        [x, y, ..] => Ok(Coord { x: *x, y: *y }),
        short => Err(refuse(format!("{short:?} is not a position: give the longitude and the latitude"))),
    };
    let mut rings = rings.iter().map(|ring| ring.iter().map(convert).collect::<Result<LineString, _>>());
    let exterior = rings.next().ok_or_else(|| refuse("a polygon is empty"))??;
    Ok(Polygon::new(exterior, rings.collect::<Result<_, _>>()?))
}

fn check_polygons(polygons: &MultiPolygon) -> Result<(), FieldError> {
    let positions = polygons.coords_count();
    if positions > POSITIONS_MAX {
        return Err(refuse(format!("it has {positions} positions: use at most {POSITIONS_MAX}")));
    }
    if let Some(wrong) = polygons.coords_iter().find(|c| Place { lat: c.y, lon: c.x }.fault().is_some()) {
        return Err(refuse(format!(
            "[{}, {}] is not a position: give the longitude and the latitude in degrees",
            wrong.x, wrong.y
        )));
    }
    polygons.iter().zip(1..).try_for_each(|(polygon, number)| match polygon.check_validation() {
        Ok(()) if polygon.exterior().0.is_empty() => Err(refuse(format!("polygon {number} is empty"))),
        Ok(()) => Ok(()),
        Err(error) => Err(refuse(format!("polygon {number} is invalid: {error}"))),
    })
}
