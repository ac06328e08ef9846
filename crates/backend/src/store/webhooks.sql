CREATE TABLE webhooks (
    id TEXT NOT NULL PRIMARY KEY,
    url TEXT NOT NULL,
    shop TEXT NOT NULL,                 -- '' for all orders
    secret TEXT NOT NULL                -- JSON
);

CREATE TABLE deliveries (
    seq {serial},
    webhook TEXT NOT NULL,
    shop TEXT NOT NULL,                 -- the webhook's shop when the row was added
    order_id TEXT NOT NULL,
    notice TEXT NOT NULL,               -- JSON
    state TEXT NOT NULL DEFAULT 'pending',
    attempts BIGINT NOT NULL DEFAULT 0,
    failures BIGINT NOT NULL DEFAULT 0,
    queued_wall BIGINT NOT NULL,        -- reset by a redelivery
    due_wall BIGINT NOT NULL DEFAULT 0, -- also the end of an instance's claim
    result TEXT NOT NULL DEFAULT 'null' -- JSON
);
CREATE INDEX deliveries_by_state ON deliveries (webhook, state, seq);
CREATE INDEX deliveries_by_order ON deliveries (webhook, order_id, state, seq);
