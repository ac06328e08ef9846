//! Lists kitchens for head office: searched, sorted and paged. Everything except escalations and tallies comes from the directory.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize;
use utoipa::{IntoParams, ToSchema};

use brigade_api::backend::overview::{
    ComparedPage, Figures, KitchenCounts, KitchenResults, KitchenSummary, OverviewPage,
};
use brigade_api::fields::Extensible::Known;
use brigade_api::kitchen::headline::Level;
use brigade_api::rfc3339;
use brigade_protocol::Id;
use brigade_protocol::overview::{Overview, Sentence};
use brigade_web::webhook::Severity;

use super::Kitchens;
use super::directory::Listing;
use super::figures::{Baseline, find_today};
use crate::orders::routing::KitchenState;
use crate::store::Error;

/// Longest period that can be compared, in days.
pub(crate) const DAYS_MAX: u64 = 31;
const GROUPS_MAX: usize = 200;
const SENTENCES_MAX: usize = 2;

/// Query parameters, such as `?search=berlin&sort=waste&days=7`.
#[derive(Clone, Debug, Default, Deserialize, IntoParams)]
#[serde(default, deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct OverviewQuery {
    /// Only kitchens whose name or ID contains each of these words, in any case.
    pub search: String,
    /// Only the kitchens of this group.
    pub group: Option<Id>,
    /// Only kitchens that use this configuration version.
    pub configuration: Option<u64>,
    /// Order of the kitchens. Default: `problems`.
    #[param(inline)]
    pub sort: Option<Sort>,
    /// Add each kitchen's figures for its present business day and those before it, 1 to 31 days in all.
    #[param(minimum = 1, maximum = 31)]
    pub days: Option<u64>,
    /// Number of kitchens to skip.
    pub offset: usize,
    /// Maximum number of kitchens, 1 to 200; the default is 24.
    #[param(minimum = 1, maximum = 200)]
    pub limit: Option<usize>,
}

/// `problems`, `punctuality` and `waste` put the worst kitchens first, and `output` and `sales` the busiest. For the last four, `days` defaults to 7.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum Sort {
    #[default]
    Problems,
    Name,
    Output,
    Punctuality,
    Waste,
    Sales,
}

/// A kitchen with the values that it is sorted by.
struct Ranked<'a> {
    kitchen: Listing<'a>,
    status: KitchenState,
    level: Level,
    open_escalations: u64,
    figures: Option<Figures>,
    results: Option<KitchenResults>,
}

impl Kitchens {
    /// Returns one page of the kitchens for which `is_visible` is true.
    pub async fn list_overview(
        &self,
        query: &OverviewQuery,
        limit: usize,
        is_visible: impl Fn(&Id) -> bool,
    ) -> Result<ComparedPage, Error> {
        let (now, escalations) = (self.core.now(), self.core.store().open_escalations().await?);
        let baseline = match query.days {
            Some(days) => {
                let todays =
                    self.directory().rows().filter_map(|row| find_today(row.report.as_ref()?, now.wall)).collect();
                Some(Baseline::read(self.core.store(), days, now.wall, todays).await?)
            }
            None => None,
        };
        let directory = self.directory();
        let visible = directory.list(self.core.options(), now).filter(|kitchen| is_visible(kitchen.id()));
        let mut all: Vec<Ranked<'_>> =
            visible.map(|k| Ranked::of(k, &escalations, baseline.as_ref(), now.wall)).collect();
        let (counts, groups) = (count_kitchens(&all), list_groups(&all));
        let since = baseline.map(|baseline| {
            let starts = all.iter().map(|ranked| baseline.find_start(Some(ranked.kitchen.report)));
            rfc3339(starts.min().unwrap_or(baseline.find_start(None)))
        });
        let search = query.search.to_lowercase();
        all.retain(|ranked| ranked.matches(query, &search));
        all.sort_by_cached_key(|ranked| {
            (ranked.rank(query.sort.unwrap_or_default()), ranked.kitchen.name().to_lowercase())
        });
        let page = all.iter().skip(query.offset).take(limit);
        let results = page.clone().filter_map(|it| Some((it.kitchen.id().to_string(), it.results.clone()?))).collect();
        let items = page.map(|ranked| ranked.summarize(directory.version_for(ranked.kitchen.id()))).collect();
        Ok(ComparedPage::new(OverviewPage { items, total: all.len(), counts, groups, since }, results))
    }
}

impl<'a> Ranked<'a> {
    fn of(kitchen: Listing<'a>, escalations: &BTreeMap<Id, u64>, baseline: Option<&Baseline>, wall: u64) -> Self {
        let (status, open_escalations) =
            (kitchen.find_status(wall), escalations.get(kitchen.id()).copied().unwrap_or(0));
        let level = match judge_level(&kitchen, status) {
            Level::Ok if open_escalations > 0 || !kitchen.row.configuration_refused.is_empty() => Level::Warning,
            Level::Ok if list_upkeep(&kitchen).next().is_some() => Level::Warning,
            level => level,
        };
        let (figures, results) =
            baseline.map(|baseline| baseline.compute_figures(kitchen.id(), kitchen.report)).unzip();
        Self { figures, results, kitchen, status, level, open_escalations }
    }

