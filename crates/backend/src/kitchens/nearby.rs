//! Finds the kitchens that may deliver to a place, without visiting the others.
//!
//! Places are points in space, so neither the poles nor the 180th meridian is a special case. The result may contain kitchens that are too
//! far away; `serving` has the exact test.

use rstar::primitives::{GeomWithData, Rectangle};
use rstar::{AABB, RTree};

use brigade_protocol::Id;

use crate::orders::new_order::Place;

const EARTH_RADIUS_M: f64 = 6_371_000.0;
/// A refusal names at most this many kitchens that have no location.
const UNLOCATED_MAX: usize = 5;

#[derive(Clone, Debug)]
pub(super) struct Nearby {
    located: RTree<GeomWithData<Rectangle<[f64; 3]>, Id>>,
    unlocated: Vec<Id>,
}

impl Nearby {
    /// Indexes kitchens, each with its place and the distance in metres to the farthest point of its area.
    pub(crate) fn of<'a>(kitchens: impl Iterator<Item = (&'a Id, Option<(Place, u64)>)>) -> Self {
        let (mut located, mut unlocated) = (Vec::new(), Vec::new());
        for (id, reach) in kitchens {
            match reach {
                Some((place, metres)) => located.push(GeomWithData::new(surround(&place, metres).into(), id.clone())),
                None => unlocated.extend((unlocated.len() < UNLOCATED_MAX).then(|| id.clone())),
            }
        }
        Self { located: RTree::bulk_load(located), unlocated }
    }

    pub(crate) fn has_locations(&self) -> bool {
        self.located.size() > 0
    }

    /// Returns, ordered by ID, the kitchens that are within `metres` or whose area may contain the guest, and some without a location.
    pub(crate) fn find(&self, guest: &Place, metres: u64) -> Vec<&Id> {
        let near = self.located.locate_in_envelope_intersecting(surround(guest, metres)).map(|kitchen| &kitchen.data);
        let mut found: Vec<&Id> = near.chain(&self.unlocated).collect();
        found.sort_unstable();
        found
    }
}

/// Returns a cube that contains everything within `metres` of the place, with room for rounding.
fn surround(place: &Place, metres: u64) -> AABB<[f64; 3]> {
    let (lat, lon, half) = (place.lat.to_radians(), place.lon.to_radians(), metres as f64 * 1.02 + 10.0);
    let centre = [lat.cos() * lon.cos(), lat.cos() * lon.sin(), lat.sin()].map(|unit| unit * EARTH_RADIUS_M);
    AABB::from_corners(centre.map(|at| at - half), centre.map(|at| at + half))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn kitchen_is_found_across_180th_meridian_and_by_its_own_area() {
        let kitchens = [("east", 179.99, 0), ("far", 170.0, 0), ("wide", 179.5, 60_000)]
            .map(|(id, lon, m)| (id.parse().unwrap(), lon, m));
        let nearby = Nearby::of(kitchens.iter().map(|(id, lon, m)| (id, Some((Place { lat: -16.8, lon: *lon }, *m)))));
        let found = nearby.find(&Place { lat: -16.8, lon: -179.99 }, 5_000);
        assert_eq!(found.into_iter().map(Id::as_str).collect::<Vec<_>>(), ["east", "wide"]);
    }
}
