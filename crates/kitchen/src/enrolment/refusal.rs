//! Reasons why an invitation can't be added or used.

use serde::{Deserialize, Serialize};

use crate::message::Denial;
use crate::{DeviceId, Millis, Refusal, TokenId};

/// The reason why an enrolment request is refused.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[serde(rename_all = "snake_case")]
pub enum EnrolmentRefusal {
    #[error("there is no invitation {invitation}: see /v1/invitations")]
    UnknownInvitation { invitation: TokenId },
    #[error("invitation {invitation} already exists with other values: use a new ID")]
    KeyReused { invitation: TokenId },
    #[error("an invitation must admit 1 to {uses_max} machines, and last 1000 to {life_ms_max} ms")]
    Limits { uses_max: u32, life_ms_max: Millis },
    #[error("a name must have 1 to {max} characters, without a colon")]
    Name { max: usize },
    #[error("only an admin can have a root token")]
    RootRole,
    #[error("there are already {max} open invitations: revoke some")]
    TooManyInvitations { max: usize },
    #[error("this code has expired: ask an admin for a new one")]
    Expired,
    #[error("this code has been revoked: ask an admin for a new one")]
    Revoked,
    #[error("this code has already been used as often as it allows: ask an admin for a new one")]
    UsedUp,
    #[error("this code is for {purpose}: ask an admin for the right kind")]
    WrongPurpose { purpose: String },
    #[error("{device} can't be a device's name, because the brokers reserve it or it contains a colon: choose another")]
    DeviceName { device: DeviceId },
    #[error("another machine is paired as {device}: choose another name, or run `brigade ctl devices remove {device}`")]
    DeviceTaken { device: DeviceId },
    #[error("the kitchen pairs at most {max} devices: remove some")]
    TooManyDevices { max: usize },
    #[error("device {device} was not paired with a code: see /v1/devices")]
    NotPaired { device: DeviceId },
}

impl From<EnrolmentRefusal> for Denial {
    fn from(why: EnrolmentRefusal) -> Self {
        Refusal::Enrolment { why }.into()
    }
}
