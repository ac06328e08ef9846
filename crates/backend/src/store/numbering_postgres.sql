-- Each number reserves the 511 before it for the lines of a batch.
ALTER SEQUENCE logs_seq_seq INCREMENT BY 512;
SELECT nextval('logs_seq_seq') AS seq;
