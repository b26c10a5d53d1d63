#include "node/etcd/documents.h"

#include <fmt/format.h>

#include "base/json_fields.h"

namespace terrace::node {

using nlohmann::json;

namespace {

template <typename T, typename Read>
Result<T, std::string> parse(const std::string& text, const char* what, Read read) {
  try {
    const json document = need_object(text);
    if (need_number(document, "version") != 1)
      return Failure{fmt::format("{} has a format version that this program does not know", what)};
    return read(document);
  } catch (const std::exception& error) {
    return Failure{fmt::format("{} cannot be read: {}", what, error.what())};
  }
}

}  // namespace

std::string report_key(const std::string& instance) {
  return kReportPrefix + instance + ".json";
}

std::string to_text(const Marker& marker) {
  json document{{"version", 1}, {"generation", marker.generation}};
  if (marker.kind == Marker::Kind::kFormed) {
    document["state"] = "formed";
    document["token"] = marker.token;
    document["cluster_id"] = id_text(marker.cluster_id);
    document["seed"] = marker.seed;
  } else {
    document["state"] = "restore";
    document["snapshot"] = marker.snapshot;
    document["request"] = marker.restore;
  }
  return json_text(document, 2) + "\n";
}

std::string to_text(const Record& record) {
  json document{{"version", 1},
                {"instance", record.instance},
                {"token", record.token},
                {"generation", record.generation},
                {"cluster_id", id_text(record.cluster_id)},
                {"member_id", id_text(record.member_id)},
                {"phase", record.phase == Phase::kSeeding ? "seeding" : "member"}};
  if (!record.restore.empty()) document["restore"] = record.restore;
  return json_text(document, 2) + "\n";
}

std::string to_text(const Report& report) {
  json document{{"version", 1}, {"instance", report.instance}, {"address", report.address}, {"data", report.has_data}};
  if (report.named) document["member_name"] = true;
  if (!report.restore.empty()) document["restore"] = report.restore;
  if (report.has_data) document["token"] = report.token;
  if (report.has_data) document["generation"] = report.generation;
  return json_text(document, 2) + "\n";
}

Result<Marker, std::string> parse_marker(const std::string& text) {
  return parse<Marker>(text, kMarkerKey, [](const json& document) {
    Marker marker;
    marker.generation = need_number(document, "generation");
    const std::string state = need_text(document, "state");
    if (state == "formed") {
      marker.token = need_text(document, "token");
      marker.cluster_id = need_id(document, "cluster_id");
      marker.seed = need_text(document, "seed");
    } else if (state == "restore") {
      marker.kind = Marker::Kind::kRestore;
      marker.snapshot = need_text(document, "snapshot");
      marker.restore = need_text(document, "request");
    } else {
      throw std::invalid_argument("its state is neither \"formed\" nor \"restore\"");
    }
    return marker;
  });
}

Result<Record, std::string> parse_record(const std::string& text) {
  return parse<Record>(text, "the record of etcd's data", [](const json& document) {
    Record record;
    record.instance = need_text(document, "instance");
    record.token = need_text(document, "token");
    record.generation = need_number(document, "generation");
    record.cluster_id = need_id(document, "cluster_id");
    record.member_id = need_id(document, "member_id");
    record.phase = need_text(document, "phase") == "seeding" ? Phase::kSeeding : Phase::kMember;
    record.restore = text_at(document, "restore");
    return record;
  });
}

Result<Report, std::string> parse_report(const std::string& text) {
  return parse<Report>(text, "a node's report", [](const json& document) {
    return Report{need_text(document, "instance"), need_text(document, "address"),    need_flag(document, "data"),
                  text_at(document, "token"),      number_at(document, "generation"), flag_at(document, "member_name"),
                  text_at(document, "restore")};
  });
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
