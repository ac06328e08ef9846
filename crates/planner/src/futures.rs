//! Decides whether to load a pizza now or later. Samples a set of random scenarios ("futures"), and uses them to compare the expected cost
//! of several possible delays.
//!
//! Costs are expressed as the time for which an oven slot is idle, in milliseconds. On this scale, a pizza is worth the time that it spends
//! in a slot.

use crate::exits::{Call, Crew, Loss, expect_services};
use crate::time::{Deviation, SeededRng};
use crate::{Line, Ms, Stay, Wait};

/// Candidate delays for a load. They are expressed in units of 1/64 of the time that an after-oven robot needs to unload and finish the
/// pizza.
const DELAYS: [Ms; 7] = [1, 3, 6, 12, 22, 38, 64];
/// Maximum number of sampled scenarios in which no robot fails. Scenarios with a robot failure are sampled separately, and there are a
/// quarter as many of them.
const FUTURES_MAX: usize = 256;
const FUTURES_MIN: usize = 16;
/// Threshold for the expected cost of robot failures, measured in pizzas per bake. Above this threshold, one robot is kept in reserve.
const SPARE_ROBOT_THRESHOLD: i64 = 4;
/// A probability of 1, in fixed-point representation.
const CERTAIN: i64 = 1 << 12;

/// Returns the best delay for loading a pizza, together with the reason for the delay. Returns None if it is best to load now. `effort`
/// limits the number of simulated scenarios.
pub(crate) fn find_delay(line: &Line, new: &Stay, effort: usize, dice: &mut SeededRng) -> Option<(Ms, Wait)> {
    // Never delay a load on an idle line. The next decision would face the same situation and delay it again.
    if line.stays.is_empty() && line.robots.iter().all(|busy| busy.mean == 0) {
        return None;
    }
    if let Some(ms) = find_overbooking(line, new) {
        return Some((ms, Wait::Exit));
    }
    let count = (effort / ((line.stays.len() + 1) * (line.robots.len() + 8))).clamp(FUTURES_MIN, FUTURES_MAX);
    let loss_chance = estimate_loss_chance(line, new.bake.timer);
    let usual = Futures::sample(line, new, count, false, dice);
    let failing = Futures::sample(line, new, if loss_chance > 0 { FUTURES_MIN.max(count / 4) } else { 0 }, true, dice);
    let price = |delay| (usual.price(delay), failing.price(delay) * loss_chance / CERTAIN);
    // If nothing burns, no delay can be cheaper.
    let now = Some(price(Some(0))).filter(|now| *now != (0, 0))?;
    let without = price(None);
    // Delaying this load also leaves the other empty slots idle, because they depend on the same robots.
    let idle_slots = line.slots.iter().filter(|slot| slot.free_at == 0).count() as i64;
    let exit = line.recipes[new.recipe].exits[0];
    let (mut least, mut best) = (now.0 + now.1, None);
    for delay in DELAYS.iter().map(|share| 1 + (exit.unload.mean + exit.finish.mean) * share / 64) {
        if without.0 + without.1 + delay * idle_slots >= least {
            break;
        }
        let later = price(Some(delay));
        let cost = later.0 + later.1 + delay * idle_slots;
        if cost < least {
            let wait = if now.1 - later.1 > now.0 - later.0 { Wait::Reserve } else { Wait::Risk };
            (least, best) = (cost, Some((delay, wait)));
        }
    }
    best
}

/// Checks whether loading a new pizza would make any baked pizza wait too long in its oven. Returns the largest amount by which a wait
/// would exceed its limit, or None if no limit would be exceeded.
///
/// The limit applies regardless of cost, and the check assumes that every task takes its mean time. A baked pizza may wait for at most a
/// quarter of its window, and for at most half the time that it could wait without burning. The remaining time is a safety margin for
/// delays, such as those caused by a failover.
fn find_overbooking(line: &Line, new: &Stay) -> Option<Ms> {
    let (before, after) = (expect_services(line, None), expect_services(line, Some(new)));
    let excesses = line.stays.iter().chain([new]).zip(after).enumerate().map(|(n, (stay, service))| {
        let allowed = (stay.bake.window_ms / 4).min((service.waited_ms + service.spare_ms) / 2);
        service.waited_ms - allowed.max(before.get(n).map_or(0, |service| service.waited_ms))
    });
    excesses.max().filter(|ms| *ms > 0)
}

/// Returns the probability that a robot fails within `span`, or 0 if no other robot could replace it.
fn estimate_loss_chance(line: &Line, span: Ms) -> i64 {
    let exposure = line.robots.len() as i64 * span.max(1);
    line.risk.mtbf_ms.filter(|_| line.robots.len() > 1).map_or(0, |mtbf| CERTAIN * exposure / (exposure + mtbf))
}

