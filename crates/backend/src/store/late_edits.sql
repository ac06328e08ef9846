-- The orders that got a note or an allergy after they were placed, until their hand-out. A kitchen can have any number of READY orders, so
-- an exchange reads only these.
CREATE TABLE late_edits (
    order_id TEXT NOT NULL PRIMARY KEY,
    kitchen TEXT NOT NULL,
    pending BIGINT NOT NULL,            -- 1 until the kitchen has answered
    wall BIGINT NOT NULL                -- time of the order's last change
);
CREATE INDEX late_edits_by_kitchen ON late_edits (kitchen, pending);

-- Head office's answers about the platforms' option groups.
CREATE TABLE import_groups (
    platform TEXT NOT NULL,
    name TEXT NOT NULL,
    meaning TEXT NOT NULL,              -- JSON
    actor TEXT NOT NULL,
    wall BIGINT NOT NULL,
    PRIMARY KEY (platform, name)
);
