// The keys that systemd 262 knows. `systemd --dump-configuration-items` lists them.
#pragma once

#include <string>
#include <string_view>

namespace terrace::cluster::node_config {

// Returns the keys of a section such as "Service", with spaces between them.
std::string keys_of(std::string_view section);
bool takes_boolean(std::string_view key);

}  // namespace terrace::cluster::node_config
