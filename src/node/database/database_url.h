// The secret with which an application reaches its database.
#pragma once

#include <map>
#include <string>

#include "app/node_services.h"
#include "base/result.h"
#include "node/database/rotation.h"

namespace terrace::node {

// `address` has the host and the port. The form that is not verified is that from before 0.4.0. Programs may parse it.
std::string database_url(const std::string& app, const std::string& login, const std::string& password,
                         const std::string& address, bool is_verified);
std::string url_fingerprint(const std::string& url);
StoredUrl describe_url(const std::string& app, const std::string& version, const std::string& url);

// Splits a database's URL into libpq's variables. The password is under PGPASSWORD.
Result<std::map<std::string, std::string>> libpq_variables(const std::string& url);

}  // namespace terrace::node
