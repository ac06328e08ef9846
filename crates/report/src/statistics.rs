//! Computes percentiles and means. Each function returns None for an empty input.

/// Returns the smallest value that at least `percent` percent of the values don't exceed.
pub(crate) fn find_percentile<T: Ord>(values: impl IntoIterator<Item = T>, percent: usize) -> Option<T> {
    let mut values: Vec<T> = values.into_iter().collect();
    values.sort_unstable();
    let rank = (values.len() * percent).div_ceil(100);
    values.into_iter().nth(rank.saturating_sub(1))
}

pub(crate) fn find_median<T: Ord>(values: impl IntoIterator<Item = T>) -> Option<T> {
    find_percentile(values, 50)
}

pub(crate) fn compute_mean(values: impl IntoIterator<Item = u64>) -> Option<u64> {
    let (sum, count) = values.into_iter().fold((0u64, 0), |(sum, count), value| (sum.saturating_add(value), count + 1));
    sum.checked_div(count)
}
