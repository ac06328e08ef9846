ALTER TABLE webhooks ADD COLUMN endpoint TEXT NOT NULL DEFAULT '{}'; -- JSON

CREATE TABLE refused_imports (
    id TEXT NOT NULL PRIMARY KEY, -- the ID that the order will have
    platform TEXT NOT NULL,
    client TEXT NOT NULL,
    reference TEXT NOT NULL,      -- '' if the payload names no order
    revision BIGINT NOT NULL,     -- 0 if unknown
    payload TEXT NOT NULL,        -- JSON
    reason TEXT NOT NULL,
    wall BIGINT NOT NULL          -- time of the first refusal
);
CREATE INDEX refused_imports_by_client ON refused_imports (client);
CREATE INDEX refused_imports_by_time ON refused_imports (wall);
