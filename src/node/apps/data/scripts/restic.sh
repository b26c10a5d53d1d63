#!/bin/sh
# restic.sh STEP: the runs that read or write volumes. They are mounted under /volumes, and the dump under /database.
# The swarm leader reads the last line of a run that succeeds. It needs restic 0.18 and BusyBox.
set -eu
exec 2>&1
export LC_ALL=C # names are bytes
stage=.terrace-restore
reread=false

fail() {
  echo "Fatal: $*"
  exit 1
}

# save TAG FOLDER [WRAPPER...]: writes restic's output to /tmp/saved, and returns its exit code.
save() {
  tag=$1 folder=$2
  shift 2
  "$@" restic backup --tag "$tag" --host "$NODE" --force=$reread --exclude "/volumes/*/$stage" "$folder" \
    >/tmp/saved 2>&1
}

# Removes the locks that are 30 minutes old. Removes the others if all of them belong to DEAD_RUNS.
unlock() {
  restic unlock || return
  locks=$(restic list locks --no-lock --quiet) || return
  for lock in $locks; do
    run=$(restic cat lock --no-lock --quiet "$lock" | sed -n 's/.*"hostname": *"\([^"]*\)".*/\1/p')
    case " ${DEAD_RUNS:-} " in *" ${run:-unknown} "*) ;; *) return 0 ;; esac
  done
  [ -z "$locks" ] || restic unlock --remove-all
}

# first_save TAG FOLDER [CODE]: also creates the repository. CODE is another exit code that counts as a success.
first_save() {
  status=0
  save "$1" "$2" || status=$?
  case $status in
    10) restic init ;;
    11) unlock ;;
  esac
  case $status in 10 | 11) status=0 && save "$1" "$2" || status=$? ;; esac
  cat /tmp/saved
  [ "$status" != 11 ] || fail "another restic has locked the repository. The lock ends 30 minutes after its process"
  [ "$status" = 0 ] || [ "$status" = "${3:-0}" ] || exit "$status"
}

# Copies files that are being written, so that the next copy has little to do. Exit code 3 means that some vanished.
draft() {
  SINCE=$(($(date +%s) - 2))
  sync -f /volumes/* # from here on, a write through mmap changes its file's time
  first_save draft /volumes 3
}

# A file that has changed since the draft began may change again and keep its time. This makes restic read it.
touch_recent_files() {
  touch -d "@$SINCE" /tmp/since
  find /volumes -type f -newer /tmp/since -exec touch -c -a {} +
}

# changed_between FILE FILE: prints a file that was changed after the first was, and before the second. A program can
# give a file any mtime, so only ctime tells.
changed_between() {
  find /volumes -cmin "-$((MAX_PAUSE / 60 + 10))" -exec stat -c '%z|%n' {} + 2>/dev/null |
    awk -F '|' -v from="$(stat -c %z "$1")" -v to="$(stat -c %z "$2")" '$1 > from && $1 <= to { print $2; exit }'
}

result() {
  saved=$(sed -n 's/^snapshot \([0-9a-f]*\) saved$/\1/p' /tmp/saved | tail -n 1)
  kib=$(du -sk "$1" 2>/dev/null | cut -f 1)
  echo "result snapshot=$saved kib=$kib since=${SINCE:-0} pause=${paused_for:-0}"
}

# The node's agent pauses the containers with these volumes while "pause" is the last line, and confirms with a signal.
save_during_pause() {
  paused=
  trap 'paused=$(date +%s)' USR1
  echo pause
  for _ in $(seq 300); do [ -n "$paused" ] || sleep 0.1; done
  [ -n "$paused" ] || fail "the node's agent did not pause the volumes' writers. If it is an older one, roll the workers"
  status=0
  touch_recent_files >/tmp/saved 2>&1 || status=$?
  touch /tmp/paused
  [ "$status" != 0 ] || save "$TAG" /volumes timeout "$MAX_PAUSE" || status=$?
  touch /tmp/ended
  written=$(changed_between /tmp/paused /tmp/ended)
  echo resume
  paused_for=$(($(date +%s) - paused + 1))
  cat /tmp/saved
  [ "$status" = 0 ] || [ "$paused_for" -lt "$MAX_PAUSE" ] ||
    fail "the changed files take more than $MAX_PAUSE seconds to save. Raise max_pause in backups"
  [ "$status" = 0 ] || exit "$status"
  [ -z "$written" ] || fail "$written was written during the pause"
}

restore() {
  restic restore --no-lock --verify --sparse --exclude-xattr security.selinux "$@"
}

erase() {
  find /volumes -mindepth 2 -maxdepth 2 -exec rm -rf {} +
}

# with_changed LETTERS COMMAND...: passes the paths that have one of these letters in the output of "restic diff".
with_changed() {
  letters=$1
  shift
  sed -n "s|/\$||; s|^[$letters][MU? ]* \(/volumes/[^/]*/\)|\1|p" /tmp/changes >/tmp/paths
  tr '\n' '\0' </tmp/paths | xargs -0 -r "$@"
}

