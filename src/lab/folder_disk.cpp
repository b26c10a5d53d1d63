#include "lab/folder_disk.h"

namespace terrace::lab {

namespace {

// A power cut may end it at any line.
constexpr const char* kDataDisk = R"(
set -e
volumes=$PWD/disk/var/lib/docker/volumes
mounted=
[ ! -s mounted ] || read -r mounted < mounted

mount_disk() (
  exec 9< "attached/$1"
  flock 9
  echo "$1" > mounted
  mkdir -p "${volumes%/*}"
  if [ ! -L "attached/$1/volumes" ]; then
    [ ! -d "attached/$1/volumes" ] || mv -T "attached/$1/volumes" "$volumes"
    ln -s "$volumes" "attached/$1/volumes"
  fi
  mkdir -p "$volumes"
  touch disk/run/data-ready
)

unmount_disk() (
  [ -n "$mounted" ] || exit 0
  exec 9< "attached/$mounted"
  flock 9
  [ ! -L "attached/$mounted/volumes" ] || rm "attached/$mounted/volumes"
  [ ! -d "$volumes" ] || mv -T "$volumes" "attached/$mounted/volumes"
  rm mounted
)

case $1 in
  show) [ -z "$mounted" ] || echo "$mounted btrfs yes /dev/null" ;;
  grow) ;;
  mount)
    [ -e "attached/$2" ] || exit 3
    [ "${mounted:-$2}" = "$2" ] || { echo "The disk $mounted is still mounted." && exit 1; }
    mount_disk "$2" ;;
  release)
    rm -f disk/run/data-ready
    # Docker takes a fourth signal for an order to leave its containers running.
    told=
    until [ -e disk/run/docker-idle ]; do
      docker=$(cat disk/run/docker.pid 2> /dev/null) || true
      [ "$docker" = "$told" ] || kill "$docker" 2> /dev/null || true
      told=$docker
      sleep 0.1
    done
    unmount_disk ;;
  boot)
    rm -f disk/run/data-ready disk/run/docker-idle
    wanted=${mounted:-$(ls attached 2> /dev/null | head -n 1)}
    [ ! -s disk/var/lib/terrace/disk-order ] || wanted=$(cut -d ' ' -f 2 disk/var/lib/terrace/disk-order)
    [ "$wanted" = "$mounted" ] || unmount_disk
    [ -z "$wanted" ] || [ ! -e "attached/$wanted" ] || mount_disk "$wanted" ;;
  unmount) unmount_disk ;;
  *) exit 1 ;;
esac
)";

}  // namespace

std::string data_disk_program(const std::string& folder) {
  return "#!/bin/sh\ncd \"" + folder + "\" || exit" + kDataDisk;
}

}  // namespace terrace::lab
