//! Admits machines and people by invitation, and stores the settings that all nodes follow.
//!
//! The state contains only hashes of codes, tokens and broker passwords. The exceptions are the token for the backend, which the kitchen must
//! send, and the recovery key. The keys of the certificate authorities never enter the log, so a backup does not contain them.

mod invitations;
mod members;
mod pairing;
mod recovery;
mod refusal;
mod settings;

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};

use crate::message::{Denial, Detail, Message};
use crate::state::table::{Table, owns_rows};
use crate::{DeviceId, Kitchen, NodeId, Reply, TokenHash, TokenId};

pub use invitations::{INVITATIONS_MAX, Invitation, NewInvitation, Purpose};
pub(crate) use invitations::{Invitations, end_access};
pub(crate) use members::Members;
pub use members::{Member, NewMember, Timers};
pub use pairing::Pairing;
pub(crate) use pairing::Pairings;
pub use recovery::StoredKey;
pub use refusal::EnrolmentRefusal;
pub use settings::{BACKEND, NodeSettings, OPEN, STORE, SettingsChange, SharedSettings, Source, UNSET, find_unit};

/// A command that changes the invitations, or the access that they have granted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum EnrolmentChange {
    Invite(NewInvitation),
    RevokeInvitation {
        invitation: TokenId,
    },
    /// Uses an invitation. A request with the same `claim` is a retry, and is not counted again.
    Redeem {
        invitation: TokenId,
        claim: TokenHash,
        newcomer: Newcomer,
    },
    /// Registers the node that has created the kitchen.
    RegisterFounder {
        claim: TokenHash,
        node: NewMember,
    },
    /// Records that a node has become a voter.
    ConfirmNode {
        node: NodeId,
    },
    /// Ends the access of a node that has left the cluster.
    ForgetNode {
        node: NodeId,
    },
    /// Ends a device's access to the embedded brokers.
    Unpair {
        device: DeviceId,
    },
    /// Replaces the connection to the backend, in a kitchen whose rules lack `StoreSettings`. None ends it.
    LinkBackend(Option<BackendLink>),
    /// Records the settings with which a node runs.
    NoteSettings {
        node: NodeId,
        settings: NodeSettings,
    },
    StoreSettings(SettingsChange),
    ChangeRecoveryKey(StoredKey),
}

/// The machine or person that uses an invitation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Newcomer {
    Node(NewMember),
    /// The devices of one machine, with their hashed broker passwords.
    Devices {
        machine: TokenHash,
        passwords: BTreeMap<DeviceId, String>,
    },
    /// A person or a screen, with the hash of the new API token.
    Person {
        token: TokenHash,
    },
}

/// A kitchen's connection to its backend.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BackendLink {
    pub urls: Vec<String>,
    pub token: String,
    /// The backend's CA certificate (PEM). If None, the system trust store is used.
    pub ca: Option<String>,
}

/// Omits the token.
impl fmt::Debug for BackendLink {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "BackendLink({:?})", self.urls)
    }
}

/// The values that apply to all nodes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Common {
    /// The highest node ID that was ever assigned.
    last_node: NodeId,
    timers: Option<Timers>,
    backend: Option<BackendLink>,
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    settings: SharedSettings,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    recovery_key: Option<StoredKey>,
}

/// A table with at most one row.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct StoredCommon {
    rows: Table<u8, Common>,
}

owns_rows!(StoredCommon, u8, Common);

impl StoredCommon {
    fn update(&mut self, change: impl FnOnce(&mut Common)) {
        let mut common = self.rows.get(&0).cloned().unwrap_or_default();
        change(&mut common);
        self.rows.insert(0, common);
    }
}

/// The invitations, and the nodes and devices that they have admitted.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Enrolment {
    pub(crate) invitations: Invitations,
    pub(crate) members: Members,
    pub(crate) pairings: Pairings,
    pub(crate) common: StoredCommon,
}

impl Enrolment {
    /// Returns the invitations, including those that have recently ended.
    pub fn invitations(&self) -> impl Iterator<Item = &Invitation> {
        self.invitations.values()
    }

    pub fn invitation(&self, id: &TokenId) -> Option<&Invitation> {
        self.invitations.get(id)
    }

    /// Returns the nodes that `brigade init` and `brigade join` have set up, by ID.
    pub fn members(&self) -> impl Iterator<Item = &Member> {
        self.members.values()
    }

    pub fn pairings(&self) -> impl Iterator<Item = (&DeviceId, &Pairing)> {
        self.pairings.iter()
    }

    /// Returns the Raft timers that suit the slowest node that has ever joined.
    pub fn timers(&self) -> Option<Timers> {
        self.common.get(&0)?.timers
    }

    /// Returns the connection from `LinkBackend`, until the stored settings have taken its place.
    pub fn backend(&self) -> Option<&BackendLink> {
        self.common.get(&0)?.backend.as_ref()
    }

    /// Returns None under rules version 11, whose release can't open a sealed backup.
    pub fn recovery_key(&self) -> Option<&StoredKey> {
        self.common.get(&0)?.recovery_key.as_ref()
    }

