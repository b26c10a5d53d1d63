#include "plan/lacking.h"

#include <fmt/format.h>

#include "hcl/native_body.h"
#include "schema/provisioners.h"

namespace terrace::plan {

Diagnostics lacking_provider(const std::string& source, const SourceRange& range) {
  Diagnostics diagnostics;
  diagnostics.error(
      "Provider not available",
      fmt::format("The provider {} is not built in to terrace, and it is not installed in this directory. "
                  "To install it, run \"terrace init\".",
                  source),
      range);
  return diagnostics;
}

Diagnostics lacking_type(const schema::ProviderSchema& schema, const std::string& source, state::Mode mode,
                         const std::string& type, const SourceRange& range) {
  const std::string kind = mode == state::Mode::kData      ? "data source"
                           : mode == state::Mode::kManaged ? "resource"
                                                           : "ephemeral resource";
  Diagnostics diagnostics;
  std::string advice = hcl::did_you_mean(type, schema.types(mode).names());
  if (advice.empty())
    advice = " If a newer or external provider has this type, install that provider with \"terrace init\".";
  diagnostics.error(
      mode == state::Mode::kManaged ? "Invalid resource type" : "Invalid " + kind,
      fmt::format("The provider {} of this program does not support {} type \"{}\".{}", source, kind, type, advice),
      range);
  return diagnostics;
}

Diagnostics lacking_provisioners(const DesiredResource& resource) {
  Diagnostics diagnostics;
  for (const DesiredProvisioner& provisioner : resource.meta->provisioners) {
    if (schema::provisioner(provisioner.type) != nullptr) continue;
    diagnostics.error(fmt::format("The \"{}\" provisioner is not supported", provisioner.type),
                      "The provisioners are file, local-exec and remote-exec. To configure machines, use user data "
                      "instead.",
                      provisioner.range);
  }
  return diagnostics;
}

}  // namespace terrace::plan
