// What the DatabaseKeeper does outside its bucket. node/apps/node_databases.h and the simulation implement it.
#pragma once

#include <map>
#include <set>
#include <string>

#include "base/result.h"
#include "base/task.h"
#include "node/database/rotation.h"

namespace terrace::node {

struct DatabaseServer {
  std::string host;
  std::string port;
  std::string user;  // the administrator
  std::string password;
  uint64_t storage_bytes = 0;
};

struct LoginChange {
  std::string app;
  std::string login;
  int64_t serial = 0;
  std::string password = {};  // empty to take it away
};

struct UrlWriteError {
  std::string message;
  bool may_arrive = true;
};

class DatabaseEffects {
 public:
  virtual ~DatabaseEffects() = default;

  // Both return what exists, by application.
  virtual Task<Result<std::map<std::string, RotationRequest>>> read_requests(std::set<std::string> apps) = 0;
  virtual Task<Result<std::map<std::string, StoredUrl>>> read_urls(std::set<std::string> apps) = 0;
  // Sends one request, and never repeats it. Without `overwrite`, it fails if the secret exists.
  virtual Task<Status<UrlWriteError>> write_url(std::string app, std::string url, bool overwrite) = 0;

  virtual Task<Result<DatabaseServer>> find_server() = 0;
  // Puts the root certificates of RDS into the bucket, from where deploys take them.
  virtual Task<Status<>> store_roots() = 0;
  // Creates what the application lacks on the server, and changes the password. Fails without a change if the server
  // has seen a higher serial.
  virtual Task<Status<>> change_login(DatabaseServer server, LoginChange change) = 0;
  virtual std::string new_password() = 0;
};

}  // namespace terrace::node
