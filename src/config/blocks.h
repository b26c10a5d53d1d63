// What each block of a configuration file becomes in its module: the blocks_*.cpp say what it may hold. The loader has
// seen to the names in the block's header. Internal to the loader.
#pragma once

#include <vector>

#include "config/module.h"
#include "diag/diagnostic.h"
#include "hcl/ast.h"

namespace terrace::config {

// What the `terraform` blocks of a module have that the module does not keep.
struct TerraformSettings {
  std::vector<hcl::Attribute> required_versions;
  SourceRange required_providers;
  std::vector<hcl::Block> provider_metas;
};

// `overriding`: the block is of an override file, and each of its settings takes the place of what was said before.
void read_terraform(Module& module, const hcl::Block& block, bool overriding, TerraformSettings& settings,
                    Diagnostics& diagnostics);
// Called when all files of the module are read.
void check_settings(const Module& module, const TerraformSettings& settings, Diagnostics& diagnostics);
void read_provider(Module& module, const hcl::Block& block, Diagnostics& diagnostics);

void read_variable(Module& module, const hcl::Block& block, Diagnostics& diagnostics);
// `overriding` as for read_terraform.
void read_locals(Module& module, const hcl::Block& block, bool overriding, Diagnostics& diagnostics);
void read_output(Module& module, const hcl::Block& block, Diagnostics& diagnostics);

void read_module_call(Module& module, const hcl::Block& block, Diagnostics& diagnostics);

void read_resource(Module& module, const hcl::Block& block, Diagnostics& diagnostics);
void read_check(Module& module, const hcl::Block& block, Diagnostics& diagnostics);

void read_moved(Module& module, const hcl::Block& block, Diagnostics& diagnostics);
void read_import(Module& module, const hcl::Block& block, Diagnostics& diagnostics);
// Reports imports that conflict with each other or with their resource, when all files of the module are read.
void check_imports(const Module& module, Diagnostics& diagnostics);
void read_removed(Module& module, const hcl::Block& block, Diagnostics& diagnostics);

}  // namespace terrace::config
