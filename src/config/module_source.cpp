#include "config/module_source.h"

#include <algorithm>
#include <cctype>
#include <optional>
#include <string_view>
#include <vector>

#include <fmt/format.h>

#include "base/file_system.h"
#include "base/text.h"
#include "config/bucket_source.h"

namespace terrace::config {

namespace {

constexpr const char* kPublicRegistry = "registry.terraform.io";

bool is_alphanumeric(char c) {
  return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}

// A namespace or a module's name in a registry.
bool is_registry_name(std::string_view name) {
  return !name.empty() && name.size() <= 64 && is_alphanumeric(name.front()) && is_alphanumeric(name.back()) &&
         std::all_of(name.begin(), name.end(), [](char c) { return is_alphanumeric(c) || c == '-' || c == '_'; });
}

bool is_provider_name(std::string_view name) {
  return !name.empty() && name.size() <= 64 &&
         std::all_of(name.begin(), name.end(), [](char c) { return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z'); });
}

// These hold repositories, whatever the rest looks like.
bool is_registry_host(std::string_view host) {
  return host != "github.com" && host != "bitbucket.org" && host.find('.') != std::string_view::npos;
}

// Takes "//sub/directory" out of an address. The query stays with what is before it.
std::string take_subdirectory(std::string& address) {
  const std::size_t query = std::min(address.find('?'), address.size());
  const std::size_t scheme = address.find("://");
  const std::size_t from = scheme == std::string::npos || scheme > query ? 0 : scheme + 3;
  const std::size_t at = address.find("//", from);
  if (at == std::string::npos || at >= query) return {};
  std::string subdirectory = address.substr(at + 2, query - at - 2);
  address.erase(at, query - at);
  subdirectory = clean_path("./" + subdirectory);
  return subdirectory == "." ? "" : subdirectory;
}

std::optional<ModuleSource> registry_source(const std::string& source) {
  ModuleSource made{ModuleSource::Kind::kRegistry, source, {}};
  made.subdirectory = take_subdirectory(made.package);
  std::vector<std::string> parts = split(made.package, '/');
  if (parts.size() == 3) parts.insert(parts.begin(), kPublicRegistry);
  for (char& c : parts[0]) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  if (parts.size() != 4 || !is_registry_host(parts[0]) || !is_registry_name(parts[1]) || !is_registry_name(parts[2]) ||
      !is_provider_name(parts[3]))
    return std::nullopt;
  made.package = fmt::format("{}/{}/{}/{}", parts[0], parts[1], parts[2], parts[3]);
  return made;
}

// "github.com/USER/REPOSITORY/sub/directory" as a URL; more than the repository is a directory in it.
Result<ModuleSource, std::string> hosted_source(const std::string& source, const char* host, const char* site) {
  std::string rest = source.substr(std::string_view(host).size() + 1);
  const std::size_t question = std::min(rest.find('?'), rest.size());
  const std::string query = rest.substr(question);
  rest.erase(question);
  std::string subdirectory = take_subdirectory(rest);
  const std::vector<std::string> parts = split(rest, '/');
  if (parts.size() < 2 || parts[0].empty() || parts[1].empty())
    return Failure{fmt::format("{} URLs should be {}/username/repo.", site, host)};
  for (std::size_t i = parts.size(); i-- > 2;)
    subdirectory = subdirectory.empty() ? parts[i] : join_path(parts[i], subdirectory);
  std::string repository = parts[1];
  if (!repository.ends_with(".git")) repository += ".git";
  return ModuleSource{ModuleSource::Kind::kGit, fmt::format("https://{}/{}/{}{}", host, parts[0], repository, query),
                      subdirectory};
}

// "git@github.com:a/b.git" as "ssh://git@github.com/a/b.git".
std::string with_scheme(std::string address) {
  if (address.find("://") != std::string::npos) return address;
  if (address.starts_with('/')) return "file://" + address;
  const std::size_t colon = address.find(':');
  if (colon != std::string::npos && address.find('@') < colon) address[colon] = '/';
  return "ssh://" + address;
}

std::string with_getter(const ModuleSource& source) {
  using Kind = ModuleSource::Kind;
  return (source.kind == Kind::kGit ? "git::" : source.kind == Kind::kBucket ? "s3::" : "") + source.package;
}

Result<ModuleSource, std::string> bucket_source(const std::string& address) {
  const std::string url = bucket_url(address);
  ModuleSource made{ModuleSource::Kind::kBucket, url.empty() ? address : url, {}};
  made.subdirectory = take_subdirectory(made.package);
  const Result<BucketSource, std::string> parsed = parse_bucket_source(made.package);
  if (!parsed) return Failure{parsed.error()};
  return made;
}

}  // namespace

std::string ModuleSource::text() const {
  if (kind == Kind::kLocal) return package;
  std::string whole = with_getter(*this);
  if (subdirectory.empty()) return whole;
  whole.insert(std::min(whole.find('?'), whole.size()), "//" + subdirectory);
  return whole;
}

std::string ModuleSource::shown_package() const {
  std::string shown = with_getter(*this);
  const std::string password = password_of(package);
  if (!password.empty()) shown.replace(shown.find(":" + password + "@") + 1, password.size(), "...");
  for (const char* parameter : {"?sshkey=", "&sshkey="}) {
    const std::size_t at = shown.find(parameter), from = at + std::string_view(parameter).size();
    if (at != std::string::npos) shown.replace(from, shown.find('&', from) - from, "...");
  }
  return shown;
}

std::string password_of(const std::string& url) {
  const std::size_t scheme = std::min(url.find("://"), url.size());
  const std::size_t end = std::min(url.find('/', std::min(scheme + 3, url.size())), url.size());
  const std::size_t at = url.substr(0, end).rfind('@');
  const std::size_t colon = url.find(':', scheme + 3);
  return at == std::string::npos || colon > at ? std::string() : url.substr(colon + 1, at - colon - 1);
}

Result<ModuleSource, std::string> parse_module_source(const std::string& source) {
  using Kind = ModuleSource::Kind;
  if (source.starts_with("./") || source.starts_with("../")) return ModuleSource{Kind::kLocal, source, {}};
  if (std::optional<ModuleSource> registry = registry_source(source)) return *std::move(registry);
  const std::string hosted = source.starts_with("git::") ? source.substr(5) : source;
  if (hosted.starts_with("github.com/")) return hosted_source(hosted, "github.com", "GitHub");
  if (hosted.starts_with("bitbucket.org/")) return hosted_source(hosted, "bitbucket.org", "Bitbucket");
  if (source.starts_with("file::/") || source.starts_with("file::file:///"))
    return parse_module_source(source.substr(6));
  if (source.starts_with("s3::")) return bucket_source(source.substr(4));
  if (!bucket_url(source).empty()) return bucket_source(source);
  ModuleSource made{Kind::kArchive, source, {}};
  const std::size_t forced = source.find("::");
  const std::string getter = forced == std::string::npos ? "" : source.substr(0, forced);
  if (!getter.empty() && std::all_of(getter.begin(), getter.end(), is_alphanumeric)) {
    if (getter != "git" && getter != "http" && getter != "https")
      return Failure{fmt::format(
          "terrace fetches modules from registries, git repositories, S3 and archives over HTTP, not by \"{}::\".",
          getter)};
    made.package = source.substr(forced + 2);
    if (getter == "git") made.kind = Kind::kGit;
  } else if (source.starts_with("git@") || source.starts_with("git://")) {
    made.kind = Kind::kGit;
  } else if (source.starts_with('/') || source.starts_with("file:///")) {
    made = {Kind::kFile, source.starts_with('/') ? "file://" + source : source, {}};
  }
  if (made.kind == Kind::kGit && made.package.starts_with('.'))
    return Failure{fmt::format("\"{}\" is a relative path. A git repository needs a URL or an absolute path.", source)};
  if (made.kind == Kind::kGit) made.package = with_scheme(made.package);
  if (made.kind == Kind::kArchive && !made.package.starts_with("https://") && !made.package.starts_with("http://"))
    return Failure{
        fmt::format("terrace can't tell how to fetch the module \"{0}\".\n\nIf you intended this as a path relative to "
                    "the current module, use \"./{0}\" instead. The \"./\" prefix indicates that the address is a "
                    "relative filesystem path.",
                    source)};
  made.subdirectory = take_subdirectory(made.package);
  return made;
}

}  // namespace terrace::config