    pub fn settings(&self) -> Option<&SharedSettings> {
        Some(&self.common.get(&0)?.settings)
    }

    /// Returns the stored settings. A key is missing until the nodes' files have been compared.
    pub fn list_stored_settings(&self) -> NodeSettings {
        self.list_settings_of(STORE)
    }

    /// Returns the stored settings of the backup from which the kitchen was restored. They apply to the keys that are still missing.
    pub fn list_restored_settings(&self) -> NodeSettings {
        self.list_settings_of(settings::RESTORED)
    }

    fn list_settings_of(&self, node: NodeId) -> NodeSettings {
        self.settings().and_then(|settings| settings.nodes.get(&node)).cloned().unwrap_or_default()
    }
}

pub(crate) fn change_enrolment(
    kitchen: &mut Kitchen,
    change: &EnrolmentChange,
    actor: &str,
    wall: u64,
) -> Result<Reply, Denial> {
    match change {
        EnrolmentChange::Invite(new) => kitchen.enrolment.invitations.add(new, actor, wall),
        EnrolmentChange::RevokeInvitation { invitation } => kitchen.enrolment.invitations.revoke(invitation),
        EnrolmentChange::Redeem { invitation, claim, newcomer } => {
            invitations::redeem(kitchen, invitation, claim, newcomer, wall)
        }
        EnrolmentChange::RegisterFounder { claim, node } => members::register_founder(kitchen, claim, node, wall),
        EnrolmentChange::ConfirmNode { node } => Ok(kitchen.enrolment.members.confirm(*node)),
        EnrolmentChange::ForgetNode { node } => Ok(members::forget(kitchen, *node)),
        EnrolmentChange::Unpair { device } => pairing::unpair(kitchen, device, actor),
        EnrolmentChange::LinkBackend(link) if link.as_ref() == kitchen.enrolment.backend() => Ok(Reply::Unchanged),
        EnrolmentChange::LinkBackend(link) => {
            kitchen.enrolment.common.update(|common| common.backend.clone_from(link));
            Ok(Reply::Done)
        }
        EnrolmentChange::NoteSettings { node, settings } => {
            kitchen.enrolment.common.update(|common| common.settings.note(*node, settings));
            Ok(Reply::Done)
        }
        EnrolmentChange::ChangeRecoveryKey(key) => Ok(recovery::change_key(kitchen, key)),
        EnrolmentChange::StoreSettings(change) => {
            kitchen.enrolment.common.update(|common| {
                if common.settings.store(change) {
                    common.backend = None;
                }
            });
            Ok(Reply::Done)
        }
    }
}

/// Ends all access that depends on the old nodes' keys. A restored kitchen has new nodes, and its devices pair again.
pub(crate) fn forget_machines(kitchen: &mut Kitchen) {
    for node in kitchen.enrolment.members.keys().copied().collect::<Vec<_>>() {
        members::forget(kitchen, node);
    }
    let old = std::mem::take(&mut kitchen.enrolment);
    let mut settings = old.settings().cloned().unwrap_or_default();
    settings.reopen();
    let recovery_key = old.recovery_key().cloned();
    let kept = Common { backend: old.backend().cloned(), settings, recovery_key, ..Common::default() };
    if kept != Common::default() {
        kitchen.enrolment.common.update(|common| *common = kept);
    }
}

impl EnrolmentChange {
    /// Returns the action, object and detail for the audit log.
    pub(crate) fn describe(&self) -> Option<(&'static str, String, Option<Message>)> {
        let (action, object, detail) = match self {
            Self::Invite(new) => {
                let detail = Detail::Invitation { purpose: new.purpose.clone(), uses_max: new.uses_max };
                ("add_invitation", format!("invitations/{}", new.id), Some(detail))
            }
            Self::RevokeInvitation { invitation } => ("revoke_invitation", format!("invitations/{invitation}"), None),
            Self::Redeem { invitation, newcomer, .. } => {
                ("use_invitation", format!("invitations/{invitation}"), newcomer.describe())
            }
            Self::Unpair { device } => ("unpair_device", format!("devices/{device}"), None),
            Self::LinkBackend(Some(link)) => {
                ("connect_backend", "backend".to_owned(), Some(Detail::Backend { urls: link.urls.clone() }))
            }
            Self::LinkBackend(None) => ("disconnect_backend", "backend".to_owned(), None),
            Self::StoreSettings(change) => {
                change.describe().map(|(action, object, detail)| (action, object.to_owned(), detail))?
            }
            Self::RegisterFounder { .. }
            | Self::ConfirmNode { .. }
            | Self::ForgetNode { .. }
            | Self::ChangeRecoveryKey(_)
            | Self::NoteSettings { .. } => return None,
        };
        Some((action, object, detail.map(Into::into)))
    }
}

impl Newcomer {
    fn describe(&self) -> Option<Detail> {
        match self {
            Self::Node(new) => Some(Detail::NewNode { peer: new.peer.clone() }),
            Self::Devices { passwords, .. } => Some(Detail::Devices { devices: passwords.keys().cloned().collect() }),
            Self::Person { .. } => None,
        }
    }
}
