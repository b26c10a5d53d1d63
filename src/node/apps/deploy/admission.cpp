#include "node/apps/deploy/admission.h"

#include <fmt/format.h>

#include "base/json_fields.h"
#include "base/try.h"
#include "compose/stack.h"
#include "node/apps/confinement/confinement.h"

namespace terrace::node {

Status<AppProblem> admit_rendering(const std::string& app, const Listing& listing, const Rendering& rendering) {
  if (!is_confined(&listing.app)) return {};
  return check_confined_stack(app, listing, checked_json(rendering.compose), rendering.api_settings);
}

Status<AppProblem> check_listed(const std::string& app, const Composition& composition, const ListedApp* listed) {
  for (const auto& [name, volume] : object_at(composition.document, "volumes").items()) {
    if (!compose::is_shared_volume(volume)) continue;
    if (listed == nullptr)
      return Failure{AppProblem{
          fmt::format("The volume {} is shared, and {} is not a listed application", name, app),
          fmt::format("Add {} to applications in cluster.tfvars, and run \"terrace up efs applications\".", app)}};
    TRY(compose::check_shared_volume(name, volume));
  }
  if (!is_confined(listed)) return {};
  const Listing listing{*listed, "region", "address", "id", "", {"file-system", ""}};
  Composition trial = composition;
  apply_listing(app, listing, trial);
  SecretVersions secrets;
  for (const auto& [key, secret] : trial.secrets) secrets[secret.parameter] = "1";
  return admit_rendering(app, listing, TRY(render(app, "trial", std::move(trial), {}, secrets)));
}

}  // namespace terrace::node
