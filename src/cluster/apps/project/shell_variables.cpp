#include "cluster/apps/project/shell_variables.h"

#include <re2/re2.h>

#include "base/encoding.h"
#include "compose/interpolation.h"

namespace terrace::cluster {

namespace {

// Projects have their own SSH_PORT or GITLAB_HOME, so those prefixes don't count.
bool is_set_by_system(const std::string& name) {
  static const RE2 kOfShell(
      "HOME|USER|USERNAME|LOGNAME|HOSTNAME|SHELL|SHLVL|PATH|OLDPWD|TMPDIR|TMP|TEMP|TZ|LANG|LANGUAGE|LC_.*|TERM|"
      "COLORTERM|NO_COLOR|COLUMNS|LINES|DISPLAY|WAYLAND_DISPLAY|XAUTHORITY|XDG_.*|DBUS_SESSION_BUS_ADDRESS|EDITOR|"
      "PAGER|MAIL|SUDO_.*|SSH_(?:AUTH_SOCK|AGENT_PID|CLIENT|CONNECTION|TTY)|WSL_.*|_");
  static const RE2 kOfCi(
      "CI|CI_.*|GITHUB_.*|RUNNER_.*|ACTIONS_.*|GITLAB_(?:CI|USER_.*)|BUILDKITE.*|CIRCLE(?:CI|_.*)|TRAVIS.*|"
      "BITBUCKET_.*|CODEBUILD_.*|DRONE|JENKINS_(?:URL|HOME)|BUILD_(?:NUMBER|ID|TAG|URL)|JOB_NAME|WORKSPACE|"
      "BRANCH_NAME|GIT_(?:COMMIT|BRANCH|URL)");
  return RE2::FullMatch(name, kOfShell) || RE2::FullMatch(name, kOfCi);
}

}  // namespace

// AWS_* are the deployer's credentials, TERRACE_* have the cluster's passphrase, and $PWD is the project's folder.
Variables shell_variables(const Variables& environment) {
  Variables taken;
  for (const auto& [name, value] : environment) {
    if (name.starts_with("AWS_") || name.starts_with("TERRACE_") || name == "PWD") continue;
    taken[name] = to_utf8(value) == value ? value : compose::gap_for("${" + name + "} as UTF-8 text");
  }
  return taken;
}

std::vector<std::string> changing_variables(const Variables& environment,
                                            const std::function<compose::ProjectInput(const Variables&)>& read) {
  const compose::ProjectInput without = read({});
  Variables stated = shell_variables(environment);
  std::erase_if(stated, [&](const auto& each) {
    return !without.asked.contains(each.first) || (is_set_by_system(each.first) && read({each}).name == without.name);
  });
  const auto changes = [&](const Variables& taken) {
    const compose::ProjectInput with = read(taken);
    return with.name != without.name || with.meaning != without.meaning;
  };
  if (stated.empty() || !changes(stated)) return {};
  std::vector<std::string> alone, together;
  for (const auto& each : stated) (changes({each}) ? alone : together).push_back(each.first);
  return alone.empty() ? together : alone;
}

}  // namespace terrace::cluster
