-- The log lines of one request. Lines from earlier releases stay in `logs`, and both tables draw their numbers from one series.
CREATE TABLE log_batches (
    seq {serial},                       -- number of the last line; the others count up to it
    kitchen TEXT NOT NULL,
    received_wall BIGINT NOT NULL,
    lines TEXT NOT NULL                 -- JSON list of [index, wall, event, order, device, text]
);
CREATE INDEX log_batches_by_kitchen ON log_batches (kitchen, seq);
{numbering}

-- The orders and devices that a batch mentions.
CREATE TABLE log_subjects (
    seq BIGINT NOT NULL,
    subject TEXT NOT NULL,              -- 'o/' and an order, or 'd/' and a device
    kitchen TEXT NOT NULL
);
CREATE INDEX log_subjects_by_subject ON log_subjects (subject, seq);
CREATE INDEX log_subjects_by_batch ON log_subjects (seq);

-- One row: the last exchange before this table existed. A new column in backend_state would break the prepared statements of the instances
-- that keep running during the upgrade.
CREATE TABLE last_upgrade (
    contact_wall BIGINT NOT NULL
);
INSERT INTO last_upgrade SELECT COALESCE(MAX(contact_wall), 0) FROM kitchens;
