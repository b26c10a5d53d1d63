// `module` blocks. The loader reads the module that one calls.
#include <set>

#include <fmt/format.h>

#include "config/block_parts.h"
#include "config/blocks.h"
#include "config/version_constraints.h"

namespace terrace::config {

using hcl::Attribute;
using hcl::Block;
using hcl::BodyContent;
using hcl::BodySchema;

namespace {

// Sets `text` where the argument is a constant; else `expression` is what it has to be made of.
void read_early(const BodyContent& content, const char* name, std::string& text, const hcl::Expression*& expression,
                Diagnostics& diagnostics) {
  const Attribute* attribute = content.find(name);
  if (attribute == nullptr) return;
  bool names_something = false;
  hcl::for_each_traversal(*attribute->expression,
                          [&names_something](const hcl::Traversal&) { names_something = true; });
  if (names_something)
    expression = attribute->expression;
  else
    set_string(content, name, text, diagnostics);
}

}  // namespace

void read_module_call(Module& module, const Block& block, Diagnostics& diagnostics) {
  static const BodySchema kSchema = {{{"source", true},
                                      {"version", false},
                                      {"count", false},
                                      {"for_each", false},
                                      {"depends_on", false},
                                      {"providers", false},
                                      {"ignore_nested_deprecations", false}},
                                     {}};
  static const BodySchema kReserved = {{}, {{"lifecycle", {}}, {"locals", {}}, {"provider", {"type"}}}};
  Checked<BodyContent> content = block.body->partial_content(kSchema);
  diagnostics.append(std::move(content.diagnostics));
  ModuleCall call;
  call.name = block.labels[0];
  call.range = block.definition_range;
  if (is_duplicate(module.calls, call.name, {"module call", "declared", "Module names"},
                   fmt::format("A module call named \"{}\"", call.name), block.definition_range, diagnostics))
    return;
  static const std::set<std::string> kMeta = {
      "source", "version", "count", "for_each", "depends_on", "providers", "ignore_nested_deprecations"};
  bool ignores_deprecations = false;
  set_bool(content.value, "ignore_nested_deprecations", ignores_deprecations, diagnostics);
  reject_reserved(block, kReserved, diagnostics);
  read_early(content.value, "source", call.source, call.source_expression, diagnostics);
  if (const Attribute* source = content.value.find("source")) {
    call.source_range = source->expression->range;
    if (const std::string* text = hcl::as_literal_string(*source->expression); text != nullptr && text->empty())
      diagnostics.error("Invalid module source address", "The source of a module can't be empty.", call.source_range);
  }
  read_early(content.value, "version", call.version, call.version_expression, diagnostics);
  if (const Attribute* version = content.value.find("version"); version != nullptr && !call.version_expression) {
    const Result<std::vector<VersionConstraint>, std::string> constraints = parse_version_constraints(call.version);
    if (!constraints) diagnostics.error("Invalid version constraint", constraints.error(), version->expression->range);
  }
  if (content.value.find("version") != nullptr && call.source.starts_with('.')) {
    diagnostics.error("Invalid registry module source address",
                      fmt::format("A module in a local directory has no versions to choose from. Remove the argument "
                                  "\"version\" of module \"{}\".",
                                  call.name),
                      call.source_range);
  }
  if (const Attribute* count = content.value.find("count")) call.count = count->expression;
  if (const Attribute* for_each = content.value.find("for_each")) call.for_each = for_each->expression;
  if (const Attribute* both = content.value.find("for_each"); both != nullptr && call.count != nullptr) {
    diagnostics.error("Invalid combination of \"count\" and \"for_each\"",
                      "The \"count\" and \"for_each\" meta-arguments are mutually-exclusive, only one should be "
                      "used to be explicit about the number of resources to be created.",
                      both->name_range);
  }
  if (const Attribute* depends_on = content.value.find("depends_on"))
    call.depends_on = static_references(*depends_on, diagnostics);
  if (const Attribute* providers = content.value.find("providers"))
    call.providers = provider_map(*providers, diagnostics, &call.provider_ranges);
  // Whatever is written as an argument is one; blocks are foreign here.
  BodySchema written{{}, kReserved.blocks};
  for (std::string& name : block.body->attribute_names()) written.attributes.push_back({std::move(name), false});
  Checked<BodyContent> arguments = block.body->content(written);
  diagnostics.append(std::move(arguments.diagnostics));
  for (const Attribute& attribute : arguments.value.attributes) {
    if (kMeta.count(attribute.name) == 0) call.arguments[attribute.name] = attribute;
  }
  module.calls[call.name] = std::move(call);
}

}  // namespace terrace::config
