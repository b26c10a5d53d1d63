#include "cli/commands/apps/apps_cluster.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include "base/json_fields.h"
#include "cli/run/cluster/session_check.h"
#include "cli/run/cluster_directory.h"
#include "cluster/account/listed_applications.h"

namespace terrace::cli {

bool check_cluster_flag(Context& context, const std::string& name) {
  static const RE2 kName("[a-z]([a-z0-9-]{0,30}[a-z0-9])?");
  return RE2::FullMatch(name, kName) || context.refuse(fmt::format("Invalid cluster name \"{}\"", visible(name)),
                                                       "Set -cluster to the value of cluster_name in cluster.tfvars.");
}

void AppsCluster::add_to(Flags& flags) {
  flags.call(
      "cluster", [this](std::string name) { name_ = std::move(name); }, "NAME",
      "Work on this cluster without its directory. The region and the credentials are found as the AWS CLI finds "
      "them.");
}

bool AppsCluster::open(bool changes) {
  const bool is_open = name_ ? open_named() && (!changes || is_free_of_session_lock(context_, aws(), bucket("config")))
                             : open_directory(changes);
  if (is_open) opened_.emplace(open_cluster(context_, aws(), values_));
  return is_open;
}

bool AppsCluster::is_known_as_unlisted(const std::string& app) const {
  return !name_ && std::ranges::count(cluster::listed_entries(values_), app, &cluster::ListedEntry::name) == 0;
}

bool AppsCluster::open_directory(bool changes) {
  if (!is_cluster_directory(context_))
    return context_.refuse("Not a cluster directory",
                           "This command needs a cluster. Change to its directory, which has a cluster.tfvars and a "
                           "folder stacks/, or name it with -cluster=NAME.");
  if (!directory_.connect() || (changes && !directory_.may_change())) return false;
  values_ = directory_.values();
  return !values_.text("container_network").empty() ||
         context_.refuse("Containers are not enabled",
                         "Set container_network in cluster.tfvars, and apply iam, etcd, worker and admiral.");
}

bool AppsCluster::open_named() {
  if (!check_cluster_flag(context_, *name_)) return false;
  values_.name = *name_;
  named_ = connect_to_aws(context_, directory_.aws_access(), values_);
  if (!named_) return false;
  values_.region = named_->region();
  return check_bucket();
}

// S3 answers for a bucket of any region, but images, secrets and logs would be looked for in the wrong one.
bool AppsCluster::check_bucket() {
  nlohmann::json params{{"Bucket", bucket("cloudinit")}};
  const aws::ApiResult found = context_.loop.run(aws().client().call("s3", "HeadBucket", std::move(params)));
  if (found.ok()) {
    const std::string region = text_at(*found, "BucketRegion");
    return region.empty() || region == values_.region ||
           context_.refuse(fmt::format("The cluster {} is not in {}", values_.name, values_.region),
                           fmt::format("Set AWS_REGION to {}.", region));
  }
  const char* advice = "Check the name after -cluster, and which credentials are used.";
  if (found.error().status == 404)
    return context_.refuse(fmt::format("The account {} has no cluster {}", aws().account_id, values_.name),
                           fmt::format("The bucket {} does not exist. {}", bucket("cloudinit"), advice));
  if (found.error().status == 403)
    return context_.refuse(fmt::format("These credentials have no access to the cluster {}", values_.name),
                           fmt::format("{} may not list the bucket {}. {}", text_at(aws().caller_identity, "Arn"),
                                       bucket("cloudinit"), advice));
  return refuse("Finding the cluster", found.error());
}

std::string AppsCluster::limits_of_caller() {
  const RE2 role(fmt::format(".*:assumed-role/({}-deploy-([^/]+))/.*", RE2::QuoteMeta(values_.name)));
  std::string name, app;
  if (!RE2::FullMatch(text_at(aws().caller_identity, "Arn"), role, &name, &app)) return "";
  return fmt::format(
      "The role {} is only for the application {}, and has no access to secrets. Check the application's name, or ask "
      "an operator to run this command.",
      name, app);
}

int AppsCluster::fail(const std::string& what, const Error& error) {
  const std::string limits = error.code == Error::kDenied ? limits_of_caller() : "";
  if (limits.empty()) return context_.fail_action(what, error);
  return context_.fail(what + " is not allowed", limits + "\n\n" + error.message);
}

int AppsCluster::fail(const std::string& what, const aws::ApiError& error) {
  if (aws::code_of(error) == Error::kDenied && !limits_of_caller().empty()) return fail(what, cluster::advised(error));
  context_.show(request_failure(what, error));
  return 1;
}

bool AppsCluster::refuse(const std::string& what, const aws::ApiError& error) {
  fail(what, error);
  return false;
}

}  // namespace terrace::cli
