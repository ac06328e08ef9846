//! Types shared by the kitchen and the device protocol: IDs, vocabulary, order items and device reports.

#![warn(unreachable_pub)]

pub mod allergens;
pub mod booking;
mod cluster_id;
mod conveyor;
pub mod day_starts;
pub mod dish;
pub mod encoding;
pub mod error_text;
pub mod figures;
mod flaw;
pub mod formula;
pub mod handover;
pub mod homing;
pub mod hours;
pub mod id_text;
pub mod ids;
pub mod item;
mod layout;
pub mod personal;
mod photo;
pub mod portions;
pub mod prices;
pub mod report;
pub mod sale;
mod size;
pub mod text;
pub mod ticket;
pub mod vocabulary;
pub mod webhook;

pub use cluster_id::ClusterId;
pub use conveyor::Conveyor;
pub use flaw::Flaw;
pub use ids::{DeviceId, Epoch, InstructionId, Lane, Millis, NodeId, OrderId, PizzaId, RecipeId, TokenId};
pub use item::Item;
pub use layout::{Layout, LayoutFlaw};
pub use photo::Photo;
pub use report::{
    Ages, AttemptId, CommandResult, Condition, Content, Job, Mode, Report, TaskId, TaskReport, TaskState,
};
pub use ticket::Ticket;
pub use vocabulary::{Action, DeviceKind, Verdict};
