// `moved`, `import` and `removed` blocks: what becomes of objects that the state has or lacks.
#include <algorithm>

#include <fmt/format.h>

#include "config/block_parts.h"
#include "config/blocks.h"
#include "diag/location.h"
#include "hcl/native_body.h"
#include "lang/evaluator.h"

namespace terrace::config {

namespace {

using hcl::Attribute;
using hcl::Block;
using hcl::BodyContent;
using hcl::BodySchema;

// The names in an address, without its keys; empty for anything else.
std::string names_in(const hcl::Expression& expression) {
  auto names = [](const std::vector<hcl::TraversalStep>& steps) {
    std::string text;
    for (const hcl::TraversalStep& step : steps) {
      if (step.kind == hcl::TraversalStep::Kind::kAttribute) text += "." + step.text;
    }
    return text;
  };
  if (const hcl::Traversal* traversal = hcl::as_traversal(expression)) return traversal->root + names(traversal->steps);
  if (expression.kind == hcl::ExpressionKind::kIndex)
    return names_in(*static_cast<const hcl::Index&>(expression).collection);
  if (expression.kind != hcl::ExpressionKind::kRelativeTraversal) return "";
  const auto& relative = static_cast<const hcl::RelativeTraversal&>(expression);
  std::string source = names_in(*relative.source);
  return source.empty() ? source : source + names(relative.steps);
}

// module.a, module.a[0].module.b: a module as a whole.
bool names_module(const hcl::Traversal& address) {
  bool module = false;
  bool name = false;
  auto word = [&](const std::string& text) {
    module = name;
    name = !name && text == "module";
    return module || name;
  };
  if (!word(address.root)) return false;
  for (const hcl::TraversalStep& step : address.steps) {
    if (step.kind == hcl::TraversalStep::Kind::kAttribute && !word(step.text)) return false;
  }
  return module;
}

// Returns the names that follow the modules in an address without keys: "a" and "b" for module.m.a.b.
std::vector<std::string> names_after_modules(const std::string& address) {
  std::vector<std::string> names = split(address, '.');
  while (names.size() > 1 && names[0] == "module") names.erase(names.begin(), names.begin() + 2);
  if (names.size() == 3 && names[0] == "resource") names.erase(names.begin());
  return names;
}

bool names_managed_resource(const std::vector<std::string>& names) {
  return names.size() == 2 && lang::mode_of(names[0]) == ResourceMode::kManaged;
}

// What is removed with provisioners is planned as a resource that has no instances any more: its objects go, and the
// provisioners run before they do.
void add_emptied_resource(Module& module, Removed removed, Diagnostics& diagnostics) {
  if (removed.from.steps.size() != 1) {
    diagnostics.error("Unsupported provisioner in removed block",
                      "terrace runs provisioners of a \"removed\" block only for a resource of the same module. Put "
                      "the block into the module that had the resource, or remove the provisioner.",
                      removed.range);
    return;
  }
  Resource resource;
  resource.type = removed.from.root;
  resource.name = removed.from.steps[0].text;
  resource.provisioners.edit() = std::move(removed.provisioners);
  resource.range = removed.range;
  module.merged_bodies.push_back(std::make_unique<hcl::NativeBody>());
  resource.body = module.merged_bodies.back().get();
  module.unquoted.push_back(std::make_unique<hcl::Object>(removed.range, std::vector<hcl::ObjectItem>()));
  resource.for_each = module.unquoted.back().get();
  module.resources.emplace(resource.address(), std::move(resource));
}

}  // namespace

void read_moved(Module& module, const Block& block, Diagnostics& diagnostics) {
  static const BodySchema kSchema = {{{"from", true}, {"to", true}}, {}};
  Checked<BodyContent> content = block.body->content(kSchema);
  bool failed = content.diagnostics.has_errors();
  diagnostics.append(std::move(content.diagnostics));
  if (failed) return;
  std::optional<hcl::Traversal> from = static_reference(*content.value.find("from")->expression, false, diagnostics);
  std::optional<hcl::Traversal> to = static_reference(*content.value.find("to")->expression, false, diagnostics);
  if (!from || !to) return;
  if (names_module(*from) != names_module(*to)) {
    diagnostics.error("Invalid \"moved\" addresses",
                      "The \"from\" and \"to\" addresses must either both refer to resources or both refer to modules.",
                      block.definition_range);
    return;
  }
  module.moved.push_back({*std::move(from), *std::move(to), block.definition_range});
}

void read_import(Module& module, const Block& block, Diagnostics& diagnostics) {
  static const BodySchema kSchema = {
      {{"to", true}, {"id", false}, {"identity", false}, {"for_each", false}, {"provider", false}}, {}};
  Checked<BodyContent> content = block.body->content(kSchema);
  bool failed = content.diagnostics.has_errors();
  diagnostics.append(std::move(content.diagnostics));
  if (failed) return;
  const Attribute *id = content.value.find("id"), *identity = content.value.find("identity");
  if ((id == nullptr) == (identity == nullptr)) {
    diagnostics.error("Invalid import block", "Set either \"id\" or \"identity\", but not both.",
                      block.definition_range);
    return;
  }
  Import import;
  import.to = &unquoted(module, *content.value.find("to")->expression, diagnostics);
  import.resource = names_in(*import.to);
  import.by_identity = id == nullptr;
  import.id = (id == nullptr ? identity : id)->expression;
  if (const Attribute* for_each = content.value.find("for_each")) import.for_each = for_each->expression;
  import.range = block.definition_range;
  if (import.resource.empty()) {
    diagnostics.error("Invalid import address expression",
                      "Import address must be a reference to a resource's address, and only allows for indexing with "
                      "dynamic keys. For example: module.my_module[expression1].aws_s3_bucket.my_buckets[expression2] "
                      "for resources inside of modules, or simply aws_s3_bucket.my_bucket for a resource in the root "
                      "module.",
                      import.to->range);
    return;
  }
  if (!names_managed_resource(names_after_modules(import.resource))) {
    diagnostics.error("Invalid import address",
                      "Only managed resources can be imported. Write an address such as aws_s3_bucket.logs.",
                      import.to->range);
    return;
  }
  if (const Attribute* provider = content.value.find("provider"))
    import.provider = provider_reference(*provider->expression, diagnostics);
  module.imports.push_back(std::move(import));
}

void check_imports(const Module& module, Diagnostics& diagnostics) {
  std::map<std::string, SourceRange> targets;
  for (const Import& import : module.imports) {
    if (const hcl::Traversal* to = hcl::as_traversal(*import.to)) {
      const auto [first, is_new] = targets.try_emplace(lang::traversal_text(*to), import.range);
      if (!is_new)
        diagnostics.error(fmt::format("Duplicate import configuration for \"{}\"", import.resource),
                          fmt::format("{} already has an import block at {}. Remove one of them.", first->first,
                                      file_and_range(first->second)),
                          import.range);
    }
    if (!import.provider) continue;
    const auto target = module.resources.find(import.resource);
    const bool differs = target != module.resources.end() &&
                         (!target->second.provider || target->second.provider->text() != import.provider->text());
    if (differs || import.resource.starts_with("module."))
      diagnostics.error("Invalid import provider argument",
                        "An import uses the provider of its resource. Choose the provider in the resource block, or in "
                        "the \"providers\" of its module.",
                        import.provider->range);
  }
}

void read_removed(Module& module, const Block& block, Diagnostics& diagnostics) {
  static const BodySchema kSchema = {{{"from", true}},
                                     {{"lifecycle", {}}, {"connection", {}}, {"provisioner", {"type"}}}};
  static const BodySchema kLifecycle = {{{"destroy", false}}, {}};
  Checked<BodyContent> content = block.body->content(kSchema);
  bool failed = content.diagnostics.has_errors();
  diagnostics.append(std::move(content.diagnostics));
  if (failed) return;
  const SourceRange& place = content.value.find("from")->expression->range;
  std::optional<hcl::Traversal> from = static_reference(*content.value.find("from")->expression, false, diagnostics);
  if (!from) return;
  bool keyed = std::any_of(from->steps.begin(), from->steps.end(),
                           [](const auto& step) { return step.kind != hcl::TraversalStep::Kind::kAttribute; });
  if (keyed) {
    diagnostics.error("Resource instance keys not allowed",
                      "Resource address must be a resource (e.g. \"test_instance.foo\"), not a resource instance "
                      "(e.g. \"test_instance.foo[1]\").",
                      place);
    return;
  }
  const std::vector<std::string> names = names_after_modules(lang::traversal_text(*from));
  if (!names.empty() && names[0] == "data") {
    diagnostics.error("Data source address not allowed",
                      "Data sources are never destroyed, so they are not valid targets of removed blocks. To remove "
                      "the data source from state, remove the data source block from configuration.",
                      place);
    return;
  }
  if (!names.empty() && !names_managed_resource(names)) {
    diagnostics.error("Invalid address",
                      "A removed block names a resource or a module, such as aws_s3_bucket.logs or module.network.",
                      place);
    return;
  }
  Removed removed{*std::move(from), true, block.definition_range, {}};
  for (const Block& inner : content.value.blocks) {
    if (inner.type == "lifecycle") {
      Checked<BodyContent> inside = inner.body->content(kLifecycle);
      diagnostics.append(std::move(inside.diagnostics));
      set_bool(inside.value, "destroy", removed.destroy, diagnostics);
    } else if (inner.type == "connection" && names_module(removed.from)) {
      diagnostics.error("Invalid connection block",
                        "A connection block is valid only when a removed block targets a managed resource.",
                        inner.definition_range);
    } else if (inner.type == "provisioner") {
      std::optional<Provisioner> provisioner = read_provisioner(inner, diagnostics);
      if (!provisioner) continue;
      if (names_module(removed.from)) {
        diagnostics.error("Invalid provisioner block",
                          "Provisioners are valid only when a removed block targets a managed resource.",
                          inner.definition_range);
        continue;
      }
      if (!provisioner->at_destroy) {
        diagnostics.error("Invalid provisioner block",
                          "Only destroy-time provisioners are valid in \"removed\" blocks. To declare a destroy-time "
                          "provisioner, use:\n    when = destroy",
                          inner.definition_range);
        continue;
      }
      removed.provisioners.push_back(*std::move(provisioner));
    }
  }
  check_connections(content.value.blocks, {}, diagnostics);
  const bool still_there = removed.from.steps.size() == 1 &&
                           module.resources.count(removed.from.root + "." + removed.from.steps[0].text) != 0;
  if (removed.destroy && !removed.provisioners.empty() && !still_there)
    return add_emptied_resource(module, std::move(removed), diagnostics);
  module.removed.push_back(std::move(removed));
}

}  // namespace terrace::config
