// Reads the labels that make a service public. An invalid label has no hosts.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "app/composition.h"
#include "compose/https_label.h"

namespace terrace::inline app {

std::vector<compose::PublicHost> hosts_in(const Labels& labels);
std::vector<std::string> redirects_in(const Labels& labels);
// Returns whether the hosts need a password, or are only for some addresses.
bool is_private(const Labels& labels);
// Returns the hosts and paths that everybody may use, or those that only some may. Each has its service.
std::map<std::string, std::string> routes_in(const Composition& composition, bool are_open);
// Returns the hosts without their paths, also those that redirect.
std::set<std::string> host_names_in(const Labels& labels);
// In seconds; 0 without the label.
uint64_t route_timeout_in(const Labels& labels);

bool has_public_services(const Composition& composition);

}  // namespace terrace::inline app
