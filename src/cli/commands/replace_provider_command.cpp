// terrace state replace-provider: changes the provider of objects, for example in a state that another tool wrote.
#include <algorithm>
#include <optional>

#include <fmt/format.h>

#include "base/text.h"
#include "cli/commands/state_commands.h"
#include "cli/commands/state_edit.h"
#include "cluster/consent.h"
#include "plan/plan_run.h"

namespace terrace::cli {

namespace {

// Expands "hashicorp/null" or "null" to "registry.terraform.io/hashicorp/null". Returns nullopt for an invalid address.
std::optional<std::string> full_source(const std::string& text) {
  const auto is_part = [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '-' || c == '_' || c == '.' || c == '/';
  };
  const auto slashes = std::count(text.begin(), text.end(), '/');
  if (text.empty() || slashes > 2 || text.front() == '/' || text.back() == '/' ||
      text.find("//") != std::string::npos || !std::all_of(text.begin(), text.end(), is_part))
    return std::nullopt;
  if (slashes == 0) return "registry.terraform.io/hashicorp/" + text;
  return slashes == 1 ? "registry.terraform.io/" + text : text;
}

// Normalizes a source as the state parser does: OpenTofu's hashicorp providers get Terraform's names.
std::string as_read(const std::string& source) {
  constexpr std::string_view kTheirs = "registry.opentofu.org/hashicorp/";
  return source.starts_with(kTheirs) ? "registry.terraform.io/hashicorp/" + source.substr(kTheirs.size()) : source;
}

int invalid(Context& context, const char* which, const std::string& text) {
  return context.fail(fmt::format("Invalid \"{}\" provider \"{}\"", which, text),
                      "Invalid provider source string: The \"source\" attribute must be in the format "
                      "\"[hostname/][namespace/]name\"");
}

}  // namespace

int state_replace_provider(Context& context, const Arguments& arguments) {
  StateEditFlags flags_of_state;
  cluster::Consent consent;
  Flags flags("state replace-provider [options] FROM TO",
              "Replaces the provider of objects in the state. For example: terrace state replace-provider "
              "registry.opentofu.org/hashicorp/aws hashicorp/aws");
  consent.add_auto_approve(flags);
  flags_of_state.add_to(flags);
  Arguments rest;
  if (auto code = context.parse_by_usage(flags, arguments, &rest)) return *code;
  const std::optional<std::string> from = full_source(ascii_lower(rest[0])), to = full_source(ascii_lower(rest[1]));
  if (!from) return invalid(context, "from", rest[0]);
  if (!to) return invalid(context, "to", rest[1]);

  StateEdit edit(context, flags_of_state, "state-replace-provider");
  if (!edit.open()) return 1;
  const std::string known = as_read(*from);
  std::string listed;
  int count = 0;
  for (auto& [address, resource] : edit.state().resources) {
    if (plan::provider_source(resource.provider) != known) continue;
    resource.provider.replace(resource.provider.find(known), known.size(), *to);
    listed += "  " + address.text() + "\n";
    ++count;
  }
  if (count == 0) {
    context.print("No matching resources found.\n");
    return 0;
  }
  context.print(
      fmt::format("terrace will perform the following actions:\n\n  ~ Updating provider:\n    - {}\n    + "
                  "{}\n\nChanging {} resources:\n\n{}",
                  *from, *to, count, listed));
  if (!consent.auto_approve &&
      !approve(context, "Do you want to make these changes?", "  Only 'yes' will be accepted to continue.")) {
    context.print("Cancelled replacing providers.\n");
    return 0;
  }
  // If only the spelling in the file differs, save() would see no change. Write the state anyway.
  if (known == *to) ++edit.state().serial;
  if (known == *to ? !edit.replace(state::serialize_state(edit.state())) : !edit.save()) return 1;
  context.print(fmt::format("\nSuccessfully replaced provider for {} resources.\n", count));
  return 0;
}

}  // namespace terrace::cli
