//! The chapter of the script in which sensors are late, and the cook is away.

use brigade_kitchen::PizzaState;

use crate::late_sensors::lag_behind;
use crate::line::Line;
use crate::unattended::jam;

pub fn leave_kitchen_alone(line: &mut Line) {
    line.order("sensed", &["plain"]);
    line.until_state(PizzaState::Baking);
    let oven = line.pizza().oven.clone().expect("the pizza is in an oven").device;
    lag_behind(line, oven.as_str(), PizzaState::Unloading, 1_000);
    line.finish_work();
    line.order("alone", &["plain"; 4]);
    line.until_state(PizzaState::Baking);
    jam(line, "a1");
    jam(line, "a2");
    line.pass(300_000);
}
