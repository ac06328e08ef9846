//! State shared by the `link` and `rivals` modules. It records whether this cluster claims control of the devices, and which leader
//! announcements have been received.

use std::collections::VecDeque;
use std::sync::OnceLock;

use parking_lot::Mutex;
use tokio::sync::watch;

use brigade_mqtt::Message;
use brigade_protocol::{ClusterId, Leader, cluster, decode};

/// Maximum number of leader announcements to keep. A follower never consumes them, so they would otherwise accumulate.
const ANNOUNCEMENTS_MAX: usize = 64;

#[derive(Default)]
pub(in crate::leader) struct Presence {
    cluster_id: OnceLock<ClusterId>,
    is_claiming: watch::Sender<bool>,
    announcements: Mutex<VecDeque<Announcement>>,
}

/// A received leader announcement.
pub(super) struct Announcement {
    /// Index of the broker, in configuration order.
    pub link: usize,
    pub leader: Leader,
    pub sender: Option<ClusterId>,
    pub is_retained: bool,
    /// True if the message is signed with this node's key, or if it is unsigned and this node has no key.
    pub is_trusted: bool,
}

impl Presence {
    pub(super) fn cluster_id(&self) -> Option<ClusterId> {
        self.cluster_id.get().copied()
    }

    /// Stores the cluster ID. Returns true if it was not known before.
    pub(super) fn learn_cluster_id(&self, id: Option<ClusterId>) -> bool {
        id.is_some_and(|id| self.cluster_id.set(id).is_ok())
    }

    pub(in crate::leader) fn is_claiming(&self) -> bool {
        *self.is_claiming.borrow()
    }

    pub(super) fn set_claiming(&self, is_claiming: bool) {
        self.is_claiming.send_replace(is_claiming);
    }

    pub(in crate::leader) async fn wait_for_claiming(&self, wanted: bool) {
        // The channel can't close, because `self` owns the sender.
        let _ = self.is_claiming.subscribe().wait_for(|is_claiming| *is_claiming == wanted).await;
    }

    /// Records the message if it is a leader announcement.
    pub(super) fn record_announcement(&self, link: usize, message: &Message, is_trusted: bool) {
        let is_announcement = message.topic().ends_with("/ctl/leader");
        let Some(Ok(leader)) = is_announcement.then(|| decode(message.payload())) else { return };
        let (sender, is_retained) = (cluster::read_sender(message.payload()), message.is_retained());
        let mut announcements = self.announcements.lock();
        if announcements.len() == ANNOUNCEMENTS_MAX {
            announcements.pop_front();
        }
        announcements.push_back(Announcement { link, leader, sender, is_retained, is_trusted });
    }

    pub(super) fn take_announcements(&self) -> VecDeque<Announcement> {
        std::mem::take(&mut self.announcements.lock())
    }
}
