-- Head office's requests to kitchens. A row lives for a few seconds.
CREATE TABLE relayed_requests (
    id           TEXT PRIMARY KEY,
    kitchen      TEXT NOT NULL,
    content      TEXT NOT NULL,             -- JSON: the sender and the call
    expires_wall BIGINT NOT NULL,
    inbox        TEXT NOT NULL DEFAULT '',  -- the only inbox that may run it; empty for a read, and until it is sent
    response     TEXT NOT NULL DEFAULT ''   -- JSON
);

-- The orders that the backend has closed, by the kitchen that had them last.
CREATE INDEX orders_by_last_kitchen ON orders (returned_by, state, placed_wall, id) WHERE kitchen = '';
