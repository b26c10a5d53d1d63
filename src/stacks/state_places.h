// Writes into the stacks where their states are kept: a backend.tf in each, and the same place into every data source
// that reads one of them. The command backend uses it.
#pragma once

#include <string>
#include <vector>

#include "base/file_system.h"
#include "diag/diagnostic.h"
#include "stacks/stacks.h"

namespace terrace::stacks {

// A bucket with the states of all stacks, or without a name files beside the configurations.
struct StatePlace {
  std::string bucket;
  std::string region;
  std::string profile;  // may be empty
};

// A file as it is to be; without text it goes.
struct ChangedFile {
  std::string path;
  std::string text;
};

// The text of the stack's backend.tf; empty where states are files.
std::string backend_text(const StatePlace& place, const std::string& stack);

// The place that backend_text() wrote into the stacks of the working directory.
StatePlace written_place(FileSystem& files);

// A file of the platform, whose data sources read states from files, as with_states_in() would leave it.
std::string reading_from(const StatePlace& place, std::string text);

// The files that differ where the states of all stacks are kept in `place`. A stack whose backend stands elsewhere than
// in its backend.tf, or whose configuration is JSON, is an error: its owner has to change it.
Checked<std::vector<ChangedFile>> with_states_in(FileSystem& files, const StackGraph& stacks, const StatePlace& place);

}  // namespace terrace::stacks
