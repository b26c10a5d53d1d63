#include "records/cluster/settings.h"

#include <algorithm>

#include "records/storage/fields.h"

namespace terrace::inline records {

bool HttpsSettings::covers(const std::string& host) const {
  const auto is_in = [&](const std::string& each) { return host == each || host.substr(host.find('.') + 1) == each; };
  return !domain.empty() && (is_in(domain) || std::ranges::any_of(more_domains, is_in));
}

std::string HttpsSettings::names_text() const {
  std::string text = domain + ", *." + domain;
  for (const std::string& each : more_domains) text.append(", ").append(each).append(", *.").append(each);
  return text;
}

bool ListedApp::is_in_cluster_registry(const std::string& image) const {
  return image.starts_with(repository.substr(0, repository.rfind('/') + 1));
}

void describe(Fields& fields, AlarmSettings& settings) {
  fields.required("namespace", settings.metrics);
}

void describe(Fields& fields, WebhookSettings& settings) {
  fields.required("since", AsTime{settings.since});
  fields.required("request", settings.request);
}

void describe(Fields& fields, HttpsSettings& settings) {
  fields.required("domain", settings.domain);
  fields.optional("more_domains", settings.more_domains);
  fields.optional("idle_timeout", settings.idle_timeout);
  if (fields.is_reading() && settings.domain.empty()) throw InvalidField{"is empty", "domain"};
}

void describe(Fields& fields, BackupSettings& settings) {
  fields.required("bucket", settings.bucket);
  fields.required("region", settings.region);
  fields.required("schedule", settings.schedule);
  fields.required("keep", settings.keep);
  fields.required("max_pause", settings.max_pause);
  fields.optional("restic_image", settings.restic_image);
  if (fields.is_reading() && settings.keep == 0) throw InvalidField{"is 0", "keep"};
}

void describe(Fields& fields, ListedApp& app) {
  fields.required("role", app.role);
  fields.required("repository", app.repository);
  fields.required("log_group", app.log_group);
  fields.always("bucket", app.bucket);
  fields.always("database", app.database);
  fields.always("host_access", app.host_access);
}

void describe(Fields& fields, ListedApps& apps) {
  fields.required("applications", apps);
  if (fields.is_reading() && apps.empty()) throw InvalidField{"is empty", "applications"};
}

void describe(Fields& fields, ApplyRequest& request) {
  fields.required("version", request.version);
}

}  // namespace terrace::inline records
