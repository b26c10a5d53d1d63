// terrace new: validates its options and writes a cluster directory.
#include "cli/commands/cluster/new_command.h"

#include <filesystem>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "aws/endpoint.h"
#include "aws/provider/advice.h"
#include "base/own_process.h"
#include "base/shell.h"
#include "cli/commands/cluster/new_site.h"
#include "cli/commands/commands.h"
#include "cli/run/aws_access.h"
#include "cluster/directory/new_cluster.h"
#include "cluster/directory/secret_files.h"
#include "cluster/directory/wanted_stacks.h"
#include "cluster/edits/prices.h"

namespace terrace::cli {

cluster::AgentArchives agent_archives(FileSystem& files) {
  const std::string program = own_program();
  if (program.empty()) return {};
  cluster::AgentArchives found;
  const std::string own = directory_of(program);
  for (const std::string& folder : {own, join_path(directory_of(own), "share/terrace")}) {
    for (const Architecture architecture : cluster::kArchitectures) {
      const std::string path = join_path(folder, cluster::agent_file_name(architecture));
      if (files.exists(path)) found.emplace(architecture, path);
    }
  }
  return found;
}

std::string default_region(const Environment& environment) {
  for (const char* name : {"AWS_REGION", "AWS_DEFAULT_REGION"}) {
    if (!environment.get(name).empty()) return environment.get(name);
  }
  return "us-west-2";
}

namespace {

// Describes the monthly costs with the values of a new directory.
std::string costs_in(Context& context, const std::string& directory) {
  const std::filesystem::path here = std::filesystem::current_path();
  std::filesystem::current_path(directory);
  AwsAccess access(context);
  const stacks::StackGraph graph = stacks::find_stacks(context.files, access.backends).value;
  const cluster::Values values = cluster::read_values(context.files, graph, {}).value;
  std::filesystem::current_path(here);
  std::vector<std::string> wanted = graph.order();
  std::erase_if(wanted, [&](const std::string& stack) { return !cluster::asks_for_stack(values, stack); });
  return fmt::format("On AWS, the cluster costs about ${:.0f} a month (prices of {}, without traffic).\n\n",
                     cluster::monthly_costs(values, graph.select(wanted, false, false).value, true).total(),
                     cluster::kPricesOf);
}

Status<> check_target(Context& context, const std::string& directory, const std::string& name) {
  const Diagnostics diagnostics = cluster::check_new_cluster(context.files, {directory, name, "", {}, {}});
  context.show(diagnostics);
  return cluster::shown_unless(!diagnostics.has_errors());
}

// Warns if the name of a sibling cluster overlaps: an operator's policy covers everything named CLUSTER-*.
void warn_of_neighbours(const Context& context, const std::string& directory, const std::string& cluster) {
  const std::string parent = directory + "/..";
  const Result<std::vector<DirectoryEntry>, FileError> entries = context.files.list(parent);
  if (!entries) return;
  for (const DirectoryEntry& entry : *entries) {
    const auto [shorter, longer] = std::minmax(entry.name, cluster);
    if (!longer.starts_with(shorter + "-") ||
        !context.files.exists(fmt::format("{}/{}/cluster.tfvars", parent, entry.name)))
      continue;
    context.warn(
        fmt::format("The IAM policy for operators of {0} also covers {1}, because its name begins with "
                    "\"{0}-\". To keep them apart, use another name or another account.",
                    shorter, longer));
  }
}

}  // namespace

int new_command(Context& context, const Arguments& arguments) {
  std::string region;
  std::vector<std::string> cidrs;
  Flags flags("new [options] NAME",
              "Writes a cluster directory called NAME: stacks, modules, cluster.tfvars, README and Makefile. There, "
              "\"terrace up\" creates one etcd node and one worker.\n\n"
              "-domain, -app and -database add what a site needs. terrace then looks at the account, and on a terminal "
              "asks for what is missing.");
  NewSite site(context);
  site.add_to(flags);
  flags.text("region", &region, "REGION", "The AWS region. Defaults to AWS_REGION, or us-west-2.");
  flags.list("allow-ssh-cidr", &cidrs, "CIDR",
             "The addresses that may use SSH. Defaults to this machine's public address.");
  Arguments rest;
  if (auto code = context.parse_by_usage(flags, arguments, &rest)) return *code;
  std::string name = rest[0];
  while (name.size() > 1 && name.ends_with('/')) name.pop_back();
  if (region.empty() &&
      !(context.environment.get("AWS_REGION") + context.environment.get("AWS_DEFAULT_REGION")).empty())
    region = default_region(context.environment);
  if (std::optional<std::string> problem = cluster::region_problem(region); problem && !region.empty())
    return context.fail("Invalid region", *problem);
  uint64_t addresses = 0;
  for (std::string& cidr : cidrs) {
    Result<std::string, std::string> block = cluster::ssh_block(cidr);
    if (!block) return context.fail("Invalid value for -allow-ssh-cidr", block.error() + ".");
    cidr = *block;
    addresses += uint64_t{1} << (32 - std::stoi(cidr.substr(cidr.find('/') + 1)));
  }
  if (addresses >= uint64_t{1} << 30)
    return context.fail("Invalid value for -allow-ssh-cidr",
                        "Together, these blocks allow a large part of the internet. Use the addresses that you "
                        "connect from.");
  std::string directory = name;
  std::size_t slash = name.find_last_of('/');
  std::string cluster = slash == std::string::npos ? name : name.substr(slash + 1);
  const cluster::AgentArchives agents = agent_archives(context.files);
  if (!context.check(check_target(context, directory, cluster))) return 1;
  const bool is_site = site.is_wanted();
  if (is_site && !context.check(site.complete(region))) return 1;
  if (region.empty()) region = default_region(context.environment);
  Result<std::map<std::string, std::string>> alarms = site.alarm_values(is_site);
  if (!context.check(alarms)) return 1;
  Result<std::map<std::string, std::string>> values =
      is_site ? site.values(region) : std::map<std::string, std::string>();
  if (!context.check(values)) return 1;
  values->merge(*alarms);
  if (cidrs.empty()) {
    std::optional<std::string> address = context.loop.run(cluster::find_public_address(context.network));
    if (address) cidrs.push_back(*address + "/32");
  }
  Checked<std::vector<std::string>> written =
      cluster::write_cluster(context.files, {directory, cluster, region, cidrs, agents, *values});
  context.show(written.diagnostics);
  if (written.diagnostics.has_errors()) return 1;
  context.print(context.style("[bold]") +
                fmt::format("Wrote the cluster {} to {}/ ({} files).", cluster, directory, written.value.size()) +
                context.style("[reset]") + "\n\n");
  if (cidrs.empty()) {
    context.print(
        "This machine's public address was not found, so nobody can connect to the nodes with SSH. To allow it, set "
        "allow_ssh_cidr in cluster.tfvars.\n\n");
  } else {
    context.print(
        fmt::format("Only {} can connect to the nodes with SSH. To change this, set allow_ssh_cidr in "
                    "cluster.tfvars.\n\n",
                    fmt::join(cidrs, ", ")));
  }
  if (!agents.contains(Architecture::kAmd64)) {
    context.print(
        "terraced.tar.gz, the agent for the nodes, was not found. Without it, etcd can't start. Build it with "
        "\"./terrace-dev build\" and copy it to nodes/ before you run \"terrace up\".\n\n");
  }
  if (!aws::Partitions().known_region(region))
    context.print(
        fmt::format("The region {} is unknown to this version of terrace.{} Check region in cluster.tfvars.\n\n",
                    region, aws::region_suggestion(region)));
  for (const std::string& sentence : cluster::keep_out_of_builds(context.files, directory))
    context.print(sentence + "\n\n");
  warn_of_neighbours(context, directory, cluster);
  for (const std::string& remark : site.remarks()) context.print(remark + "\n\n");
  context.print(costs_in(context, directory) +
                fmt::format("Next:\n  cd {}\n  terrace up\n", shell_argument(directory)));
  return 0;
}

}  // namespace terrace::cli
