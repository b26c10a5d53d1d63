// What the swarm leader has told the cluster's webhook, and has yet to tell it. Times are seconds since 1970.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "records/storage/record.h"

namespace terrace::inline records {

inline constexpr const char* kWatchFeature = "watch";  // the agent sends messages, and keeps the history of load

inline std::string webhook_parameter(const std::string& cluster) {
  return "/" + cluster + "/apps/webhook";
}

struct WebhookMessage {
  int64_t time = 0;
  std::string text;
  bool operator==(const WebhookMessage&) const = default;
};

// Problems with one subject, of which a message has told.
struct Incident {
  std::string summary;
  int64_t began = 0;
  int64_t ended = 0;                 // 0 while it is open
  uint64_t repeats = 0;              // how often it has come back within a day of its end
  std::set<std::string> marks = {};  // the nodes, codes and levels that were told
  std::set<std::string> apps = {};   // that lack tasks because of these nodes
  bool operator==(const Incident&) const = default;
};

struct MessageBook {
  int64_t since = 0;                               // of the WebhookSettings that it belongs to
  std::map<std::string, uint64_t> seen = {};       // the last entry of each application's history
  std::set<std::string> running = {};              // "APP v7": the entries whose outcome is awaited
  int64_t disk_event = 0;                          // the time of the last one that was told
  std::map<std::string, Incident> incidents = {};  // by subject
  std::vector<WebhookMessage> outbox = {};         // the oldest first
  uint64_t dropped = 0;                            // messages, since the last delivery
  std::string error = {};                          // of the last attempt to deliver one
  std::string tested = {};                         // WebhookSettings::request
  std::string test_error = {};
  bool operator==(const MessageBook&) const = default;
};

void describe(Fields& fields, MessageBook& book);

extern const Record<MessageBook> kMessageBook;

}  // namespace terrace::inline records
