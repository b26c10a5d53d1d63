#!/bin/sh
# postgres.sh STEP: the runs that dump a database into /database, or load it from there. PGHOST and the like name it.
# STORAGE_BYTES is the size of the server's disk, if that is known.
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
# An operator's dump is a folder, an archive, or SQL that terrace has prepared (cluster/transfer/sql_dump.h).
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

# Gives all sessions settings that a dump and a load work with, whatever those of the database and its roles are.
# An older server lacks some of them, and a connection pool may refuse all.
pin_settings() {
  pinned='-c default_transaction_read_only=off -c synchronous_commit=on -c exit_on_error=off -c statement_timeout=0'
  pinned="$pinned -c lock_timeout=0 -c idle_in_transaction_session_timeout=0 -c idle_session_timeout=0"
  pinned="$pinned -c tcp_user_timeout=0 -c local_preload_libraries= -c search_path=public -c client_min_messages=notice"
  pinned="$pinned -c standard_conforming_strings=on -c quote_all_identifiers=off -c array_nulls=on"
  pinned="$pinned -c transform_null_equals=off -c max_parallel_workers=0" # workers start with the database's settings
  newer='-c restrict_nonsystem_relation_kind='
  export PGOPTIONS
  for PGOPTIONS in "$pinned $newer -c transaction_timeout=0" "$pinned $newer" "$pinned" ''; do
    sql </dev/null 2>/tmp/errors && break
    grep -q 'parameter' /tmp/errors || return 0 # the step fails with this cause
  done
  PGCLIENTENCODING=$(sql --command='SHOW server_encoding') || return 0
  export PGCLIENTENCODING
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

# read_archive OPTION...: pg_restore can loop for ever on a damaged archive.
read_archive() {
  timeout -s KILL "$((300 + $(du -sk "$archive" | cut -f 1) / 200))" pg_restore "$@" "$archive"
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
  read_archive --create --list --verbose >/tmp/entries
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
    pg_restore --no-owner --no-tablespaces --file=- --use-list "$@" "$archive" # as slow as the server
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

# Prints each setting of the database in one line.
settings() {
  sql --command="SELECT split_part(setting, '=', 1) || ' ' || md5(setting) FROM pg_db_role_setting,
    unnest(setconfig) AS setting WHERE setrole = 0
      AND setdatabase = (SELECT oid FROM pg_database WHERE datname = current_database())"
}

# Prints the SQL that gives the database the archive's settings. A value may have line breaks. An import leaves out
# those that stop writes, or name something of the other server.
dumped_settings() {
  grep '^[0-9; ]* DATABASE ' /tmp/entries >/tmp/settings
  read_archive --create --use-list=/tmp/settings --file=- | awk -v imports="${IMPORTS:-}" '
    BEGIN { foreign = "^(default_transaction_read_only|role|session_authorization|.*_libraries|.*_tablespaces?)$" }
    !is_open && sub(/^ALTER DATABASE ("([^"]|"")*"|[^ "]*) SET /, "") {
      is_open = 1; quotes = 0; name = $1; gsub(/"/, "", name)
      is_kept = !imports || name !~ foreign
      if (!is_kept) print "the setting " name >>"/tmp/left"
      $0 = "ALTER DATABASE :\"DBNAME\" SET " $0
    }
    !is_open && imports && /^ALTER ROLE .* IN DATABASE .* SET / { sub(/ TO .*/, ""); print >>"/tmp/left" }
    is_open { if (is_kept) print; quotes += gsub(/\047/, "&"); is_open = quotes % 2 }'
}

# A grant may name a role that this server lacks, so an error here is only a warning. A backup replaces all settings.
# An import adds its own, and leaves the database writable.
restore_grants_and_settings() {
  settings >/tmp/before
  {
    [ -n "$script" ] || script_of /tmp/grants | sed 's/^\(ALTER DEFAULT PRIVILEGES\) FOR ROLE [^ ]*/\1/'
    [ -n "${IMPORTS:-}" ] || echo 'ALTER DATABASE :"DBNAME" RESET ALL;'
    echo 'ALTER DATABASE :"DBNAME" RESET default_transaction_read_only;'
    [ -n "$script" ] || dumped_settings
  } | sql --output=/dev/null --set=ON_ERROR_STOP=off >/tmp/loaded 2>&1
  sed -En 's/.*(ERROR|FATAL|error): *//p' /tmp/loaded | sort -u >/tmp/found
  warn "Not all grants and settings of the database were restored" /tmp/found
  # Only the names: a value may be a secret.
  settings | sort - /tmp/before | uniq -u | cut -d ' ' -f 1 | uniq | awk '{ printf "%s%s", (NR > 1 ? ", " : ""), $0 }' \
    >/tmp/found
  [ ! -s /tmp/found ] || echo "Warning: These settings of the database have changed: $(cat /tmp/found)."
  [ "$(PGOPTIONS='' sql --command='SHOW default_transaction_read_only' 2>/dev/null)" != on ] ||
    echo "Warning: The application can't write, because its database or login has default_transaction_read_only."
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
  begin='BEGIN; SET LOCAL client_min_messages = error; CREATE SCHEMA IF NOT EXISTS public;'
  extensions | sed 's/"/""/g; s/.*/'"$begin"' CREATE EXTENSION IF NOT EXISTS "&" CASCADE; ROLLBACK;/' | sql
}

