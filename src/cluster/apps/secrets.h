// Applications' secrets and the passwords of registries, in SSM. No value is ever reported.
#pragma once

#include <optional>
#include <string>
#include <vector>
#include "cluster/apps/deploy.h"

namespace terrace::cluster {

inline constexpr size_t kMaxSecretBytes = 4096;  // the limit of SSM

// Stores a value, and deploys it if the application uses it. Returns nullopt if it does not.
Result<std::optional<AppRequest>> set_secret(Apps& apps, const std::string& app, const std::string& key,
                                             const std::string& value);
Status<> remove_secret(Apps& apps, const std::string& app, const std::string& key);

struct ListedSecret {
  std::string key;
  std::string changed;  // RFC 3339
};
Result<std::vector<ListedSecret>> list_secrets(const Apps& apps, const std::string& app);

// `credentials` are USER:PASSWORD.
// Returns whether the cluster has a login for an image's registry, or `if_unknown` if the caller may not read that.
Result<bool> has_login(const Apps& apps, const std::string& image, bool if_unknown);
Status<> add_login(Apps& apps, const std::string& host, const std::string& credentials);
Status<> remove_login(Apps& apps, const std::string& host);

}  // namespace terrace::cluster
