CREATE FUNCTION count_order() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    INSERT INTO order_counts SELECT * FROM (VALUES (NEW.state, 1), (OLD.state, -1)) AS step (state, orders)
        WHERE step.state IN ('READY', 'COLLECTED', 'CANCELLED', 'FAILED');
    RETURN NULL;
END $$;
CREATE TRIGGER count_added_order AFTER INSERT ON orders FOR EACH ROW
    WHEN (NEW.state IN ('READY', 'COLLECTED', 'CANCELLED', 'FAILED')) EXECUTE FUNCTION count_order();
CREATE TRIGGER count_changed_order AFTER UPDATE OF state ON orders FOR EACH ROW
    WHEN (NEW.state <> OLD.state AND (NEW.state IN ('READY', 'COLLECTED', 'CANCELLED', 'FAILED')
        OR OLD.state IN ('READY', 'COLLECTED', 'CANCELLED', 'FAILED'))) EXECUTE FUNCTION count_order();
CREATE TRIGGER count_deleted_order AFTER DELETE ON orders FOR EACH ROW EXECUTE FUNCTION count_order();
