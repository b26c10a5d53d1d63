#include "cluster/apps/app_name.h"

#include <fmt/format.h>

#include "base/json_fields.h"
#include "base/text.h"
#include "compose/syntax.h"

namespace terrace::cluster {

namespace {

// Many projects keep their Compose file in a folder of such a name.
constexpr const char* kCommonFolders = "app compose deploy deployment docker docker-compose infra prod production src";

enum class Likeness : uint8_t {
  kNone,    // the two have no service in common
  kSome,    // or terrace can't tell
  kBuilt,   // the project has each of the application's services, and builds some
  kImages,  // it has each, with an image of the same name
};

struct Candidate {
  std::string name;
  bool is_denied = false;  // a deploy role is for one application
  DesiredApp desired = {};

  bool exists() const { return !desired.version.empty(); }
  std::string project() const { return desired.project.value_or(ProjectOrigin()).name; }
};

class NameChoice {
 public:
  NameChoice(Apps& apps, const AppFolder& folder, const ProjectOrigin& origin)
      : apps_(apps), folder_(folder), origin_(origin) {}

  Result<std::string> choose() {
    const Candidate of_folder = TRY(read(folder_.folder_name()));
    if (origin_.name == of_folder.name) return of_folder.name;
    if (origin_.name.empty()) {
      if (!of_folder.exists() || !of_folder.desired.project || TRY(is_from_here(of_folder))) return of_folder.name;
      return ambiguous(of_folder, "NAME");
    }
    if (of_folder.exists() && of_folder.project() == origin_.name) return of_folder.name;
    const Candidate stated = TRY(read(origin_.name));
    if (stated.is_denied && !of_folder.is_denied) return of_folder.name;
    if (of_folder.exists() && of_folder.desired.project && TRY(is_from_here(of_folder))) return of_folder.name;
    if (of_folder.exists() && !of_folder.desired.project) {  // older commands named it after its folder
      const Likeness found = TRY(likeness(of_folder));
      if (found >= Likeness::kBuilt) return of_folder.name;
      if (found == Likeness::kSome && stated.project() != stated.name) return ambiguous(of_folder, stated.name);
    }
    if (stated.exists() && stated.project() != stated.name) return ambiguous(stated, "NAME");
    return stated.name;
  }

 private:
  Result<Candidate> read(const std::string& name) {
    if (!app::check_app_name(name).ok()) return Candidate{name};
    Result<DesiredApp> desired = apps_.read_desired(name);
    if (!desired.ok() && desired.error().code == Error::kDenied) return Candidate{name, true};
    return Candidate{name, false, TRY(std::move(desired))};
  }

  Result<Likeness> likeness(const Candidate& app) const {
    const Variables variables = apps_.variables(app.name);
    const app::AppPackage package = TRY(checked(folder_.read(app.name, variables))).package;
    const std::optional<app::StoredVersion> stored = TRY(apps_.read_version(app.name, app.desired.version));
    if (!stored) return Likeness::kSome;
    const Result<app::Composition, AppProblem> before =
        app::read_composition(app.name, stored->version.files, variables);
    if (!before.ok()) return Likeness::kSome;
    const app::AppServices services = app::read_services(package.composition);
    Likeness found = Likeness::kImages;
    bool has_any = false;
    for (const auto& [name, service] : app::read_services(*before)) {
      has_any = has_any || services.contains(name);
      const std::string image = services.contains(name) ? services.at(name).image : "";
      if (compose::repository_of(image) != compose::repository_of(service.image))
        found = std::min(found, package.builds.services.contains(name) ? Likeness::kBuilt : Likeness::kSome);
    }
    return has_any ? found : Likeness::kNone;
  }

  // Without a remote, a copy in another place counts if it runs the same images.
  Result<bool> is_from_here(const Candidate& app) const {
    const ProjectOrigin before = app.desired.project.value_or(ProjectOrigin());
    if (!before.repository.empty() && !origin_.repository.empty()) return before.repository == origin_.repository;
    if (before.path == origin_.path) return true;
    if (has_word(kCommonFolders, app.name)) return false;
    return TRY(likeness(app)) == Likeness::kImages;
  }

  static Failure<Error> ambiguous(const Candidate& app, const std::string& other) {
    const std::optional<ProjectOrigin>& project = app.desired.project;
    return refuse(fmt::format("The application {} may belong to another project", app.name),
                  fmt::format("{}A deploy would replace its services, and take its volumes. If this is the same "
                              "project, add -name={}. Otherwise add -name={}.",
                              project ? fmt::format("It was deployed from {}. ",
                                                    project->repository.empty() ? project->path : project->repository)
                                      : "",
                              app.name, other));
  }

  Apps& apps_;
  const AppFolder& folder_;
  const ProjectOrigin& origin_;
};

}  // namespace

Result<std::string> choose_name(Apps& apps, const AppFolder& folder, const ProjectOrigin& origin) {
  if (!folder.given_name().empty()) return folder.given_name();
  return NameChoice(apps, folder, origin).choose();
}

}  // namespace terrace::cluster
