#include "config/provider_names.h"

#include <algorithm>
#include <vector>

#include <fmt/format.h>

#include "base/text.h"

namespace terrace::config {

namespace {

constexpr const char* kProviderNameRule =
    "may contain only letters, digits and single dashes, and may not start or end with a dash";

bool is_name_character(char c) {
  return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-' || static_cast<unsigned char>(c) >= 0x80;
}

// `part` is in lower case.
bool is_provider_part(const std::string& part) {
  return !part.empty() && !part.starts_with('-') && !part.ends_with('-') && part.find("--") == std::string::npos &&
         std::ranges::all_of(part, is_name_character);
}

bool is_registry_host(const std::string& host) {
  const std::size_t colon = std::min(host.find(':'), host.size());
  if (colon + 1 == host.size() || host.find_first_not_of("0123456789", colon + 1) != std::string::npos) return false;
  return std::ranges::all_of(split(host.substr(0, colon), '.'), [](const std::string& label) {
    return !label.empty() && std::ranges::all_of(label, is_name_character);
  });
}

}  // namespace

bool check_provider_name(const std::string& name, const SourceRange& range, Diagnostics& diagnostics) {
  const std::string lower = ascii_lower(name);
  if (is_provider_part(lower) && lower == name) return true;
  diagnostics.error("Invalid provider local name",
                    is_provider_part(lower)
                        ? fmt::format("Provider names are in lower case. Replace \"{}\" with \"{}\".", name, lower)
                        : fmt::format("\"{}\" is not a valid provider name. A name {}.", name, kProviderNameRule),
                    range);
  return false;
}

std::string read_provider_source(const std::string& written, const SourceRange& range, Diagnostics& diagnostics) {
  const auto reject = [&](const char* summary, std::string detail) {
    diagnostics.error(summary, std::move(detail), range);
    return std::string();
  };
  const std::vector<std::string> parts = split(ascii_lower(written), '/');
  if (parts.empty() || parts.size() > 3 || std::ranges::count(parts, "") > 0)
    return reject("Invalid provider source string",
                  "The \"source\" of a provider is written as [hostname/][namespace/]name.");
  const std::string& type = parts.back();
  const std::string owner = parts.size() > 1 ? parts[parts.size() - 2] : "hashicorp";
  std::string host = parts.size() > 2 ? parts[0] : "registry.terraform.io";
  if (!is_provider_part(type))
    return reject("Invalid provider type", fmt::format("The type in \"{}\" {}.", written, kProviderNameRule));
  if (type.starts_with("terraform-"))
    return reject("Invalid provider type",
                  fmt::format("The type in \"{}\" may not start with \"terraform-\". Write the provider's name without "
                              "the prefix \"terraform-provider-\" of its repository.",
                              written));
  // "-" is the namespace of providers from before Terraform 0.13.
  if (!is_provider_part(owner) && owner != "-")
    return reject("Invalid provider namespace", fmt::format("The namespace in \"{}\" {}.", written, kProviderNameRule));
  if (!is_registry_host(host))
    return reject("Invalid provider source hostname", fmt::format("\"{}\" is not a valid host name.", host));
  if (host.ends_with(":443")) host.resize(host.size() - 4);
  // States are read in the same way.
  if (host == "registry.opentofu.org" && owner == "hashicorp") host = "registry.terraform.io";
  return concatenated({host, "/", owner, "/", type});
}

}  // namespace terrace::config
