//! Decides whether an after-oven robot has time to finish a pizza, given the pizzas that are about to leave the ovens.

use brigade_planner::{Exit, Time, count_burnt};

use crate::{DeviceId, Kitchen, Recipe};

use super::survey::Survey;

impl Kitchen {
    /// Returns true if fewer pizzas would burn if the robot shelved its pizza instead of finishing it.
    pub(in crate::schedule) fn should_shelve(&self, robot: &DeviceId, recipe: &Recipe) -> bool {
        let slots = self.free_shelf_slots().len();
        slots > 0 && self.burns_more(robot, recipe, |exit| [(exit.finish, slots), (exit.unload, slots - 1)])
    }

    /// Returns true if the robot can fetch and finish a shelved pizza without causing more pizzas to burn.
    pub(in crate::schedule) fn may_fetch(&self, robot: &DeviceId, recipe: &Recipe) -> bool {
        // Run the check twice: once with the actual number of free shelf slots, and once as if the shelves were full. Otherwise, the robot
        // might fetch a pizza only to shelve it again.
        [0, self.free_shelf_slots().len()].into_iter().all(|slots| {
            !self.burns_more(robot, recipe, |exit| {
                [(exit.finish.delay(exit.unload.mean), slots), (Time::default(), slots)]
            })
        })
    }

    /// Compares two options for a robot, and returns true if more pizzas would burn with the first. `choices` returns the two options. Each
    /// consists of the robot's busy time and the number of usable shelf slots.
    fn burns_more(&self, robot: &DeviceId, recipe: &Recipe, choices: impl Fn(Exit) -> [(Time, usize); 2]) -> bool {
        let mut survey = Survey::new(self, &[]);
        let Some(robot) = survey.find_robot(robot) else { return false };
        let [first, second] = choices(survey.robots[robot].estimate_exit(recipe)).map(|(busy, shelf_slots)| {
            (survey.line.robots[robot], survey.line.risk.shelf_slots) = (busy.delay(busy.width), shelf_slots);
            count_burnt(&survey.line)
        });
        first > second
    }
}
