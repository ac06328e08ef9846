//! The permission table, with one row per method and path. Only admins may use routes that are not listed.
//!
//! Tests compare this table with docs/reference/roles.md and with the router.

use axum::http::Method;

use brigade_kitchen::Role;

/// Callers that may use a route.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Who {
    /// Everyone, even without a token. Only for routes that either return no kitchen data or verify a signature themselves.
    Anyone,
    /// Callers with one of these roles. Admins are always included.
    Roles(&'static [Role]),
    /// Callers with a root token. Token creation and similar routes require one. Otherwise, an attacker could use a stolen admin token to
    /// gain access that outlasts the token's revocation.
    ///
    /// Membership changes also require a root token. Otherwise, an attacker could add their own replica, which could write to the log and
    /// read the tokens in forwarded requests.
    Root,
}

impl Who {
    /// Returns true if this role may use the route.
    pub fn has(self, role: Role) -> bool {
        match self {
            Self::Anyone => true,
            Self::Root => false,
            Self::Roles(roles) => role == Role::Admin || roles.contains(&role),
        }
    }

    /// Returns the roles as text, such as "operator, admin".
    pub fn words(self) -> String {
        match self {
            Self::Anyone => "anyone".to_owned(),
            Self::Root => "root".to_owned(),
            Self::Roles(_) => {
                let words: Vec<&str> = Role::ALL.into_iter().filter(|r| self.has(*r)).map(Role::as_str).collect();
                words.join(", ")
            }
        }
    }
}

/// All callers with a valid token.
const ALL: Who = Who::Roles(&Role::ALL);
/// Callers that may read orders and the menu.
const READ_ORDERS: Who = Who::Roles(&[Role::Viewer, Role::Operator, Role::Shop]);
/// Callers that may read the state of the kitchen.
const READ_KITCHEN: Who = Who::Roles(&[Role::Viewer, Role::Operator]);
/// Callers that may read the whole menu. In poll mode, the main backend fetches it for head office.
const READ_MENU: Who = Who::Roles(&[Role::Viewer, Role::Operator, Role::Backend]);
/// Callers that may operate the kitchen.
const OPERATE: Who = Who::Roles(&[Role::Operator]);
/// Callers that may place orders: on-site staff and shops.
const PLACE_ORDERS: Who = Who::Roles(&[Role::Operator, Role::Shop]);
/// The main backend in poll mode. It assigns orders through the exchange endpoint. If `backend.accept_configuration` is true, it can also
/// change recipes and settings.
const EXCHANGE: Who = Who::Roles(&[Role::Backend]);
/// Only admins.
const ADMIN_ONLY: Who = Who::Roles(&[]);

/// An access rule: method, route pattern and permitted callers.
pub type Rule = (&'static str, &'static str, Who);

/// Routes that need no token. The web page and its files need none either (`page::is_public`).
pub const OPEN: [Rule; 10] = [
    ("GET", "/livez", Who::Anyone),
    ("GET", "/readyz", Who::Anyone),
    ("GET", "/openapi.json", Who::Anyone),
    // The handler checks the key in the guest link.
    ("GET", "/guest/{id}", Who::Anyone),
    ("GET", "/ca.pem", Who::Anyone),
    ("GET", "/device-ca.pem", Who::Anyone),
    // The handler checks the device's password.
    ("GET", "/v1/devices/{id}/pairing", Who::Anyone),
    // These need an invitation's secret.
    ("POST", "/v1/enrolment/node", Who::Anyone),
    ("POST", "/v1/enrolment/devices", Who::Anyone),
    ("POST", "/v1/enrolment/person", Who::Anyone),
];

