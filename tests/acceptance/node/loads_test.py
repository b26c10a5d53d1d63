"""A load by postgres.sh works whatever settings a database has, and never fills the server's disk."""

import json
import os
import signal
import subprocess
import unittest

import missing
from polling import until
from postgres_case import VERSIONS, PostgresCase, prefix

MIB = 1 << 20
DATA = r"""CREATE TABLE public.orders (id serial PRIMARY KEY, n float8, note text, day date, span interval, raw bytea,
    list text[]); INSERT INTO public.orders VALUES (1, 0.1::float8 + 0.2, E'ü € \\ ''', '2026-03-04', '-1 day 02:03:04',
    '\x00ff', ARRAY[NULL, 'NULL']); CREATE VIEW public.notes AS SELECT note FROM public.orders"""
# The lowest and highest values of these end any session, or make it crawl.
LIMITS = {"jit_above_cost", "jit_inline_above_cost", "jit_optimize_above_cost", "temp_buffers", "vacuum_cost_delay"}
TEXTS = {
    "search_path": ("", "nowhere, pg_temp"),
    "client_encoding": ("LATIN1", "SJIS"),
    "DateStyle": ("SQL, DMY", "German"),
    "TimeZone": ("Asia/Kathmandu",),
    "default_tablespace": ("gone",),
    "temp_tablespaces": ("gone",),
    "default_table_access_method": ("gone",),
    "default_text_search_config": ("gone",),
    "local_preload_libraries": ("gone",),
    "restrict_nonsystem_relation_kind": ("view, foreign-table",),
    "application_name": ("it's\nALTER DATABASE x SET y",),
}


class Settings(PostgresCase):
    def rounds(self) -> list[dict[str, str]]:
        """Each round has a value for every setting that a user may change. Together they have each of its values."""
        columns = "name, vartype, boot_val, min_val, max_val, enumvals"
        listed = self.sql(f"SELECT json_agg(s) FROM (SELECT {columns} FROM pg_settings WHERE context = 'user') AS s")
        choices: dict[str, tuple[str, ...]] = {}
        for each in json.loads(listed):
            name = each["name"]
            if name.startswith("transaction_") and name != "transaction_timeout":
                continue  # they belong to one transaction
            if each["vartype"] == "bool":
                choices[name] = ("off", "on") if each["boot_val"] == "on" else ("on", "off")
            elif each["vartype"] == "enum":
                choices[name] = tuple(each["enumvals"])
            elif name.endswith("_timeout"):
                choices[name] = ("1",)
            elif each["vartype"] == "string":
                choices |= {name: TEXTS[name]} if name in TEXTS else {}
            elif name not in LIMITS:
                choices[name] = (each["min_val"], each["boot_val"])
        self.assertGreater(len(choices), 100)
        count = max(map(len, choices.values()))
        return [{name: values[i % len(values)] for name, values in choices.items()} for i in range(count)]

    def configure(self, target: str, settings: dict[str, str]) -> None:
        lines = (f'ALTER {target} SET "{name}" = $v${value}$v$;' for name, value in settings.items())
        self.sql("SET client_min_messages = error; BEGIN;" + "".join(lines) + "COMMIT", "admin", "postgres")

    def reset(self) -> None:
        self.sql("ALTER DATABASE shop RESET ALL; ALTER ROLE shop_a IN DATABASE shop RESET ALL", "admin", "postgres")

    def settings(self) -> set[str]:
        query = """SELECT json_agg(setting) FROM pg_db_role_setting, unnest(setconfig) AS setting
            WHERE setdatabase = (SELECT oid FROM pg_database WHERE datname = 'shop') AND setrole = 0"""
        return set(json.loads(self.sql(query, "admin", "postgres") or "[]"))

    def test_each_setting_of_the_source_and_of_the_target(self) -> None:
        self.sql(DATA)
        rows = self.sql("TABLE orders; TABLE notes")
        for number, settings in enumerate(self.rounds()):
            with self.subTest(number):
                self.reset()
                self.configure("DATABASE shop", settings)
                self.configure("ROLE shop_a IN DATABASE shop", settings if number % 2 else {})
                saved = self.settings()
                self.step("dump")
                self.reset()
                self.sql("DELETE FROM orders")
                self.configure("ROLE shop_a IN DATABASE shop" if number % 3 else "DATABASE shop", settings)
                self.step("connect")
                self.step("load")
                self.assertEqual(self.settings(), saved, self.output)
                self.reset()
                self.assertEqual(self.sql("TABLE orders; TABLE notes"), rows)

    def test_an_import_names_its_settings_and_leaves_the_database_writable(self) -> None:
        self.sql(DATA)
        self.configure("DATABASE shop", {"default_transaction_read_only": "on", "work_mem": "9MB"})
        (folder := self.node.root / "database/import").mkdir()
        pg_dump = [prefix(self.version) / "bin/pg_dump", "-h", self.server, "-U", "admin", "--format=custom"]
        subprocess.run([*pg_dump, "-f", folder / "dump.archive", "shop"], check=True)
        self.reset()
        self.configure("DATABASE shop", {"default_transaction_read_only": "on", "TimeZone": "Asia/Tokyo"})
        self.step("connect", IMPORTS="true")
        changed, left_out = self.step("load", IMPORTS="true")
        self.assertEqual(changed, "default_transaction_read_only, work_mem")
        self.assertIn("default_transaction_read_only", left_out)
        self.assertEqual(self.settings(), {"TimeZone=Asia/Tokyo", "work_mem=9MB"})
        self.sql("DELETE FROM orders")


