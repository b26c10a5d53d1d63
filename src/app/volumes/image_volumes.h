// Keeps the files in an image's own VOLUME. Docker would give each task an empty one, so the swarm leader writes into
// the stored version the mount that `volumes: [/path]` gives. To every other reader it is a volume like any other.
#pragma once

#include <map>
#include <set>
#include <string>

#include "app/compat/compose.h"
#include "app/versions/defaults.h"

namespace terrace::inline app {

using KeptPaths = std::map<std::string, std::set<std::string>>;  // of such mounts, by service

KeptPaths kept_paths(const Composition& composition);
// Returns the key of the volume at such a path.
std::string kept_volume_key(const std::string& service, const std::string& path);

// Returns whether the path is a scratch path, or whether the service's label calls it disposable.
bool is_disposable_path(const Labels& labels, const std::string& path);
// Returns whether a VOLUME at `path` is left to terrace: the files mount nothing there, and it is not disposable.
bool is_left_to_keep(const AppService& service, const std::string& path);

// Returns the paths that `next` keeps, with those that its services have in the versions of `running`. Only a deploy
// drops one, if its files call that disposable.
KeptPaths inherited_paths(const Composition& next, const std::map<std::string, const ReadVersion*>& running,
                          bool is_deploy);

// Gives a version exactly these mounts. Its files stay the same bytes if it has them already.
Status<AppProblem> set_kept_paths(const std::string& app, const Variables& variables, const KeptPaths& paths,
                                  AppFiles& files, Composition& composition);

}  // namespace terrace::inline app
