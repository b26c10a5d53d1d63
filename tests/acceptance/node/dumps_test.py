"""Dumps and loads what applications have, with postgres.sh, as the application's login, on each PostgreSQL version."""

import os
import subprocess
import unittest

import data_scripts
import missing
from postgres_case import VERSIONS, PostgresCase, prefix

PARTLY_LOADED, NOT_TRIED = 70, 71
SCRATCH = "terrace_trial_1"
ORDERS = "CREATE TABLE orders (id serial PRIMARY KEY, n int); INSERT INTO orders (n) VALUES (1);"


class Dumps(PostgresCase):
    def load_over_later_data(self) -> list[str]:
        self.sql("UPDATE orders SET n = 2; CREATE TABLE later ()")
        warnings = self.step("load")
        self.assertEqual(self.sql("SELECT n, to_regclass('later') FROM orders"), "1|")
        return warnings

    def test_a_dump_of_the_last_release_with_an_own_public_schema(self) -> None:
        line = "SET transaction_timeout = 0;"
        self.sql(f"DROP SCHEMA public; CREATE SCHEMA public; {ORDERS} CREATE TABLE lines AS SELECT '{line}' AS line")
        self.sql("CREATE EXTENSION citext; CREATE TABLE files AS SELECT lo_from_bytea(0, 'a') AS id, 'A'::citext")
        self.assertEqual(self.step("dump", client=max(self.version, 17)), [])
        self.assertRegex(self.output, r"result identity=\d+-\d+\n$")
        self.assertEqual(self.load_over_later_data(), [])
        self.assertEqual(self.sql("SELECT line, lo_get(id), citext = 'a' FROM lines, files"), f"{line}|\\x61|t")

    def test_grants_and_settings_also_reach_another_application(self) -> None:
        self.sql(f"""CREATE SCHEMA "My App"; ALTER DATABASE shop SET search_path = "My App"; SET search_path = "My App";
            GRANT USAGE ON SCHEMA "My App" TO reports; ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO reports;
            {ORDERS}""")
        self.step("dump")
        self.create("my-copy")
        for app in "shop", "my-copy":
            self.assertEqual(self.step("load", app), [] if app == "shop" else ["search_path"])
            self.sql("CREATE TABLE added AS SELECT 2 AS m", app=app)
            self.assertEqual(self.sql("SELECT n, m FROM orders, added", "reports", app), "1|2")
            self.sql("DROP OWNED BY reports", "admin", app)
        self.sql("DROP ROLE reports", "admin")
        self.assertEqual(self.load_over_later_data(), ['role "reports" does not exist'])

    def test_what_the_administrator_owns_stays_and_is_named_at_the_backup(self) -> None:
        self.sql(f"DROP SCHEMA public; CREATE SCHEMA public; CREATE SCHEMA more; {ORDERS}")
        # As spatial_ref_sys of PostGIS, units belongs to an extension, and its rows are dumped.
        script = """CREATE EXTENSION pageinspect; CREATE TABLE units AS SELECT 1 AS n;
            ALTER EXTENSION pageinspect ADD TABLE units; UPDATE pg_extension SET extcondition = '{""}',
              extconfig = ARRAY['units'::regclass::oid] WHERE extname = 'pageinspect';
            CREATE TABLE more."Audit *" (n int PRIMARY KEY); CREATE TABLE rates (n int PRIMARY KEY);
            INSERT INTO rates VALUES (1); GRANT SELECT ON rates, units TO shop"""
        self.sql(script, "admin")
        self.assertEqual(self.step("dump"), ['more."Audit *"', "public.rates", "pageinspect"])
        self.sql("UPDATE rates SET n = 2", "admin")
        self.assertEqual(self.load_over_later_data(), ["public.rates"])
        self.assertEqual(self.sql("SELECT * FROM rates, units"), "2|1")

        self.create("other")
        self.step("load", "other", expect=1)
        self.sql("CREATE EXTENSION pageinspect", "admin", "other")
        self.step("load", "other")
        self.assertEqual(self.sql("SELECT orders.n, rates.n FROM orders, rates", app="other"), "1|1")

        self.sql("ALTER TABLE rates OWNER TO shop", "admin")
        self.assertEqual(self.step("load"), [])
        self.assertEqual(self.sql("SELECT n, to_regclass('rates_pkey') FROM rates"), "1|rates_pkey")

    def test_what_depends_on_the_application_stops_a_load_and_is_named_at_the_backup(self) -> None:
        self.sql(f"""{ORDERS} CREATE TYPE mood AS ENUM (); CREATE CAST (text AS mood) WITH INOUT;
            CREATE EXTENSION citext; CREATE TABLE events (n int) PARTITION BY LIST (n)""")
        script = """CREATE VIEW a AS TABLE orders; CREATE TABLE b (m mood); CREATE TABLE c PARTITION OF events DEFAULT;
            CREATE TABLE d (t citext, n int GENERATED ALWAYS AS IDENTITY); GRANT SELECT ON d TO shop;
            SET client_min_messages = error; CREATE PUBLICATION feed FOR TABLE orders"""
        self.sql(script, "admin")
        self.assertEqual(self.step("dump")[-2:], ["rule _RETURN on view a, table b, table c, table d", "feed"])
        self.sql("DROP VIEW a; DROP TABLE b, d", "admin")
        self.step("connect", expect=1)
        self.step("load", expect=1)
        self.sql("DROP TABLE c", "admin")
        self.assertIn("feed", self.load_over_later_data())

    def test_no_dump_lacks_rows_that_a_policy_hides(self) -> None:
        self.sql(f"""{ORDERS} INSERT INTO orders (n) VALUES (7); CREATE POLICY small ON orders USING (n < 5);
            ALTER TABLE orders ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY""")
        self.step("dump", expect=1)
        self.assertIn("BYPASSRLS", self.output)
        self.sql("ALTER ROLE shop_a BYPASSRLS", "admin")
        self.step("dump")
        self.load_over_later_data()
        self.assertEqual(self.sql("SELECT sum(n) FROM orders", "admin"), "8")

    def scratch(self, creates: bool = True, user: str = "admin", **variables: object) -> str:
        """Runs trial.sql. Returns its error."""
        values = {"app": "shop", "scratch": SCRATCH, "verifier": "word" * creates, "dump_bytes": 1000}
        options = [f"--set={name}={value}" for name, value in (values | {"storage_bytes": 1 << 30} | variables).items()]
        psql = [prefix(self.version) / "bin/psql", "-Xq", "-vON_ERROR_STOP=1", "-h", self.server, *options]
        script = data_scripts.ROOT / "src/node/apps/data/scripts/trial.sql"
        done = subprocess.run([*psql, "-f", script, "postgres", user], capture_output=True, text=True)
        return done.stderr if done.returncode else ""

    def trial(self, expect: int = 0) -> None:
        client = prefix(max(self.version, 17))
        run = self.node.start("trial", client, PGHOST="/shared", PGUSER=SCRATCH, PGDATABASE=SCRATCH)
        output = run.communicate()[0]
        self.assertEqual(run.returncode, expect, output)

    def scratch_objects(self) -> str:
        names = "SELECT datname AS name FROM pg_database UNION ALL SELECT rolname FROM pg_roles"
        return self.sql(f"SELECT count(*) FROM ({names}) AS names WHERE name = '{SCRATCH}'")

    def test_a_trial_loads_as_a_login_without_rights_and_finds_a_dump_that_is_cut(self) -> None:
        self.addCleanup(self.scratch, creates=False)
        self.sql("CREATE SCHEMA tools; CREATE EXTENSION pageinspect SCHEMA tools", "admin")
        self.sql(f"{ORDERS} CREATE EXTENSION citext; CREATE TABLE names (n citext); GRANT SELECT ON orders TO reports")
        self.sql("REVOKE ALL ON DATABASE shop FROM PUBLIC")
        self.step("dump")
        self.sql("UPDATE orders SET n = 2")
        self.assertEqual(self.scratch(), "")
        self.trial()
        self.assertEqual([self.sql("SELECT n FROM orders", "admin", each) for each in (SCRATCH, "shop")], ["1", "2"])
        rights = f"""SELECT rolsuper OR rolcreatedb OR rolcreaterole OR rolbypassrls
            OR pg_has_role(oid, 'shop', 'MEMBER')
            OR has_database_privilege(oid, 'shop', 'CONNECT') OR has_database_privilege('shop', rolname, 'CONNECT')
            OR has_database_privilege('reports', rolname, 'CONNECT') FROM pg_roles WHERE rolname = '{SCRATCH}'"""
        self.assertEqual(self.sql(rights), "f")
        self.cut_dump()
        self.assertEqual(self.scratch(), "", "it replaces what an earlier trial has left")
        self.trial(expect=1)
        self.assertEqual((self.scratch(creates=False), self.scratch_objects()), ("", "0"))
        self.trial(expect=NOT_TRIED)

    def test_a_trial_needs_no_superuser_and_drops_only_what_it_has_created(self) -> None:
        self.sql("CREATE ROLE master LOGIN CREATEDB CREATEROLE IN ROLE shop", "admin")
        self.addCleanup(self.sql, "DROP ROLE master", "admin")
        for creates in True, False:
            self.assertEqual(self.scratch(creates, "master"), "")
            self.assertEqual(self.scratch_objects(), "2" if creates else "0")
        for kind in "ROLE", "DATABASE":
            self.sql(f"CREATE {kind} {SCRATCH}", "master")
            self.assertIn("already exists", self.scratch(user="master"))
            self.assertEqual((self.scratch(False, "master"), self.scratch_objects()), ("", "1"))
            self.sql(f"DROP {kind} {SCRATCH}", "master")

    def test_a_trial_keeps_to_its_room(self) -> None:
        self.addCleanup(self.scratch, creates=False)
        self.assertIn("must stay free", self.scratch(dump_bytes=700 << 20))
        self.assertIn("must stay free", self.scratch(storage_bytes=50 << 20))
        self.assertEqual(self.scratch_objects(), "0")
        rows = "SELECT generate_series(1, CASE current_database() WHEN 'shop' THEN 1 ELSE 100000000 END)"
        self.sql(f"CREATE MATERIALIZED VIEW large AS {rows}")
        self.step("dump")
        self.assertEqual(self.scratch(), "")
        self.trial(expect=NOT_TRIED)

    def cut_dump(self) -> None:
        dump = self.node.root / "database/database.dump"
        os.truncate(dump, dump.stat().st_size - 10)

    def test_a_dump_that_is_cut_changes_nothing(self) -> None:
        self.sql(ORDERS)
        self.step("dump")
        self.sql("UPDATE orders SET n = 2")
        self.cut_dump()
        self.step("load", expect=1)
        self.assertEqual(self.sql("SELECT n FROM orders"), "2")

    def test_more_tables_than_a_transaction_can_lock(self) -> None:
        self.sql("CREATE EXTENSION pageinspect", "admin")
        columns = "a int PRIMARY KEY, b text UNIQUE, c int UNIQUE"
        self.sql(ORDERS + "".join(f"CREATE TABLE t{i} ({columns});" for i in range(200)))
        self.step("dump")
        self.sql("DROP EXTENSION pageinspect", "admin")
        self.step("load", expect=1)
        self.sql("TABLE t0; CREATE EXTENSION pageinspect", "admin")
        self.load_over_later_data()
        self.cut_dump()
        self.step("load", expect=PARTLY_LOADED)


class Version15(Dumps):
    version = 15


class Version16(Dumps):
    version = 16


class Version18(Dumps):
    version = 18


if __name__ == "__main__":
    missing.require_root()
    if not all((prefix(each) / "bin/psql").exists() for each in VERSIONS):
        missing.skip_all("PostgreSQL 15 to 18 are not installed")
    unittest.main()
