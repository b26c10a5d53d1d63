#!/bin/sh
# postgres.sh STEP: the runs that dump a database into /database, or load it from there. PGHOST and the like name it.
# The swarm leader reads the lines that begin with "Warning:", and the last one.
set -eu
exec 2>&1
PGPASSWORD=$(cat /run/secrets/password)
export PGPASSWORD LC_ALL=C
cd /database
partly_loaded=70 # kPartlyLoaded
not_tried=71     # kNotTried
archive=database.dump
script=
# An operator's dump is a folder, an archive, or SQL that terrace has prepared (cluster/apps/sql_dump.h).
if [ -n "${IMPORTS:-}" ]; then
  archive=import
  [ -e import/toc.dat ] || archive=import/dump.archive
  [ -e "$archive" ] || script=import/dump.sql
fi

fail() {
  echo "Fatal: $*"
  exit 1
}

sql() {
  psql --no-psqlrc --quiet --no-align --tuples-only --set=ON_ERROR_STOP=on "$@"
}

# Runs a query that may use these tables. "Foreign" is what another role owns, such as the administrator.
# "Dropped" is what goes with the application's objects.
query() {
  sql --command="WITH RECURSIVE me AS (SELECT oid FROM pg_roles WHERE rolname = CURRENT_USER),
    in_extensions AS (SELECT objid FROM pg_depend WHERE deptype = 'e'),
    foreign_tables AS (SELECT *, has_table_privilege(oid, 'SELECT') AND has_schema_privilege(relnamespace, 'USAGE')
        AND NOT row_security_active(oid) AS is_readable, format('%s.%I', relnamespace::regnamespace, relname) AS name
      FROM pg_class WHERE oid >= 16384 AND relkind IN ('r', 'p', 'S') AND relpersistence <> 't'
        AND relowner NOT IN (TABLE me)),
    foreign_objects (oid, owner, schema) AS (SELECT * FROM (
        SELECT oid, relowner, relnamespace FROM pg_class WHERE relkind NOT IN ('i', 'I', 't', 'c')
        UNION ALL SELECT oid, proowner, pronamespace FROM pg_proc
        UNION ALL SELECT oid, typowner, typnamespace FROM pg_type WHERE typtype IN ('e', 'd', 'r')
      ) AS objects WHERE oid >= 16384 AND relowner NOT IN (TABLE me)),
    dropped (class, id) AS (
      SELECT classid, objid FROM pg_shdepend JOIN pg_database ON oid = dbid AND datname = current_database()
        WHERE deptype = 'o' AND refobjid IN (TABLE me) AND classid <> 'pg_namespace'::regclass
      UNION SELECT classid, objid FROM pg_depend JOIN dropped ON (refclassid, refobjid) = (class, id)
        WHERE deptype <> 'n' OR classid = 'pg_cast'::regclass)
    $1"
}

# Prints the first lines of a file as a list.
some_of() {
  awk 'NR <= 5 { printf "%s%s", (NR > 1 ? ", " : ""), substr($0, 1, 130) }
    END { if (NR > 5) printf " and %d more", NR - 5 }' "$1"
}

# warn TEXT FILE: unless the file is empty.
warn() {
  [ ! -s "$2" ] || echo "Warning: $1: $(some_of "$2")."
}

# Prints the foreign objects that keep the application's from being dropped, and the partitions that would go with them.
dependents() {
  query "SELECT pg_describe_object(classid, objid, 0) FROM (
      SELECT classid, objid FROM pg_depend JOIN dropped ON (refclassid, refobjid) = (class, id) EXCEPT TABLE dropped
      UNION SELECT class, id FROM dropped JOIN foreign_tables ON oid = id AND relispartition) AS found ORDER BY 1"
}

# Prints the foreign publications that list tables of the application.
publications() {
  query "SELECT DISTINCT pubname FROM pg_publication JOIN pg_publication_rel ON prpubid = pg_publication.oid
    WHERE pubowner NOT IN (TABLE me) AND prrelid NOT IN (SELECT oid FROM foreign_tables)"
}

warn_of_limits() {
  warn "These tables and sequences are not saved, because the application may not read them" /tmp/unreadable
  query "SELECT name FROM foreign_tables WHERE is_readable AND oid NOT IN (TABLE in_extensions)" >/tmp/found
  warn "A restore does not replace these tables and sequences, because another role owns them" /tmp/found
  query "SELECT extname FROM pg_extension JOIN pg_available_extension_versions ON name = extname
    WHERE superuser AND NOT trusted GROUP BY extname" >/tmp/found
  warn "Before a restore into another database, the administrator must create these extensions" /tmp/found
  dependents >/tmp/found
  warn "Before a restore, the administrator must give these objects to the application, or drop them" /tmp/found
  publications >/tmp/found
  warn "After a restore, the application's tables must be added to these publications again" /tmp/found
}

