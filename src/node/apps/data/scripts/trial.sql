-- Drops the scratch database of a trial restore and its login. With a verifier, it then creates new ones. psql runs
-- this as the administrator, with the variables app, scratch, verifier, dump_bytes and storage_bytes.
--
-- The comment on the login records that terrace has created both. It also has the database's limit in bytes.
SET search_path = pg_catalog;
SET statement_timeout = '2min';

SELECT :'verifier' <> '' AS creates,
  EXISTS (SELECT FROM pg_roles WHERE rolname = :'scratch'
    AND shobj_description(oid, 'pg_authid') ~ '^terrace trial \d+$') AS is_recorded \gset
\if :is_recorded
  ALTER ROLE :"scratch" NOLOGIN;
  SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = :'scratch';
  SELECT format('DROP DATABASE %I', datname) FROM pg_database
    WHERE datname = :'scratch' AND pg_get_userbyid(datdba) = :'scratch' \gexec
  DROP ROLE :"scratch";
\endif

\if :creates
  -- A third of the storage stays free, for the write-ahead log and for the applications.
  WITH sizes AS (SELECT datname, pg_database_size(oid) AS bytes FROM pg_database
      WHERE has_database_privilege(oid, 'CONNECT') OR pg_has_role('pg_read_all_stats', 'USAGE')),
    trials AS (SELECT substring(shobj_description(oid, 'pg_authid') FROM '^terrace trial (\d+)$')::bigint AS bytes
      FROM pg_roles)
  SELECT greatest(:dump_bytes, (SELECT bytes FROM sizes WHERE datname = :'app')) AS need,
    greatest(0, :storage_bytes::bigint / 3 * 2 - (SELECT sum(bytes) FROM sizes)
      - (SELECT coalesce(sum(bytes), 0) FROM trials)) AS room \gset
  SELECT format('DO $$ BEGIN RAISE %L; END $$',
      format('the trial needs about %s, and may take %s: a third of the storage of RDS must stay free',
        pg_size_pretty(:need::bigint), pg_size_pretty(:room::bigint)))
    WHERE :need > :room \gexec

  BEGIN;
  CREATE ROLE :"scratch" NOLOGIN PASSWORD :'verifier';
  GRANT :"scratch" TO CURRENT_USER;
  SELECT format('COMMENT ON ROLE %I IS %L', :'scratch', 'terrace trial ' || least(:room, 3 * :need::bigint)) \gexec
  COMMIT;
  CREATE DATABASE :"scratch" OWNER :"scratch" ALLOW_CONNECTIONS false;
  REVOKE ALL ON DATABASE :"scratch" FROM PUBLIC;
  ALTER DATABASE :"scratch" ALLOW_CONNECTIONS true;

  -- A restore finds the administrator's extensions in the application's database, and so does the trial.
  \connect :"app"
  SET search_path = pg_catalog;
  SELECT concat(string_agg(concat(
      CASE WHEN nspname !~ '^pg_' THEN
        format('CREATE SCHEMA IF NOT EXISTS %I AUTHORIZATION %I;', nspname, :'scratch') END,
      format('CREATE EXTENSION IF NOT EXISTS %I SCHEMA %I CASCADE;', extname, nspname)), '' ORDER BY pg_extension.oid))
    AS extensions
    FROM pg_extension JOIN pg_namespace ON pg_namespace.oid = extnamespace
    WHERE extname <> 'plpgsql' AND pg_get_userbyid(extowner) <> :'app' \gset
  \connect :"scratch"
  SELECT :'extensions' \gexec
  ALTER ROLE :"scratch" LOGIN;
\endif
