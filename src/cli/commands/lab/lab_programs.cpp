#include "cli/commands/lab/lab_programs.h"

#include <cstdlib>
#include <filesystem>
#include <map>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <re2/re2.h>

#include "base/own_process.h"
#include "base/processes.h"

namespace terrace::cli {

std::string find_psql(Context& context) {
  std::error_code error;
  const std::filesystem::path server =
      std::filesystem::canonical(find_program(context.environment.get("PATH"), "postgres"), error);
  if (!error) return server.parent_path() / "psql";
  std::map<double, std::string> by_version;
  for (const auto& folder : std::filesystem::directory_iterator("/usr/lib/postgresql", error)) {
    if (std::filesystem::exists(folder.path() / "bin/postgres", error))
      by_version[std::strtod(folder.path().filename().c_str(), nullptr)] = folder.path() / "bin/psql";
  }
  return by_version.empty() ? "" : by_version.rbegin()->second;
}

std::string program_versions(Context& context, const std::vector<std::string>& programs) {
  const std::map<std::string, std::string> names = {
      {"etcd", "etcd"}, {"dockerd", "Docker"}, {"haproxy", "HAProxy"}, {"psql", "PostgreSQL"}};
  SystemProcesses processes(context.network);
  std::vector<std::string> versions;
  for (const std::string& program : programs) {
    terrace::Command command;
    command.arguments = {program == "psql" ? find_psql(context) : program, program == "haproxy" ? "-v" : "--version"};
    std::string output;
    std::string version = "of an unknown version";
    const auto append = [&](std::string_view text) { output += text; };
    if (context.loop.run(processes.run(std::move(command), append)).ok())
      RE2::PartialMatch(output, R"((\d+(?:\.\d+)+))", &version);
    versions.push_back(names.at(program) + " " + version);
  }
  return fmt::format("{}", fmt::join(versions, ", "));
}

}  // namespace terrace::cli
