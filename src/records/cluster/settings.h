// What the stacks tell the cluster. Nodes and deployers cannot write these objects.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>
#include "records/storage/document.h"

namespace terrace::inline records {

inline constexpr const char* kStackSettingsFolder = "etcd/settings/";

struct AlarmSettings {
  std::string metrics;  // their namespace in CloudWatch
};

struct HttpsSettings {
  std::string domain;  // empty while HTTPS is off
  std::vector<std::string> more_domains = {};
  std::optional<uint64_t> idle_timeout = {};  // of the load balancer, in seconds

  // Returns whether the certificate is valid for the host: it is a domain, or a name directly below one.
  bool covers(const std::string& host) const;
  std::string names_text() const;  // "example.com, *.example.com"
};

// The variable `backups`.
struct BackupSettings {
  std::string bucket;
  std::string region;
  std::string schedule;      // a cron line, or "off"
  uint64_t keep = 0;         // backups of each kind, and days
  uint64_t max_pause = 0;    // in seconds
  std::string restic_image;  // empty for the default
};

// An entry of the variable `applications`.
struct ListedApp {
  std::string role;        // its ARN
  std::string repository;  // "ACCOUNT.dkr.ecr.REGION.amazonaws.com/CLUSTER/NAME"
  std::string log_group;
  std::string bucket;  // may be empty
  bool database = false;
  bool host_access = false;

  // Returns whether an image is in one of this cluster's repositories.
  bool is_in_cluster_registry(const std::string& image) const;
};

using ListedApps = std::map<std::string, ListedApp>;  // the stack deletes the object with the last one

// `terrace webhook` writes it. The URL is in Parameter Store.
struct WebhookSettings {
  int64_t since = 0;    // when the cluster got a webhook, in seconds since 1970
  std::string request;  // the ID of the last test
};

// Asks the nodes of a role to apply a version of their configuration now.
struct ApplyRequest {
  std::string version;
};

void describe(Fields& fields, AlarmSettings& settings);
void describe(Fields& fields, HttpsSettings& settings);
void describe(Fields& fields, BackupSettings& settings);
void describe(Fields& fields, WebhookSettings& settings);
void describe(Fields& fields, ListedApps& apps);
void describe(Fields& fields, ApplyRequest& request);

}  // namespace terrace::inline records
