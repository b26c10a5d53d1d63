// Parses the texts of a Compose file that have a syntax of their own. Each function returns nullopt for invalid text.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json.hpp>

#include "compose/budget.h"

namespace terrace::compose {

std::optional<int64_t> parse_integer(std::string_view text, int base = 10);
// Parses a size such as 512m or 1.5GiB.
std::optional<int64_t> parse_bytes(const std::string& text);
// Returns a duration as Docker reads it, which lacks Compose's days and weeks.
std::optional<std::string> docker_duration(const std::string& text);

struct PortRange {
  int first = 0;
  int last = 0;
};
// Parses 80 or 8000-8005.
std::optional<PortRange> parse_port_range(std::string_view text);
// Returns the long form of each port of [[ADDRESS:]PUBLISHED:]TARGET[/PROTOCOL].
std::optional<nlohmann::json> parse_ports(std::string_view text, Budget& budget);

// Returns the long form of [SOURCE:]TARGET[:OPTIONS]. Unknown options are in the member "options".
std::optional<nlohmann::json> parse_mount(const std::string& text);

struct CommandLine {
  std::vector<std::string> words;
  bool is_cut = false;  // at one of ; & | < >, because no shell runs it
};
std::optional<CommandLine> parse_command_line(std::string_view line);

// Returns whether a mount's source is a relative path.
bool mounts_project_path(const nlohmann::json& mount);
// Returns whether a path, such as a build's context, is a URL or a git repository.
bool is_remote(const std::string& path);
// Returns an image's name without its tag and digest.
std::string repository_of(const std::string& image);
// Returns a path as a Compose file has it: "./conf".
std::string shown_path(const std::string& path);

// Returns whether the `o` of a volume's driver_opts makes its device a folder of the node.
bool has_bind_option(std::string_view options);

}  // namespace terrace::compose
