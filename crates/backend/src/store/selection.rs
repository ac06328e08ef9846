//! Writes the part of a query that pages through a numbered table, such as the audit log, with filters on its text columns.

/// A text column, the parameter with its wanted value, and that value. An empty value matches all rows.
pub(super) type Filter<'a> = (&'a str, &'a str, &'a str);

/// Returns the conditions and the order for the rows whose `seq` is between two SQL expressions.
///
/// The first filter that has a value must have an index together with `seq`. It is written as a range in that index. Given an equality,
/// PostgreSQL would expect a match soon and read the primary key instead: all of it, if the value is rare.
pub(super) fn select_range(filters: &[Filter<'_>], (after, before): (&str, &str), direction: &str) -> String {
    let lead = filters.iter().find(|(_, _, value)| !value.is_empty());
    let compare = |filter @ (column, parameter, value): &Filter<'_>| match Some(filter) == lead {
        true => format!("({column}, seq) > ({parameter}, {after}) AND ({column}, seq) < ({parameter}, {before})"),
        false if value.is_empty() => format!("{parameter} = ''"),
        false => format!("{column} || '' = {parameter}"),
    };
    let conditions = filters.iter().map(compare).collect::<Vec<_>>().join(" AND ");
    match lead {
        Some((column, ..)) => format!("{conditions} ORDER BY {column} {direction}, seq {direction}"),
        None => format!("{conditions} AND seq > {after} AND seq < {before} ORDER BY seq {direction}"),
    }
}
