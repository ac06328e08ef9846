//! Finds the best kitchen that can serve an order, or the reason why there is none.

use std::collections::BTreeSet;

use brigade_protocol::allergens::{Conflict, describe_conflicts};
use brigade_protocol::{Id, Item, Millis};

use super::Routing;
use super::allergy::is_consented;
use super::capacity::Claim;
use super::explain::{Exclusion, Other};
use super::new_order::{NewOrder, Place};
use super::refusals::{PlaceError, check_destination, check_ready_time, check_recipes};
use super::routing::{Candidate, Choice, NoKitchen, OTHERS_MAX, choose_kitchen};
use super::serving::{Demand, Setting, check_kitchen, compute_reach_m};
use crate::kitchens::directory::{Directory, Listing};

/// A kitchen for an order.
pub(super) struct Pick {
    pub choice: Choice,
    /// The stock and capacity that the order takes. The transaction that assigns the order must check this again.
    pub claim: Option<Claim>,
    /// Number of pizzas that have been added to the kitchen's load in the directory.
    pub load: u64,
    /// The order's open conflicts with the guest's allergy in this kitchen.
    pub conflicts: BTreeSet<Conflict>,
}

impl Routing {
    /// Chooses a kitchen. Unless this is a quote, the order counts towards the kitchen's load at once, so that concurrent orders spread out.
    pub(super) async fn find_kitchen(&self, demand: Demand<'_>) -> Result<Pick, PlaceError> {
        if !demand.to_allergy().avoid.is_empty() {
            self.load_details().await;
        }
        let mut full: Vec<(Id, Exclusion)> = Vec::new();
        loop {
            let pick = self.pick_kitchen(&demand, &full)?;
            let Some(claim) = &pick.claim else { return Ok(pick) };
            let wall = self.core.now().wall;
            let checked = self.core.store().read_with(claim, |c, claim| Box::pin(claim.check(c, wall))).await;
            if !matches!(checked, Ok(Ok(()))) {
                self.withdraw_pick(&pick);
            }
            match checked? {
                Ok(()) => return Ok(pick),
                Err(why) => full.push((pick.choice.kitchen, why)),
            }
        }
    }

    /// Takes an order that was not assigned after all out of the kitchen's load.
    pub(super) fn withdraw_pick(&self, pick: &Pick) {
        self.directory().withdraw(&pick.choice.kitchen, pick.load);
    }

    /// Chooses from the directory. `full` lists the kitchens that have turned out to lack stock or capacity.
    fn pick_kitchen(&self, demand: &Demand<'_>, full: &[(Id, Exclusion)]) -> Result<Pick, PlaceError> {
        let (mut directory, now) = (self.directory(), self.core.now());
        if !demand.is_accepted {
            check_destination(&directory, demand.body)?;
        }
        let has_locations = demand.body.place.is_some() && directory.has_locations();
        let setting = Setting { options: self.core.options(), wall: now.wall, has_locations };
        let (mut able, mut excluded) = (Vec::new(), Vec::new());
        for kitchen in self.list_considered(&directory, demand)? {
            let known = full.iter().find(|(id, _)| id == kitchen.id());
            match known.map_or_else(|| check_kitchen(demand, &kitchen, &setting), |(_, why)| Err(why.clone())) {
                Ok(candidate) => able.push((kitchen, candidate)),
                Err(why) => excluded.push((kitchen.id(), why)),
            }
        }
        excluded.extend(exclude_conflicting(demand, &mut able, &setting));
        // The reasons that say most about the order come first.
        excluded.sort_by_key(|(_, why)| rank_exclusion(why));
        let mut choice = choose_among(demand, &able, &setting).unwrap_or_else(|| Err(explain_refusal(&excluded)))?;
        let room = OTHERS_MAX.saturating_sub(choice.why.others.len());
        choice.why.others.extend(list_others(&excluded).take(room));
        let chosen = able.iter().find(|(kitchen, _)| *kitchen.id() == choice.kitchen);
        let claim = chosen.and_then(|(kitchen, _)| Claim::of(demand, kitchen, now.wall));
        let is_queued = demand.id.is_some() && demand.body.ready_at.is_none();
        let load =
            chosen.filter(|_| is_queued).map_or(0, |(kitchen, _)| kitchen.report.count_pizzas(&demand.body.items));
        let conflicts =
            chosen.map(|(kitchen, _)| kitchen.list_open_conflicts(&demand.body.items, &demand.to_allergy()));
        directory.assigned(&choice.kitchen, load);
        Ok(Pick { choice, claim, load, conflicts: conflicts.unwrap_or_default() })
    }

