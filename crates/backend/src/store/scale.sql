-- Instances of the previous release keep running during an upgrade, so new columns have defaults.
ALTER TABLE kitchens ADD COLUMN catalogue TEXT NOT NULL DEFAULT '';      -- ID of the menu and hours in report
ALTER TABLE kitchens ADD COLUMN report_update TEXT NOT NULL DEFAULT '';  -- JSON: a later report without its catalogue
ALTER TABLE kitchens ADD COLUMN recall_after BIGINT NOT NULL DEFAULT 0;
ALTER TABLE kitchens ADD COLUMN recall_before BIGINT NOT NULL DEFAULT 0; -- 0: no recall is under way
ALTER TABLE kitchens ADD COLUMN sighted_beat BIGINT NOT NULL DEFAULT -1; -- serverless: beat had this value ...
ALTER TABLE kitchens ADD COLUMN sighted_wall BIGINT NOT NULL DEFAULT 0;  -- ... at this time on the database's clock

-- One row.
CREATE TABLE backend_state (
    receipt_key TEXT NOT NULL,          -- seals receipts; '' until the first start
    upgraded_wall BIGINT NOT NULL,      -- the last exchange before this table existed
    recovered_wall BIGINT NOT NULL,     -- the last time that the database was found to have lost changes
    hold_wall BIGINT NOT NULL,          -- no order starts until every kitchen has made contact since this time, ...
    hold_end_wall BIGINT NOT NULL,      -- ... or until this time
    version_floor BIGINT NOT NULL       -- new configurations get a higher version
);
INSERT INTO backend_state SELECT '', COALESCE(MAX(contact_wall), 0), 0, 0, 0, 0 FROM kitchens;

-- What an instance has heard from its kitchens, for the other instances. Kept for a minute.
CREATE TABLE bulletins (
    seq {serial},
    instance TEXT NOT NULL,
    body TEXT NOT NULL,                 -- JSON
    wall BIGINT NOT NULL
);

ALTER TABLE orders ADD COLUMN has_guest BIGINT NOT NULL DEFAULT 1;       -- 0 once the guest's details are erased
CREATE INDEX orders_with_guest ON orders (placed_wall) WHERE has_guest = 1;
DROP INDEX orders_by_kitchen;
CREATE INDEX orders_by_kitchen ON orders (kitchen, state, placed_wall, id);
DROP INDEX orders_by_client;
CREATE INDEX orders_by_client ON orders (client, state, placed_wall, id);

-- The sum of a state's rows is the number of its orders. Only closed states are counted. Triggers add rows, and the keeper merges them.
CREATE TABLE order_counts (
    state TEXT NOT NULL,
    orders BIGINT NOT NULL
);
INSERT INTO order_counts
    SELECT state, COUNT(*) FROM orders WHERE state IN ('READY', 'COLLECTED', 'CANCELLED', 'FAILED') GROUP BY state;
{counting}

CREATE INDEX audit_by_object ON audit (object, seq);
CREATE INDEX audit_by_name ON audit (name, seq);
CREATE INDEX audit_by_actor ON audit (actor, seq) WHERE actor <> name;
CREATE INDEX audit_by_action ON audit (action, seq);
CREATE INDEX audit_refused ON audit (seq) WHERE refusal <> '';
CREATE INDEX audit_by_time ON audit (wall);
DROP INDEX logs_by_age;
CREATE INDEX logs_by_device ON logs (device, seq) WHERE device <> '';
CREATE INDEX escalations_by_kitchen ON escalations (kitchen, seq);
CREATE INDEX configurations_by_version ON configurations (version);
CREATE INDEX deliveries_pending ON deliveries (queued_wall) WHERE state = 'pending';
CREATE INDEX deliveries_ended ON deliveries (due_wall) WHERE state <> 'pending';
