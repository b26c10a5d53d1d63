// `provisioner` blocks as they are written. The loader reads them with their resource.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "diag/diagnostic.h"
#include "hcl/ast.h"

namespace terrace::config {

struct Provisioner {
  std::string type;  // "local-exec"
  const hcl::Body* body = nullptr;
  bool at_destroy = false;  // when = destroy: before the object goes; otherwise after it is made
  bool continues = false;   // on_failure = continue
  SourceRange range;        // where its settings begin
};

// Checks what is the same for all types; nothing after errors.
std::optional<Provisioner> read_provisioner(const hcl::Block& block, Diagnostics& diagnostics);

// Checks the `connection` blocks among the `blocks` of a resource or a `removed` block that has these provisioners.
void check_connections(const std::vector<hcl::Block>& blocks, const std::vector<Provisioner>& provisioners,
                       Diagnostics& diagnostics);

}  // namespace terrace::config
