# shellcheck shell=bash disable=SC2034
# What the scripts of this folder share. They run in a copy of it, DIR/boot, next to the link "stand-in" to the image.
set -euo pipefail
umask 022
export LC_ALL=C PATH=$PATH:/usr/sbin:/sbin
boot=$(dirname "$(readlink -f "$0")")
image=$(readlink -f "$boot/stand-in")
tree=$image/tree
keys=$boot/keys
hub=169.254.254.1     # kHubAddress
gateway=169.254.254.2 # kGatewayAddress
# The names under which nodes reach the lab's registry.
registries=(docker.io registry-1.docker.io quay.io ghcr.io gcr.io registry.k8s.io public.ecr.aws)

libraries=$tree/usr/lib/x86_64-linux-gnu
loader=("$libraries/ld-linux-x86-64.so.2" --library-path "$libraries:$libraries/systemd:$tree/usr/lib/ganesha")

# tool NAME ARGUMENT...: runs a program of the stand-in on the host, which therefore need not have it.
tool() {
  local program=$tree/usr/bin/$1
  [ -e "$program" ] || program=$tree/usr/sbin/$1
  "${loader[@]}" "$program" "${@:2}"
}

fail() {
  echo "$*" >&2
  exit 1
}
