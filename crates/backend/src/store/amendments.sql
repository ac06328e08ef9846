ALTER TABLE orders ADD COLUMN amendment TEXT NOT NULL DEFAULT '{}';  -- JSON: changes to the items

-- Cancellations that arrived before their orders.
CREATE TABLE early_cancellations (
    client TEXT NOT NULL,               -- '' for an operator: applies to every client's order
    order_id TEXT NOT NULL,
    reason TEXT NOT NULL,
    wall BIGINT NOT NULL,
    PRIMARY KEY (client, order_id)
);
