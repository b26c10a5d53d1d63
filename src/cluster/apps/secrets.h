// Applications' secrets and the passwords of registries, in SSM. No value is ever reported.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>
#include "cluster/apps/deploy.h"

namespace terrace::cluster {

inline constexpr size_t kMaxSecretBytes = 4096;  // the limit of SSM

using SecretValues = std::map<std::string, std::string>;  // by key

// Stores the values, and deploys them if the application uses one. Returns nullopt if it does not. Either all take
// effect, or none.
Result<std::optional<AppRequest>> set_secrets(Apps& apps, const std::string& app, const SecretValues& values);
Status<> remove_secret(Apps& apps, const std::string& app, const std::string& key);
// For an application that is removed. A secret that is gone already is no error.
Status<> delete_secrets(Apps& apps, const std::string& app, const std::set<std::string>& keys);

struct ListedSecret {
  std::string key;
  std::string changed;  // RFC 3339
};
Result<std::vector<ListedSecret>> list_secrets(const Apps& apps, const std::string& app);

// Returns whether the cluster has a login for an image's registry, or `if_unknown` if the caller may not read that.
Result<bool> has_login(const Apps& apps, const std::string& image, bool if_unknown);
// `credentials` are USER:PASSWORD.
Status<> add_login(Apps& apps, const std::string& host, const std::string& credentials);
Status<> remove_login(Apps& apps, const std::string& host);

}  // namespace terrace::cluster