/// Returns true if losing a robot is so costly that plans should keep one robot in reserve.
pub(crate) fn needs_spare(line: &Line) -> bool {
    let span = line.orders.first().map_or(0, |order| order.work_ms);
    line.risk.shelf_slots == 0
        && estimate_loss_chance(line, span) * line.risk.burn_price > SPARE_ROBOT_THRESHOLD * CERTAIN
}

struct Futures<'l> {
    line: &'l Line,
    /// For each scenario: the request to unload the new pizza, and the robot failure, if any.
    cases: Vec<(Call, Option<Loss>)>,
    /// For each scenario, the unload requests for all pizzas already in ovens, sorted by time.
    calls: Vec<Call>,
    /// For each scenario, the times at which the robots become free.
    free_at: Vec<Ms>,
    burn_cost: i64,
}

impl<'l> Futures<'l> {
    fn sample(line: &'l Line, new: &Stay, count: usize, has_loss: bool, dice: &mut SeededRng) -> Self {
        let (mut cases, mut calls, mut free_at) =
            (Vec::new(), Vec::with_capacity(count * line.stays.len()), Vec::new());
        for n in 0..count {
            let mut draw = || -> [Deviation; 3] { std::array::from_fn(|_| dice.draw_deviation()) };
            // Failures are too rare to sample at random. Instead, spread the failure times evenly over the duration of the bake, and weight
            // the results by the probability of a failure.
            let loss = Loss { robot: n % line.robots.len(), at: new.bake.timer * n as i64 / count as i64 };
            cases.push((Call::new(new, draw()), has_loss.then_some(loss)));
            calls.extend(line.stays.iter().map(|stay| Call::new(stay, draw())));
            calls[n * line.stays.len()..].sort_by_key(|call| call.at);
            free_at.extend(line.robots.iter().map(|time| dice.draw_deviation().apply(*time)));
        }
        Self { line, cases, calls, free_at, burn_cost: line.risk.burn_price * new.bake.timer }
    }

    /// Returns the mean cost of burnt pizzas if the load is delayed by `delay`. If `delay` is None, the new pizza is not loaded at all.
    fn price(&self, delay: Option<Ms>) -> i64 {
        let (stays, robots) = (self.line.stays.len(), self.line.robots.len());
        let (mut crew, mut burnt) = (Crew::new(self.line), 0);
        for (n, (new, loss)) in self.cases.iter().enumerate() {
            crew.reset(&self.free_at[n * robots..][..robots], *loss);
            let mut new = delay.map(|ms| new.delay(ms));
            for call in &self.calls[n * stays..][..stays] {
                burnt += new.take_if(|new| new.at < call.at).map_or(0, |new| estimate_burn(&mut crew, &new));
                burnt += estimate_burn(&mut crew, call);
            }
            burnt += new.map_or(0, |new| estimate_burn(&mut crew, &new));
        }
        burnt * (self.burn_cost / self.cases.len().max(1) as i64) / CERTAIN
    }
}

/// Simulates one unload, and returns the probability that the pizza burns. A near miss is counted as a partial burn, so that small risks
/// show up even with few samples.
#[inline]
fn estimate_burn(crew: &mut Crew<'_>, call: &Call) -> i64 {
    let (spare_ms, near_ms) = (crew.serve(call).spare_ms, 1 + call.window_ms / 8);
    if spare_ms >= near_ms { 0 } else { CERTAIN * (near_ms - spare_ms.max(0)) / near_ms }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Bake, Exit, Recipe, Risk, Time};

    /// In this setup, delaying the load appears to be beneficial. The later the pizza is unloaded, the more likely it is that the slow
    /// robot has failed by then, leaving the fast robot to unload it.
    #[test]
    fn idle_line_never_delays_load() {
        let exits = [9_000, 1_000].map(|ms| Exit { unload: Time::exact(ms), finish: Time::exact(3_000) }).into();
        let line = Line {
            robots: vec![Time::default(); 2],
            recipes: vec![Recipe { preps: Vec::new(), bakes: Vec::new(), exits, stale_ms: 100_000 }],
            risk: Risk { burn_price: 1_000, mtbf_ms: Some(0), ..Risk::default() },
            ..Line::default()
        };
        let bake = Bake { end: Time::exact(9_000), timer: 18_000, grace_ms: 0, window_ms: 7_500 };
        assert_eq!(
            find_delay(
                &line,
                &Stay { recipe: 0, order: 0, slot: None, bake, barred: Default::default(), robot: None },
                16_000,
                &mut SeededRng(0)
            ),
            None
        );
    }
}
