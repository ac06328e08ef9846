//! Decides whether an after-oven robot has time to finish a pizza, given the pizzas that are about to leave the ovens.

use brigade_planner::{Exit, Time, count_burnt};

use crate::{DeviceId, Kitchen, Recipe, work};

use super::survey::Survey;

/// Returns true if fewer pizzas would burn if the robot shelved its pizza instead of finishing it.
pub(in crate::schedule) fn should_shelve(kitchen: &Kitchen, robot: &DeviceId, recipe: &Recipe) -> bool {
    let slots = work::free_shelf_slots(kitchen).len();
    slots > 0 && burns_more(kitchen, robot, recipe, |exit| [(exit.finish, slots), (exit.unload, slots - 1)])
}

/// Returns true if the robot can fetch and finish a shelved pizza without causing more pizzas to burn.
pub(in crate::schedule) fn may_fetch(kitchen: &Kitchen, robot: &DeviceId, recipe: &Recipe) -> bool {
    // Run the check twice: once with the actual number of free shelf slots, and once as if the shelves were full. Otherwise, the robot
    // might fetch a pizza only to shelve it again.
    [0, work::free_shelf_slots(kitchen).len()].into_iter().all(|slots| {
        !burns_more(kitchen, robot, recipe, |exit| {
            [(exit.finish.delay(exit.unload.mean), slots), (Time::default(), slots)]
        })
    })
}

/// Compares two options for a robot, and returns true if more pizzas would burn with the first. `choices` returns the two options. Each
/// consists of the robot's busy time and the number of usable shelf slots.
fn burns_more(
    kitchen: &Kitchen,
    robot: &DeviceId,
    recipe: &Recipe,
    choices: impl Fn(Exit) -> [(Time, usize); 2],
) -> bool {
    let mut survey = Survey::new(kitchen, &[]);
    let Some(robot) = survey.find_robot(robot) else { return false };
    let [first, second] = choices(survey.robots[robot].estimate_exit(recipe)).map(|(busy, shelf_slots)| {
        (survey.line.robots[robot], survey.line.risk.shelf_slots) = (busy.delay(busy.width), shelf_slots);
        count_burnt(&survey.line)
    });
    first > second
}
