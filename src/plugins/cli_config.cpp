#include "plugins/cli_config.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text.h"
#include "diag/location.h"
#include "lang/evaluator.h"

namespace terrace::plugins {

namespace {

using lang::Value;

std::vector<std::string> texts_of(const Value& value) {
  std::vector<std::string> texts;
  if (!value.is_known() || value.is_null() || !(value.type().is_tuple() || value.type().is_collection())) return texts;
  for (const Value& each : value.elements()) {
    if (each.is_known() && !each.is_null() && each.type() == lang::Type::string()) texts.push_back(each.as_string());
  }
  return texts;
}

std::string text_of(const Value& value) {
  return value.is_known() && !value.is_null() && value.type() == lang::Type::string() ? value.as_string()
                                                                                      : std::string();
}

// Expands ~ to the home directory.
std::string expand(const std::string& path, const Environment& environment) {
  return path.starts_with("~/") ? join_path(environment("HOME"), path.substr(2)) : path;
}

class ConfigReader {
 public:
  ConfigReader(const Environment& environment, Checked<CliConfig>& out) : environment_(environment), out_(out) {}

  void file(const hcl::Body& body) {
    const hcl::BodySchema schema = {{{"plugin_cache_dir"}}, {{"provider_installation", {}}, {"terrace", {}}}};
    const hcl::BodyContent content = take(body, schema);
    if (const Value cache = argument(content, "plugin_cache_dir"); !text_of(cache).empty())
      out_.value.cache_directory = expand(text_of(cache), environment_);
    for (const hcl::Block& block : content.blocks) {
      if (block.type == "terrace") {
        const hcl::BodyContent own = take(*block.body, {{{"external_providers"}}, {}});
        for (const std::string& source : texts_of(argument(own, "external_providers")))
          out_.value.external.push_back(full_source(source));
      } else {
        installation(*block.body);
      }
    }
  }

 private:
  hcl::BodyContent take(const hcl::Body& body, const hcl::BodySchema& schema) {
    Checked<hcl::BodyContent> content = body.partial_content(schema);
    out_.diagnostics.append(std::move(content.diagnostics));
    return std::move(content.value);
  }

  Value argument(const hcl::BodyContent& content, std::string_view name) {
    const hcl::Attribute* attribute = content.find(name);
    if (attribute == nullptr) return {};
    return lang::constant(*attribute->expression, out_.diagnostics).value_or(Value());
  }

  void installation(const hcl::Body& body) {
    const hcl::BodyContent content =
        take(body, {{{"dev_overrides"}}, {{"filesystem_mirror", {}}, {"network_mirror", {}}, {"direct", {}}}});
    if (const Value overrides = argument(content, "dev_overrides"); overrides.type().is_object()) {
      for (std::size_t i = 0; i < overrides.length(); ++i)
        out_.value.overrides[full_source(overrides.type().attributes()[i].name)] =
            expand(text_of(overrides.elements()[i]), environment_);
    }
    if (content.blocks.empty()) return;
    std::vector<InstallMethod>& methods = out_.value.methods.emplace();
    for (const hcl::Block& block : content.blocks) {
      const hcl::BodyContent said = take(*block.body, {{{"path"}, {"url"}, {"include"}, {"exclude"}}, {}});
      InstallMethod method;
      for (const std::string& each : texts_of(argument(said, "include"))) method.include.push_back(full_source(each));
      for (const std::string& each : texts_of(argument(said, "exclude"))) method.exclude.push_back(full_source(each));
      if (block.type == "filesystem_mirror") {
        method.kind = InstallMethod::Kind::kFilesystemMirror;
        method.location = expand(text_of(argument(said, "path")), environment_);
      } else if (block.type == "network_mirror") {
        method.kind = InstallMethod::Kind::kNetworkMirror;
        method.location = text_of(argument(said, "url"));
        if (!method.location.starts_with("https://"))
          out_.diagnostics.error("Invalid network mirror",
                                 "The url of a network_mirror block must begin with https://.", block.definition_range);
        if (!method.location.ends_with('/')) method.location += '/';
      }
      if (method.kind != InstallMethod::Kind::kDirect && method.location.empty())
        out_.diagnostics.error("Invalid " + block.type + " block", "The mirror's location is missing.",
                               block.definition_range);
      methods.push_back(std::move(method));
    }
  }

  const Environment& environment_;
  Checked<CliConfig>& out_;
};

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
  Checked<hcl::File> file = modules::read_cli_file(files, environment);
  config.diagnostics = std::move(file.diagnostics);
  if (file.value.body != nullptr && !config.diagnostics.has_errors())
    ConfigReader(environment, config).file(*file.value.body);
  config.diagnostics = with_inlined_locations(std::move(config.diagnostics));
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
