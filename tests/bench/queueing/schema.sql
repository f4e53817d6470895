-- A work queue with leases; drivers/queue/main.go has its two statements. Unlike Quorder, it keeps no
-- history and no request ids.
CREATE TYPE job_state AS ENUM ('PLACED', 'COOKING', 'SERVED');
CREATE TABLE jobs (
    id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    state job_state NOT NULL DEFAULT 'PLACED',
    attempt int NOT NULL DEFAULT 0,
    run_at timestamptz NOT NULL DEFAULT now(), -- Later after a failure.
    deadline timestamptz,
    attributes jsonb NOT NULL
);
CREATE INDEX ON jobs (run_at, id) WHERE state = 'PLACED';
CREATE INDEX ON jobs (deadline) WHERE deadline IS NOT NULL; -- Finds expired leases.