    fn matches(&self, query: &OverviewQuery, search: &str) -> bool {
        let text = || format!("{} {}", self.kitchen.name(), self.kitchen.id()).to_lowercase();
        query.group.as_ref().is_none_or(|group| self.kitchen.profile.groups.contains(group))
            && query.configuration.is_none_or(|version| self.kitchen.row.configuration == version)
            && search.split_whitespace().all(|word| text().contains(word))
    }

    /// Returns a key that is smallest for the kitchen that comes first. Kitchens without a figure come last.
    fn rank(&self, sort: Sort) -> Reverse<Option<u64>> {
        Reverse(match sort {
            Sort::Problems => Some(self.level as u64),
            Sort::Name => None,
            Sort::Output => self.figures.map(|figures| figures.pizzas_packed),
            Sort::Punctuality => self.figures.and_then(|figures| figures.punctual_permille).map(|share| 1_000 - share),
            Sort::Waste => self.figures.and_then(|figures| figures.waste_permille),
            Sort::Sales => self.results.as_ref().and_then(|results| results.sales.as_ref()?.values().max().copied()),
        })
    }

    fn summarize(&self, configuration_wanted: u64) -> KitchenSummary {
        let (row, report, overview) = (self.kitchen.row, self.kitchen.report, find_overview(&self.kitchen));
        let mut messages = overview.map(|overview| overview.messages.clone()).unwrap_or_default();
        let upkeep: Vec<_> = list_upkeep(&self.kitchen).cloned().collect();
        if !upkeep.is_empty() && overview.is_some_and(|overview| overview.level == "ok") {
            messages = upkeep;
        }
        messages.truncate(SENTENCES_MAX);
        KitchenSummary {
            id: self.kitchen.id().to_string(),
            name: self.kitchen.name().to_owned(),
            status: Known(self.status),
            level: Known(self.level),
            messages,
            next_order_at: overview.and_then(|overview| overview.next_order_at.clone()),
            last_contact_at: (row.contact_wall > 0).then(|| rfc3339(row.contact_wall)),
            open_orders: report.open_orders,
            open_pizzas: report.open_pizzas,
            open_incidents: report.open_incidents,
            open_escalations: self.open_escalations,
            version: report.version.clone(),
            rules: report.rules,
            configuration: row.configuration,
            configuration_wanted,
            configuration_rejected: !row.configuration_refused.is_empty(),
            figures: self.figures,
        }
    }
}

/// Returns what the kitchen's staff see. The last report of an unreachable kitchen says nothing about the present.
fn find_overview<'a>(kitchen: &Listing<'a>) -> Option<&'a Overview> {
    kitchen.report.overview.as_ref().filter(|_| kitchen.state != KitchenState::Unreachable)
}

/// Returns the problems with backups, disks and alerts, which the kitchen's headline leaves out.
fn list_upkeep<'a>(kitchen: &Listing<'a>) -> impl Iterator<Item = &'a Sentence> + use<'a> {
    let problems = kitchen.row.health.iter().flat_map(|health| &health.problems).flatten();
    problems.filter(|problem| Severity::parse(&problem.level) == Severity::Upkeep).map(|problem| &problem.summary)
}

/// Returns the level of the kitchen's own headline, or an estimate if the kitchen sends none.
fn judge_level(kitchen: &Listing<'_>, status: KitchenState) -> Level {
    match (find_overview(kitchen).map(|overview| overview.level.as_str()), status) {
        (Some("ok"), _) => Level::Ok,
        (Some("alarm"), _) | (None, KitchenState::OutOfOrder | KitchenState::Unreachable) => Level::Alarm,
        (Some(_), _) | (None, KitchenState::Draining | KitchenState::Unknown) => Level::Warning,
        (None, KitchenState::Normal | KitchenState::Degraded | KitchenState::Closed) => {
            // A kitchen with a single after-oven robot always reports DEGRADED, although nothing is broken.
            let is_short = status == KitchenState::Degraded && kitchen.report.capacity.values().any(|c| c.up < c.of);
            if is_short || kitchen.report.open_incidents > 0 { Level::Warning } else { Level::Ok }
        }
    }
}

fn count_kitchens(all: &[Ranked<'_>]) -> KitchenCounts {
    let at = |level| all.iter().filter(|ranked| ranked.level == level).count();
    let closed = all.iter().filter(|ranked| ranked.status == KitchenState::Closed).count();
    KitchenCounts { all: all.len(), alarm: at(Level::Alarm), warning: at(Level::Warning), closed }
}

fn list_groups(all: &[Ranked<'_>]) -> Vec<String> {
    let groups: BTreeSet<&Id> = all.iter().flat_map(|ranked| &ranked.kitchen.profile.groups).collect();
    groups.into_iter().take(GROUPS_MAX).map(Id::to_string).collect()
}
