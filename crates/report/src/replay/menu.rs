//! The dishes of a day with the times that they really took, and each device's pace compared with these.

use std::collections::BTreeMap;

use brigade_kitchen::recipe::built_in_menu;
use brigade_kitchen::{Action, DeviceId, Item, Job, Millis, Recipe, RecipeId};
use brigade_simulate::measured::Timing;

use crate::Source;
use crate::history::History;
use crate::history::closed::{Dish, Step};
use crate::statistics::compute_mean;

/// A larger spread would come from a few extreme steps, which the simulation can't imitate.
const NOISE_PERMILLE_MAX: u64 = 300;

pub(super) type Timings = BTreeMap<DeviceId, BTreeMap<Action, Timing>>;

/// One recipe for each dish and size.
pub(super) struct Menu(BTreeMap<Dish, Recipe>);

impl Menu {
    pub(crate) fn measure(source: &dyn Source, history: &History) -> Self {
        let mut steps: BTreeMap<Dish, Vec<&Step>> = BTreeMap::new();
        for item in history.orders.iter().flat_map(|order| &order.items[..order.pizzas]) {
            steps.entry((item.recipe.clone(), item.size.clone())).or_default();
        }
        list_measured(history).for_each(|step| steps.entry(step.dish.clone()).or_default().push(step));
        let measure = |(number, (dish, steps)): (usize, (Dish, Vec<&Step>))| {
            let recipe = measure_recipe(number, find_recipe(source, &dish), &steps);
            (dish, recipe)
        };
        Self(steps.into_iter().enumerate().map(measure).collect())
    }

    pub(crate) fn list_recipes(&self) -> Vec<Recipe> {
        self.0.values().cloned().collect()
    }

    pub(crate) fn find_id(&self, item: &Item) -> Option<RecipeId> {
        self.0.get(&(item.recipe.clone(), item.size.clone())).map(|recipe| recipe.id.clone())
    }

    pub(crate) fn measure_devices(&self, history: &History) -> Timings {
        let mut groups: BTreeMap<(&DeviceId, Action), Vec<&Step>> = BTreeMap::new();
        list_measured(history).for_each(|step| groups.entry((&step.device, step.job.action())).or_default().push(step));
        let mut devices = Timings::new();
        for ((device, action), steps) in groups {
            let took_ms: u64 = steps.iter().map(|step| step.duration_ms()).sum();
            let timing = match steps.iter().filter_map(|step| self.find_usual_ms(step)).sum::<u64>() {
                0 => Timing::Fixed(took_ms / steps.len() as u64),
                usual_ms => Timing::Pace(took_ms * 1_000 / usual_ms),
            };
            devices.entry(device.clone()).or_default().insert(action, timing);
        }
        devices
    }

    /// Returns the simulation's noise, in thousandths. That noise is uniform, so its limit is twice the steps' mean deviation.
    pub(crate) fn measure_noise(&self, history: &History, devices: &Timings) -> u64 {
        let deviations =
            list_measured(history).filter(|step| matches!(step.job, Job::Prep | Job::Finish)).filter_map(|step| {
                let Timing::Pace(permille) = devices[&step.device][&step.job.action()] else { return None };
                let expected_ms = self.find_usual_ms(step)? * permille / 1_000;
                (step.duration_ms().abs_diff(expected_ms) * 1_000).checked_div(expected_ms)
            });
        (2 * compute_mean(deviations).unwrap_or(0)).min(NOISE_PERMILLE_MAX)
    }

    /// Returns None for a step whose time is not in the recipe.
    fn find_usual_ms(&self, step: &Step) -> Option<Millis> {
        let recipe = self.0.get(&step.dish)?;
        match step.job.action() {
            Action::Prep => Some(recipe.prep_ms),
            Action::Load | Action::Unload | Action::Shelve => Some(recipe.transfer_ms),
            Action::Bake => Some(recipe.bake_ms),
            Action::Finish => Some(recipe.finish_ms),
            Action::Discard | Action::Inspect => None,
        }
    }
}

fn list_measured(history: &History) -> impl Iterator<Item = &Step> {
    history.list_steps().filter(|step| step.is_measured)
}

/// Returns today's recipe with the times of the size.
fn find_recipe(source: &dyn Source, (id, size): &Dish) -> Recipe {
    let known =
        source.read_kitchen(|kitchen| kitchen.known_recipe(id).filter(|recipe| recipe.kind.is_pizza()).cloned());
    let recipe = known.unwrap_or_else(|| built_in_menu().swap_remove(0));
    size.as_ref().and_then(|size| recipe.sizes.get(size)).map_or(recipe.clone(), |size| recipe.with_times(size.times))
}

/// The simulation has no stock, temperatures or counter, so the recipe loses everything that refers to them.
fn measure_recipe(number: usize, recipe: Recipe, steps: &[&Step]) -> Recipe {
    let measure = |jobs: &[Job], planned_ms: Millis| {
        let durations = steps.iter().filter(|step| jobs.contains(&step.job)).map(|step| step.duration_ms());
        compute_mean(durations).unwrap_or(planned_ms).max(1)
    };
    Recipe {
        id: format!("dish{number}").parse().expect("a word and a number form a valid ID"),
        prep_ms: measure(&[Job::Prep], recipe.prep_ms),
        transfer_ms: measure(&[Job::Load, Job::Unload], recipe.transfer_ms),
        bake_ms: measure(&[Job::Bake], recipe.bake_ms),
        finish_ms: measure(&[Job::Finish], recipe.finish_ms),
        uses: Default::default(),
        sizes: Default::default(),
        options: Default::default(),
        bake_temp_c: None,
        holding_ms: None,
        is_removed: false,
        allergens_unconfirmed: false,
        allergen_details: Default::default(),
        option_allergen_details: Default::default(),
        free_of: None,
        option_free_of: Default::default(),
        allergen_law: None,
        remove_precautions: Default::default(),
        ..recipe
    }
}
