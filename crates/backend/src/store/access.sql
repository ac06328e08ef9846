-- Instances of the previous version keep running during an upgrade, so new columns have defaults.
ALTER TABLE tokens ADD COLUMN id TEXT NOT NULL DEFAULT '';          -- '': the ID is the start of the hash
ALTER TABLE tokens ADD COLUMN added_by TEXT NOT NULL DEFAULT '';
ALTER TABLE tokens ADD COLUMN life_ms BIGINT NOT NULL DEFAULT 0;    -- 0: never expires
ALTER TABLE tokens ADD COLUMN used_hour BIGINT NOT NULL DEFAULT 0;  -- 0: never used
CREATE UNIQUE INDEX tokens_by_id ON tokens (id) WHERE id <> '';

-- The column client now names the owner. If a client and an operator share a name, their existing orders go to the operator.
UPDATE orders SET client = 'operator:' || client WHERE client IN (SELECT name FROM tokens WHERE role = 'operator');
CREATE INDEX orders_by_client ON orders (client, placed_wall, id);

-- Earlier versions stored every configured operator token under this name.
DELETE FROM tokens WHERE role = 'operator' AND name = 'operator';

CREATE TABLE audit (
    seq {serial},
    wall BIGINT NOT NULL,
    name TEXT NOT NULL,                 -- name of the token
    actor TEXT NOT NULL,
    role TEXT NOT NULL,                 -- '' for a command that accessed the database directly
    action TEXT NOT NULL,
    object TEXT NOT NULL,
    detail TEXT NOT NULL,
    reason TEXT NOT NULL,
    refusal TEXT NOT NULL               -- '' if the change was made
);