# require_bypass FILE: the file lists tables that force row security on their owner. The application's sessions act as
# its role, so a right of the login does not reach them.
require_bypass() {
  [ "$(query 'SELECT rolbypassrls FROM pg_roles WHERE rolname = SESSION_USER')" = t ] ||
    fail "row security hides rows of $(some_of "$1") from backups. As the administrator, run" \
      "ALTER ROLE ${PGUSER%_?}_a BYPASSRLS; ALTER ROLE ${PGUSER%_?}_b BYPASSRLS"
}

dump() {
  trap 'rm -f database.part' EXIT
  rm -f database.dump
  set --
  query "SELECT oid::regclass FROM pg_class WHERE relowner IN (TABLE me) AND row_security_active(oid)" >/tmp/hidden
  if [ -s /tmp/hidden ]; then
    require_bypass /tmp/hidden
    set -- --role="$PGUSER"
  fi
  query "SELECT name FROM foreign_tables WHERE NOT is_readable" >/tmp/unreadable
  while IFS= read -r table; do
    set -- "$@" --exclude-table="$table" --exclude-table-data="$table" # the latter is for identity columns
  done </tmp/unreadable
  # restic compresses it, and finds what is the same as yesterday.
  pg_dump --format=custom --compress=0 --lock-wait-timeout=10min --file=database.part "$@"
  mv database.part database.dump
  sync -f .
  warn_of_limits
  identity=$(query "SELECT system_identifier || '-' || oid FROM pg_control_system(), pg_database
    WHERE datname = current_database()") || identity=
  echo "result identity=$identity"
}

# Divides the dump's entries into /tmp/objects and /tmp/grants. Leaves out what is foreign, and stays as it is.
choose_entries() {
  query "SELECT DISTINCT pg_get_userbyid(owner) FROM foreign_objects WHERE oid NOT IN (TABLE in_extensions)" \
    >/tmp/owners
  query "SELECT nspname FROM pg_namespace
    WHERE nspowner NOT IN (TABLE me) OR oid IN (SELECT schema FROM foreign_objects)" >/tmp/schemas
  query "SELECT CASE relkind WHEN 'S' THEN 'SEQUENCE ' ELSE 'TABLE ' END || nspname || ' ' || relname
    FROM foreign_tables JOIN pg_namespace ON pg_namespace.oid = relnamespace" >/tmp/tables
  for list in objects grants kept left; do : >/tmp/$list; done
  [ -z "$script" ] || return 0
  [ -z "${IMPORTS:-}" ] || : >/tmp/owners # its roles are those of another server
  pg_restore --create --list --verbose "$archive" >/tmp/entries
  # An entry is "ID; OID OID TYPE SCHEMA NAME OWNER". A comment with the IDs that it depends on may follow.
  awk -F '[ ]' -v imports="${IMPORTS:-}" 'FILENAME == "/tmp/owners" { is_foreign[$0] = 1; next }
    FILENAME == "/tmp/schemas" { stays["SCHEMA - " $0] = stays["COMMENT - SCHEMA " $0] = 1; next }
    FILENAME == "/tmp/tables" { is_present[$0] = 1; next }
    function take() { print line >(entry ~ /^(ACL|DEFAULT ACL|COMMENT - SCHEMA) / ? "/tmp/grants" : "/tmp/objects") }
    # A foreign table that is not there any more is restored, with all that belongs to it.
    function adopt() { adopted[line + 0] = 1; take() }
    /^;/ {
      if (is_left) for (i = 3; i <= NF; i++) if ($i in adopted) { adopt(); break }
      next
    }
    { line = entry = $0; owner = $NF; is_left = 0; sub(/^[0-9; ]*/, "", entry); sub(/ [^ ]*$/, "", entry) }
    { seen[entry] = 1 }
    entry ~ /^DATABASE - / && !imports { source = owner }
    entry in stays || entry ~ /^(DATABASE|(ACL|COMMENT) - (DATABASE|EXTENSION)) / { next }
    (owner == source && !imports) || entry ~ /^SCHEMA - / { take(); next }
    entry ~ /^(EVENT TRIGGER|PUBLICATION|SUBSCRIPTION) - / { print entry >"/tmp/left" }
    entry ~ /^(COMMENT - )?(EVENT TRIGGER|PUBLICATION|SUBSCRIPTION|DEFAULT ACL) / { next }
    # Rows without a definition are those of an extension.
    entry ~ /^(TABLE DATA|SEQUENCE SET) / {
      table = entry; sub(/ [A-Z]* /, " ", table)
      if (!(table in seen)) { print entry >"/tmp/left"; next }
    }
    !(owner in is_foreign) { take(); next }
    entry ~ /^(TABLE|SEQUENCE) / && $5 !~ /^(DATA|ATTACH|SET|OWNED)$/ && !(entry in is_present) { adopt(); next }
    entry ~ /^TABLE / && entry in is_present { print substr(entry, 7) >"/tmp/kept" }
    { is_left = 1 }
  ' /tmp/owners /tmp/schemas /tmp/tables /tmp/entries
  sed -i 's/ /./' /tmp/kept
  [ -z "${IMPORTS:-}" ] || : >/tmp/grants
}

# read_dump LIST [--single-transaction]
read_dump() {
  if [ -n "$script" ]; then
    cat "$script" && echo "${2:+COMMIT;}"
  else
    pg_restore --no-owner --no-tablespaces --file=- --use-list "$@" "$archive"
  fi
}

# script_of LIST [OPTION]: prints the SQL of these entries. /tmp/read shows that it is complete.
script_of() {
  rm -f /tmp/read
  { read_dump "$@" 2>/tmp/errors && touch /tmp/read; } | {
    # Servers before 17 lack this setting. It is in the header, before any data.
    while IFS= read -r line; do
      [ "$line" = 'SET transaction_timeout = 0;' ] || printf '%s\n' "$line"
      [ "$line" != 'SET row_security = off;' ] || break
    done
    cat
  }
}

# Prints the SQL that drops what the application owns. A schema with foreign objects is given away meanwhile.
drop_script() {
  # A cast has no owner.
  query "SELECT format('DROP CAST (%s AS %s) CASCADE;', castsource::regtype, casttarget::regtype)
    FROM pg_cast JOIN dropped ON id = oid WHERE oid NOT IN (SELECT objid FROM pg_depend WHERE deptype IN ('e', 'i'))"
  query "SELECT concat(string_agg(format('ALTER SCHEMA %I OWNER TO pg_database_owner;', nspname), ''),
      'DROP OWNED BY CURRENT_USER;', string_agg(format('ALTER SCHEMA %I OWNER TO CURRENT_USER;', nspname), ''))
    FROM pg_namespace WHERE nspowner IN (TABLE me) AND oid IN (SELECT schema FROM foreign_objects)"
  echo 'CREATE SCHEMA IF NOT EXISTS public;' # no dump creates it
}

