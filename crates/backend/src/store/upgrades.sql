-- The rules version to which head office has ordered the kitchen to switch. 0 once the kitchen has done so.
ALTER TABLE kitchens ADD COLUMN ordered_rules BIGINT NOT NULL DEFAULT 0;
-- JSON: the orders whose guests the kitchen must erase, and those for which it has done so.
ALTER TABLE kitchens ADD COLUMN erasures TEXT NOT NULL DEFAULT '{}';
