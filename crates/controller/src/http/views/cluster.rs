//! The controller cluster, as one replica sees it.

use serde::Serialize;
use utoipa::ToSchema;

use brigade_replica::Space;

pub use brigade_api::kitchen::cluster::{BrokerView, LogView, MemberView, ReadyView, TenureView, TransferView};

brigade_api::define_cluster_views!();

impl From<Space> for StorageView {
    fn from(space: Space) -> Self {
        let Space { free_bytes, free_min_bytes } = space;
        Self { low: space.is_low(), free_bytes, free_min_bytes }
    }
}
