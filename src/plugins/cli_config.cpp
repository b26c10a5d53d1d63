#include "plugins/cli_config.h"

#include <algorithm>

#include <fmt/format.h>
#include <cctype>

#include "base/text.h"
#include "diag/location.h"

namespace terrace::plugins {

namespace {

using modules::Setting;

// Expands ~ to the home directory.
std::string expand(const std::string& path, const Environment& environment) {
  return path.starts_with("~/") ? join_path(environment("HOME"), path.substr(2)) : path;
}

// Replaces $NAME and ${NAME}.
std::string with_variables(std::string_view text, const Environment& environment) {
  std::string result;
  for (std::size_t at = text.find('$'); at != std::string_view::npos; at = text.find('$')) {
    result += text.substr(0, at);
    text.remove_prefix(at + 1);
    const bool has_braces = text.starts_with('{') && text.find('}') != std::string_view::npos;
    const auto is_part = [](char c) { return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_'; };
    const std::size_t end = has_braces
                                ? text.find('}') + 1
                                : static_cast<std::size_t>(std::ranges::find_if_not(text, is_part) - text.begin());
    result += end == 0 ? "$" : environment(std::string(has_braces ? text.substr(1, end - 2) : text.substr(0, end)));
    text.remove_prefix(end);
  }
  return result.append(text);
}

void read_installation(const Setting& installation, const Environment& environment, Checked<CliConfig>& out) {
  using Kind = InstallMethod::Kind;
  std::vector<InstallMethod> methods;
  for (const Setting& block : installation.children) {
    const auto refuse = [&](const std::string& summary, const char* detail) {
      out.diagnostics.error(summary, fmt::format("{}\nThis is at {}.", detail, block.place));
    };
    if (block.name == "dev_overrides") {
      for (const Setting& each : block.children)
        out.value.overrides[full_source(each.name)] = expand(each.text, environment);
      continue;
    }
    InstallMethod& method = methods.emplace_back();
    for (const std::string& each : block["include"].texts()) method.include.push_back(full_source(each));
    for (const std::string& each : block["exclude"].texts()) method.exclude.push_back(full_source(each));
    if (block.name == "filesystem_mirror") {
      method.kind = Kind::kFilesystemMirror;
      method.location = expand(block["path"].text, environment);
      if (method.location.empty()) refuse("Invalid filesystem_mirror block", "The mirror's location is missing.");
    } else if (block.name == "network_mirror") {
      method.kind = Kind::kNetworkMirror;
      method.location = block["url"].text;
      if (!method.location.starts_with("https://"))
        refuse("Invalid network mirror", "The url of a network_mirror block must begin with https://.");
      if (!method.location.ends_with('/')) method.location += '/';
    } else if (block.name != "direct") {
      refuse("Unknown installation method \"" + block.name + "\"",
             "The methods are direct, filesystem_mirror and network_mirror.");
    }
  }
  if (!methods.empty()) out.value.methods = std::move(methods);
}

void read_settings(const Setting& settings, const Environment& environment, Checked<CliConfig>& out) {
  std::string installation_place;
  for (const Setting& setting : settings.children) {
    if (setting.name == "plugin_cache_dir" && out.value.cache_directory.empty())
      out.value.cache_directory = expand(with_variables(setting.text, environment), environment);
    if (setting.name == "terrace") {
      for (const std::string& source : setting["external_providers"].texts())
        out.value.external.push_back(full_source(source));
    }
    if (setting.name != "provider_installation") continue;
    if (!installation_place.empty())
      out.diagnostics.error("Two provider_installation blocks",
                            fmt::format("They are at {} and {}. Merge them.", installation_place, setting.place));
    installation_place = setting.place;
    read_installation(setting, environment, out);
  }
}

bool matches(const std::string& pattern, const std::string& source) {
  if (!pattern.ends_with("/*")) return pattern == source;
  std::string prefix = pattern;
  while (prefix.ends_with("/*")) prefix.resize(prefix.size() - 2);
  return prefix == "*" || source.starts_with(prefix + "/");
}

}  // namespace

std::string full_source(const std::string& written) {
  std::string source = ascii_lower(written);
  constexpr std::string_view kDefaultPort = ":443";
  if (const std::size_t port = source.find(":443/"); port < source.find('/')) source.erase(port, kDefaultPort.size());
  const auto slashes = std::count(source.begin(), source.end(), '/');
  if (slashes == 0) return "registry.terraform.io/hashicorp/" + source;
  return slashes == 1 ? "registry.terraform.io/" + source : source;
}

Diagnostics with_inlined_locations(Diagnostics diagnostics) {
  for (Diagnostic& each : diagnostics.items()) {
    if (each.subject.valid()) each.detail += fmt::format("\nThis is at {}.", file_and_line(each.subject));
    each.subject = each.context = {};
  }
  return diagnostics;
}

bool InstallMethod::serves(const std::string& source) const {
  const auto is_match = [&source](const std::string& pattern) { return matches(pattern, source); };
  if (std::any_of(exclude.begin(), exclude.end(), is_match)) return false;
  return include.empty() || std::any_of(include.begin(), include.end(), is_match);
}

Checked<CliConfig> read_cli_config(FileSystem& files, const Environment& environment) {
  Checked<CliConfig> config;
  if (const Result<Setting, std::string> settings = modules::read_cli_files(files, environment))
    read_settings(*settings, environment, config);
  else
    config.diagnostics.error("Unable to read the CLI configuration", settings.error() + ".");
  std::string user_cache = environment("XDG_CACHE_HOME");
  if (user_cache.empty()) user_cache = join_path(environment("HOME"), ".cache");
  if (user_cache.starts_with('/')) config.value.checksum_cache = join_path(user_cache, "terrace/checksums");
  if (const std::string cache = environment("TF_PLUGIN_CACHE_DIR"); !cache.empty())
    config.value.cache_directory = cache;
  std::string selected = environment("TERRACE_EXTERNAL_PROVIDERS");
  config.value.allows_external = selected != "none";
  while (!selected.empty() && config.value.allows_external) {
    const std::size_t comma = std::min(selected.find(','), selected.size());
    if (comma != 0) config.value.external.push_back(full_source(selected.substr(0, comma)));
    selected.erase(0, comma + 1);
  }
  return config;
}

}  // namespace terrace::plugins
