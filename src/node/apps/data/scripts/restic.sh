#!/bin/sh
# restic.sh STEP: the runs that read or write volumes. They are mounted under /volumes, and the dump under /database.
# The name of a node's folder there is its path, percent-encoded.
# The swarm leader reads the last line of a run that succeeds. It needs restic 0.18 and BusyBox.
set -eu
exec 2>&1
export LC_ALL=C # names are bytes
stage=.terrace-restore
reread=false
not_tried=71 # kNotTried

fail() {
  echo "Fatal: $*"
  exit 1
}

# save TAG FOLDER [WRAPPER...]: writes restic's output to /tmp/saved, and returns its exit code.
save() {
  tag=$1 folder=$2
  shift 2
  "$@" restic backup --tag "$tag" --host "$NODE" --force=$reread --exclude "$(realpath "$folder")/*/$stage" \
    --exclude /database/import "$folder" >/tmp/saved 2>&1 &
  saving=$!
  wait $saving # so that a trap runs at once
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
  touch_recent_files 2>/dev/null || true # some vanish
}

# A file that has changed since the draft began may change again and keep its time. This makes restic read it. So it
# follows each copy after which the writers go on: the next one may belong to another run, with a later SINCE.
touch_recent_files() {
  touch -d "@$SINCE" /tmp/since
  find /volumes -type f -newer /tmp/since -exec touch -c -a {} +
}

# changed_between FILE FILE: prints a file that was changed after the first was, and before the second. A program can
# give a file any mtime, so only ctime tells. -cmin saves time, but BusyBox can be built without it.
changed_between() {
  from=$(stat -c %z "$1") to=$(stat -c %z "$2")
  set -- -cmin "-$((MAX_PAUSE / 60 + 10))"
  find /tmp -maxdepth 0 "$@" >/dev/null 2>&1 || set --
  find /volumes "$@" -exec stat -c '%z|%n' {} + 2>/dev/null |
    awk -F '|' -v from="$from" -v to="$to" '$1 > from && $1 <= to { print $2; exit }'
}

result() {
  saved=$(sed -n 's/^snapshot \([0-9a-f]*\) saved$/\1/p' /tmp/saved | tail -n 1)
  kib=$(du -sk "$1" 2>/dev/null | cut -f 1)
  echo "result snapshot=$saved kib=$kib since=${SINCE:-0} pause=${paused_for:-0}"
}

# wait_until TIME SECONDS: but no longer, because the swarm leader's clock may be wrong.
wait_until() {
  for _ in $(seq $(($2 * 20))); do
    [ "$(date +%s)" -lt "$1" ] || return 0
    sleep 0.05
  done
}

# The node's agent pauses the containers with these volumes while "pause" is the last line, and confirms with a signal.
# All nodes of a backup ask at MOMENT.
pause_writers() {
  wait_until "${MOMENT:-0}" 30
  paused=
  trap 'paused=$(date +%s)' USR1
  echo pause
  for _ in $(seq 300); do [ -n "$paused" ] || sleep 0.1; done
  [ -n "$paused" ] || fail "the node's agent did not pause the volumes' writers. If it is an older one, roll the workers"
  trap '' USR1
}

# No node goes on before two seconds after MOMENT. So those that have paused by then save one moment.
hold_pause() {
  is_in_time=$((paused >= ${MOMENT:-0} && paused < ${MOMENT:-0} + 2))
  [ $is_in_time = 0 ] || wait_until $((MOMENT + 2)) 2
}

save_during_pause() {
  pause_writers
  status=0
  touch_recent_files >/tmp/saved 2>&1 || status=$?
  touch /tmp/paused
  [ "$status" != 0 ] || save "$TAG" /volumes timeout "$MAX_PAUSE" || status=$?
  touch /tmp/ended
  written=$(changed_between /tmp/paused /tmp/ended)
  hold_pause
  echo resume
  paused_for=$(($(date +%s) - paused + 1))
  touch_recent_files 2>/dev/null || true
  cat /tmp/saved
  [ "$status" = 0 ] || [ "$paused_for" -lt "$MAX_PAUSE" ] ||
    fail "the changed files take more than $MAX_PAUSE seconds to save. $remedy"
  [ "$status" = 0 ] || exit "$status"
  [ -z "$written" ] || fail "$written was written during the pause"
}

is_btrfs() {
  [ "$(stat -f -c %t /snapshot 2>/dev/null)" = 9123683e ]
}

