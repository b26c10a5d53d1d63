#include "plugins/lock_file.h"

#include <algorithm>

#include <fmt/format.h>

#include "hcl/parser.h"
#include "lang/evaluator.h"
#include "lang/quote.h"
#include "plugins/cli_config.h"

namespace terrace::plugins {

bool LockedProvider::has(const std::string& hash) const {
  return std::find(hashes.begin(), hashes.end(), hash) != hashes.end();
}

void LockedProvider::add(const std::string& hash) {
  if (!has(hash)) hashes.push_back(hash);
}

Checked<LockFile> read_lock_file(FileSystem& files, const std::string& path) {
  Checked<LockFile> locked;
  Result<std::string, FileError> text = files.read(path);
  if (!text) {
    if (!text.error().not_found()) locked.diagnostics.error("Failed to read the lock file", text.error().message + ".");
    return locked;
  }
  Checked<hcl::File> file = hcl::parse_file(std::make_shared<SourceFile>(SourceFile{path, *std::move(text)}));
  locked.diagnostics = std::move(file.diagnostics);
  if (locked.diagnostics.has_errors()) {
    locked.diagnostics = with_inlined_locations(std::move(locked.diagnostics));
    return locked;
  }
  const Checked<hcl::BodyContent> providers = file.value.body->partial_content({{}, {{"provider", {"source"}}}});
  for (const hcl::Block& block : providers.value.blocks) {
    const Checked<hcl::BodyContent> decoded =
        block.body->partial_content({{{"version", true}, {"constraints"}, {"hashes"}}, {}});
    locked.diagnostics.append(decoded.diagnostics);
    LockedProvider provider;
    for (const hcl::Attribute& each : decoded.value.attributes) {
      const lang::Value value = lang::constant(*each.expression, locked.diagnostics).value_or(lang::Value());
      if (each.name == "hashes" && value.type().is_tuple()) {
        for (const lang::Value& hash : value.elements()) {
          if (hash.type() == lang::Type::string()) provider.hashes.push_back(hash.as_string());
        }
      } else if (value.type() == lang::Type::string()) {
        (each.name == "version" ? provider.version : provider.constraints) = value.as_string();
      } else {
        locked.diagnostics.error("Invalid lock file", fmt::format("Invalid value for \"{}\".", each.name), each.range);
      }
    }
    locked.value[full_source(block.labels[0])] = std::move(provider);
  }
  locked.diagnostics = with_inlined_locations(std::move(locked.diagnostics));
  return locked;
}

std::string to_text(const LockFile& locked) {
  std::string text =
      "# This file is maintained automatically by \"terraform init\".\n"
      "# Manual edits may be lost in future updates.\n";
  for (const auto& [source, provider] : locked) {
    text += fmt::format("\nprovider {} {{\n", lang::quoted_literal(source));
    const bool has_constraints = !provider.constraints.empty();
    text += fmt::format("  version{} = {}\n", has_constraints ? "    " : "", lang::quoted_literal(provider.version));
    if (has_constraints) text += fmt::format("  constraints = {}\n", lang::quoted_literal(provider.constraints));
    if (!provider.hashes.empty()) {
      std::vector<std::string> hashes = provider.hashes;
      std::sort(hashes.begin(), hashes.end());
      text += "  hashes = [\n";
      for (const std::string& hash : hashes) text += fmt::format("    {},\n", lang::quoted_literal(hash));
      text += "  ]\n";
    }
    text += "}\n";
  }
  return text;
}

Diagnostics write_lock_file(FileSystem& files, const LockFile& locked, bool is_readonly) {
  Diagnostics diagnostics;
  if (is_readonly) {
    diagnostics.error("Provider dependency changes detected",
                      "Changes to the required provider dependencies were detected, but the lock file is read-only. "
                      "To use and record these requirements, run \"terrace init\" without the \"-lockfile=readonly\" "
                      "flag.");
  } else if (const Status<FileError> written = files.write_atomic(kLockFile, to_text(locked)); !written.ok()) {
    diagnostics.error("Failed to write the lock file", written.error().message + ".");
  }
  return diagnostics;
}

}  // namespace terrace::plugins
