#include "cluster/apps/app_name.h"

#include <filesystem>

#include <fmt/format.h>

namespace terrace::cluster {

namespace {

constexpr int kProposedNames = 9;

KnownApp known_from(const std::string& name, const DesiredApp& desired) {
  return {name, desired.version.empty() ? KnownApp::kAbsent : KnownApp::kDeployed, desired.project};
}

// A deploy role may read only its own application.
Result<KnownApp> read_known(Apps& apps, const std::string& name) {
  if (!app::check_app_name(name).ok()) return KnownApp{name};
  Result<DesiredApp> desired = apps.read_desired(name);
  if (!desired.ok() && desired.error().code == Error::kDenied) return KnownApp{name, KnownApp::kUnreadable};
  KnownApp known = known_from(name, TRY(std::move(desired)));
  if (known.state == KnownApp::kAbsent && apps.listed(name) != nullptr) known.state = KnownApp::kListed;
  return known;
}

// Only a candidate's answer depends on the other candidate, and it holds without that, too.
Result<Candidates> read_candidates(Apps& apps, const AppFolder& folder) {
  const std::string own = folder.folder_name(), &given = folder.given_name();
  TRY(checked(folder.check_input(apps.variables(own))));
  Candidates candidates{
      folder.origin(apps.variables(own)), {}, {own}, folder.default_files(), folder.is_linked_worktree()};
  if (candidates.project.name != own) candidates.stated.name = candidates.project.name;
  if (!given.empty() && given != own && given != candidates.stated.name) return candidates;
  for (KnownApp* each : {&candidates.stated, &candidates.of_folder}) {
    Result<KnownApp> known = read_known(apps, each->name);
    if (known.ok() || given.empty()) *each = TRY(std::move(known));
    if (each->record) each->record = folder.completed(*each->record);
    each->is_of_sibling = each->record && folder.is_in_other_worktree(each->record->path);
  }
  return candidates;
}

// Returns a name that no application has, as far as these credentials tell.
Result<std::string> free_name(Apps& apps, const std::string& taken, const ProjectOrigin& project) {
  const std::string parent = compose::app_name_of(std::filesystem::path(project.path).parent_path().filename());
  for (int number = 1; number <= kProposedNames; ++number) {
    std::string name = number == 1 ? fmt::format("{}-{}", parent, taken) : fmt::format("{}-{}", taken, number);
    if (!app::check_app_name(name).ok()) continue;
    const KnownApp::State state = TRY(read_known(apps, name)).state;
    if (state == KnownApp::kAbsent || state == KnownApp::kUnreadable) return name;
  }
  return std::string("NAME");
}

Result<Error> stop_for(Apps& apps, const AppFolder& folder, const Candidates& candidates, const Ambiguous& doubt) {
  const auto answer = [&](const std::string& name) {
    const auto is_it = [&](const KnownApp& each) { return each.name == name && each.state == KnownApp::kDeployed; };
    const bool exists = is_it(candidates.stated) || is_it(candidates.of_folder);
    return fmt::format("{}:\n  {}\n\n",
                       exists ? fmt::format("To replace the services of {}, and take its data", name)
                              : fmt::format("To deploy it as {}", name),
                       folder.command_with_name(name));
  };
  const bool has_other = app::check_app_name(doubt.other).ok();
  const std::string other = has_other ? doubt.other : TRY(free_name(apps, doubt.name, candidates.project));
  const std::string memory = has_other ? "terrace remembers the answer."
                                       : fmt::format(
                                             "terrace remembers the first answer. To keep the second, write \"name: "
                                             "{}\" into a Compose file that only this deploy reads.",
                                             other);
  return Error(
      Error::kRefused, fmt::format("terrace can't tell whether this project is the application {}", doubt.name),
      fmt::format("{} Nothing was changed.\n\n{}{}{}", doubt.reason, answer(doubt.name), answer(other), memory));
}

}  // namespace

Result<std::optional<ProjectOrigin>> AppName::record_over(const DesiredApp& present) const {
  Candidates now = candidates;
  KnownApp app = known_from(name, present);
  for (KnownApp* each : {&now.stated, &now.of_folder}) {
    if (each->name != name || app.state != KnownApp::kDeployed) continue;
    app.is_of_sibling = each->is_of_sibling && app.record && app.record->path == each->record->path;
    *each = app;
  }
  const AppChoice choice = choose_application(now);
  const Chosen* chosen = std::get_if<Chosen>(&choice);
  if (is_given || (chosen != nullptr && chosen->name == name)) return std::optional(next_record(now, app, is_given));
  const KnownApp& before = name == candidates.of_folder.name ? candidates.of_folder : candidates.stated;
  if (unless_equal && before.record && app.record && before.record->path == app.record->path)
    return app.record;  // equal files are no answer
  return refuse(fmt::format("Another project has been deployed as {} meanwhile", name),
                "This one was not deployed. Run the same command again.");
}

Result<AppName> choose_name(Apps& apps, const AppFolder& folder) {
  AppName result{folder.given_name(), TRY(read_candidates(apps, folder)), !folder.given_name().empty()};
  if (result.is_given) return result;
  const AppChoice choice = choose_application(result.candidates);
  if (const Chosen* chosen = std::get_if<Chosen>(&choice)) {
    result.name = chosen->name;
    return result;
  }
  const auto& doubt = std::get<Ambiguous>(choice);
  Error stop = TRY(stop_for(apps, folder, result.candidates, doubt));
  if (!doubt.passes_if_equal) return Failure{std::move(stop)};
  result.name = doubt.name;
  result.unless_equal = std::move(stop);
  return result;
}

}  // namespace terrace::cluster
