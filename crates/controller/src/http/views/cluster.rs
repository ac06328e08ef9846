//! The controller cluster, as one replica sees it.

use brigade_replica::Space;

pub use brigade_api::kitchen::cluster::{
    BrokerView, ClusterView, LogView, MemberView, ReadyView, StorageView, TenureView, TransferView,
};

pub(crate) fn describe_storage(space: Space) -> StorageView {
    let Space { free_bytes, free_min_bytes } = space;
    StorageView { low: space.is_low(), free_bytes, free_min_bytes }
}
