-- Instances of the previous release keep running during an upgrade, so new columns have defaults.
ALTER TABLE kitchens ADD COLUMN profile_revision BIGINT NOT NULL DEFAULT 0; -- grows when the area or the groups change
ALTER TABLE kitchens ADD COLUMN tallied_day BIGINT NOT NULL DEFAULT 0;      -- the last day with a row in tallies

-- Areas can be large, so they are not in the row that every exchange reads.
CREATE TABLE areas (
    kitchen TEXT NOT NULL PRIMARY KEY,
    body TEXT NOT NULL                  -- JSON, as the operator sent it
);

CREATE TABLE memberships (
    kitchen TEXT NOT NULL,
    name TEXT NOT NULL,                 -- name of the group
    PRIMARY KEY (kitchen, name)
);
CREATE INDEX memberships_by_name ON memberships (name, kitchen);

ALTER TABLE tokens ADD COLUMN group_name TEXT NOT NULL DEFAULT '';          -- '': all kitchens

ALTER TABLE orders ADD COLUMN returns TEXT NOT NULL DEFAULT '{}';           -- JSON: how often each kitchen has returned the order
ALTER TABLE orders ADD COLUMN failure TEXT NOT NULL DEFAULT '';             -- why the backend gave the order up
ALTER TABLE orders ADD COLUMN import_revision BIGINT NOT NULL DEFAULT 0;    -- the platform's newest revision that was imported

ALTER TABLE escalations ADD COLUMN detail TEXT NOT NULL DEFAULT '';         -- '' for a device that fails too often

-- A kitchen's counters at the start of a day (UTC) on which it reported.
CREATE TABLE tallies (
    day BIGINT NOT NULL,                -- days since 1970
    kitchen TEXT NOT NULL,
    packed BIGINT NOT NULL,
    discarded BIGINT NOT NULL,
    kept BIGINT NOT NULL,
    broken BIGINT NOT NULL,
    PRIMARY KEY (day, kitchen)
);

CREATE TABLE rollouts (
    id TEXT NOT NULL PRIMARY KEY,
    state TEXT NOT NULL,
    body TEXT NOT NULL,                 -- JSON
    due_wall BIGINT NOT NULL,           -- time of the next scheduled step, or 0
    changed_wall BIGINT NOT NULL
);
