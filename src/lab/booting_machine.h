// Machines that really boot, with Ignition, systemd and disks. The scripts in lab/boot start them.
#pragma once

#include <memory>

#include "lab/node_options.h"
#include "lab/wired_machine.h"

namespace terrace::lab {

// Returns a container of systemd-nspawn, whose disks are loop devices.
std::unique_ptr<Machine> make_container(const Placement& place, const NodeOptions& options);
// Returns a QEMU machine with NVMe disks.
std::unique_ptr<Machine> make_virtual_machine(const Placement& place, const NodeOptions& options);

}  // namespace terrace::lab
