// Asks and commands the systems' updaters: Flatcar's update engine, and Zincati with rpm-ostree on Fedora CoreOS.
// Neither replaces a staged release by a newer one.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/processes.h"

namespace terrace::node {

struct UpdaterStatus {
  enum Phase : uint8_t { kIdle, kBusy, kStaged };
  Phase phase = kIdle;
  std::string release = {};  // that it fetches or has staged; kUnknownRelease if a staged one has no name
  std::string checked = {};  // changes with each answer of its server; empty if the updater does not tell
};

// Reads NAME=VALUE, with or without quotes. Returns an empty string if there is none.
std::string assigned_value(const std::string& text, const std::string& name);

// Returns a program's whole standard output. Fails unless it succeeds, and with kNotFound if it is not installed.
Task<Result<std::string>> ask_program(Processes& processes, std::vector<std::string> arguments);

// An answer that is cut or not understood is an error.
Task<Result<UpdaterStatus>> read_update_engine(Processes& processes);
// For a Zincati that has asked to reboot, and for one that has not.
Task<Result<UpdaterStatus>> read_staged_deployment(Processes& processes);
Task<Result<UpdaterStatus>> read_zincati(Processes& processes);

struct Partition {
  std::string disk;  // "/dev/nvme0n1"
  std::string number;
};
// Returns the one of Flatcar's two partitions that it does not run from. Changes nothing.
Task<Result<Partition>> find_staged_partition(Processes& processes);

// Flatcar boots the partition with the higher priority, which the update engine gives to the staged release. These
// give it to the running release, and back. Fedora CoreOS boots a staged release only once Zincati has finalized it.
Task<Status<>> boot_running_partition(Processes& processes);
Task<Status<>> boot_partition(Processes& processes, const Partition& partition);

// These make the updater forget its staged release, and fetch the newest. The first leaves the priorities as they are.
Task<Status<>> reset_update_engine(Processes& processes);
Task<Status<>> reset_zincati(Processes& processes);

}  // namespace terrace::node
