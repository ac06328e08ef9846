//! String enums of the API, as listed in the OpenAPI description. Clients can rely on these values.
//!
//! The kitchen's enums do not depend on the OpenAPI library, so their values are repeated here, and a test in the controller checks that they match. Adding a value
//! changes the API. docs/orders/api.md tells clients how to handle unknown values.

use std::borrow::Cow;

use utoipa::openapi::{ObjectBuilder, RefOr, Schema, Type};
use utoipa::{PartialSchema, ToSchema};

/// Returns the schema of a string enum with the values in `words`.
fn one_of(words: &[&'static str], what: &str) -> RefOr<Schema> {
    let text = ObjectBuilder::new().schema_type(Type::String).enum_values(Some(words.iter().copied()));
    text.description(Some(what.trim())).into()
}

macro_rules! words {
    ($(#[doc = $doc:literal] $name:ident: $($word:literal)+;)*) => { $(
        #[doc = $doc]
        pub enum $name {}

        impl $name {
            /// All values.
            pub const ALL: &[&'static str] = &[$($word),+];
        }

        impl PartialSchema for $name {
            fn schema() -> RefOr<Schema> {
                one_of(Self::ALL, $doc)
            }
        }

        impl ToSchema for $name {
            fn name() -> Cow<'static, str> {
                Cow::Borrowed(stringify!($name))
            }
        }
    )* };
}

words! {
    /// Status of an order. READY orders are packed, and RETURNED orders have been given back to the main backend.
    OrderStatusWord: "ACCEPTED" "IN_PROGRESS" "READY" "COLLECTED" "CANCELLED" "FAILED" "RETURNED";
    /// Simplified status of an order, with only four values.
    ClassicStatusWord: "new" "in_progress" "completed" "failed";
    /// Filter for orders: all, open, active, scheduled, ended, a single status, or one of the four classic statuses.
    StatusFilterWord: "all" "open" "active" "scheduled" "ended" "accepted" "in_progress" "ready" "collected" "cancelled" "failed" "returned" "new" "completed";
    /// Origin of an order: placed at this kitchen, or assigned by the main backend.
    SourceWord: "local" "backend";
    /// Production state of a pizza.
    PizzaStateWord: "QUEUED" "PREPPING" "PREPPED" "LOADING" "BAKING" "BAKED" "UNLOADING" "UNLOADED" "SHELVED" "FINISHING" "FINISHED" "PACKED" "UNCERTAIN" "DISCARDED";
    /// Where a pizza is. `between` means that it is being moved from one device to another.
    CustodyWord: "nobody" "device" "between" "counter" "unknown";
    /// Why a pizza was discarded.
    SpoiledWord: "BURNT" "DROPPED" "JUDGED_BAD" "STALE" "BAKE_FAILED" "LOST" "CANCELLED" "VERDICT_LOST";
    /// Result of an inspection by a camera or a person.
    VerdictWord: "PASS" "FAIL" "UNSURE";
    /// Role of a token. It determines which requests are allowed.
    TokenRoleWord: "viewer" "operator" "shop" "backend" "admin";
    /// Outcome of a request. `begun` means that a cluster change was attempted. If the change fails, a second record reports the failure.
    AuditOutcomeWord: "done" "unchanged" "begun" "refused";
    /// Kind of device.
    DeviceKindWord: "robot.before_oven" "oven" "robot.after_oven" "camera" "human" "robot.both";
    /// Overall state of a device.
    DeviceStateWord: "IDLE" "BUSY" "HELD" "SUSPENDED" "SUSPECT" "LOST" "STUCK" "UNCONTROLLED" "QUARANTINED" "DRAINING" "MAINTENANCE" "PENDING" "RETIRED" "PREHEATING";
    /// Whether a device belongs to the kitchen and may get work.
    StandingWord: "PENDING" "ADOPTED" "DRAINING" "MAINTENANCE" "RETIRED";
    /// Whether a device responds and makes progress.
    LifeWord: "LIVE" "SUSPECT" "LOST" "STUCK";
    /// Operating mode of a device. The kitchen gives new work only to devices in AUTOMATIC mode.
    ModeWord: "AUTOMATIC" "INTERVENED" "MANUAL" "SERVICE" "STARTUP";
    /// Condition that the device reports, in PackML terms.
    ConditionWord: "IDLE" "EXECUTE" "HELD" "SUSPENDED" "STOPPED" "ABORTED";
    /// Progress of a device's recovery after a failure or restart.
    RecoveryWord: "READY" "CLEARING" "SELF_TEST" "TRIAL";
    /// Task that a device can perform.
    ActionWord: "prep" "load" "bake" "unload" "finish" "discard" "shelve" "inspect" "home";
    /// State of a kitchen.
    KitchenStateWord: "NORMAL" "DEGRADED" "DRAINING" "OUT_OF_ORDER";
    /// The factor that limits the kitchen's output.
    BottleneckWord: "prep" "ovens" "finish" "the longest pizza";
    /// Kind of incident.
    QuestionWord: "where_is_pizza" "clear_lane" "judge_pizza" "item_fails" "twin_devices" "obeys_another_controller" "ignores_instructions" "another_cluster" "emergency_stop" "remove_from_counter" "slot_disputed" "remove_from_oven" "pizza_fell" "refill" "cold_oven" "order_overdue" "no_oven" "holding_limit" "cleaning" "allergen_removed" "menu_restored" "robot_in_the_way" "allergy_conflict" "allergen_added" "pizza_taken_out" "allergy_unread" "allergen_served" "bake_unconfirmed" "no_temperature" "precaution_kept" "all_clear";
    /// A reason why an order may not leave the kitchen.
    DoubtWord: "allergy_conflict" "allergy_unread" "holding_limit" "bake_unconfirmed" "pizza_rejected" "menu_restored" "any_allergy" "note_unread";
    /// How much spare capacity the kitchen keeps in case an after-oven robot fails. See docs/plan/scheduling.md for the four policies.
    NMinusOneWord: "off" "shelf" "strict" "priced";
    /// Role of a replica in the Raft cluster.
    RoleWord: "learner" "follower" "candidate" "leader" "stopped";
    /// Why a replica can't take charge: either it is a witness, or it is temporarily in maintenance.
    SidelineWord: "witness" "maintenance";
    /// Kind of event.
    EventWord: "in_charge" "rules_raised" "order_accepted" "order_changed" "order_amended" "order_released" "pizza_changed" "pizza_discarded" "attempt_opened" "attempt_started" "attempt_unknown" "attempt_ended" "unverified" "device_announced" "device_changed" "device_failed" "escalated" "incident_raised" "incident_closed" "kitchen_changed" "recipe_changed" "menu_changed" "token_added" "token_revoked";
}
