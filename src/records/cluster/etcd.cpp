#include "records/cluster/etcd.h"

#include <array>
#include "records/storage/fields.h"

namespace terrace::inline records {

void describe(Fields& fields, Marker& marker) {
  constexpr std::array kStates = {"formed", "restore"};
  fields.layout = Layout::kIndented;
  fields.format(1);
  fields.required("generation", marker.generation);
  fields.required("state", AsWord<Marker::Kind>{marker.kind, kStates});
  if (marker.kind == Marker::Kind::kFormed) {
    fields.required("token", marker.token);
    fields.required("cluster_id", AsId{marker.cluster_id});
    fields.required("seed", marker.seed);
  } else {
    fields.required("snapshot", marker.snapshot);
    fields.required("request", marker.restore);
  }
}

void describe(Fields& fields, Report& report) {
  fields.layout = Layout::kIndented;
  fields.format(1);
  fields.required("instance", report.instance);
  fields.required("address", report.address);
  fields.required("data", report.has_data);
  fields.optional("member_name", report.named);
  fields.optional("restore", report.restore);
  if (!report.has_data) return;
  fields.always("token", report.token);
  fields.always("generation", report.generation);
}

void describe(Fields& fields, MemberReport& report) {
  fields.required("name", report.member.name);
  fields.required("id", AsId{report.member.id});
  fields.required("address", report.member.address);
  fields.required("learner", report.member.learner);
  fields.required("healthy", report.member.healthy);
  if (!fields.is_reading() && !report.member.healthy) return;
  fields.always("version", report.status.version);
  fields.always("term", report.status.term);
  fields.always("index", report.status.index);
  fields.always("database_bytes", report.status.database_bytes);
  fields.always("database_bytes_in_use", report.status.database_bytes_in_use);
}

void describe(Fields& fields, BackupAnswer& answer) {
  fields.required("request", answer.request);
  fields.always("snapshot", answer.snapshot);
  fields.always("error", answer.error);
}

void describe(Fields& fields, ClusterReport& report) {
  fields.layout = Layout::kIndented;
  fields.always("version", 1);
  fields.required("time", report.time);
  fields.required("cluster_id", AsId{report.cluster_id});
  fields.required("leader", AsId{report.leader});
  fields.always("members", report.members);
  fields.always("alarms", report.alarms);
  fields.always("newest_snapshot", report.newest_snapshot);
  fields.optional("backup", report.backup);
  fields.optional("updates", report.updates);
}

void describe(Fields& fields, BackupRequest& request) {
  fields.always("version", 1);
  fields.required("request", request.id);
}

void describe(Fields& fields, UpgradeRequest& request) {
  fields.layout = Layout::kIndented;
  fields.always("version", 1);
  fields.required("request", request.id);
  fields.required("image", request.image);
  fields.always("previous_image", request.previous_image);
  fields.always("member", request.member);
}

}  // namespace terrace::inline records
