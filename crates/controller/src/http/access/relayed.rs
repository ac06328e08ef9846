//! The routes that head office may use through the main backend.
//!
//! None of them may start a machine, end a hold, answer what only a person in the room can see, or change or reveal access.

use axum::http::Method;

/// Each row has a method and a route pattern. A test compares the rows with docs/operate/head-office.md.
pub const RELAYED: &[(&str, &str)] = &[
    ("GET", "/v1/kitchen"),
    ("GET", "/v1/headline"),
    ("GET", "/v1/problems"),
    ("GET", "/v1/devices"),
    ("GET", "/v1/incidents"),
    ("GET", "/v1/cluster"),
    ("GET", "/v1/upgrade"),
    ("GET", "/v1/report"),
    ("GET", "/v1/menu"),
    ("POST", "/v1/menu/sold-out"),
    ("POST", "/v1/menu/available"),
    ("GET", "/v1/kitchen/hours"),
    ("PUT", "/v1/kitchen/hours"),
    ("DELETE", "/v1/kitchen/hours"),
    ("POST", "/v1/kitchen/drain"),
    ("POST", "/v1/kitchen/undrain"),
    ("GET", "/v1/orders"),
    ("GET", "/v1/orders/{id}"),
    ("GET", "/v1/orders/{id}/history"),
    ("GET", "/v1/orders/{id}/timeline"),
    ("GET", "/v1/order-numbers/{id}"),
    ("POST", "/v1/orders/{id}/collection"),
    ("POST", "/v1/orders/{id}/cancellation"),
    ("POST", "/v1/pizzas/{id}/write-off"),
];

pub(crate) fn is_relayed(method: &Method, route: &str) -> bool {
    RELAYED.contains(&(method.as_str(), route))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn manual_lists_exactly_these_routes() {
        let manual = include_str!("../../../../../docs/operate/head-office.md");
        let table =
            manual.lines().skip_while(|line| !line.starts_with("| Head office can")).take_while(|it| !it.is_empty());
        let listed = table.flat_map(|row| row.split('`')).filter_map(|cell| cell.split_once(" /v1/"));
        let listed = Vec::from_iter(listed.map(|(method, path)| format!("{method} /v1/{path}")));
        assert_eq!(listed, Vec::from_iter(RELAYED.iter().map(|(method, path)| format!("{method} {path}"))));
    }
}
