#!/bin/bash
# The dracut module with what Ignition needs in the lab: the network, the disks' links, and mkfs's settings.
install() {
  inst_multiple busybox cat sleep /usr/lib/lab/network /etc/mke2fs.conf \
    /usr/lib/udev/rules.d/90-lab-disks.rules /usr/lib/systemd/system/lab-network.service \
    /usr/lib/systemd/system.conf.d/50-emulation.conf \
    /usr/lib/systemd/system/systemd-udev-trigger.service.d/50-emulation.conf
  # shellcheck disable=SC2154 # dracut sets it
  systemctl --quiet --root="$initdir" add-wants ignition-fetch.service lab-network.service
}
