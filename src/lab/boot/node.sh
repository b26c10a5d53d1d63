# shellcheck shell=bash disable=SC2034,SC2154,SC2016
# What containers and machines have in common. Their scripts run in the node's folder and in the network of its router,
# with these variables:
#   ADDRESS  the node's address
#   DISKS    the names and serial numbers of the attached disks, in their order: "xvdb=vol01 xvdc=vol02 xvda=vol03"
guest_mac=0e:00:00:00:00:01

# Routes between the interface "guest" and the lab's bridge, and answers the guest's DHCP requests. The arguments are
# further options of dnsmasq.
route_guest() {
  echo 1 >/proc/sys/net/ipv4/ip_forward
  echo 1 >/proc/sys/net/ipv4/conf/eth0/proxy_arp
  echo 0 >/proc/sys/net/ipv4/neigh/eth0/proxy_delay
  ip address add "$gateway/32" dev guest
  ip link set guest up
  ip route replace "$ADDRESS/32" dev guest
  tool dnsmasq --no-daemon --conf-file=/dev/null --port=0 --leasefile-ro --no-ping --log-facility=/dev/null \
    --interface=guest --dhcp-authoritative --shared-network="guest,$ADDRESS" --dhcp-range="$ADDRESS,static,255.0.0.0" \
    --dhcp-host="$guest_mac,$ADDRESS,infinite" --dhcp-option=option:netmask,255.255.255.255 \
    --dhcp-option="option:router,$gateway" --dhcp-option="option:dns-server,$hub" "$@" 2>dhcp.log &
}

is_first_boot() { ! grep -q 'terrace lab: provisioned' log; }

metadata() {
  local url=http://$gateway:1338/latest token
  token=$(tool curl -fsS -X PUT -H 'X-aws-ec2-metadata-token-ttl-seconds: 60' "$url/api/token")
  tool curl -fs -H "X-aws-ec2-metadata-token: $token" "$url/$1"
}

# Prints a machine's Ignition configuration. Ignition has no setting for the endpoint of s3://, so each such source
# becomes an HTTP request to the emulated AWS, in the name of the node's role.
role_config() {
  local role key authorization config source
  role=$(metadata meta-data/iam/security-credentials/) || true
  key=$(metadata "meta-data/iam/security-credentials/$role" | tool jq -r .AccessKeyId) || true
  authorization="AWS4-HMAC-SHA256 Credential=$key/20000101/$(metadata meta-data/placement/region)/s3/aws4_request"
  config=$(metadata user-data) || config='{"ignition": {"version": "3.3.0"}}'
  source=$(tool jq -r '.ignition.config.replace.source // ""' <<<"$config") || return
  if [[ $source == s3://* ]]; then
    source=http://$hub:4566/${source#s3://}
    config=$(tool curl -fsS --max-time 60 -H "Authorization: $authorization" "$source") || return
  fi
  tool jq --arg url "http://$hub:4566/" --arg authorization "$authorization" --arg disks "${disk_prefix:-/dev/}" '
    (.storage.filesystems[]?.device | select(startswith("/dev/xvd"))) |= $disks + ltrimstr("/dev/") |
    (.. | objects | select(.source? | strings | startswith("s3://"))) |=
      (.source |= $url + ltrimstr("s3://") | .httpHeaders = [{name: "Authorization", value: $authorization}])
  ' <<<"$config"
}

# entry FILE PATH [MODE]: prints a file of an Ignition configuration.
entry() {
  printf '{"path": "%s", "mode": %d, "overwrite": true, "contents": {"source": "data:;base64,%s"}}\n' \
    "$2" "${3:-0644}" "$(base64 -w0 "$1")"
}

# lab_config UNIT-FOLDER...: prints the lab's own part of the configuration.
lab_config() {
  local file folder
  {
    find "$boot/guest/files" -type f -printf '%P\n' |
      while read -r file; do entry "$boot/guest/files/$file" "/$file"; done
    entry "$boot/guest/metadata.conf" /etc/systemd/system/coreos-metadata.service.d/50-terrace-lab.conf
    entry "$boot/guest/metadata.conf" /etc/systemd/system/afterburn.service.d/50-terrace-lab.conf
    if [ -z "${SHAPE:-}" ]; then
      entry "$boot/guest/machine.conf" /etc/systemd/system.conf.d/51-terrace-lab.conf
      entry "$keys/registry.pem" /etc/ssl/certs/terrace-lab.pem
      entry "$keys/key.pub" /etc/terrace-lab/key.pub
      entry "$keys/host-key" /etc/terrace-lab/host-key 0600
    fi
    for folder; do
      for file in "$boot/guest/$folder"/*; do
        tool jq -Rs --arg name "${file##*/}" \
          '{name: $name, contents: .} + if contains("[Install]") then {enabled: true} else {} end' "$file"
      done
    done
    if [ -n "${IMAGE:-}" ]; then
      entry "$boot/image/machines/usr/lib/udev/rules.d/90-lab-disks.rules" /etc/udev/rules.d/90-lab-disks.rules
      # Its time servers and updates are out of reach.
      printf '{"name": "%s.service", "mask": true}\n' systemd-timesyncd chronyd update-engine locksmithd zincati
    fi
  } | tool jq -cs '{ignition: {version: "3.3.0"}, storage: {files: map(select(.path))},
    systemd: {units: map(select(.name))}}'
}

# write_config UNIT-FOLDER...: writes config.ign, which merges the role's configuration with the lab's.
write_config() {
  until role_config >role.ign; do
    echo "terrace lab: cannot get the Ignition configuration that the user data names. Trying again in 5 s."
    sleep 5
  done
  lab_config "$@" >lab.ign
  # Compressed, because a guest reads fw_cfg slowly.
  local part='{"source": "data:;base64,%s", "compression": "gzip"}'
  # shellcheck disable=SC2059
  printf '{"ignition": {"version": "3.3.0", "config": {"merge": ['"$part, $part"']}}}\n' \
    "$(gzip <role.ign | base64 -w0)" "$(gzip <lab.ign | base64 -w0)" >config.ign
}
