//! Decides whether an after-oven robot has time to finish a pizza, given the pizzas that are about to leave the ovens.

use brigade_planner::{Exit, Time, count_burnt};

use crate::{DeviceId, Kitchen, Recipe};

use super::survey::Survey;

impl Kitchen {
    /// Returns true if fewer pizzas burn when the robot shelves its pizza instead of finishing it.
    pub(in crate::schedule) fn should_shelve(&self, robot: &DeviceId, recipe: &Recipe) -> bool {
        let slots = self.free_shelf_slots().len();
        slots > 0 && self.burns_more(robot, recipe, |exit| [(exit.finish, slots), (exit.unload, slots - 1)])
    }

    /// Returns true if no additional pizza burns when the robot fetches and finishes a pizza.
    pub(in crate::schedule) fn may_fetch(&self, robot: &DeviceId, recipe: &Recipe) -> bool {
        // The check with the shelf keeps the robot from fetching a pizza only to shelve it again.
        [0, self.free_shelf_slots().len()].into_iter().all(|slots| {
            !self.burns_more(robot, recipe, |exit| {
                [(exit.finish.delay(exit.unload.mean), slots), (Time::default(), slots)]
            })
        })
    }

    /// Returns true if the first choice is worse. A choice consists of the robot's working time and the usable shelf slots.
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
