-- The erasures that guests have asked for. No backup from between the two times may stay, and a restore repeats them.
CREATE TABLE erasures (
    order_id    TEXT PRIMARY KEY,
    placed_wall BIGINT NOT NULL,
    wall        BIGINT NOT NULL
);

-- One row. A database that is already in use keeps its guests until its owner sets a retention.
CREATE TABLE retention (
    default_days BIGINT NOT NULL,  -- applies while guests_keep_days is not set
    erased       BIGINT NOT NULL,  -- grows with each erasure
    purged       BIGINT NOT NULL   -- the value of `erased` when the SQLite file was last rewritten
);
INSERT INTO retention
    SELECT CASE WHEN EXISTS (SELECT 1 FROM kitchens) OR EXISTS (SELECT 1 FROM orders) THEN 0 ELSE 90 END, 0, 0;

-- The tokens from a backup that nobody has kept yet.
CREATE TABLE suspended_tokens (
    hash TEXT PRIMARY KEY
);

-- pg_restore creates each table anew, with another OID, while a standby has the same ones. So all tokens are from a backup as long as
-- the OID of their table differs from the recorded one. For SQLite, both are 0.
CREATE VIEW tokens_table AS SELECT CAST({tokens_oid} AS BIGINT) AS table_oid;
CREATE TABLE tokens_origin (
    table_oid BIGINT NOT NULL
);
INSERT INTO tokens_origin SELECT table_oid FROM tokens_table;

CREATE VIEW token_states AS SELECT tokens.*, CAST(CASE
    WHEN hash IN (SELECT hash FROM suspended_tokens) THEN 1
    WHEN (SELECT table_oid FROM tokens_origin) <> (SELECT table_oid FROM tokens_table) THEN 1
    ELSE 0 END AS BIGINT) AS suspended FROM tokens;
