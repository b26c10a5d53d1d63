#include "cli/commands/cluster/new_site.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <re2/re2.h>

#include "base/json_fields.h"
#include "base/text.h"
#include "cli/commands/cluster/new_command.h"
#include "cli/run/aws_access.h"
#include "cli/run/variable_questions.h"
#include "cluster/account/denied_regions.h"
#include "cluster/apps/app_listing.h"
#include "cluster/directory/new_cluster.h"
#include "cluster/names/dns_choice.h"

namespace terrace::cli {

namespace {

constexpr const char* kNewZone = "new";
constexpr const char* kNone = "none";
constexpr const char* kDomainPattern = R"(([a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?\.)+[a-z]{2,})";

Result<std::string> parse_region(const std::string& text) {
  if (const std::optional<std::string> problem = cluster::region_problem(text))
    return cluster::refuse("Invalid region", *problem);
  return text;
}

Result<std::string> parse_domain(const std::string& text) {
  constexpr size_t kLongestDomain = 64;  // as the first name of a certificate
  const std::string name = cluster::plain_name(trim(text));
  if (name == kNone) return std::string();
  if (name.size() <= kLongestDomain && RE2::FullMatch(name, kDomainPattern)) return name;
  return cluster::refuse(fmt::format("Invalid domain \"{}\"", text),
                         "Write a name of up to 64 characters, such as apps.example.com, or none.");
}

Result<std::string> parse_app(const std::string& text) {
  const std::string name = ascii_lower(trim(text));
  if (name == kNone) return std::string();
  TRY(cluster::check_listed_name(name));
  return name;
}

// The variable alarm_emails allows more. These need no escapes in cluster.tfvars.
Result<std::string> parse_email(const std::string& text) {
  const std::string address(trim(text));
  if (ascii_lower(address) == kNone) return std::string();
  if (RE2::FullMatch(address, R"([A-Za-z0-9._+'=-]+@[A-Za-z0-9-]+(\.[A-Za-z0-9-]+)+)")) return address;
  return cluster::refuse(fmt::format("Invalid email address \"{}\"", text),
                         "Write one such as ops@example.com, or none.");
}

Result<std::string> parse_yes_or_no(const std::string& text) {
  const std::string word = ascii_lower(text);
  if (word == "y" || word == "yes") return std::string("yes");
  if (word == "n" || word == "no") return std::string("no");
  return cluster::refuse(fmt::format("Invalid answer \"{}\"", text), "Enter yes or no.");
}

Result<std::string> parse_dns(const std::string& text) {
  const std::string name = cluster::plain_name(trim(text));
  if (name == kNewZone || name == cluster::kExternalDns || RE2::FullMatch(name, kDomainPattern)) return name;
  if (RE2::FullMatch(text, "Z[A-Z0-9]{8,}")) return text;
  return cluster::refuse(fmt::format("Invalid zone \"{}\"", text),
                         "Write new, external, or the name or ID of a zone in Route 53.");
}

// `doctor` says so if the plan can't be read.
bool is_on_free_plan(const cluster::Host& host, aws::Backend& backend) {
  if (backend.partition().id != "aws") return false;
  aws::CallOptions options;
  options.max_attempts = 2;
  const aws::ApiResult plan =
      host.loop.run(backend.client().call("freetier", "GetAccountPlanState", nlohmann::json::object(), options));
  return plan.ok() && text_at(*plan, "accountPlanType") == "FREE";
}

}  // namespace

void NewSite::add_to(Flags& flags) {
  flags.text("domain", &domain_, "DOMAIN",
             "Serve applications over HTTPS at the names directly below this one, or none.");
  flags.text("dns-zone", &dns_, "ZONE",
             "Where the domain's records go: new, external, or an existing zone. By default the account's zones "
             "decide.");
  flags.list("app", &apps_, "NAME",
             "List this application, so that it has a repository for its builds. Can be repeated.");
  flags.boolean("database", &database_, "Give each of these applications a PostgreSQL database.");
  flags.list("alarm-email", &alarm_emails_, "ADDRESS",
             "Who gets the emails of CloudWatch's alarms, or none. Can be repeated.");
  flags.boolean("input", &input_, "With -input=false, ask nothing, even on a terminal.");
}

bool NewSite::asks() const {
  return input_ && may_ask(context_) && context_.terminal.input_is_terminal();
}

Result<std::string> NewSite::ask(const std::string& question, const std::string& usual, Parser parse) const {
  while (true) {
    context_.print(fmt::format("{} [{}]: ", question, usual));
    const std::optional<std::string> line = context_.terminal.read_line();
    if (!line) return fail_with(Error::kInterrupted, "\nCancelled", "Nothing was written.");
    Result<std::string> answer = parse(trim(*line).empty() ? usual : std::string(trim(*line)));
    if (answer.ok()) return answer;
    context_.print("  " + visible(sentences_of(answer.error())) + "\n");
  }
}

Status<> NewSite::complete(std::string& region) {
  const bool has_domain = !domain_.empty(), has_apps = !apps_.empty();
  if (has_domain) domain_ = TRY(parse_domain(domain_));
  if (!dns_.empty()) dns_ = TRY(parse_dns(dns_));
  std::set<std::string> apps;
  for (const std::string& app : apps_) apps.insert(TRY(parse_app(app)));
  if (asks()) {
    if (region.empty()) region = TRY(ask("AWS region", default_region(context_.environment), parse_region));
    if (!has_domain) domain_ = TRY(ask("Domain for the applications, such as apps.example.com", kNone, parse_domain));
    if (!has_apps) apps.insert(TRY(ask("Name of your application, such as shop", kNone, parse_app)));
  }
  apps.erase("");
  apps_ = {apps.begin(), apps.end()};
  if (asks() && !apps_.empty() && !database_)
    database_ = TRY(ask("Does it need a PostgreSQL database?", "no", parse_yes_or_no)) == "yes";
  if (database_.value_or(false) && apps_.empty())
    return cluster::refuse("-database needs an application", "Name it with -app, such as -app=shop.");
  if (dns_.empty()) return {};
  if (domain_.empty()) return cluster::refuse("-dns-zone needs a domain", "Name it with -domain.");
  return {};
}

Result<std::map<std::string, std::string>> NewSite::alarm_values(bool is_site) const {
  std::set<std::string> addresses;
  for (const std::string& each : alarm_emails_) addresses.insert(TRY(parse_email(each)));
  if (alarm_emails_.empty() && is_site && asks())
    addresses.insert(
        TRY(ask("Email address for alarms, such as a failing backup or a dead cluster", kNone, parse_email)));
  addresses.erase("");
  std::map<std::string, std::string> values;
  if (!addresses.empty()) values["alarm_emails"] = fmt::format(R"(["{}"])", fmt::join(addresses, R"(", ")"));
  return values;
}

Result<std::map<std::string, std::string>> NewSite::values(const std::string& region) {
  std::map<std::string, std::string> values = cluster::site_values(apps_, database_.value_or(false));
  AwsAccess access(context_);
  const Checked<std::shared_ptr<aws::Backend>> opened = context_.loop.run(access.pool.open({{"region", region}}));
  aws::Backend* backend = opened.diagnostics.has_errors() ? nullptr : opened.value.get();
  if (backend == nullptr) {
    remarks_.emplace_back(
        "No AWS credentials work here, so terrace has not looked at the account or its zones. To see why, run "
        "\"terrace doctor\" in the directory.");
  } else {
    values["allowed_account_ids"] = fmt::format(R"(["{}"])", backend->account_id);
    remarks_.push_back(fmt::format("The cluster goes into the account {}, in {}.", backend->account_id, region));
    if (const std::optional<cluster::Finding> denied = context_.loop.run(cluster::examine_own_region(*backend)))
      remarks_.push_back(fmt::format("But {}. {}", denied->text, denied->fix));
    if (is_on_free_plan(access.host, *backend)) {
      values["rds_backup_days"] = "1";
      remarks_.emplace_back("On its Free plan, RDS keeps backups for one day.");
    }
  }
  if (domain_.empty()) return values;

  cluster::DnsChoice choice{{domain_, "", ""}, true};
  if (backend != nullptr && dns_.empty()) {
    const Result<cluster::DnsChoice> chosen = cluster::choose_dns(access.host, *backend, domain_);
    if (!chosen.ok())
      return fail_with(Error::kOther, chosen.error().message,
                       chosen.error().detail + "\n\nNothing was written. To choose without the zones, add -dns-zone.");
    choice = *chosen;
  }
  if (dns_.empty() && choice.is_guess && asks()) {
    context_.print(
        fmt::format("Where do the records of {} go?\n"
                    "  new       a new zone in Route 53. You add its NS records to the parent domain, once\n"
                    "  external  your present DNS. You add a record for the certificate, and one for the sites\n",
                    domain_));
    dns_ = TRY(ask("Zone", choice.domain.zone.empty() ? kNewZone : cluster::kExternalDns, parse_dns));
  }
  if (!dns_.empty()) choice.domain = {domain_, dns_ == kNewZone ? "" : dns_, ""};
  if (dns_.find('.') != std::string::npos && dns_ != domain_ && !domain_.ends_with("." + dns_))
    return cluster::refuse(fmt::format("The zone {} can't hold the records of {}", dns_, domain_),
                           "Name the zone of the domain, or of a domain above it.");
  values["domain"] = json_text(domain_);
  values["public_https"] = "true";
  if (!choice.domain.zone.empty()) values["dns_zone"] = json_text(choice.domain.zone);
  if (!choice.domain.parent.empty()) values["dns_parent_zone"] = json_text(choice.domain.parent);
  remarks_.push_back(cluster::dns_text(choice.domain));
  return values;
}

}  // namespace terrace::cli