# A snapshot leaves out other mounts and nested subvolumes, each of which is another device.
is_one_subvolume() {
  for path in /volumes/%*; do [ ! -e "$path" ] || return 1; done
  devices=$(find /volumes/* -type d -exec stat -c %d {} + 2>/dev/null | sort -u)
  [ "$devices" = "$(stat -c %d /snapshot)" ]
}

# The node's agent pauses the containers as above, takes the snapshot, and lets them go on. Fails if it takes none.
take_snapshot() {
  paused='' answer=''
  trap 'paused=$(date +%s)' USR1
  trap 'answer=${answer:-taken}' USR2
  trap 'answer=none' HUP
  wait_until $((${MOMENT:-0} - 3)) 30
  sync -f /volumes/* # or else that happens during the pause
  [ -z "${MOMENT:-}" ] || { pause_writers && hold_pause; }
  echo snapshot
  for _ in $(seq $(((MAX_PAUSE + 30) * 10))); do [ -n "$answer" ] || sleep 0.1; done
  trap '' USR1 USR2
  [ "$answer" != taken ] ||
    trap 'kill "${saving:-}" 2>/dev/null || true; fail "the snapshot was deleted, because the disk is nearly full"' HUP
  echo resume
  paused_for=$(($(date +%s) - ${paused:-$(date +%s)} + 1))
  [ "$answer" = taken ]
}

# The files keep their inodes and times in a snapshot, so restic reads only those that have changed since the last one.
save_snapshot() {
  mkdir -p /snapshot/disk/.terrace/volumes
  cd /snapshot/disk/.terrace
  for volume in /volumes/*; do mv "../${volume##*/}/_data" ".$volume"; done
  first_save "$TAG" volumes # a relative path, so that it is /volumes in the repository
}

save_volumes() {
  remedy='Replace the node with "terrace roll -all worker": a new one takes snapshots. Or raise max_pause in backups'
  has_snapshots=0 is_in_time=0
  if is_btrfs; then
    remedy="The disk is too full for a snapshot, a volume has a subvolume, or a service writes to a folder of the node."
    remedy="$remedy Or raise max_pause in backups"
    has_snapshots=1
  fi
  if [ $has_snapshots = 1 ] && is_one_subvolume && take_snapshot; then
    save_snapshot
  else
    trap '' HUP
    cd /
    draft
    save_during_pause
    echo "no snapshot"
  fi
  files= # a restore can replace only a folder
  for path in /volumes/*; do [ -d "$path" ] || files="${files:+$files }${path##*/}"; done
  [ -z "$files" ] || echo "files=$files"
  echo "disk snapshots=$has_snapshots"
  echo "in time=$is_in_time"
  result volumes
}

# Does what would keep the node from pausing together with the others. Two that create the repository would damage it.
warm_up() {
  if is_btrfs && is_one_subvolume; then
    restic cat config --no-lock >/dev/null || { [ $? = 10 ] && restic init; }
  else
    draft
  fi
}

restore() {
  restic restore --no-lock --verify --sparse "$@"
}

# with_attributes RESTORE...: restores the extended attributes that a run may set. Any other would fail the restore:
# trusted.* and the rest of security.* need CAP_SYS_ADMIN. btrfs lists their names even without it.
with_attributes() {
  "$@" --include-xattr 'user.*' --include-xattr 'system.*' --include-xattr security.capability
}

erase() {
  find "$@" -mindepth 1 -maxdepth 1 -exec rm -rf {} +
}

