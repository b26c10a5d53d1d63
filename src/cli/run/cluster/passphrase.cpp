#include "cli/run/cluster/passphrase.h"

#include <fmt/format.h>

#include "base/text.h"
#include "cluster/cluster.h"
#include "cluster/secrets/certificates.h"

namespace terrace::cli {

Result<std::string> ask_passphrase(Context& context, bool is_new, const std::string& cluster) {
  using cluster::kPassphraseVariable;
  if (const std::string& set = context.environment.get(kPassphraseVariable); !set.empty()) return set;
  if (const auto kept = context.files.read(join_path(cluster, cluster::kPassphraseFile)))
    return std::string(trim(*kept));
  if (!context.terminal.input_is_terminal())
    return cluster::refuse(
        "The CA passphrase is missing",
        fmt::format("The CA keys are encrypted with it. Set {}, or run the command in a terminal and enter it there.",
                    kPassphraseVariable));
  std::optional<std::string> first =
      context.terminal.read_secret(is_new ? "New passphrase for the CA keys: " : "Passphrase for the CA keys: ");
  std::optional<std::string> again = first && is_new ? context.terminal.read_secret("Repeat the passphrase: ") : first;
  if (!first || !again) return cluster::refuse("No passphrase entered", "Nothing was changed.");
  if (*first != *again)
    return cluster::refuse("The passphrases do not match", "Nothing was changed. Run the same command again.");
  return *first;
}

}  // namespace terrace::cli
