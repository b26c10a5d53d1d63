// The files of a cluster directory that must stay on the operator's machine: keys, the CA's passphrase, and states.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "base/file_system.h"

namespace terrace::cluster {

// If the file, or the folder keys/ or certs/, is such a secret, returns its cluster directory, and otherwise an empty
// path. `path` is absolute.
std::filesystem::path cluster_of_secret(const std::filesystem::path& path);
// The same for any path, and for a saved plan of any name. Links are followed.
bool is_cluster_secret(const std::string& path);

// Returns an empty string for what is no regular file, or can't be read.
std::string start_of_file(const std::filesystem::path& file, size_t bytes);

// Returns the line of .dockerignore that matches only this path.
std::string docker_ignore_line(const std::filesystem::path& relative);

// Adds a new cluster directory to the .dockerignore of each project around it. Returns a sentence for each file.
std::vector<std::string> keep_out_of_builds(FileSystem& files, const std::string& directory);

}  // namespace terrace::cluster
