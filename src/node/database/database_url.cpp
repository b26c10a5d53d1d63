#include "node/database/database_url.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include "base/encoding.h"

namespace terrace::node {

std::string database_url(const std::string& app, const std::string& login, const std::string& password,
                         const std::string& address, bool is_verified) {
  if (is_verified)
    return fmt::format("postgresql://{}:{}@{}/{}?sslmode=verify-full&sslrootcert={}", login, password, address, app,
                       kDatabaseRootsFile);
  return fmt::format("postgres://{}:{}@{}/{}?sslmode=require", login, password, address, app);
}

// A keeper's password is random and long, so the hash does not reveal it. No other URL's fingerprint is stored.
std::string url_fingerprint(const std::string& url) {
  return hex_encode(sha256(url));
}

StoredUrl describe_url(const std::string& app, const std::string& version, const std::string& url) {
  StoredUrl stored{version, "", url_fingerprint(url), url.ends_with(kDatabaseRootsFile)};
  for (const std::string& login : logins_of(app)) {
    if (url.find("://" + login + ":") != std::string::npos) stored.login = login;
  }
  return stored;
}

Result<std::map<std::string, std::string>> libpq_variables(const std::string& url) {
  static const RE2 kUrl(R"(postgres(?:ql)?://([^:@/]+):([^@/]*)@([\w.-]+)(?::(\d+))?/([^?]+)(?:\?.*)?)");
  std::string user, password, host, port, database;
  if (!RE2::FullMatch(url, kUrl, &user, &password, &host, &port, &database))
    return Failure{std::string("the secret database_url is not of the form postgres://USER:PASSWORD@HOST/DATABASE")};
  return std::map<std::string, std::string>{{"PGUSER", percent_decode(user)},
                                            {"PGPASSWORD", percent_decode(password)},
                                            {"PGHOST", host},
                                            {"PGPORT", port.empty() ? "5432" : port},
                                            {"PGDATABASE", percent_decode(database)},
                                            {"PGSSLMODE", "require"},
                                            {"PGCONNECT_TIMEOUT", "20"}};
}

}  // namespace terrace::node