# Returns whether a volume is a folder that Docker has made. Any other is a folder or a disk of the node, or a plugin's.
# It may have other names, and "docker volume rm" leaves the first two alone as well.
is_dockers() {
  origin=$(awk -v target="$1" '$5 == target { origin = $4 } END { print origin }' /proc/self/mountinfo) ||
    fail "the mounts can't be read"
  [ "$origin" != "${origin%"/${1##*/}/_data"}" ]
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
    erase /volumes/*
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

# on_root FOLDER ARGUMENT...: runs restic on a repository in the volume, which has nothing but the volume's root folder.
# No other program here can copy the root's ACLs and extended attributes, and swap must work without the bucket.
on_root() {
  repository=$1/$stage/root
  shift
  env -u RESTIC_PASSWORD_FILE restic --repo "$repository" --insecure-no-password --no-cache --no-lock --quiet "$@"
}

# fetch NAME NAME_IN_SNAPSHOT
fetch() {
  into=/volumes/$1/$stage/new
  with_attributes restore "$SNAPSHOT:/volumes" --include "/$2" --target "$into"
  [ -d "$into/$2" ] || fail "the snapshot $SNAPSHOT has no volume $2"
  grep -Eq '"name": *"(system|user)[.]' /tmp/roots || return 0
  [ "$1" = "$2" ] || mv "$into/$2" "$into/$1"
  on_root "/volumes/$1" init
  (cd "$into" && on_root "/volumes/$1" backup --exclude "$into/$1/*" "$1")
}

# real_path PATH: follows the links of the node, whose root is mounted at /node.
real_path() {
  real='' rest=$1/ links=0
  while [ -n "$rest" ]; do
    name=${rest%%/*} rest=${rest#*/}
    case $name in '' | .) continue ;; ..) real=${real%/*} && continue ;; esac
    if [ $links -lt 40 ] && target=$(readlink "/node$real/$name"); then # the kernel's limit
      links=$((links + 1)) rest=$target/$rest
      case $target in /*) real= ;; esac
    else
      real=$real/$name
    fi
  done
  printf '%s\n' "$real"
}

overlap() {
  case $1/ in "${2%/}"/*) return 0 ;; esac
  case $2/ in "${1%/}"/*) return 0 ;; esac
  return 1
}

# The swarm leader has compared the paths of FOLDERS with those of WRITTEN, but it can't see a link.
refuse_linked_folders() {
  printf '%s\n' "${FOLDERS:-}" | while IFS= read -r folder; do
    [ -n "$folder" ] || continue
    replaced=$(real_path "$folder")
    printf '%s\n' "${WRITTEN:-}" | while IFS= read -r other; do
      overlap "$folder" "$other" || ! overlap "$replaced" "$(real_path "$other")" ||
        fail "through a symbolic link, $folder has files of $other. Restore the other volumes with -volume"
    done
  done
}

# import_folder VOLUME: fetches an operator's folder. Its extended attributes are those of another machine.
import_folder() {
  into=$1/$stage/new/folder
  mkdir -p "$into"
  restore "$SNAPSHOT" --target "$into" --exclude "/$stage" --exclude-xattr '*'
  owner=${OWNER:-$(stat -c %u:%g "$1")}
  if [ -n "$KEEPS_OWNERS" ]; then chown "$owner" "$into"; else chown -hR "$owner" "$into"; fi
  chmod "$(stat -c %a "$1")" "$into"
  [ -z "$FILE_MODE" ] || find "$into" -type f -exec chmod "$FILE_MODE" {} +
  [ -z "$FOLDER_MODE" ] || find "$into" -type d -exec chmod "$FOLDER_MODE" {} +
}

# It outlasts the dump of the backup that follows. PostgreSQL's runs can read only root's files.
import_dump() {
  rm -rf /database/import
  restore "$SNAPSHOT" --target /database/import --exclude-xattr '*'
  chown -hR 0:0 /database/import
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
    [ ! -d "$1/$stage/root" ] || with_attributes on_root "$1" restore latest --target /volumes
    rmdir "$new"
    sync -f "$1"
  fi
  rm -rf "${1:?}/$stage"
  sync -f "$1"
}

case $1 in
  claim)
    for volume in $UNKNOWN; do
      [ -n "$(find "/volumes/$volume" -mindepth 1 -maxdepth 1 ! -name $stage)" ] || continue
      is_dockers "/volumes/$volume" || fail "the node's folder for $volume is not empty. Empty it there"
      fail "the node has another volume $volume, which is not empty. \"terrace apps volumes\" lists it, and can delete it"
    done
    printf '%s\n' "${FOLDERS:-}" | while IFS= read -r folder; do
      [ -n "$folder" ] || continue
      mkdir -p "$folder" || fail "the node's folder $folder can't be created"
      [ -z "$(find "$folder/" -mindepth 1 -maxdepth 1 ! -name $stage)" ] ||
        fail "the node's folder $folder is not empty. Empty it there"
    done
    ;;
  warm-up) warm_up ;;
  save) save_volumes ;;
  save-dump)
    trap discard EXIT
    [ -s /database/database.dump ] || fail "the dump is gone"
    first_save "$TAG" /database
    result /database/database.dump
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
    # A move has no reason to give up an attribute: if it fails, the volume stays where it is.
    restore "$SNAPSHOT:/volumes" --exclude-xattr security.selinux --target /volumes --delete --overwrite if-changed
    sync -f /volumes/*
    ;;
  fetch)
    refuse_linked_folders
    discard
    if [ -n "${IMPORTS:-}" ]; then
      import_folder /volumes/*
    else
      restic cat tree --no-lock "$SNAPSHOT:/volumes" >/tmp/roots
      for pair in $SOURCES; do fetch "${pair%=*}" "${pair#*=}"; done
    fi
    sync -f /volumes/*
    ;;
  fetch-dump)
    discard
    room=$(($(stat -f -c '%a * %S' /database)))
    if [ "${TRIAL_BYTES:-0}" -gt $((room / 2)) ]; then
      echo "Fatal: the dump would take more than half of the room that the node's disk has left"
      exit $not_tried
    fi
    [ "${DUMP_BYTES:-0}" -le $room ] ||
      fail "the dump needs $((DUMP_BYTES >> 20)) MiB, and the node's disk has $((room >> 20)) MiB left"
    if [ -n "${IMPORTS:-}" ]; then
      import_dump
    else
      with_attributes restore "$SNAPSHOT:/database" --target /database
    fi
    sync -f /database
    ;;
  swap) for volume in /volumes/*; do swap "$volume"; done ;;
  discard) discard && rm -rf /database/import ;;
  erase) for volume in /volumes/*; do ! is_dockers "$volume" || erase "$volume"; done ;;
  check)
    restic list snapshots --no-lock >/tmp/snapshots || { cat /tmp/snapshots && exit 1; }
    for id in $SNAPSHOTS; do
      grep -q "^$id" /tmp/snapshots || fail "the snapshot $id is missing"
    done
    restic check --no-lock --read-data-subset "$SUBSET"
    for id in ${TRIED:-}; do restic dump --no-lock "$id" / >/dev/null; done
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