/// The routes that need a token.
pub const RULES: &[Rule] = &[
    ("GET", "/metrics", READ_KITCHEN),
    ("GET", "/v1/access", ALL),
    ("GET", "/v1/orders", READ_ORDERS),
    ("POST", "/v1/orders", PLACE_ORDERS),
    ("GET", "/v1/orders/{id}", READ_ORDERS),
    ("PUT", "/v1/orders/{id}", PLACE_ORDERS),
    ("PATCH", "/v1/orders/{id}", PLACE_ORDERS),
    ("DELETE", "/v1/orders/{id}", PLACE_ORDERS),
    ("GET", "/v1/orders/{id}/history", READ_ORDERS),
    ("GET", "/v1/orders/{id}/timeline", READ_KITCHEN),
    ("GET", "/v1/order-numbers/{id}", READ_KITCHEN),
    ("GET", "/v1/orders/{id}/guest-link", PLACE_ORDERS),
    ("POST", "/v1/orders/{id}/cancellation", PLACE_ORDERS),
    ("POST", "/v1/orders/{id}/collection", PLACE_ORDERS),
    ("POST", "/v1/orders/{id}/collection/undo", PLACE_ORDERS),
    ("PUT", "/v1/orders/{id}/items", PLACE_ORDERS),
    ("POST", "/v1/pizzas/{id}/cancellation", PLACE_ORDERS),
    ("POST", "/v1/quotes", READ_ORDERS),
    ("GET", "/v1/pizzas/{id}", READ_ORDERS),
    ("GET", "/v1/pizzas/{id}/label", PLACE_ORDERS),
    ("GET", "/v1/pizzas/{id}/photos", READ_ORDERS),
    ("GET", "/v1/pizzas/{id}/photos/{sha256}", READ_ORDERS),
    ("GET", "/v1/pizzas/{id}/explanation", READ_ORDERS),
    ("POST", "/v1/pizzas/{id}/remake", OPERATE),
    ("POST", "/v1/pizzas/{id}/write-off", OPERATE),
    ("GET", "/v1/devices", READ_KITCHEN),
    ("GET", "/v1/devices/{id}", READ_KITCHEN),
    ("GET", "/v1/devices/{id}/explanation", READ_KITCHEN),
    ("POST", "/v1/devices/{id}/adopt", OPERATE),
    ("POST", "/v1/devices/{id}/drain", OPERATE),
    ("POST", "/v1/devices/{id}/hold", OPERATE),
    ("POST", "/v1/devices/{id}/resume", OPERATE),
    ("POST", "/v1/devices/{id}/maintenance", OPERATE),
    ("POST", "/v1/devices/{id}/release", OPERATE),
    ("POST", "/v1/devices/{id}/retire", OPERATE),
    ("POST", "/v1/devices/{id}/heat-off", OPERATE),
    ("POST", "/v1/devices/{id}/cleaning", OPERATE),
    ("DELETE", "/v1/devices/{id}/pairing", ADMIN_ONLY),
    ("GET", "/v1/kitchen", READ_ORDERS),
    ("GET", "/v1/headline", READ_KITCHEN),
    ("POST", "/v1/kitchen/drain", OPERATE),
    ("POST", "/v1/kitchen/undrain", OPERATE),
    ("POST", "/v1/kitchen/hold", OPERATE),
    ("POST", "/v1/kitchen/resume", OPERATE),
    ("GET", "/v1/kitchen/settings", READ_KITCHEN),
    ("PUT", "/v1/kitchen/settings", ADMIN_ONLY),
    ("GET", "/v1/kitchen/hours", READ_ORDERS),
    ("PUT", "/v1/kitchen/hours", ADMIN_ONLY),
    ("DELETE", "/v1/kitchen/hours", ADMIN_ONLY),
    ("GET", "/v1/statistics", READ_KITCHEN),
    ("GET", "/v1/production", READ_KITCHEN),
    ("GET", "/v1/report", READ_KITCHEN),
    ("GET", "/v1/report/replay", READ_KITCHEN),
    ("GET", "/v1/checklist", READ_KITCHEN),
    ("GET", "/v1/recipes", READ_ORDERS),
    ("GET", "/v1/recipes/{id}", READ_ORDERS),
    ("PUT", "/v1/recipes/{id}", ADMIN_ONLY),
    ("DELETE", "/v1/recipes/{id}", ADMIN_ONLY),
    ("GET", "/v1/recipes/{id}/orders", READ_KITCHEN),
    ("GET", "/v1/menu", READ_ORDERS),
    ("GET", "/v1/menu/conflicts", READ_ORDERS),
    ("POST", "/v1/menu/sold-out", OPERATE),
    ("POST", "/v1/menu/available", OPERATE),
    ("GET", "/v1/menu/document", READ_MENU),
    ("PUT", "/v1/menu/document", ADMIN_ONLY),
    ("POST", "/v1/menu/previews", ADMIN_ONLY),
    ("POST", "/v1/menu/import-previews", ADMIN_ONLY),
    ("GET", "/v1/menu/export", READ_KITCHEN),
    ("GET", "/v1/ingredients", READ_KITCHEN),
    ("POST", "/v1/ingredients/counts", OPERATE),
    ("POST", "/v1/ingredients/{id}/count", OPERATE),
    ("DELETE", "/v1/ingredients/{id}/count", OPERATE),
    ("POST", "/v1/ingredients/{id}/deliveries", OPERATE),
    ("GET", "/v1/incidents", READ_KITCHEN),
    ("POST", "/v1/incidents/{id}/decision", OPERATE),
    ("GET", "/v1/escalations", READ_KITCHEN),
    ("GET", "/v1/food-safety", READ_KITCHEN),
    ("GET", "/v1/events", READ_KITCHEN),
    ("GET", "/v1/logs", READ_KITCHEN),
    ("GET", "/v1/backend/exchange", EXCHANGE),
    ("PUT", "/v1/backend/exchange", EXCHANGE),
    ("GET", "/v1/backend/connection", READ_KITCHEN),
    ("POST", "/v1/backend/connection", Who::Root),
    ("DELETE", "/v1/backend/connection", Who::Root),
    ("GET", "/v1/cluster", READ_KITCHEN),
    ("GET", "/v1/cluster/backups", READ_KITCHEN),
    ("POST", "/v1/cluster/backups", Who::Root),
    ("GET", "/v1/cluster/recovery-key", Who::Root),
    ("POST", "/v1/cluster/recovery-key/rehearsal", Who::Root),
    ("GET", "/v1/cluster/configuration", ADMIN_ONLY),
    ("PATCH", "/v1/cluster/configuration", Who::Root),
    ("GET", "/v1/cluster/targets", READ_KITCHEN),
    ("POST", "/v1/cluster/transfer", ADMIN_ONLY),
    ("POST", "/v1/cluster/join", Who::Root),
    ("POST", "/v1/cluster/leave", Who::Root),
    ("GET", "/v1/cluster/backup", ADMIN_ONLY),
    ("POST", "/v1/cluster/replace", Who::Root),
    ("POST", "/v1/cluster/address", Who::Root),
    ("POST", "/v1/cluster/maintenance", ADMIN_ONLY),
    ("GET", "/v1/audit", OPERATE),
    ("GET", "/v1/tokens", ADMIN_ONLY),
    ("POST", "/v1/tokens", Who::Root),
    ("DELETE", "/v1/tokens/{id}", ADMIN_ONLY),
    ("POST", "/v1/tokens/{id}/keep", Who::Root),
    ("GET", "/v1/invitations", ADMIN_ONLY),
    ("POST", "/v1/invitations", Who::Root),
    ("DELETE", "/v1/invitations/{id}", ADMIN_ONLY),
    ("GET", "/v1/webhooks", ADMIN_ONLY),
    ("PUT", "/v1/webhooks/{id}", Who::Root),
    ("DELETE", "/v1/webhooks/{id}", ADMIN_ONLY),
    ("GET", "/v1/webhooks/{id}/deliveries", ADMIN_ONLY),
    ("POST", "/v1/webhooks/{id}/redelivery", ADMIN_ONLY),
    ("POST", "/v1/alerts/test", ADMIN_ONLY),
    ("GET", "/v1/alerts/receivers", ADMIN_ONLY),
    ("POST", "/v1/incidents/{id}/claim", OPERATE),
    ("POST", "/v1/orders/{id}/erasure", OPERATE),
    ("GET", "/v1/problems", READ_KITCHEN),
    ("GET", "/v1/upgrade", ADMIN_ONLY),
    ("PUT", "/v1/upgrade/restarts", ADMIN_ONLY),
    ("POST", "/v1/upgrade/turn", ADMIN_ONLY),
    ("POST", "/v1/upgrade/finish", ADMIN_ONLY),
];

