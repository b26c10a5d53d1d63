#include "cluster/edits/listing_changes.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/json_fields.h"
#include "base/text.h"
#include "cluster/account/listed_applications.h"
#include "cluster/cluster.h"
#include "cluster/edits/data_holders.h"
#include "lang/json.h"
#include "lang/members.h"

namespace terrace::cluster {

namespace {

constexpr const char* kListedSettings = "aws_s3_object.settings[0]";
constexpr const char* kManagersPolicy = "aws_iam_role_policy.managers[0]";
// The platform's blocks in the stack rds: for all servers, and for each engine. Operators may have added others.
constexpr const char* kServersBlocks = "aws_db_subnet_group.this aws_security_group.this";
constexpr const char* kEnginesBlocks =
    "aws_db_instance.this aws_vpc_security_group_ingress_rule.vpc terraform_data.life aws_route53_record.this";

// Returns the statements of the managers' policy that don't depend on which applications have a database.
nlohmann::json statements_without_databases(const lang::Value& policy) {
  const nlohmann::json document = checked_json(lang::text_of(policy, "policy"));
  nlohmann::json kept = nlohmann::json::array();
  for (const nlohmann::json& statement : list_at(document, "Statement")) {
    if (!has_word("FindDatabase ReadAdministratorsPassword StoreDatabaseUrls", text_at(statement, "Sid")))
      kept.push_back(statement);
  }
  return kept;
}

class ListingJudge {
 public:
  ListingJudge(const Plans& plans, std::string app) : app_(std::move(app)) {
    if (plans.contains(kApplicationsStack) && plans.at(kApplicationsStack)->variables.contains("applications"))
      entries_ = checked_json(lang::encode_json(plans.at(kApplicationsStack)->variables.at("applications").value));
    for (const std::vector<DataLoss>& losses : {data_losses(plans), vanished_holders(plans)}) {
      for (const DataLoss& loss : losses) had_data_.emplace(loss.stack, loss.address);
    }
    creates_server_ = any_change(plans, [](const plan::Plan& plan, const plan::ResourceChange& change) {
      return change.action != plan::Action::kNoOp && plan.address_of(change) == R"(aws_db_instance.this["postgres"])";
    });
  }

  bool is_part(const std::string& stack, const plan::Plan& plan, const plan::ResourceChange& change) const {
    const std::string address = plan.address_of(change);
    if (!change.details->importing_id.empty() || had_data_.contains({stack, address})) return false;
    if (change.action == plan::Action::kNoOp || change.action == plan::Action::kRead) return true;
    if (change.action == plan::Action::kUpdate) return stack == kApplicationsStack && adds_entry(address, change);
    // An interrupted listing may have left its objects tainted.
    const bool creates =
        change.action == plan::Action::kCreate || change.reason == plan::ActionReason::kReplaceBecauseTainted;
    return creates && (stack == kApplicationsStack ? serves_app(address) : serves_database(stack, address));
  }

 private:
  bool has_database() const { return flag_at(object_at(entries_, app_.c_str()), "database"); }

  bool serves_app(const std::string& address) const {
    if (address.find(fmt::format("[\"{}\"]", app_)) != std::string::npos) return true;
    if (address == "aws_cloudwatch_metric_alarm.database_storage[0]") return has_database();
    if (address == "aws_iam_openid_connect_provider.github[0]")
      return !text_at(object_at(entries_, app_.c_str()), "github").empty();
    return address == kListedSettings || address == kManagersPolicy ||
           address.starts_with("aws_iam_role_policy.hosts[");
  }

  bool serves_database(const std::string& stack, const std::string& address) const {
    if (!has_database()) return false;
    if (stack == "route53") return creates_server_ && address.starts_with("aws_route53_zone.private");
    if (stack != "rds") return false;
    if (has_word(kServersBlocks, address)) return creates_server_;
    const size_t key = address.find("[\"postgres");
    return key != std::string::npos && has_word(kEnginesBlocks, address.substr(0, key));
  }

  // Two objects name all applications. The settings' new content is not known yet, so the values stand for it.
  bool adds_entry(const std::string& address, const plan::ResourceChange& change) const {
    if (address == kManagersPolicy)
      return has_database() &&
             statements_without_databases(change.before) == statements_without_databases(change.after);
    if (address != kListedSettings) return false;
    const nlohmann::json settings = checked_json(lang::text_of(change.before, "content"));
    for (const auto& [name, listed] : object_at(settings, "applications").items()) {
      for (const char* flag : {"database", "host_access"}) {
        if (name != app_ && flag_at(listed, flag) != flag_at(object_at(entries_, name.c_str()), flag)) return false;
      }
    }
    return true;
  }

  std::string app_;
  nlohmann::json entries_ = nlohmann::json::object();       // the variable `applications`
  std::set<std::pair<std::string, std::string>> had_data_;  // stacks and addresses
  bool creates_server_ = false;
};

}  // namespace

Status<> refuse_more_than_listing(const Plans& plans, const std::string& app) {
  const ListingJudge judge(plans, app);
  std::string others;
  for (const auto& [stack, plan] : plans) {
    for (const plan::ResourceChange& change : plan->changes) {
      if (!judge.is_part(stack, *plan, change)) others += fmt::format("  {}: {}\n", stack, plan->address_of(change));
    }
  }
  if (others.empty()) return {};
  return refuse(fmt::format("This plan does more than to list {}", app),
                fmt::format("This directory differs from the cluster in these objects, which a deploy does not "
                            "change:\n{}\nNothing was changed. Make sure that the directory is up to date, run "
                            "\"terrace up\", and deploy again.",
                            others));
}

}  // namespace terrace::cluster