# replace_objects [OPTION]: runs /tmp/first and /tmp/drop, and creates the dump's objects. Its output is in /tmp/loaded.
replace_objects() {
  {
    echo "SET client_min_messages = error; SET lock_timeout = '5min'; SET statement_timeout = 0;"
    cat /tmp/first /tmp/drop
    script_of /tmp/objects "$@"
  } | sql --output=/dev/null >/tmp/loaded 2>&1 || return 1
  cat /tmp/errors >>/tmp/loaded
  [ -e /tmp/read ]
}

# A grant may name a role that this server lacks, so an error here is only a warning.
restore_grants_and_settings() {
  {
    script_of /tmp/grants | sed 's/^\(ALTER DEFAULT PRIVILEGES\) FOR ROLE [^ ]*/\1/'
    echo 'ALTER DATABASE :"DBNAME" RESET ALL;'
    grep '^[0-9; ]* DATABASE ' /tmp/entries >/tmp/settings
    pg_restore --create --use-list=/tmp/settings --file=- "$archive" |
      sed -n 's/^ALTER DATABASE [^ ]* SET /ALTER DATABASE :"DBNAME" SET /p'
  } | sql --output=/dev/null --set=ON_ERROR_STOP=off >/tmp/loaded 2>&1
  sed -En 's/.*(ERROR|FATAL|error): *//p' /tmp/loaded | sort -u >/tmp/found
  warn "Not all grants and settings of the database were restored" /tmp/found
}

refuse_dependents() {
  dependents >/tmp/found
  [ ! -s /tmp/found ] ||
    fail "the administrator must first give these objects to the application, or drop them: $(some_of /tmp/found)"
}

