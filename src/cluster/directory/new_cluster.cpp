#include "cluster/directory/new_cluster.h"

#include <algorithm>
#include <array>
#include <charconv>

#include <arpa/inet.h>
#include <fmt/format.h>
#include <re2/re2.h>

#include "aws/endpoint.h"
#include "aws/provider/advice.h"
#include "cluster/directory/platform_record.h"
#include "cluster/directory/values_file.h"
#include "cluster/values.h"
#include "compose/project.h"

namespace terrace::cluster {

namespace {

constexpr std::string_view kClusterFiles = "cluster/";
constexpr const char* kTlsPolicy = "\"ELBSecurityPolicy-TLS-1-2-2017-01\"";
// What new clusters get in place of the variables' defaults, on which existing clusters depend.
constexpr std::pair<const char*, const char*> kNewValues[] = {
    {"optional_stacks", "[]"},
    // etcd's database has a limit of 2 GiB. The rest is for its log, a defragmentation, a snapshot and a restore.
    {"etcd_disk_gib", "{ root = 16, docker = 12, data = 16 }"},
    {"worker_instance_type", "\"t3.small\""},
    {"worker_disk_gib", "{ root = 16, docker = 20, data = 30 }"}};
constexpr std::size_t kShortestName = 3;  // of a trail
constexpr std::size_t kLongestName = 22;  // a classic load balancer's is 32, and one is called CLUSTER-dockerhub

std::string cidr_list(const std::vector<std::string>& cidrs) {
  std::string list;
  for (const std::string& cidr : cidrs) list += fmt::format("{}\"{}\"", list.empty() ? "" : ", ", cidr);
  return "[" + list + "]";
}

Placeholders placeholders(const NewCluster& cluster) {
  // With its quotes: the template is a well-formed file, where the whole string stands for the list.
  return {{"\"@ALLOW_SSH_CIDR@\"", cidr_list(cluster.allow_ssh_cidrs)},
          {"\"@CONTAINER_NETWORK@\"", "\"" + std::string(compose::kUsualContainerNetwork) + "\""},
          {"\"@TLS_POLICY@\"", kTlsPolicy},
          {"\"@PROTECT_DATA@\"", "true"},
          {"\"@BACKUPS@\"", R"({ schedule = "@daily", keep = 14 })"},
          {"@CLUSTER_NAME@", cluster.name},
          {"@REGION@", cluster.region}};
}

// Is the directory free for a cluster, or the rest of an interrupted `terrace new`?
Diagnostics check_directory(FileSystem& files, const std::string& directory) {
  Diagnostics diagnostics;
  Result<std::vector<DirectoryEntry>, FileError> entries = files.list(directory);
  if (!entries) {
    if (!entries.error().not_found()) diagnostics.error("Cannot write the cluster directory", entries.error().message);
    return diagnostics;
  }
  constexpr std::array<std::string_view, 8> kOwn = {"stacks",    "modules",  "nodes",      "apps",
                                                    "README.md", "Makefile", ".gitignore", ".terrace"};
  for (const DirectoryEntry& entry : *entries) {
    if (entry.name == kValuesFile) {
      diagnostics.error(
          "Cluster already exists",
          fmt::format("The directory {} already contains a cluster: {} exists. Nothing was changed. Choose another "
                      "name, or work in that directory.",
                      directory, join_path(directory, kValuesFile)));
      return diagnostics;
    }
    if (std::find(kOwn.begin(), kOwn.end(), entry.name) == kOwn.end()) {
      diagnostics.error(
          "Directory is not empty",
          fmt::format("The directory {} contains {}, which is not part of a cluster. Nothing was changed. Choose "
                      "another name, or move it away.",
                      directory, entry.name));
      return diagnostics;
    }
  }
  return diagnostics;
}

}  // namespace

std::optional<std::string> cluster_name_problem(std::string_view name) {
  auto lower = [](char c) { return c >= 'a' && c <= 'z'; };
  auto digit = [](char c) { return c >= '0' && c <= '9'; };
  if (name.empty() || !lower(name.front())) return "It must begin with a lower-case letter";
  for (char c : name) {
    if (!lower(c) && !digit(c) && c != '-')
      return fmt::format("It contains \"{}\". Only lower-case letters, digits and hyphens are allowed", c);
  }
  if (name.size() < kShortestName)
    return fmt::format("It is too short. The minimum length is {} characters", kShortestName);
  if (name.size() > kLongestName)
    return fmt::format("It has {} characters. The maximum length is {}, because it becomes part of load balancer names",
                       name.size(), kLongestName);
  if (name.back() == '-') return "It must not end with a hyphen";
  if (name.find("--") != std::string_view::npos) return "It must not contain two hyphens in a row";
  for (std::string_view taken : {"aws", "ssm"}) {
    if (name.starts_with(taken)) return fmt::format("It must not begin with \"{}\", which AWS reserves", taken);
  }
  if (name.starts_with("sg-")) return "It must not begin with \"sg-\", which AWS reserves";
  return std::nullopt;
}

std::optional<std::string> region_problem(std::string_view region) {
  const aws::Partitions partitions;
  static const RE2 kForm("[a-z]{2,4}(-[a-z]+)?-(north|south|east|west|central|(north|south)(east|west))-[0-9]{1,2}");
  if (partitions.known_region(region) || RE2::FullMatch(region, kForm)) return std::nullopt;
  return fmt::format("AWS has no region \"{}\".{}", region, aws::region_suggestion(region));
}

Result<std::string, std::string> ssh_block(std::string_view text) {
  const std::size_t slash = std::min(text.find('/'), text.size());
  const std::string address(text.substr(0, slash));
  const std::string length(slash == text.size() ? "32" : text.substr(slash + 1));
  in_addr parsed{};
  int bits = 0;
  const char* end = length.data() + length.size();
  const auto [stop, error] = std::from_chars(length.data(), end, bits);
  if (inet_pton(AF_INET, address.c_str(), &parsed) != 1 || error != std::errc() || stop != end || bits < 0 || bits > 32)
    return Failure{fmt::format("\"{}\" is not an IPv4 CIDR block, such as 203.0.113.7/32", text)};
  if (bits <= 2)
    return Failure{fmt::format("\"{}\" allows {} internet. Use the addresses that you connect from", text,
                               bits == 0 ? "the whole" : "a large part of the")};
  const uint32_t first = ntohl(parsed.s_addr) & ~static_cast<uint32_t>((uint64_t{1} << (32 - bits)) - 1);
  const in_addr block{htonl(first)};
  std::array<char, INET_ADDRSTRLEN> written{};
  inet_ntop(AF_INET, &block, written.data(), written.size());
  if (block.s_addr != parsed.s_addr)
    return Failure{fmt::format("\"{}\" has host bits set. Use {}{}/32 for this address alone", text,
                               bits < 8 ? "" : fmt::format("{}/{} for the block, or ", written.data(), bits), address)};
  return fmt::format("{}/{}", written.data(), bits);
}

std::string filled(std::string text, const Placeholders& values) {
  for (const auto& [place, value] : values) {
    for (std::size_t at = 0; (at = text.find(place, at)) != std::string::npos; at += value.size())
      text.replace(at, place.size(), value);
  }
  return text;
}

Diagnostics check_new_cluster(FileSystem& files, const NewCluster& cluster) {
  const std::optional<std::string> problem = cluster_name_problem(cluster.name);
  if (!problem) return check_directory(files, cluster.directory);
  Diagnostics diagnostics;
  diagnostics.error(
      "Invalid cluster name",
      fmt::format("\"{}\" can't be used as a cluster name. {}. An example of a valid name is \"coreos-cluster\".",
                  cluster.name, *problem));
  return diagnostics;
}

Checked<std::vector<std::string>> write_cluster(FileSystem& files, const NewCluster& cluster) {
  Checked<std::vector<std::string>> result;
  result.diagnostics = check_new_cluster(files, cluster);
  if (result.diagnostics.has_errors()) return result;

  struct Output {
    std::string path;
    std::string content;
  };
  std::vector<Output> outputs;
  const PlatformText platform = current_platform();
  for (const auto& [path, content] : platform) {
    if (path.starts_with(kClusterFiles)) {
      outputs.push_back({path.substr(kClusterFiles.size()), filled(content, placeholders(cluster))});
    } else {
      outputs.push_back({path, content});
    }
  }
  outputs.push_back({kPlatformRecord, pack(platform)});
  for (const auto& [architecture, path] : cluster.agents) {
    Result<std::string, FileError> agent = files.read(path);
    if (!agent) {
      result.diagnostics.error("Cannot read the node agent",
                               fmt::format("{}. Install terrace again.", agent.error().message));
      return result;
    }
    outputs.push_back({agent_path(architecture), std::move(*agent)});
  }
  // cluster.tfvars says that the directory is whole, so it is written when all else is.
  std::stable_partition(outputs.begin(), outputs.end(), [](const Output& o) { return o.path != kValuesFile; });
  std::string& values = outputs.back().content;
  for (const auto& [name, expression] : kNewValues) values = with_value(values, name, expression);
  for (const auto& [name, expression] : cluster.values) values = with_value(values, name, expression);
  for (const Output& output : outputs) {
    std::string path = join_path(cluster.directory, output.path);
    Status<FileError> made = files.make_directories(directory_of(path));
    Status<FileError> written = made ? files.write_atomic(path, output.content) : made;
    if (!written) {
      result.diagnostics.error(
          "Cannot write the cluster directory",
          fmt::format("{}. Fix the problem and run the same command again to continue.", written.error().message));
      return result;
    }
    result.value.push_back(output.path);
  }
  return result;
}

Task<std::optional<std::string>> find_public_address(Network& network) {
  HttpRequest request;
  request.url = "https://checkip.amazonaws.com/";
  request.connect_timeout = std::chrono::seconds(2);
  request.timeout = std::chrono::seconds(4);
  HttpResult answer = co_await network.send(request);
  if (!answer || answer->status != 200) co_return std::nullopt;
  std::string address = answer->body.substr(0, answer->body.find_last_not_of(" \r\n") + 1);
  in_addr parsed{};
  if (inet_pton(AF_INET, address.c_str(), &parsed) != 1) co_return std::nullopt;
  co_return address;
}

}  // namespace terrace::cluster
