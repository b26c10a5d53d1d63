// Restores a server of the stack rds to a point in time. RDS restores into a new instance, which then takes the old
// one's name, and with it its address. AWS alone shows how far that has got, so each function can be repeated.
#pragma once

#include <optional>
#include <string>

#include "cluster/cluster_directory.h"
#include "cluster/consent.h"

namespace terrace::cluster {

// Returns `engine`, or the only one of the cluster if that is empty. With several, PostgreSQL's is the default.
Result<std::string> choose_engine(const Values& values, const std::string& engine);

// Creates the restored server, and swaps the names. `time` is RFC 3339, or empty for the latest restorable time.
Status<> restore_server(Directory& directory, const std::string& engine, const std::string& time, Consent consent);

// Puts the server that has the name into the state. Returns the name of the one that was there, if it still exists.
Result<std::optional<std::string>> adopt_server(Directory& directory, const std::string& engine);

}  // namespace terrace::cluster
