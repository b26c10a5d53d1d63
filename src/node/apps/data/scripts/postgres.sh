#!/bin/sh
# postgres.sh STEP: the runs that dump a database into /database, or load it from there. PGHOST and the like name it.
set -eu
exec 2>&1
PGPASSWORD=$(cat /run/secrets/password)
export PGPASSWORD
cd /database

case $1 in
  connect) psql --no-psqlrc --quiet --command='SELECT 1' --output=/dev/null ;;
  dump)
    trap 'rm -f database.part' EXIT
    rm -f database.dump
    # restic compresses it, and finds what is the same as yesterday.
    pg_dump --format=custom --compress=0 --lock-wait-timeout=10min --file=database.part
    mv database.part database.dump
    sync -f .
    ;;
  load)
    # The administrator owns most extensions, and with them their comments.
    pg_restore --list database.dump >/tmp/all
    grep -v '^[0-9; ]* COMMENT - EXTENSION ' /tmp/all >/tmp/list
    # One transaction, which only pg_restore's last line commits.
    {
      echo "SET client_min_messages = error; SET lock_timeout = '5min'; BEGIN; DROP OWNED BY CURRENT_USER;"
      pg_restore --single-transaction --no-owner --no-privileges --use-list=/tmp/list --file=- database.dump 2>/tmp/errors &&
        touch /tmp/read
    } | psql --no-psqlrc --quiet --output=/dev/null --set=ON_ERROR_STOP=on
    [ -e /tmp/read ] || { cat /tmp/errors && exit 1; }
    ;;
esac
