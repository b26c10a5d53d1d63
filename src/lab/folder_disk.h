// The data disk of a plain node. It is a folder, and to mount it is to move Docker's volumes from there into the node.
#pragma once

#include <string>

namespace terrace::lab {

// Returns the stand-in for the platform's program data-disk. In the node's `folder`, attached/ID links to each volume
// that it may mount, and the file "mounted" has the ID of the one that it uses. Docker may run while /run/data-ready
// exists, and makes /run/docker-idle while it waits for that. The lab has two more commands: "boot" mounts the disk
// that the agent has chosen last, and "unmount" is for a node that is off.
std::string data_disk_program(const std::string& folder);

}  // namespace terrace::lab