    /// Returns the kitchen that the order names, or else those near the guest.
    fn list_considered<'a>(
        &'a self,
        directory: &'a Directory,
        demand: &Demand<'_>,
    ) -> Result<Vec<Listing<'a>>, PlaceError> {
        let kitchens = match &demand.body.kitchen {
            Some(id) => vec![
                directory
                    .find(id, self.core.options(), self.core.now())
                    .ok_or_else(|| PlaceError::UnknownKitchen(id.clone()))?,
            ],
            None => self.list_at(directory, demand.body.place, demand.body.promise_ms),
        };
        let is_offered = |item: &Item| kitchens.iter().any(|kitchen| kitchen.row.knows(&Id::from(&item.recipe)));
        if !demand.body.items.iter().all(is_offered) {
            check_recipes(directory, &demand.body.items)?;
        }
        if kitchens.is_empty() && demand.body.place.is_some() && directory.has_locations() {
            return Err(PlaceError::OutOfReach);
        }
        Ok(kitchens)
    }

    /// Returns the kitchens that may deliver to a place in time, or all kitchens if the place says nothing.
    pub(super) fn list_at<'a>(
        &'a self,
        directory: &'a Directory,
        place: Option<Place>,
        promise_ms: Millis,
    ) -> Vec<Listing<'a>> {
        match place.filter(|_| directory.has_locations()) {
            Some(guest) => directory.list_near(
                &guest,
                compute_reach_m(promise_ms, self.core.options()),
                self.core.options(),
                self.core.now(),
            ),
            None => directory.list(self.core.options(), self.core.now()).collect(),
        }
    }

    /// Estimates when and where an order would be ready. Stores nothing.
    pub async fn quote(&self, body: &NewOrder) -> Result<Choice, PlaceError> {
        let wall = self.core.now().wall;
        check_ready_time(body.ready_wall(), wall)?;
        Ok(self.find_kitchen(Demand::new(None, body, wall)).await?.choice)
    }
}

/// Removes the kitchens in which a dish conflicts with the guest's allergy, and returns them. They stay if no other kitchen can serve the
/// order, and the conflict is accepted or the order is already promised. In the latter case, the kitchen asks its staff.
fn exclude_conflicting<'a>(
    demand: &Demand<'_>,
    able: &mut Vec<(Listing<'a>, Candidate<'a>)>,
    setting: &Setting<'_>,
) -> Vec<(&'a Id, Exclusion)> {
    let allergy = demand.to_allergy();
    if allergy.avoid.is_empty() {
        return Vec::new();
    }
    let list_conflicts = |kitchen: &Listing<'_>| kitchen.list_open_conflicts(&demand.body.items, &allergy);
    let (others, conflicting): (Vec<_>, Vec<_>) =
        able.iter().cloned().partition(|(kitchen, _)| list_conflicts(kitchen).is_empty());
    let NewOrder { accept_allergen_conflicts, accepted_conflicts, .. } = demand.body;
    let is_covered = |kitchen: &Listing<'_>| {
        demand.is_accepted
            || list_conflicts(kitchen)
                .iter()
                .all(|own| is_consented(*accept_allergen_conflicts, accepted_conflicts, own))
    };
    if conflicting.iter().any(|(kitchen, _)| is_covered(kitchen))
        && !matches!(choose_among(demand, &others, setting), Some(Ok(_)))
    {
        able.retain(|(kitchen, _)| is_covered(kitchen));
        return Vec::new();
    }
    *able = others;
    // A refusal names the conflicts of all kitchens, because the caller's consent could lead to any of them.
    let all = conflicting.iter().filter(|_| able.is_empty()).flat_map(|(kitchen, _)| list_conflicts(kitchen)).collect();
    let explain =
        |kitchen: &Listing<'_>| Exclusion::AllergenConflict(describe_conflicts(&(&list_conflicts(kitchen) | &all)));
    conflicting.iter().take(OTHERS_MAX).map(|(kitchen, _)| (kitchen.id(), explain(kitchen))).collect()
}

