-- The whole menu of each kitchen, as the kitchen has last sent it.
CREATE TABLE kitchen_menus (
    kitchen TEXT NOT NULL PRIMARY KEY,
    revision BIGINT NOT NULL,
    digest TEXT NOT NULL,               -- equal for menus that differ only in their prices
    body TEXT NOT NULL                  -- JSON: a menu document
);
