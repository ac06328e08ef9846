//! Plots the results of a run as SVG.

mod curve;

use std::path::Path;

use anyhow::{Context, Result};

use super::Figures;
use super::Spread;
use super::load::Step;
use curve::{Chart, Scale, Series};

/// Writes the plots to a directory. Plots with no data are skipped.
pub(super) fn write(figures: &Figures, dir: &Path) -> Result<()> {
    std::fs::create_dir_all(dir).with_context(|| format!("directory {}", dir.display()))?;
    let plots = [
        ("intake.svg", rates(figures)),
        ("intake-latency.svg", latencies(figures)),
        ("latency.svg", latency(figures)),
        ("failover.svg", failover(figures)),
    ];
    for (name, chart) in plots.into_iter().filter(|(_, chart)| !chart.series.is_empty()) {
        let path = dir.join(name);
        std::fs::write(&path, chart.svg()).with_context(|| format!("file {}", path.display()))?;
    }
    Ok(())
}

/// Returns the load results of each measured system.
fn systems(figures: &Figures) -> Vec<(&'static str, Vec<&Step>)> {
    let orders = figures.intake.iter().flat_map(|intake| intake.steps.iter().map(|taken| &taken.step));
    let bare = figures.bare.iter().flat_map(|bare| &bare.steps);
    let rivals = figures.rivals.iter().flat_map(|rivals| rivals.all());
    let own = [("Brigade, orders", orders.collect()), ("bare log", bare.collect())];
    let all = own.into_iter().chain(rivals.map(|(name, rival)| (name, rival.steps.iter().collect())));
    all.filter(|(_, steps): &(_, Vec<_>)| !steps.is_empty()).collect()
}

fn by_clients(figures: &Figures, title: &'static str, y_title: &'static str, of: fn(&Step) -> f64) -> Chart {
    let points = |steps: Vec<&Step>| steps.into_iter().map(|step| (step.clients as f64, of(step))).collect();
    let series = systems(figures).into_iter().map(|(name, steps)| Series { name, points: points(steps) });
    Chart { title, x_title: "clients", y_title, scale: Scale::Logarithmic, series: series.collect() }
}

fn rates(figures: &Figures) -> Chart {
    by_clients(figures, "Writes stored by a majority", "per second", |step| step.per_s)
}

fn latencies(figures: &Figures) -> Chart {
    by_clients(figures, "Latency of a write", "ms, median", |step| step.ms.p50)
}

/// Creates a chart of the cumulative distribution of trial durations.
fn shares(title: &'static str, spreads: Vec<(&'static str, &Spread)>) -> Chart {
    let measured = spreads.into_iter().filter(|(_, spread)| !spread.values.is_empty());
    let series = measured.map(|(name, spread)| Series { name, points: curve::shares(&spread.values) });
    Chart { title, x_title: "ms", y_title: "% of trials", scale: Scale::Percent, series: series.collect() }
}

fn latency(figures: &Figures) -> Chart {
    let spreads = figures.latency.iter().flat_map(|latency| {
        [
            ("request → response", &latency.answered_ms),
            ("request → instruction", &latency.instructed_ms),
            ("report → instruction", &latency.report_to_instruction_ms),
            ("request → follower's event", &latency.followed_ms),
        ]
    });
    shares("Latency with one order at a time", spreads.collect())
}

fn failover(figures: &Figures) -> Chart {
    let own = figures.failover.iter().flat_map(|failover| &failover.instructed_ms);
    let own = own.map(|(fault, spread)| (fault.name(), spread));
    let etcd = figures
        .rivals
        .iter()
        .filter_map(|rivals| Some(("best etcd: leader killed", rivals.best_etcd.killed_ms.as_ref()?)));
    shares("Time until a device receives the next instruction (etcd: until the next write)", own.chain(etcd).collect())
}