/// Returns the best of the kitchens that can serve the order, or None if there are none.
fn choose_among(
    demand: &Demand<'_>,
    able: &[(Listing<'_>, Candidate<'_>)],
    setting: &Setting<'_>,
) -> Option<Result<Choice, PlaceError>> {
    able.first()?;
    if demand.body.ready_at.is_some() {
        return Some(super::later::choose_for_later(demand, able, setting.wall));
    }
    let candidates: Vec<Candidate<'_>> = able.iter().map(|(_, candidate)| candidate.clone()).collect();
    Some(choose_kitchen(&demand.to_wanted(setting), &candidates).map_err(|no| match no {
        NoKitchen::Now(why) => PlaceError::NoKitchen(why),
        NoKitchen::TooLate { earliest_ms } => PlaceError::TooLate { earliest_ms },
    }))
}

/// Orders the reasons by how close their kitchen came to serving the order. Of the closed kitchens, the one that opens first leads.
fn rank_exclusion(why: &Exclusion) -> (u8, u64) {
    match why {
        Exclusion::FullyBooked => (0, 0),
        Exclusion::AllergenConflict(_) => (0, 1),
        Exclusion::Unreachable | Exclusion::OutOfOrder | Exclusion::Draining | Exclusion::Returned => (1, 0),
        Exclusion::SoldOut(_) => (2, 0),
        Exclusion::Refused => (3, 0),
        Exclusion::Closed(opens_wall) => (4, opens_wall.unwrap_or(u64::MAX)),
        Exclusion::UnknownOption(_) => (5, 0),
        Exclusion::NotOffered(_) => (6, 0),
        Exclusion::NotReported | Exclusion::Outdated => (7, 0),
        Exclusion::NoLocation | Exclusion::OutOfReach => (8, 0),
    }
}

/// Returns the error for an order that every kitchen is excluded from. `excluded` is sorted by `rank_exclusion`.
fn explain_refusal(excluded: &[(&Id, Exclusion)]) -> PlaceError {
    match excluded.first().map(|(_, why)| why.clone()) {
        Some(why) => PlaceError::of(why, list_others(excluded).take(OTHERS_MAX).collect()),
        None => PlaceError::NoKitchen(Vec::new()),
    }
}

/// Lists the excluded kitchens for an explanation. Those in other towns would only be noise.
fn list_others<'a>(excluded: &'a [(&Id, Exclusion)]) -> impl Iterator<Item = Other> + 'a {
    let near = excluded.iter().filter(|(_, why)| *why != Exclusion::OutOfReach);
    near.map(|(id, why)| Other::excluded(id, why.clone()))
}

impl PlaceError {
    /// Returns the error for the reason that excludes the most promising kitchen.
    pub(super) fn of(why: Exclusion, others: Vec<Other>) -> Self {
        match why {
            Exclusion::FullyBooked => Self::FullyBooked,
            Exclusion::AllergenConflict(conflicts) => Self::AllergenConflict(conflicts),
            Exclusion::SoldOut(item) => Self::SoldOut(item),
            Exclusion::Refused => Self::Refused,
            Exclusion::Closed(opens_wall) => Self::Closed { opens_wall },
            Exclusion::UnknownOption(item) => Self::UnknownOption(item),
            Exclusion::NotOffered(recipe) => Self::UnknownRecipe(recipe),
            Exclusion::NoLocation | Exclusion::OutOfReach => Self::OutOfReach,
            Exclusion::Unreachable
            | Exclusion::OutOfOrder
            | Exclusion::Draining
            | Exclusion::Returned
            | Exclusion::NotReported
            | Exclusion::Outdated => Self::NoKitchen(others),
        }
    }
}
