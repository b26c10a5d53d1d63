// permissions: what IAM has to allow the operator, derived from the stacks.
#include <fmt/format.h>
#include <re2/re2.h>

#include "aws/endpoint.h"
#include "base/json_fields.h"
#include "cli/commands/commands.h"
#include "cli/run/cluster/cluster_access.h"
#include "cluster/account/operator_policy.h"
#include "cluster/directory/wanted_stacks.h"
#include "cluster/names/domains.h"
#include "cluster/names/zone_records.h"
#include "cluster/state_values.h"
#include "stacks/state_places.h"

namespace terrace::cli {

namespace {

using cluster::OrderedJson;

// A domain that has left the values keeps its records until an apply deletes them.
void add_applied_domains(cluster::Directory& directory, std::vector<std::string>& domains) {
  for (const std::string& stack : directory.stacks().order()) {
    if (!cluster::is_platform_stack(stack)) continue;
    const std::optional<state::State> applied = directory.root_state(stack, true).read();
    if (!applied)
      return directory.reporter.caution(fmt::format(
          "The state of {} cannot be read, so the policy does not cover domains that have left cluster.tfvars.",
          stack));
    for (const auto& [type, object] : cluster::all_objects(*applied)) {
      if (type != "aws_route53_record" && type != "aws_route53_zone") continue;
      std::string name = cluster::plain_name(text_at(object, type == "aws_route53_zone" ? "name" : "fqdn"));
      if (name.starts_with('*') || name.starts_with('_')) name.erase(0, name.find('.') + 1);
      const auto covers = [&](const std::string& domain) { return name == domain || cluster::is_below(name, domain); };
      if (!name.empty() && std::ranges::none_of(domains, covers)) domains.push_back(name);
    }
  }
}

cluster::PolicyNames names_of(cluster::Directory& directory, std::vector<std::string> more) {
  const cluster::Values& values = directory.values();
  const aws::Partitions partitions;
  const aws::Partition& partition = partitions.of_region(values.region);
  cluster::PolicyNames names{partition.id, partition.dns_suffix, values.region, values.allowed_account_ids,
                             values.name};
  for (const cluster::PublicDomain& domain : cluster::public_domains(values)) names.domains.push_back(domain.name);
  if (const std::string domain = values.text("internal_domain"); !domain.empty()) names.domains.push_back(domain);
  names.state_bucket = stacks::written_place(directory.files).bucket;
  add_applied_domains(directory, names.domains);
  names.more = std::move(more);
  return names;
}

// DIR/CLUSTER-operator-1.json and so on. Gives the exit code.
int write_documents(Context& context, const std::string& directory, const std::string& name,
                    const std::vector<OrderedJson>& documents) {
  Status<FileError> made = context.files.make_directories(directory);
  if (!made) return context.fail("Cannot create the directory", made.error().message);
  for (std::size_t i = 0; i < documents.size(); ++i) {
    std::string path =
        join_path(directory, documents.size() == 1 ? name + ".json" : fmt::format("{}-{}.json", name, i + 1));
    Status<FileError> written = context.files.write_atomic(path, json_text(documents[i], 2) + "\n");
    if (!written) return context.fail("Cannot write the policy", written.error().message);
    context.print(path + "\n");
  }
  return 0;
}

}  // namespace

int permissions_command(Context& context, const Arguments& arguments) {
  bool json = false, only = false, read_only = false, split = false;
  std::string out;
  std::vector<std::string> more;
  Flags flags("permissions [options] [STACK...|all]",
              "Prints the minimal IAM policy to plan, apply and destroy stacks and their dependencies, and to run all "
              "commands on the cluster. It needs no credentials, but reads shared states if it has some.");
  flags.boolean("json", &json, "Has no effect: the policy is always JSON.");
  flags.list("name", &more, "NAME",
             "Also allow the resources of this name, which may end with *. Can be repeated. Without it, the resources "
             "of your own stack must be named CLUSTER-STACK or CLUSTER-STACK-*.");
  flags.boolean("only", &only, "Only the named stacks, without their dependencies.");
  flags.boolean("read-only", &read_only,
                "Only the permissions to plan, and to run the commands that change nothing and show no secret.");
  flags.boolean("split", &split, "Split the policy into documents within the size limit of a managed policy.");
  flags.text("out", &out, "DIR", "Write the documents, split, into files of this directory, and print their names.");
  Arguments rest;
  if (auto code = context.parse(flags, arguments, &rest)) return *code;
  for (const std::string& name : more) {
    if (!RE2::FullMatch(name, R"([\w./+=,@-]+\*?)"))
      return context.fail("Invalid value for -name",
                          fmt::format("\"{}\" is not a resource's name. Write one such as uploads or acme-*.", name));
  }
  ClusterAccess access(context);
  if (!context.check(access.read()) || !context.check(access.require_values())) return 1;
  const Result<std::vector<std::string>> selected = access.select(rest, only);
  if (!context.check(selected)) return 1;
  Checked<OrderedJson> policy =
      cluster::operator_policy(access.stacks(), *selected, names_of(access, more),
                               read_only ? cluster::Powers::kPlan : cluster::Powers::kEverything);
  context.show(policy.diagnostics);
  if (policy.diagnostics.has_errors()) return 1;
  std::vector<OrderedJson> documents = {policy.value};
  if (split || !out.empty()) documents = cluster::split_policy(policy.value);
  if (!out.empty())
    return write_documents(context, out, access.values().name + (read_only ? "-plan" : "-operator"), documents);
  for (const OrderedJson& document : documents) context.print(json_text(document, 2) + "\n");
  std::size_t size = cluster::policy_size(policy.value);
  if (!split && size > cluster::kManagedPolicyLimit) {
    context.terminal.print_error(
        fmt::format("\nThis policy has {} characters, and the limit for a managed policy is {}. Use -split to print "
                    "several documents, or -out=DIR to write them to files.\n",
                    size, cluster::kManagedPolicyLimit));
  }
  return 0;
}

}  // namespace terrace::cli
