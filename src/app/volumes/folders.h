// The folders of nodes that services write to, by their names in the ledger: which ones a backup saves, and as what.
#pragma once

#include <set>
#include <string>

namespace terrace::inline app {

// Returns whether it is a folder below /opt/data that neither contains Docker's volumes, nor lies among them.
bool is_saved_folder(const std::string& name);
// Returns whether it is such a folder, or a named volume.
bool can_be_saved(const std::string& name);

// Returns the name of a volume or folder under /volumes, in a run and in a snapshot. It must never change.
std::string name_in_snapshot(const std::string& name);

// Returns whether both are folders, and the first is the second or lies in it.
bool is_within(const std::string& inner, const std::string& outer);
// Leaves out the folders whose files another of them has, too.
std::set<std::string> outermost(std::set<std::string> names);

}  // namespace terrace::inline app
