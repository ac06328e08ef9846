//! Tests the kitchen's state machine with model devices, without a broker, disk or clock. Time passes only when a test advances it.
//!
//! `line` is the harness (kitchen, replicas, model devices, leader), `model` is one device, and `world` records what physically happened.
//! `properties` injects random faults. The other modules contain tests, and are named after their subjects.

mod access;
mod answers;
mod audit;
mod backend;
mod chaos;
mod cleaning;
mod clusters;
mod conveyors;
mod devices;
mod drive;
mod enrolment;
mod food_safety;
mod golden;
mod holding;
mod holds;
mod hours;
mod late_reports;
mod late_sensors;
mod layouts;
mod line;
mod locks;
mod menu;
mod menu_edits;
mod model;
mod numbering;
mod observations;
mod order_changes;
mod order_identity;
mod orders;
mod orders_for_later;
mod originals;
mod outlook;
mod overdue;
mod persons;
mod photos;
mod planning;
mod properties;
mod remakes;
mod replicas;
mod restored;
mod retention;
mod rules;
mod safe_food;
mod scenarios;
mod script;
mod sides;
mod stored_texts;
mod stranded;
mod temperatures;
mod timed_unloads;
mod unattended;
mod webhooks;
mod world;
