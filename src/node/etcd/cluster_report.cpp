#include "node/etcd/cluster_report.h"

#include "base/json_fields.h"

namespace terrace::node {

using Json = nlohmann::json;

std::string to_text(const ClusterReport& report) {
  Json members = Json::array();
  for (const MemberReport& each : report.members) {
    Json member{{"name", each.member.name},
                {"id", id_text(each.member.id)},
                {"address", each.member.address},
                {"learner", each.member.learner},
                {"healthy", each.member.healthy}};
    if (each.member.healthy) {
      member["version"] = each.status.version;
      member["term"] = each.status.term;
      member["index"] = each.status.index;
      member["database_bytes"] = each.status.database_bytes;
      member["database_bytes_in_use"] = each.status.database_bytes_in_use;
    }
    members.push_back(std::move(member));
  }
  Json document{{"version", 1},
                {"time", report.time},
                {"cluster_id", id_text(report.cluster_id)},
                {"leader", id_text(report.leader)},
                {"members", std::move(members)},
                {"alarms", report.alarms},
                {"newest_snapshot", report.newest_snapshot}};
  if (report.backup)
    document["backup"] = Json{
        {"request", report.backup->request}, {"snapshot", report.backup->snapshot}, {"error", report.backup->error}};
  return json_text(document, 2) + "\n";
}

Result<ClusterReport, std::string> parse_cluster_report(const std::string& text) {
  try {
    const Json document = need_object(text);
    ClusterReport report;
    report.time = need_text(document, "time");
    report.cluster_id = need_id(document, "cluster_id");
    report.leader = need_id(document, "leader");
    for (const Json& alarm : list_at(document, "alarms"))
      if (alarm.is_string()) report.alarms.push_back(alarm);
    report.newest_snapshot = text_at(document, "newest_snapshot");
    for (const Json& each : list_at(document, "members")) {
      MemberReport member;
      member.member.name = need_text(each, "name");
      member.member.id = need_id(each, "id");
      member.member.address = need_text(each, "address");
      member.member.learner = need_flag(each, "learner");
      member.member.healthy = need_flag(each, "healthy");
      member.status.version = text_at(each, "version");
      member.status.term = number_at(each, "term");
      member.status.index = number_at(each, "index");
      member.status.database_bytes = number_at(each, "database_bytes");
      member.status.database_bytes_in_use = number_at(each, "database_bytes_in_use");
      report.members.push_back(std::move(member));
    }
    if (const Json& backup = object_at(document, "backup"); !backup.empty())
      report.backup = BackupAnswer{need_text(backup, "request"), text_at(backup, "snapshot"), text_at(backup, "error")};
    return report;
  } catch (const std::exception& error) {
    return Failure{std::string(kStatusObject) + " cannot be read: " + error.what()};
  }
}

std::string backup_request(const std::string& id) {
  return json_text(Json{{"version", 1}, {"request", id}}) + "\n";
}

std::string parse_backup_request(const std::string& text) {
  const Json document = checked_json(text);
  return text_at(document, "request");
}

}  // namespace terrace::node