# restic takes a file with the right size and time for right. This leaves them only to the files that were verified as a
# part of PREVIOUS, and have the same content in SNAPSHOT. Without PREVIOUS, no file is trusted.
distrust_files() {
  if [ -z "${PREVIOUS:-}" ]; then
    erase
    return
  fi
  # It skips a folder that it can't read, and exits with 0.
  if ! restic diff --no-lock --metadata "$PREVIOUS" "$SNAPSHOT" >/tmp/changes 2>/tmp/errors ||
    grep -q '^error' /tmp/errors; then
    fail "the two copies can't be compared: $(head -n 1 /tmp/errors)"
  fi
  # restic recreates links and special files anyway. A name with a line break can't be found in its output.
  find /volumes -mindepth 2 \( -name "$(printf '*\n*')" -o ! -type f ! -type d \) -prune -exec rm -rf {} +
  with_changed T rm -rf
  # It can't update a file that has several names. Some of these paths are gone by now.
  # shellcheck disable=SC2016
  with_changed MU sh -c 'find "$@" -maxdepth 0 -type f -links +1 -exec rm -f {} + 2>/dev/null || true' sh
  with_changed M touch -c
}

discard() {
  rm -rf /volumes/*/$stage /database/database.*
}

# Can be killed and repeated: the old files go first, and a marker says that they are gone.
swap() {
  new=$(echo "$1/$stage"/new/*)
  if [ -d "$new" ] && [ ! -e "$1/$stage/cleared" ]; then
    find "$1" -mindepth 1 -maxdepth 1 ! -name $stage -exec rm -rf {} +
    chown "$(stat -c %u:%g "$new")" "$1"
    chmod "$(stat -c %a "$new")" "$1"
    sync -f "$1"
    touch "$1/$stage/cleared"
    sync -f "$1"
  fi
  if [ -d "$new" ]; then
    find "$new" -mindepth 1 -maxdepth 1 -exec sh -c 'mv "$@" "$0"' "$1" {} +
    rmdir "$new"
    sync -f "$1"
  fi
  rm -rf "${1:?}/$stage"
  sync -f "$1"
}

case $1 in
  claim)
    for volume in $UNKNOWN; do
      [ -z "$(find "/volumes/$volume" -mindepth 1 -maxdepth 1 ! -name $stage)" ] ||
        fail "the node has another volume $volume, which is not empty. \"terrace apps volumes\" lists it, and can delete it"
    done
    ;;
  save)
    draft
    save_during_pause
    result /volumes
    ;;
  save-dump)
    trap discard EXIT
    [ -s /database/database.dump ] || fail "the dump is gone"
    first_save "$TAG" /database
    result /database
    ;;
  copy-out)
    if [ -z "$SINCE" ]; then
      reread=true # an earlier snapshot may lack a write that changed no time
      draft
    else
      touch_recent_files
      first_save draft /volumes
    fi
    result /volumes
    ;;
  copy-in)
    distrust_files
    restore "$SNAPSHOT:/volumes" --target /volumes --delete --overwrite if-changed
    sync -f /volumes/*
    ;;
  fetch)
    discard
    for pair in $SOURCES; do # NAME=NAME_IN_SNAPSHOT
      into=/volumes/${pair%=*}/$stage/new
      restore "$SNAPSHOT:/volumes" --include "/${pair#*=}" --target "$into"
      [ -d "$into/${pair#*=}" ] || fail "the snapshot $SNAPSHOT has no volume ${pair#*=}"
    done
    sync -f /volumes/*
    ;;
  fetch-dump)
    discard
    restore "$SNAPSHOT:/database" --target /database
    sync -f /database
    ;;
  swap) for volume in /volumes/*; do swap "$volume"; done ;;
  discard) discard ;;
  erase) erase ;;
  check)
    restic list snapshots --no-lock >/tmp/snapshots || { cat /tmp/snapshots && exit 1; }
    for id in $SNAPSHOTS; do
      grep -q "^$id" /tmp/snapshots || fail "the snapshot $id is missing"
    done
    restic check --no-lock --read-data-subset "$SUBSET"
    ;;
  forget)
    set --
    for tag in $TAGS; do set -- "$@" --tag "$tag"; done
    unlock || exit $(($? == 10 ? 0 : 1)) # 10: there is no repository
    restic forget --quiet --unsafe-allow-remove-all "$@"
    restic prune --quiet
    ;;
  *) fail "unknown step $1" ;;
esac
