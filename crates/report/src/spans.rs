//! Sets of times.

use std::ops::Range;

/// Intervals of wall-clock time that are sorted and don't touch.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Spans(Vec<Range<u64>>);

impl FromIterator<Range<u64>> for Spans {
    fn from_iter<T: IntoIterator<Item = Range<u64>>>(spans: T) -> Self {
        let mut spans: Vec<_> = spans.into_iter().filter(|span| !span.is_empty()).collect();
        spans.sort_unstable_by_key(|span| span.start);
        spans.dedup_by(|next, kept| {
            let touches = next.start <= kept.end;
            kept.end = if touches { kept.end.max(next.end) } else { kept.end };
            touches
        });
        Self(spans)
    }
}

impl Spans {
    pub(crate) fn iter(&self) -> impl Iterator<Item = Range<u64>> {
        self.0.iter().cloned()
    }

    pub(crate) fn sum_ms(&self) -> u64 {
        self.iter().map(|span| span.end - span.start).sum()
    }

    /// Returns the parts that lie within `window`.
    pub(crate) fn clip(&self, window: Range<u64>) -> impl Iterator<Item = Range<u64>> {
        let later = &self.0[self.0.partition_point(|span| span.end <= window.start)..];
        later.iter().take_while(move |span| span.start < window.end).map(move |span| overlap(span, &window))
    }

    pub(crate) fn contains(&self, wall: u64) -> bool {
        self.clip(wall..wall.saturating_add(1)).next().is_some()
    }

    pub(crate) fn intersect(&self, other: &Self) -> Self {
        other.iter().flat_map(|window| self.clip(window)).collect()
    }
}

/// Returns the common part of two intervals, which may be empty.
pub(crate) fn overlap(a: &Range<u64>, b: &Range<u64>) -> Range<u64> {
    let start = a.start.max(b.start);
    start..a.end.min(b.end).max(start)
}

pub(crate) fn measure(span: &Range<u64>) -> u64 {
    span.end.saturating_sub(span.start)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn overlapping_times_count_once() {
        let spans = Spans::from_iter([20..30, 0..10, 2..4, 5..12, 40..40]);
        assert_eq!((spans.sum_ms(), spans.0.len()), (22, 2));
        assert_eq!(spans.intersect(&Spans::from_iter([11..21, 29..50])).0, [11..12, 20..21, 29..30]);
    }
}
