CREATE TRIGGER count_added_order AFTER INSERT ON orders WHEN NEW.state IN ('READY', 'COLLECTED', 'CANCELLED', 'FAILED')
BEGIN
    INSERT INTO order_counts VALUES (NEW.state, 1);
END;
CREATE TRIGGER count_changed_order AFTER UPDATE OF state ON orders WHEN NEW.state <> OLD.state
BEGIN
    INSERT INTO order_counts SELECT NEW.state, 1 WHERE NEW.state IN ('READY', 'COLLECTED', 'CANCELLED', 'FAILED');
    INSERT INTO order_counts SELECT OLD.state, -1 WHERE OLD.state IN ('READY', 'COLLECTED', 'CANCELLED', 'FAILED');
END;
CREATE TRIGGER count_deleted_order AFTER DELETE ON orders WHEN OLD.state IN ('READY', 'COLLECTED', 'CANCELLED', 'FAILED')
BEGIN
    INSERT INTO order_counts VALUES (OLD.state, -1);
END;
