// plan -generate-config-out: writes resource blocks for `import` blocks whose targets are not configured yet.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "apply/directory_view.h"
#include "cli/context.h"
#include "cli/run/providers/providers.h"
#include "cli/run/run_flags.h"

namespace terrace::cli {

class GeneratedConfiguration {
 public:
  // `path` is the file to write. It must not exist.
  GeneratedConfiguration(Context& context, const RunFlags& flags, std::string path)
      : context_(context), flags_(flags), path_(std::move(path)) {}

  // Reads the objects and writes their blocks. On failure, prints the error, writes nothing and returns false.
  bool make();
  // Returns the working directory overlaid with the generated blocks, or null if no overlay is needed.
  FileSystem* files() { return files_.get(); }

 private:
  // Returns the working directory overlaid with a file that holds `generated`.
  std::unique_ptr<apply::DirectoryView> with(const std::string& generated) const;
  // Returns an empty resource block for each import block that has none.
  std::string empty_blocks(const config::Module& root) const;
  Task<Diagnostics> read_objects(const config::Configuration& configuration, const config::ObjectGraph& graph,
                                 Providers& providers, AwsAccess& aws, std::string& text);

  Context& context_;
  const RunFlags& flags_;
  std::string path_;
  std::unique_ptr<apply::DirectoryView> files_;
};

}  // namespace terrace::cli
