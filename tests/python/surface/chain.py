"""Fills the tables that the backend has had since schema 5: areas, groups, rollouts, imports, edits and erasures."""

from servers import Api

PLACE = {"lat": 45.0703, "lon": 7.6869}


def fill_chain_tables(backend: Api, client_token: str, schema: int) -> list[str]:
    """Returns the paths that show what was stored."""
    if schema < 5:
        return []
    backend.call("PUT", "/v1/kitchens/k4", {"place": PLACE, "area": {"radius_m": 5000}, "groups": ["pilot"]})
    backend.call("PUT", "/v1/rollouts/spring", {"settings": {"failures_max": 4}, "group": "pilot"})
    paths = ["/v1/kitchens/k4", "/v1/rollouts/spring"]
    if schema >= 7:
        status = backend.find_status("POST", "/v1/imports/square", {"order": "Jürgen's"}, client_token)
        assert 400 <= status < 500, f"the import was not refused: {status}"
        paths.append("/v1/refused-imports")
    if schema >= 10:
        backend.call("POST", "/v1/import-groups", {"platform": "deliverect", "name": "Hold the", "meaning": "remove"})
        paths.append("/v1/import-groups")
        # The order's kitchen has been killed, so this edit stays unanswered.
        backend.call("PATCH", "/v1/orders/ready", {"avoid_allergens": ["sesame"]}, client_token)
    if schema >= 13:
        backend.call("POST", "/v1/orders/cancelled/erasure", {})
    return paths


def list_unused_tables(database: str, schema: int) -> set[str]:
    """Returns the tables that a backend at rest leaves empty. Only instances that share a server exchange bulletins."""
    unused = {"suspended_tokens", "relayed_requests"} | ({"bulletins"} if database == "sqlite" else set())
    # From schema 8 on, log lines are stored in batches.
    return unused | {"logs"} if schema >= 8 else unused
