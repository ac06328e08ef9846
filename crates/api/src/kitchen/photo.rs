//! The photos that cameras take for their verdicts.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::words::VerdictWord;
use brigade_types::{Photo, PizzaId};

/// A camera's photo.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct PhotoView {
    /// SHA-256 hash of the file.
    pub sha256: String,
    /// Route of this API that serves the file, while the camera keeps it.
    pub path: String,
}

/// A verdict with its photo.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct InspectionView {
    /// ID of the pizza in the photo.
    pub pizza: String,
    /// The inspected step: `prep`, `bake` or `finish`.
    pub stage: String,
    /// The camera's verdict. Null if the inspection failed.
    #[schema(value_type = Option<VerdictWord>)]
    pub verdict: Option<String>,
    #[serde(flatten)]
    pub photo: PhotoView,
}

/// The photos of one item of an order.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct PhotoList {
    /// Oldest first.
    pub items: Vec<InspectionView>,
}

impl PhotoView {
    pub fn of(pizza: PizzaId, photo: &Photo) -> Self {
        Self { sha256: photo.sha256.clone(), path: format!("/v1/pizzas/{pizza}/photos/{}", photo.sha256) }
    }
}
