// Reads what the bucket knows about applications, for commands that must not replace nodes without it.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cli/context.h"
#include "cli/run/cluster_access.h"
#include "node/apps/state/report.h"

namespace terrace::cli {

struct RunningVersion {
  std::string app;
  node::AppVersion version;
  node::Composition composition;
};

// Each method prints the error and returns false or nullopt if an object cannot be read or is damaged.
class StoredApps {
 public:
  // `question` completes "Cannot tell" in errors.
  StoredApps(Context& context, ClusterAccess& access, std::string question)
      : context_(context), access_(access), question_(std::move(question)) {}

  // Leaves `document` empty for a missing object.
  template <typename Document>
  bool read(const std::string& key, Result<Document, std::string> (*parse)(const std::string&),
            std::optional<Document>* document) {
    std::optional<std::string> text;
    if (!read_text(key, &text)) return false;
    if (!text) return true;
    Result<Document, std::string> parsed = parse(*text);
    if (!parsed.ok()) return refuse_damaged(key, parsed.error());
    *document = std::move(*parsed);
    return true;
  }

  // Leaves out a version that is missing, or that is not a valid Compose project.
  std::optional<std::vector<RunningVersion>> running_versions(const node::AppsReport& report);

 private:
  bool read_text(const std::string& key, std::optional<std::string>* text);
  bool refuse_damaged(const std::string& key, const std::string& why);

  Context& context_;
  ClusterAccess& access_;
  std::string question_;
};

}  // namespace terrace::cli
