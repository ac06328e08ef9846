-- What head office asks of a kitchen. A row is added with the first request.
--
-- These are no columns of `kitchens`, because a running instance of the last release has prepared `SELECT *` on that table. PostgreSQL
-- fails such a statement once the table has gained a column.
CREATE TABLE kitchen_requests (
    kitchen       TEXT PRIMARY KEY,
    ordered_rules BIGINT NOT NULL DEFAULT 0,  -- the rules version to switch to; 0 once the kitchen has done so
    erasures      TEXT NOT NULL DEFAULT '{}'  -- JSON: the orders whose guests it must erase, and those for which it has done so
);
