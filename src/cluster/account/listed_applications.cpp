#include "cluster/account/listed_applications.h"

#include <algorithm>

#include <fmt/format.h>

#include "aws/provider/tags.h"
#include "base/json_fields.h"
#include "cluster/account/denied_regions.h"

namespace terrace::cluster {

std::vector<std::string> rds_engines(const Values& values) {
  std::vector<std::string> engines = {"postgres", "mysql"};
  const auto found = values.all.find("rds_engines");
  if (found == values.all.end() || !found->second.has_content()) return engines;
  const std::vector<std::string> named = values.texts("rds_engines");
  std::erase_if(engines, [&](const std::string& engine) { return std::ranges::count(named, engine) == 0; });
  return engines;
}

Task<std::optional<Finding>> examine_github_provider(aws::Backend& backend, const Values& values) {
  if (std::ranges::none_of(listed_entries(values), &ListedEntry::has_github)) co_return std::nullopt;
  const std::string arn = fmt::format("arn:{}:iam::{}:oidc-provider/token.actions.githubusercontent.com",
                                      backend.partition().id, backend.account_id);
  nlohmann::json params = {{"OpenIDConnectProviderArn", arn}};
  const aws::ApiResult found = co_await backend.client().call("iam", "GetOpenIDConnectProvider", std::move(params));
  if (!found && is_denied_by_organization(found.error()))
    co_return Finding{Finding::Level::kError, "github", "the account's organization denies identity providers",
                      "Remove github from applications in cluster.tfvars. With deployment_user = true, a CI job can "
                      "deploy with an access key."};
  if (!found && found.error().code != "NoSuchEntity")
    co_return Finding{Finding::Level::kWarning, "github",
                      "Cannot read the identity provider for GitHub: " + found.error().describe(),
                      "Run \"terrace doctor\" again."};
  const bool is_foreign = found && text_at(aws::tag_map(list_at(*found, "Tags")), "Cluster") != values.name;
  if (is_foreign && values.flag("github_provider"))
    co_return Finding{Finding::Level::kError, "github", "the account already has an identity provider for GitHub",
                      "Set github_provider = false in cluster.tfvars."};
  if (!is_foreign && !values.flag("github_provider"))
    co_return Finding{Finding::Level::kError, "github",
                      "the account has no identity provider for GitHub from outside this cluster",
                      "Set github_provider = true in cluster.tfvars."};
  co_return Finding{Finding::Level::kOk, "github",
                    found ? "the account has an identity provider for GitHub"
                          : "the stack applications will create the identity provider for GitHub",
                    ""};
}

}  // namespace terrace::cluster
