//! Estimates when an order will be ready. The times come from the kitchen's latest report, and are only for display.

use brigade_protocol::exchange::OrderForecast;

use super::Routing;
use super::order::State;
use super::routing::{KitchenState, estimate};
use crate::store::OrderRow;

impl Routing {
    /// Returns the kitchen's forecast for the order. If the kitchen has not reported one yet, estimates the times from the kitchen's
    /// quotes. The result is empty if the order is closed or scheduled for later, or if its kitchen is unreachable.
    pub(crate) fn forecast(&self, row: &OrderRow) -> OrderForecast {
        self.find_forecast(row).filter(|_| row.standing.state.is_open() && !row.is_scheduled()).unwrap_or_default()
    }

    fn find_forecast(&self, row: &OrderRow) -> Option<OrderForecast> {
        let (now, directory) = (self.core.now(), self.directory());
        let is_reachable =
            |kitchen: &_| directory.state_of(kitchen, self.core.options(), now) != KitchenState::Unreachable;
        let report = directory.row(row.standing.owner()?).filter(|row| is_reachable(row))?.report.as_ref()?;
        if let Some(reported) = report.forecasts.get(&row.id) {
            let from_now = |wall: Option<u64>| wall.map(|wall| wall.max(now.wall));
            let (p50_wall, p95_wall) = (from_now(reported.p50_wall), from_now(reported.p95_wall));
            return Some(OrderForecast { p50_wall, p95_wall, ..*reported });
        }
        let quote = estimate(&row.body.items, report, 0).ok().filter(|_| row.standing.state < State::InProgress)?;
        let from_now = |ms| Some(now.wall.saturating_add(ms));
        Some(OrderForecast { step: None, p50_wall: from_now(quote.p50_ms), p95_wall: from_now(quote.p95_ms) })
    }
}
