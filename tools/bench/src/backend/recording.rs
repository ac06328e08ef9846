//! The requests of a real kitchen for one order of two pizzas, recorded at real speed. The benchmark's kitchens replay them.
//!
//! `make long-recording` compares the recording with a real kitchen.

use anyhow::Result;
use flate2::read::GzDecoder;
use serde::{Deserialize, Serialize};

use brigade_protocol::exchange::{ExchangeRequest, Report};

#[cfg(test)]
mod tests;

const CURRENT: &[u8] = include_bytes!("../../recordings/current.json.gz");

#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Recording {
    /// The kitchen's last full report before the order.
    pub idle: Report,
    /// The requests other than long polls, with their times in milliseconds after the order was placed.
    pub pushes: Vec<(u64, ExchangeRequest)>,
    /// The `wait_ms` of the kitchen's long polls.
    pub wait_ms: u64,
}

impl Recording {
    pub fn read() -> Result<Self> {
        Ok(serde_json::from_reader(GzDecoder::new(CURRENT))?)
    }

    pub fn span_ms(&self) -> u64 {
        self.pushes.last().map_or(0, |(at_ms, _)| *at_ms)
    }
}