class Version15(Settings):
    version = 15


class Version16(Settings):
    version = 16


class Version18(Settings):
    version = 18


class Cancels(PostgresCase):
    def test_only_a_load_that_has_not_committed_is_rolled_back(self) -> None:
        seconds = "CASE WHEN current_setting('application_name') = 'terrace-load' THEN 9999 END"
        self.sql(f"CREATE TABLE t AS SELECT 1 AS n; CREATE MATERIALIZED VIEW v AS SELECT pg_sleep({seconds})::text")
        self.step("dump")
        self.sql("UPDATE t SET n = 2")
        self.step("end-load")
        with self.node.start("load", prefix(self.version), PGHOST="/shared", PGUSER="shop_a", PGDATABASE="shop") as run:
            sleepers = "SELECT pid FROM pg_stat_activity WHERE wait_event = 'PgSleep'"
            until("the load hangs", lambda: self.sql(sleepers, "admin"))
            os.killpg(run.pid, signal.SIGKILL)
        self.step("end-load")
        self.assertEqual(self.sql("TABLE t; DROP MATERIALIZED VIEW v"), "2")
        self.step("dump")
        self.step("load")
        self.step("end-load", expect=1)


class SmallDisk(PostgresCase):
    disk_mib = 160

    def fill(self, mib: int) -> None:
        rows = f"SELECT n, repeat(md5(n::text), 30) FROM generate_series(1, {mib} * 1024) AS n"
        self.sql(f"CREATE TABLE rows AS {rows}; CREATE INDEX ON rows (n)")

    def take(self, step: str, expect: int = 0) -> None:
        self.step(step, expect=expect, STORAGE_BYTES=str(self.disk_mib * MIB))

    def test_a_load_is_refused_only_if_it_does_not_fit(self) -> None:
        self.fill(30)
        self.step("dump")
        self.take("connect")
        self.take("load")
        self.sql("ALTER DATABASE shop CONNECTION LIMIT 1")
        self.take("connect", expect=1)
        self.sql("ALTER DATABASE shop CONNECTION LIMIT -1")
        self.sql("DROP TABLE rows")
        self.fill(65)
        self.step("dump")
        self.take("connect", expect=1)
        self.assertIn("rds_storage_gib", self.output)

    def test_a_load_that_outgrows_its_estimate_is_given_up(self) -> None:
        """The dump has no rows of the view. They come at the pace of a small server, and never end."""
        count = "CASE WHEN current_setting('application_name') = 'terrace-load' THEN 100000000 ELSE 1 END"
        rows = f"SELECT repeat('x', 999), pg_sleep(0.001)::text FROM (SELECT generate_series(1, {count})) AS numbers"
        self.fill(90)
        self.sql(f"CREATE MATERIALIZED VIEW large AS {rows}; ALTER TABLE rows OWNER TO admin", "admin")
        self.sql("ALTER MATERIALIZED VIEW large OWNER TO shop", "admin")
        self.step("dump")
        self.take("connect")
        self.take("load", expect=1)
        self.assertIn("rds_storage_gib", self.output)
        self.assertEqual(self.sql("CREATE TABLE later AS SELECT count(*) FROM large; TABLE later"), "1")
        self.assertNotIn("No space left", (self.server / "log").read_text())


if __name__ == "__main__":
    missing.require_root()
    if not all((prefix(each) / "bin/psql").exists() for each in VERSIONS):
        missing.skip_all("PostgreSQL 15 to 18 are not installed")
    unittest.main()
