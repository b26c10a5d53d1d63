// The effects of the DatabaseKeeper on a node: the bucket, SSM, RDS and psql.
#pragma once

#include <map>
#include <string>

#include "node/database/postgres.h"
#include "node/runtime/activity.h"
#include "node/runtime/settings.h"
#include "records/catalog.h"
#include "records/storage/bucket_store.h"

namespace terrace::node {

class NodeDatabases final : public DatabaseEffects {
 public:
  struct Parts {
    aws::Client& client;
    Network& network;
    BucketStore& store;
    Processes& processes;
    Random& random;
    Activity& activity;
    const Settings& settings;
    std::string docker_socket;
  };
  explicit NodeDatabases(Parts parts);

  Task<Result<std::map<std::string, RotationRequest>>> read_requests(std::set<std::string> apps) override;
  Task<Result<std::map<std::string, StoredUrl>>> read_urls(std::set<std::string> apps) override;
  // Also notifies the leader, so that it deploys the new secret at once.
  Task<Status<UrlWriteError>> write_url(std::string app, std::string url, bool overwrite) override;
  Task<Result<DatabaseServer>> find_server() override;
  Task<Status<>> store_roots() override;
  Task<Status<>> change_login(DatabaseServer server, LoginChange change) override;
  std::string new_password() override;

 private:
  std::string parameter_of(const std::string& app) const;
  std::string random_bytes(size_t count);

  Parts parts_;
  Psql psql_;
  // As last read, by application.
  std::map<std::string, Stored<RotationRequest>> requests_;
  std::map<std::string, StoredUrl> urls_;
};

}  // namespace terrace::node