# Prints the extensions that the dump creates.
extensions() {
  sed -n 's/^[0-9; ]* EXTENSION - \(.*\) $/\1/p' /tmp/objects
  [ -z "$script" ] || sed -n 's/^-- Name: \(.*\); Type: EXTENSION; .*/\1/p' "$script"
}

try_extensions() {
  extensions | sed 's/"/""/g; s/.*/BEGIN; CREATE EXTENSION IF NOT EXISTS "&" CASCADE; ROLLBACK;/' | sql
}

check_row_security() {
  if [ -n "$script" ]; then cat "$script"; else pg_restore --schema-only --file=- "$archive"; fi |
    sed -n '/^COPY .* FROM stdin;$/,/^\\\.$/d; /^ALTER TABLE /p; /^CREATE POLICY /p' >/tmp/statements
  sed -n 's/^ALTER TABLE \(ONLY \)*\(.*\) FORCE ROW LEVEL SECURITY;$/\2/p' /tmp/statements >/tmp/hidden
  [ ! -s /tmp/hidden ] || require_bypass /tmp/hidden
  sed -En 's/( (USING|WITH CHECK) \(.*|;$)//; s/^CREATE POLICY .* TO //p' /tmp/statements | sed 's/, /\n/g' |
    sort -u | while IFS= read -r role; do
    echo "SELECT :'role' WHERE to_regrole(:'role') IS NULL" | sql --set=role="$role"
  done >/tmp/found
  [ ! -s /tmp/found ] ||
    fail "the administrator must first create these roles, which the dump's policies name: $(some_of /tmp/found)"
}

# Finds what it can before the application is stopped.
connect() {
  refuse_dependents
  [ -n "${IMPORTS:-}" ] || return 0
  [ -n "$script" ] || pg_restore --file=/dev/null "$archive" 2>/tmp/errors ||
    fail "the dump can't be read: $(sed 's/^pg_restore: error: //; q' /tmp/errors)"
  choose_entries
  [ -n "$script" ] || grep -q '^[0-9; ]* TABLE ' /tmp/objects ||
    fail "the dump creates no table. Make it without --data-only and --section"
  check_row_security
  try_extensions
}

load() {
  refuse_dependents
  publications >/tmp/publications
  choose_entries
  drop_script >/tmp/drop
  echo 'BEGIN;' >/tmp/first # only the script's last line commits it
  if ! replace_objects --single-transaction; then
    grep -q '^HINT: .*max_locks_per_transaction' /tmp/loaded || { cat /tmp/loaded && exit 1; }
    # The server can't lock so many tables at once. Nothing is dropped while an extension is missing.
    try_extensions || exit 1
    query "SELECT format('DROP TABLE IF EXISTS %s CASCADE;', oid::regclass) FROM pg_class
      WHERE relowner IN (TABLE me) AND relkind = 'r' AND relpersistence <> 't' AND oid NOT IN (TABLE in_extensions)" \
      >/tmp/first
    replace_objects || { cat /tmp/loaded && exit $partly_loaded; }
  fi
  set +e # from here on, a failure would say that the data is as it was
  [ -n "$script" ] || restore_grants_and_settings
  [ -z "${IMPORTS:-}" ] || warn "These parts of the dump were left out" /tmp/left
  warn "These tables were not restored, because another role owns them" /tmp/kept
  warn "Add the application's tables to these publications again" /tmp/publications
  echo "result identity="
}

# watch_room BYTES: ends the login's other sessions while the database is larger.
watch_room() {
  while sleep 1; do
    [ "$(sql --command="SELECT pg_database_size(current_database()) > $1")" = t ] || continue
    touch /tmp/full
    sql --command="SELECT pg_terminate_backend(pid) FROM pg_stat_activity
      WHERE usename = SESSION_USER AND pid <> pg_backend_pid()" || true
  done
}

# Loads the dump into the scratch database of trial.sql. A transaction could take all of the server's locks.
trial() {
  room=$(sql --command="SELECT substring(shobj_description(oid, 'pg_authid') FROM '[0-9]+') FROM pg_roles
    WHERE rolname = SESSION_USER") || exit $not_tried
  choose_entries
  drop_script >/tmp/drop
  : >/tmp/first
  watch_room "$room" >/dev/null 2>&1 &
  trap 'kill $!' EXIT
  if replace_objects; then return; fi
  [ -e /tmp/full ] || { cat /tmp/loaded && exit 1; }
  echo "Fatal: the scratch database has outgrown its limit of $((room >> 20)) MiB"
  exit $not_tried
}

case $1 in
  connect) connect ;;
  dump) dump ;;
  load) load ;;
  trial) trial ;;
esac
