#include "cluster/account/production.h"

#include <fmt/format.h>

#include "base/age.h"
#include "cluster/data_requests.h"
#include "cluster/secrets/certificates.h"
#include "lang/members.h"
#include "stacks/state_places.h"

namespace terrace::cluster {

namespace {

Finding judged(const char* name, bool is_met, std::string text, std::string fix) {
  return {is_met ? Finding::Level::kOk : Finding::Level::kWarning, name, std::move(text), is_met ? "" : std::move(fix)};
}

Finding memory_finding(const Values& values, const std::string& role) {
  const std::string type = values.text(role + "_instance_type", "t3.micro");
  const bool is_tiny = type.ends_with(".nano") || type.ends_with(".micro");
  return judged("memory", !is_tiny, fmt::format("{} nodes are {}{}", role, type, is_tiny ? ", with 1 GiB at most" : ""),
                fmt::format("Set {}_instance_type = \"t3.small\" or larger, and run \"terrace up -roll\".", role));
}

Finding etcd_finding(const Values& values) {
  constexpr int kZonesForQuorum = 3;
  const auto members = static_cast<int>(values.number("etcd_size", 1));
  const auto zones = static_cast<int>(values.number("zone_count", kZonesForQuorum));
  const std::string text = "etcd has " + count_text(members, "member");
  if (members > 1 && zones < kZonesForQuorum)
    return judged("etcd", false, text + " in " + count_text(zones, "zone"),
                  "To survive the loss of a zone, set zone_count = 3.");
  return judged("etcd", members > 1, text, "To survive the loss of one, set etcd_size = 3.");
}

Finding alarms_finding(Directory& directory) {
  if (directory.values().texts("alarm_emails").empty())
    return judged("alarms", false, "nobody is told of an outage", R"(Set alarm_emails = ["ops@example.com"].)");
  const bool exists = directory.was_created("alarms");
  return judged("alarms", exists, exists ? "alarm_emails is set" : "the stack alarms does not exist",
                "Run \"terrace up alarms\".");
}

Finding backups_finding(const Values& values) {
  if (!wants_backups(values) || lang::text_of(values.all.at("backups"), "schedule") == "off")
    return judged("backups", false, "the cluster takes no backups", "Set backups, with a schedule and another region.");
  const std::string region = lang::text_of(values.all.at("backups"), "region");
  const bool is_apart = !region.empty() && region != values.region;
  return judged(
      "backups", is_apart, is_apart ? "backups are in " + region : "backups are in the cluster's own region",
      "To survive its loss, add another region to backups. That can't be changed once the bucket has backups.");
}

}  // namespace

std::vector<Finding> examine_for_production(Directory& directory) {
  const Values& values = directory.values();
  const char* size = values.flag("worker_size", "automatic") ? "min" : "desired";
  const auto workers = static_cast<int>(values.number("worker_size", size, 1));
  const bool is_shared = !stacks::written_place(directory.files).bucket.empty();
  const bool has_passphrase = directory.files.exists(kPassphraseFile);
  return {judged("workers", workers > 1, "the cluster has " + count_text(workers, "worker"),
                 "To survive the loss of one, set worker_size = { min = 2, desired = 2, max = 3 }."),
          etcd_finding(values),
          memory_finding(values, "etcd"),
          memory_finding(values, "worker"),
          alarms_finding(directory),
          judged("states", is_shared, is_shared ? "the states are shared" : "only this machine has the states",
                 "Run \"terrace backend s3\"."),
          backups_finding(values),
          judged("passphrase", !has_passphrase,
                 fmt::format("the CA's passphrase is {}in {}", has_passphrase ? "" : "not ", kPassphraseFile),
                 "Save it with certs/ in your password manager, and delete the file.")};
}

}  // namespace terrace::cluster
