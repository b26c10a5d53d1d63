#include "lab/metadata_service.h"

#include <re2/re2.h>

#include "base/text.h"
#include "lab/namespaces.h"

namespace terrace::lab {

namespace {

constexpr const char* kLifeHeader = "x-aws-ec2-metadata-token-ttl-seconds";
constexpr int kLongestLife = 21600;  // seconds

}  // namespace

MetadataService::MetadataService(Loop& loop, Readiness& readiness, Random& random)
    : random_(random), server_(loop, readiness, [this](const node::PageRequest& request) { return answer(request); }) {}

Status<> MetadataService::start(const std::string& network, const std::string& address) {
  Status<> listening;
  const Status<> entered = inside_network(network, [&] { listening = server_.listen(address); });
  return entered.ok() ? listening : entered;
}

void MetadataService::set_tags(const std::map<std::string, std::string>& tags) {
  const std::string folder = "meta-data/tags/instance";
  std::erase_if(documents_, [&](const auto& each) { return each.first.starts_with(folder); });
  std::vector<std::string> keys;
  for (const auto& [key, value] : tags) {
    keys.push_back(key);
    set(folder + "/" + key, value);
  }
  set(folder, joined(keys, "\n"));
  set(folder + "/", joined(keys, "\n"));
}

// As pkg/mock/imdsv2 of AWS's amazon-ec2-metadata-mock bdf3096 does.
node::Page MetadataService::answer(const node::PageRequest& request) {
  const auto header = [&](const std::string& name) {
    const auto found = request.headers.find(name);
    return found == request.headers.end() ? std::string() : found->second;
  };
  if (request.path == "/latest/api/token") {
    if (request.method != "PUT") return node::Page{405, "text/plain", ""};
    const int life = std::atoi(header(kLifeHeader).c_str());
    if (life < 1 || life > kLongestLife) return node::Page{400, "text/plain", ""};
    // Docker's SDK drops a token that comes without this header.
    return node::Page{200, "text/plain", *tokens_.insert(random_.uuid()).first, {{kLifeHeader, std::to_string(life)}}};
  }
  if (!tokens_.contains(header("x-aws-ec2-metadata-token"))) return node::Page{401, "text/plain", ""};
  // Ignition names a version of the API by its date.
  std::string document;
  if (request.method != "GET" || !RE2::FullMatch(request.path, R"(/(?:latest|\d{4}-\d\d-\d\d)/(.*))", &document))
    return node::Page{404, "text/plain", ""};
  const auto found = documents_.find(document);
  if (found == documents_.end()) return node::Page{404, "text/plain", ""};
  return node::Page{200, "text/plain", found->second};
}

}  // namespace terrace::lab
