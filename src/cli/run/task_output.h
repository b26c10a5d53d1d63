// Prints what a task has written, on the stream that it wrote to.
#pragma once

#include "cli/terminal.h"
#include "records/apps/run_output.h"

namespace terrace::cli {

// A file or a pipe gets the bytes as they are. A terminal gets its control characters as escapes. Fails with the
// system's reason if standard output does not take them all.
Status<> print_task_output(Terminal& terminal, const OutputPiece& piece);

}  // namespace terrace::cli
