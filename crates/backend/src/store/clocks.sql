-- The hold that a kitchen has answered, named by its `hold_wall`. Only equality counts, so no clock decides which came first.
ALTER TABLE kitchens ADD COLUMN seen_hold BIGINT NOT NULL DEFAULT 0;
UPDATE kitchens SET seen_hold = (SELECT hold_wall FROM backend_state) WHERE contact_wall >= (SELECT hold_wall FROM backend_state);
-- From now on, 0 marks a hold as ended.
UPDATE backend_state SET hold_end_wall = 0 WHERE hold_end_wall < (SELECT MAX(contact_wall) FROM kitchens);

-- The kitchens' own figures of their past business days. The counts are in the row without a currency.
CREATE TABLE kitchen_days (
    kitchen TEXT NOT NULL,
    day BIGINT NOT NULL,                -- local date, in days since 1970
    currency TEXT NOT NULL,
    sales BIGINT NOT NULL,
    packed BIGINT NOT NULL,
    wasted BIGINT NOT NULL,
    kept BIGINT NOT NULL,
    broken BIGINT NOT NULL,
    PRIMARY KEY (kitchen, day, currency)
);
