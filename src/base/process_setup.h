// The settings that terrace makes for its own process, and keeps from the programs that it starts.
#pragma once

namespace terrace {

// Disables core dumps, enlarges the stack, and occupies closed standard streams so that no file takes their place.
void set_up_process();

// Call this just before exec. It restores the limits that set_up_process() changed, and marks every descriptor but the
// standard streams close-on-exec: libraries open theirs without that flag. It is async-signal-safe.
void prepare_for_exec();

}  // namespace terrace
