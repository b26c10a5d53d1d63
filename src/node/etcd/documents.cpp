#include "node/etcd/documents.h"

#include <fmt/format.h>

#include "records/storage/fields.h"

namespace terrace::node {

void describe(Fields& fields, Record& record) {
  constexpr std::array kPhases = {"seeding", "member"};
  fields.layout = Layout::kIndented;
  fields.format(1);
  fields.required("instance", record.instance);
  fields.required("token", record.token);
  fields.required("generation", record.generation);
  fields.required("cluster_id", AsId{record.cluster_id});
  fields.required("member_id", AsId{record.member_id});
  fields.required("phase", AsWord<Phase>{record.phase, kPhases, Phase::kMember});
  fields.optional("restore", record.restore);
}

Result<Record> parse_record(const std::string& text) {
  Result<Record> record = from_text<Record>(text);
  if (!record.ok()) record.error().message.insert(0, "the record of etcd's data cannot be read: ");
  return record;
}

std::string initial_cluster(const std::vector<Member>& members) {
  std::string text;
  for (const Member& each : members) {
    if (!text.empty()) text += ',';
    text += fmt::format("{}=https://{}:2380", each.name, each.address);
  }
  return text;
}

std::vector<Member> parse_initial_cluster(const std::string& text) {
  std::vector<Member> members;
  size_t at = 0;
  while (at < text.size()) {
    const size_t comma = std::min(text.find_first_of(",\n", at), text.size());
    const std::string one = text.substr(at, comma - at);
    at = comma + 1;
    const size_t equals = one.find('=');
    const size_t host = one.find("://");
    const size_t port = one.rfind(':');
    if (equals == std::string::npos || host == std::string::npos || port <= host) continue;
    Member member;
    member.name = one.substr(0, equals);
    member.address = one.substr(host + 3, port - host - 3);
    members.push_back(member);
  }
  return members;
}

}  // namespace terrace::node
