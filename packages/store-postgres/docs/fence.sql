-- Fences a transaction with the token of a Holdfast lock. Run this file once for each database, as in a migration.
--
--     BEGIN;
--     SELECT holdfast_fence('orders/42', 1234);  -- the lock's name and its token
--     ...
--     COMMIT;
--
-- Both objects go into the current schema. A caller needs SELECT, INSERT and UPDATE on the table.

CREATE TABLE IF NOT EXISTS holdfast_fences (name text PRIMARY KEY, token bigint NOT NULL);

CREATE OR REPLACE FUNCTION holdfast_fence(lock_name text, lock_token bigint) RETURNS bigint
LANGUAGE plpgsql AS $$
DECLARE
  highest bigint;
BEGIN
  IF lock_name IS NULL OR lock_token IS NULL THEN
    RAISE null_value_not_allowed USING MESSAGE =
      'holdfast_fence needs the name and the token of a lock in a mode that writes';
  END IF;
  -- Invariant: the name's row stays locked until the transaction ends. So the transactions of
  -- one name do not overlap, and they commit in the order of their tokens.
  INSERT INTO holdfast_fences AS fence VALUES (lock_name, lock_token)
    ON CONFLICT (name) DO UPDATE SET token = greatest(fence.token, lock_token)
    RETURNING fence.token INTO STRICT highest;
  IF highest > lock_token THEN
    RAISE SQLSTATE 'ST001' USING
      MESSAGE = format('%s refuses the token %s: a later holder has used it', lock_name, lock_token),
      HINT = 'Take the lock again.';
  END IF;
  RETURN lock_token;
END
$$;

-- All callers must use one table, whatever their search_path is.
DO $$
BEGIN
  EXECUTE format('ALTER FUNCTION holdfast_fence(text, bigint) SET search_path = %I, pg_temp', current_schema());
END
$$;
