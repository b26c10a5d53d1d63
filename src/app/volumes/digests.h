// Which services keep their digest when a deploy finds that their tag has moved. The swarm leader decides that, and a
// deploy predicts it.
#pragma once

#include <map>
#include <string>

#include "app/versions/defaults.h"
#include "compose/files.h"

namespace terrace::inline app {

// Returns the name with its tag, also if that is "latest", and without a digest.
std::string tagged_name(const std::string& image);

// Returns the pull_policy of each service that states one. Docker does not get it.
std::map<std::string, std::string> pull_policies(const AppFiles& files);

// Returns `version` as that of each of its services.
std::map<std::string, const ReadVersion*> for_all_services(const ReadVersion& version);

// `next` has the digests that the registries serve `now`, and `earlier` has the last version of each service. A service
// whose `image` is the same gets its earlier digest back, for as long as `pull` or else its pull_policy says. If both
// say nothing, it does if it has a local volume and an official image: a new one may convert its files.
void keep_digests(const std::string& app, AppVersion& next, const Composition& composition,
                  const std::map<std::string, const ReadVersion*>& earlier, const std::string& pull, int64_t now);

}  // namespace terrace::inline app
