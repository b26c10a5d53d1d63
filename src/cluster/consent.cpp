#include "cluster/consent.h"

#include <fmt/format.h>

#include "cluster/cluster_lock.h"

namespace terrace::cluster {

Status<> Consent::ask(Reporter& reporter, const Question& question) const {
  return auto_approve ? Status<>() : reporter.confirm(question);
}

Status<> Consent::ask(ClusterLock& lock, const Question& question) const {
  return auto_approve ? Status<>() : lock.confirm(question);
}

Status<> Consent::allow(const Values& values, const Deletion& deletion) const {
  if (!auto_approve || allow_data_loss) return {};
  std::string reason;
  if (values.flag("protect_data"))
    reason = fmt::format("The cluster {} has protect_data = true. ", values.name);
  else if (values.all.empty())  // with -cluster
    reason = "Without the cluster's directory, terrace can't tell whether protect_data is set. ";
  else if (!deletion.is_always_protected)
    return {};
  const auto paragraph = [](const std::string& text) {
    return text.empty() ? text : text + (text.ends_with('\n') ? "\n" : "\n\n");
  };
  return refuse(
      deletion.summary,
      fmt::format("{}{}Nothing was changed.\n\n{}To delete the data, run the command again with "
                  "-allow-data-loss.",
                  paragraph(deletion.cause), deletion.is_always_protected ? "" : reason, paragraph(deletion.advice)));
}

}  // namespace terrace::cluster
