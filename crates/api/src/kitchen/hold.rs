//! Holds and their owners.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

declare! {
    define_hold_view, derive(Deserialize);

    /// A hold or a maintenance request, with the name of the person who made it.
    #[derive(Clone, Debug, Serialize, ToSchema)]
    pub struct HoldView {
        /// Name of the token, followed by the name that the person gave, as in `tablet: ann`. Only the token's name is verified.
        pub owner: String,
        /// Reason supplied by the owner, or an empty string.
        pub reason: String,
        /// Time when the hold began (RFC 3339, UTC).
        pub since: String,
        /// Zone that is on hold. An empty name means the whole kitchen. Null for a hold on a single device.
        pub zone: Option<String>,
    }
}
