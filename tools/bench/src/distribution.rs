//! Summaries of repeated measurements, with or without the individual values.

use std::time::Duration;

use serde::Serialize;

/// Summary statistics. This type has no unit, so each field that holds a `Distribution` has the unit in its name, as in `tcp_ms`.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct Distribution {
    /// Number of values.
    pub count: usize,
    pub min: f64,
    /// Median.
    pub p50: f64,
    /// 99th percentile.
    pub p99: f64,
    pub max: f64,
}

impl Distribution {
    /// Summarises the values.
    pub fn of(mut values: Vec<f64>) -> Self {
        values.sort_by(f64::total_cmp);
        Self::of_sorted(&values)
    }

    fn of_sorted(values: &[f64]) -> Self {
        let Some(last) = values.len().checked_sub(1) else { return Self::default() };
        let at = |share: f64| values[(share * last as f64).round() as usize];
        Self { count: values.len(), min: values[0], p50: at(0.5), p99: at(0.99), max: values[last] }
    }
}

/// A distribution with all its values, for histograms and plots. Intended for hundreds of values, not millions.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct Spread {
    /// Summary of the values.
    #[serde(flatten)]
    pub distribution: Distribution,
    /// One pair per bin: its inclusive upper bound, and the number of values in it. Each bound is about 25% higher than the previous one.
    pub histogram: Vec<(f64, usize)>,
    /// All values in ascending order. Values in milliseconds have microsecond precision.
    pub values: Vec<f64>,
}

impl Spread {
    /// Builds a `Spread` from durations, converted to milliseconds.
    pub fn of_spans(spans: &[Duration]) -> Self {
        Self::of(spans.iter().map(|span| span.as_micros() as f64 / 1_000.0).collect())
    }

    pub fn of(mut values: Vec<f64>) -> Self {
        values.sort_by(f64::total_cmp);
        Self { distribution: Distribution::of_sorted(&values), histogram: histogram(&values), values }
    }
}

/// Edges of the histogram's bins within each power of ten.
const EDGES: [&str; 10] = ["1", "1.25", "1.6", "2", "2.5", "3.15", "4", "5", "6.3", "8"];

/// Counts the values in each bin, and omits the empty bins at both ends.
fn histogram(sorted: &[f64]) -> Vec<(f64, usize)> {
    // Parse the edges from text, because multiplication would introduce rounding errors.
    let edge =
        |edge: &str, ten: i32| format!("{edge}e{ten}").parse::<f64>().expect("a digit with an exponent is a number");
    let edges = (-3..7).flat_map(|ten| EDGES.map(|digits| edge(digits, ten)));
    let (mut below, mut bins) = (0, Vec::new());
    for edge in edges {
        let now = sorted.partition_point(|value| *value <= edge);
        if now > below || (below > 0 && now < sorted.len()) {
            bins.push((edge, now - below));
        }
        below = now;
    }
    bins
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn distribution_computes_percentiles_min_and_max() {
        let of = Distribution::of((1..=101).rev().map(f64::from).collect());
        assert_eq!((of.count, of.min, of.p50, of.p99, of.max), (101, 1.0, 51.0, 100.0, 101.0));
        assert_eq!(Distribution::of(Vec::new()), Distribution::default());
    }

    #[test]
    fn histogram_counts_every_value_once() {
        let spread = Spread::of(vec![300.0, 0.15, 0.9, 1.0, 1.1, 250.0]);
        assert_eq!(spread.histogram.iter().map(|(_, count)| count).sum::<usize>(), 6);
        assert_eq!(spread.histogram[0], (0.16, 1));
        assert!(spread.histogram.contains(&(1.0, 2)), "a value equal to an edge belongs to the bin below it");
        assert_eq!(spread.histogram.last().map(|(_, count)| *count), Some(1), "the last bin contains the maximum");
        assert_eq!(spread.values, [0.15, 0.9, 1.0, 1.1, 250.0, 300.0]);
    }
}