check_row_security() {
  if [ -n "$script" ]; then cat "$script"; else read_archive --schema-only --file=-; fi |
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

# Reads a dump's SQL. Prints the bytes that its rows and indexes may take, how many tables have rows to copy, how many
# lists of rows end, and how many large objects get no content. PostgreSQL compresses a long row.
measure() {
  awk 'in_rows && $0 == "\\." { in_rows = 0; ends++; rows[table] = NR - first; next }
    { size = length($0); bytes += 28 + (size > 2000 ? size / 2 : size) }
    in_rows { next }
    /^-- Data for Name: / { has_data = 1 }
    /^COPY .* FROM stdin;$/ && has_data { in_rows = 1; copies++; table = $2; first = NR; has_data = 0 }
    /^SELECT pg_catalog.lo_create\(/ { unfilled++ }
    /^SELECT pg_catalog.lo_open\(/ { unfilled-- }
    /^ALTER TABLE ONLY / { table = $4 }
    /^CREATE (UNIQUE )?INDEX / { sub(/.* ON (ONLY )?/, ""); bytes += 8192 + 40 * rows[$1] }
    /^    ADD CONSTRAINT .* (PRIMARY KEY|UNIQUE|EXCLUDE) / { bytes += 8192 + 40 * rows[table] }
    END { printf "%.0f %d %d %d\n", bytes, copies, ends, unfilled }'
}

# Reads all of the dump, and sets `need`.
check_whole() {
  if [ -n "$script" ]; then # terrace has checked its end
    need=$(measure <"$script" | cut -d ' ' -f 1)
    return
  fi
  # restore.sql is the last member of pg_dump's tar.
  if [ -f "$archive" ] && [ "$(head -c 7 "$archive")" = toc.dat ]; then
    tar -tf "$archive" 2>/dev/null | grep -qx restore.sql || fail "the dump can't be read: its tar archive is cut off"
  fi
  rm -f /tmp/read
  { read_archive --file=- 2>/tmp/errors && touch /tmp/read; } | measure >/tmp/measured
  [ -e /tmp/read ] || grep -qvx Killed /tmp/errors ||
    fail "the dump can't be read: pg_restore did not reach its end in time"
  [ -e /tmp/read ] || fail "the dump can't be read: $(sed 's/^pg_restore: error: //; q' /tmp/errors)"
  read -r need copies ends unfilled </tmp/measured
  # pg_restore passes on what a folder's files have.
  [ -d "$archive" ] || return 0
  [ "$unfilled" -le 0 ] || fail "the dump can't be read: its list of large objects is cut off"
  [ "$copies" = 0 ] ||
    [ "$ends" -ge "$(read_archive --list | grep -c '^[0-9; ]* TABLE DATA ')" ] ||
    fail "the dump can't be read: a file with the rows of a table is cut off"
}

# Prints the bytes of all databases and their temporary files, and the most that the write-ahead log should take.
taken_bytes() {
  sql --command="SELECT (pg_tablespace_size(dattablespace) + pg_size_bytes(current_setting('max_wal_size'))
      + greatest(pg_size_bytes(current_setting('wal_keep_size')),
        (SELECT max(pg_current_wal_lsn() - restart_lsn) FROM pg_replication_slots)))::bigint
    FROM pg_database WHERE datname = current_database()"
}

# more_storage BYTES: prints the advice for a disk that must have room for so much. It adds half, because RDS takes no
# second step for hours.
more_storage() {
  echo "Set rds_storage_gib = $((($1 * 3 / 2 + (1 << 30) - 1) >> 30)), and run \"terrace up rds\""
}

# The present tables stay until the load commits.
check_room() {
  [ -n "${STORAGE_BYTES:-}" ] || return 0
  taken=$(taken_bytes)
  room=$((STORAGE_BYTES * 9 / 10 - taken))
  [ "$need" -le "$room" ] ||
    fail "the load needs about $(((need >> 20) + 1)) MiB. The server's data and log take $((taken >> 20)) of its" \
      "$((STORAGE_BYTES >> 20)) MiB, and a tenth must stay free. $(more_storage $((taken + need)))"
  [ "$(sql --command="SELECT 1 IN (datconnlimit, rolconnlimit) FROM pg_database, pg_roles
    WHERE datname = current_database() AND rolname = SESSION_USER")" = f ] ||
    fail "the database or its login has CONNECTION LIMIT 1. Raise it: a second connection watches the server's disk"
}

# The checks of a restore, an import and a trial. The application still runs.
check() {
  refuse_dependents
  # A job stored before 0.4.0 may fetch a backup's dump later.
  [ -n "$script" ] || [ -e "$archive" ] || return 0
  check_whole
  choose_entries
  if [ -n "${IMPORTS:-}" ]; then
    [ -n "$script" ] || grep -q '^[0-9; ]* TABLE ' /tmp/objects ||
      fail "the dump creates no table. Make it without --data-only and --section"
    check_row_security
  fi
  try_extensions
  check_room
}

end_loading_sessions() {
  sql --command="SET ROLE NONE; SELECT pg_terminate_backend(pid) FROM pg_stat_activity
    WHERE usename = SESSION_USER AND application_name = 'terrace-load'"
}

# watch_room COMMAND...: ends the sessions that load while the command fails with 1. /tmp/full shows that.
watch_room() {
  export PGAPPNAME=terrace-watch
  while sleep 1; do
    "$@" || [ $? != 1 ] || {
      touch /tmp/full
      end_loading_sessions || true
    }
  done
}

# start_watch COMMAND...
start_watch() {
  watch_room "$@" >/dev/null 2>&1 &
  watcher=$!
  trap 'kill $watcher 2>/dev/null' EXIT
}

server_has_room() {
  taken=$(taken_bytes) || return 2
  [ "$taken" -le $((STORAGE_BYTES * 19 / 20)) ]
}

# fail_load CODE
fail_load() {
  if [ -e /tmp/full ]; then
    echo "Fatal: the load was given up, because the database server's disk was nearly full." \
      "$(more_storage $((STORAGE_BYTES * 4 / 3)))"
  else
    cat /tmp/loaded
  fi
  exit "$1"
}

load() {
  refuse_dependents
  publications >/tmp/publications
  choose_entries
  drop_script >/tmp/drop
  # Only the script's last line commits it. end_load() finds the transaction's ID on the disk.
  printf '%s\n' "BEGIN; SELECT pg_current_xact_id() \\g database.transaction" '\! sync -f .' >/tmp/first
  export PGAPPNAME=terrace-load
  [ -z "${STORAGE_BYTES:-}" ] || start_watch server_has_room
  if ! replace_objects --single-transaction; then
    grep -q '^HINT: .*max_locks_per_transaction' /tmp/loaded || fail_load 1
    # The server can't lock so many tables at once. Nothing is dropped while an extension is missing.
    try_extensions || exit 1
    touch database.partly && sync -f .
    query "SELECT format('DROP TABLE IF EXISTS %s CASCADE;', oid::regclass) FROM pg_class
      WHERE relowner IN (TABLE me) AND relkind = 'r' AND relpersistence <> 't' AND oid NOT IN (TABLE in_extensions)" \
      >/tmp/first
    replace_objects || fail_load $partly_loaded
  fi
  set +e # from here on, a failure would say that the data is as it was
  unset PGAPPNAME
  restore_grants_and_settings
  [ -z "${IMPORTS:-}" ] || warn "These parts of the dump were left out" /tmp/left
  warn "These tables were not restored, because another role owns them" /tmp/kept
  warn "Add the application's tables to these publications again" /tmp/publications
  echo "result identity="
}

# The load's run has ended, but the server may still work for it. Succeeds only if the data is as it was.
end_load() {
  [ ! -e database.partly ] || fail "it has too many tables for one transaction, and has replaced some"
  [ -s database.transaction ] || return 0
  for _ in $(seq 600); do
    end_loading_sessions >/dev/null
    case $(sql --command="SELECT pg_xact_status('$(cat database.transaction)')") in
      aborted) return 0 ;;
      committed) fail "it had been committed before the cancel" ;;
    esac
    sleep 0.2
  done
  fail "the server has not rolled it back"
}

scratch_has_room() {
  size=$(sql --command="SELECT pg_database_size(current_database())") || return 2
  [ "$size" -le "$limit" ]
}

# Loads the dump into the scratch database of trial.sql, which has a stricter rule for the room than a restore. A
# transaction could take all of the server's locks.
trial() {
  limit=$(sql --command="SELECT substring(shobj_description(oid, 'pg_authid') FROM '[0-9]+') FROM pg_roles
    WHERE rolname = SESSION_USER") || exit $not_tried
  check
  drop_script >/tmp/drop
  : >/tmp/first
  export PGAPPNAME=terrace-load
  start_watch scratch_has_room
  if replace_objects; then return; fi
  [ -e /tmp/full ] || fail_load 1
  echo "Fatal: the scratch database has outgrown its limit of $((limit >> 20)) MiB"
  exit $not_tried
}

pin_settings
case $1 in
  connect) check ;;
  dump) dump ;;
  load) load ;;
  end-load) end_load ;;
  trial) trial ;;
esac