/// Returns the rule of every route.
pub fn list_rules() -> impl Iterator<Item = &'static Rule> {
    OPEN.iter().chain(RULES)
}

/// Returns the callers that may use a route. HEAD is treated as GET.
pub fn who(method: &Method, path: &str) -> Who {
    let method = if method == Method::HEAD { "GET" } else { method.as_str() };
    let rule = list_rules().find(|(m, p, _)| *m == method && *p == path);
    rule.map_or(ADMIN_ONLY, |(_, _, who)| *who)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unlisted_routes_are_for_admins_only() {
        for (method, path) in
            [("GET", "/v1/new"), ("PATCH", "/v1/orders"), ("DELETE", "/livez"), ("GET", "/v1/orders/")]
        {
            let who = who(&method.parse().unwrap(), path);
            assert_eq!(who.words(), "admin", "{method} {path}");
            assert!(Role::ALL.into_iter().all(|role| who.has(role) == (role == Role::Admin)));
        }
    }

    #[test]
    fn table_lists_each_route_once() {
        let mut rows: Vec<_> = list_rules().map(|(method, path, _)| (method, path)).collect();
        rows.sort();
        assert!(rows.windows(2).all(|pair| pair[0] != pair[1]));
    }

    #[test]
    fn access_docs_list_every_route() {
        let docs = include_str!("../../../../../docs/reference/roles.md");
        let rows = list_rules().map(|(method, path, who)| format!("| `{method} {path}` | {} |", who.words()));
        let wanted: Vec<String> = rows.collect();
        let shown: Vec<&str> = docs.lines().filter(|line| line.starts_with("| `") && line.contains(" /")).collect();
        assert_eq!(shown, wanted, "docs/reference/roles.md has a different table");
    }

    #[test]
    fn viewer_role_is_read_only_subset_of_operator() {
        for &(method, path, who) in RULES {
            // Requesting a quote is read-only. It uses POST only because it needs a body.
            let reads = method == "GET" || path == "/v1/quotes";
            assert!(reads || !who.has(Role::Viewer), "{method} {path}");
            assert!(
                !who.has(Role::Viewer) || who.has(Role::Operator),
                "{method} {path}: operators have all the rights of viewers"
            );
        }
    }
}
