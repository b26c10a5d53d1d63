// The stored forms of node/database/rotation.h. The swarm leader and `terrace apps secret` read and write them.
#pragma once

#include <string>

#include "node/database/rotation.h"
#include "node/runtime/store.h"

namespace terrace::node {

inline constexpr const char* kDatabaseBookObject = "etcd/apps/databases.json";
inline constexpr const char* kRotationRequests = "etcd/apps/rotations/";

inline std::string rotation_request_key(const std::string& app) {
  return kRotationRequests + app + ".json";
}

std::string to_text(const DatabaseBook& book);
Result<DatabaseBook, std::string> parse_database_book(const std::string& text);

struct StoredDatabaseBook {
  DatabaseBook book;
  std::string etag;  // empty if the object does not exist
};
Task<Result<StoredDatabaseBook, std::string>> read_database_book(DurableStore& store);

std::string to_text(const RotationRequest& request);
// A damaged request has no id.
RotationRequest parse_rotation_request(const std::string& text);

// `address` has the host and the port.
std::string database_url(const std::string& app, const std::string& login, const std::string& password,
                         const std::string& address);
std::string url_fingerprint(const std::string& url);
StoredUrl describe_url(const std::string& app, const std::string& version, const std::string& url);

}  // namespace terrace::node
