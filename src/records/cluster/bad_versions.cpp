#include "records/cluster/bad_versions.h"

#include <algorithm>
#include <array>

#include "base/text.h"

namespace terrace::inline records {

namespace {

struct BadVersion {
  const char* product;
  const char* versions;
  const char* fault;
};
constexpr std::array kBadVersions = {
    BadVersion{"Docker", "28.2.2", "It has bugs in overlay networks (moby/moby#50129)."},
    BadVersion{"flatcar", "4757.2.0 4757.2.1 4757.2.2 4757.2.3",
               "It has Docker 28.2.2, with bugs in overlay networks (moby/moby#50129)."},
    BadVersion{"fedora-coreos", "42.20250410.3.1",
               "It leaves containers without a network (coreos/fedora-coreos-tracker#1939)."}};

}  // namespace

std::string known_fault(const std::string& product, const std::string& version) {
  const auto* found = std::ranges::find_if(kBadVersions, [&](const BadVersion& each) {
    return each.product == product && std::ranges::count(split(each.versions, ' '), version) > 0;
  });
  return found == kBadVersions.end() ? "" : found->fault;
}

}  // namespace terrace::inline records
