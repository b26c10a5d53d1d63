// `resource` and `data` blocks with their `lifecycle`, and `check` blocks, which may hold one.
#include <set>
#include <utility>

#include <fmt/format.h>

#include "config/block_parts.h"
#include "config/blocks.h"
#include "config/provider_names.h"
#include "config/provisioner.h"
#include "diag/location.h"

namespace terrace::config {

namespace {

using hcl::Attribute;
using hcl::Block;
using hcl::BodyContent;
using hcl::BodySchema;

// Reports a reference that replace_triggered_by does not allow. Returns true if it names a resource.
bool check_trigger_reference(const hcl::Traversal& reference, Diagnostics& diagnostics) {
  static const std::set<std::string> kForeign = {"var", "local", "module", "path", "terraform", "self"};
  const std::string& root = reference.root;
  const auto is_name = [&](std::size_t i) {
    return i < reference.steps.size() && reference.steps[i].kind == hcl::TraversalStep::Kind::kAttribute;
  };
  constexpr const char* kAllowed = "Only resources, count.index, and each.key may be used in replace_triggered_by.";
  if (kForeign.contains(root)) {
    diagnostics.error("Invalid reference in replace_triggered_by expression", kAllowed, reference.range());
    return false;
  }
  if (!is_name(0) || ((root == "data" || root == "ephemeral" || root == "resource") && !is_name(1))) {
    diagnostics.error("Invalid reference", "A reference to a resource needs its type and its name.", reference.range());
    return true;
  }
  if (root != "count" && root != "each") return true;
  if (reference.steps[0].text != (root == "count" ? "index" : "key"))
    diagnostics.error(fmt::format("Invalid {} reference in replace_triggered_by expression", root), kAllowed,
                      reference.range());
  return false;
}

void check_trigger(const hcl::Expression& trigger, Diagnostics& diagnostics) {
  int resources = 0;
  hcl::for_each_traversal(trigger, [&](const hcl::Traversal& reference) {
    if (check_trigger_reference(reference, diagnostics)) ++resources;
  });
  if (resources == 1) return;
  diagnostics.error("Invalid replace_triggered_by expression",
                    resources == 0 ? "Missing resource reference in replace_triggered_by expression."
                                   : "This expression refers to several resources. Write one element for each.",
                    trigger.range);
}

void read_lifecycle(Module& module, Resource& resource, const Block& block, Diagnostics& diagnostics) {
  static const BodySchema kManaged = {{{"create_before_destroy", false},
                                       {"prevent_destroy", false},
                                       {"destroy", false},
                                       {"enabled", false},
                                       {"ignore_changes", false},
                                       {"replace_triggered_by", false}},
                                      {{"precondition", {}}, {"postcondition", {}}}};
  static const BodySchema kData = {{}, {{"precondition", {}}, {"postcondition", {}}}};
  Checked<BodyContent> content = block.body->content(resource.mode == ResourceMode::kManaged ? kManaged : kData);
  diagnostics.append(std::move(content.diagnostics));
  if (const Attribute* enabled = content.value.find("enabled")) {
    diagnostics.error("Unsupported argument",
                      "terrace does not support OpenTofu's \"enabled\". Use count = CONDITION ? 1 : 0 instead.",
                      enabled->name_range);
  }
  Lifecycle& lifecycle = resource.lifecycle.edit();
  lifecycle.create_before_destroy_set =
      set_bool(content.value, "create_before_destroy", lifecycle.create_before_destroy, diagnostics);
  set_bool(content.value, "destroy", lifecycle.destroy, diagnostics);
  if (const Attribute* prevent = content.value.find("prevent_destroy")) {
    lifecycle.prevent_destroy = prevent->expression;
    bool is_constant = true, value = false;
    hcl::for_each_traversal(*prevent->expression, [&](const hcl::Traversal& traversal) {
      is_constant = false;
      if (traversal.root != "each" && traversal.root != "count" && traversal.root != "self") return;
      diagnostics.error("Invalid reference in prevent_destroy",
                        fmt::format("\"{}\" can't be used here, because the value also applies to instances that are "
                                    "no longer in the configuration. Use a variable or a local value.",
                                    traversal.root),
                        traversal.range());
    });
    if (is_constant) set_bool(content.value, "prevent_destroy", value, diagnostics);
  }
  if (const Attribute* ignored = content.value.find("ignore_changes")) {
    const hcl::Traversal* all = hcl::as_traversal(*ignored->expression);
    const std::string* quoted = hcl::as_literal_string(*ignored->expression);
    bool in_json = ignored->name_range.file->path.ends_with(".json");
    if ((all != nullptr && all->root == "all" && all->steps.empty()) ||
        (quoted != nullptr && *quoted == "all" && in_json)) {
      lifecycle.ignore_all = true;
    } else {
      lifecycle.ignore_changes = static_references(*ignored, diagnostics);
    }
  }
  if (const Attribute* triggers = content.value.find("replace_triggered_by")) {
    if (triggers->expression->kind == hcl::ExpressionKind::kTuple) {
      for (const hcl::ExpressionPtr& element : static_cast<const hcl::Tuple&>(*triggers->expression).elements)
        lifecycle.replace_triggered_by.push_back(&unquoted(module, *element, diagnostics));
      for (const hcl::Expression* trigger : lifecycle.replace_triggered_by) check_trigger(*trigger, diagnostics);
    } else {
      diagnostics.error("Invalid expression", "A static list expression is required.", triggers->expression->range);
    }
  }
  for (const Block& inner : content.value.blocks) {
    if (std::optional<CheckRule> rule = read_rule(inner, diagnostics))
      (inner.type == "precondition" ? lifecycle.preconditions : lifecycle.postconditions).push_back(*rule);
  }
}

}  // namespace

void read_resource(Module& module, const Block& block, Diagnostics& diagnostics) {
  static const BodySchema kSchema = {
      {{"count", false}, {"for_each", false}, {"provider", false}, {"depends_on", false}},
      {{"lifecycle", {}}, {"connection", {}}, {"provisioner", {"type"}}}};
  Checked<BodyContent> content = block.body->partial_content(kSchema);
  diagnostics.append(std::move(content.diagnostics));
  static const BodySchema kReserved = {{}, {{"locals", {}}}};
  reject_reserved(block, kReserved, diagnostics);
  Resource resource;
  resource.mode = lang::mode_of(block.type);
  resource.type = block.labels[0];
  resource.name = block.labels[1];
  resource.body = block.body;
  resource.range = block.definition_range;
  std::string address = resource.address();
  const auto found = module.resources.lower_bound(address);
  if (found != module.resources.end() && found->first == address) {
    const SourceRange& first = found->second.range;
    const std::string& kind = block.type;
    diagnostics.error(fmt::format("Duplicate {} \"{}\" configuration", kind, resource.type),
                      fmt::format("A {} {} named \"{}\" was already declared at {}. Resource names must be unique per "
                                  "type in each module.",
                                  resource.type, resource.mode == ResourceMode::kManaged ? kind : kind + " resource",
                                  resource.name, file_and_range(first)),
                      resource.range);
    return;
  }
  if (const Attribute* count = content.value.find("count")) resource.count = count->expression;
  if (const Attribute* for_each = content.value.find("for_each")) {
    resource.for_each = for_each->expression;
    if (resource.count != nullptr) {
      diagnostics.error("Invalid combination of \"count\" and \"for_each\"",
                        "The \"count\" and \"for_each\" meta-arguments are mutually-exclusive, only one should be "
                        "used to be explicit about the number of resources to be created.",
                        for_each->name_range);
    }
  }
  if (const Attribute* provider = content.value.find("provider")) {
    if (std::optional<ProviderReference> named = provider_reference(*provider->expression, diagnostics))
      resource.provider = std::make_shared<ProviderReference>(*std::move(named));
  } else {
    check_provider_name(ascii_lower(resource.provider_reference().name), resource.range, diagnostics);
  }
  if (const Attribute* depends_on = content.value.find("depends_on"))
    resource.depends_on.edit() = static_references(*depends_on, diagnostics);
  bool seen_lifecycle = false;
  for (const Block& inner : content.value.blocks) {
    if (inner.type == "lifecycle") {
      if (seen_lifecycle)
        diagnostics.error("Duplicate lifecycle block", "This resource already has a lifecycle block.",
                          inner.definition_range);
      seen_lifecycle = true;
      read_lifecycle(module, resource, inner, diagnostics);
    } else if (resource.mode != ResourceMode::kManaged) {
      diagnostics.error(Code::kNotInSchema, "Unsupported block type",
                        fmt::format("Blocks of type \"{}\" are not expected here.", inner.type), inner.type_range);
    } else if (inner.type == "provisioner") {
      if (std::optional<Provisioner> provisioner = read_provisioner(inner, diagnostics))
        resource.provisioners.edit().push_back(*std::move(provisioner));
    }
  }
  check_connections(content.value.blocks, *resource.provisioners, diagnostics);
  module.resources.emplace_hint(found, std::move(address), std::move(resource));
}

void read_check(Module& module, const Block& block, Diagnostics& diagnostics) {
  static const BodySchema kSchema = {{}, {{"data", {"type", "name"}}, {"assert", {}}}};
  static const BodySchema kOutside = {{{"count", false}, {"for_each", false}}, {{"lifecycle", {}}}};
  Checked<BodyContent> content = block.body->content(kSchema);
  diagnostics.append(std::move(content.diagnostics));
  Check check;
  check.name = block.labels[0];
  check.range = block.definition_range;
  if (auto first = module.checks.find(check.name); first != module.checks.end()) {
    const SourceRange& there = first->second.range;
    diagnostics.error(fmt::format("Duplicate check \"{}\" configuration", check.name),
                      fmt::format("A check block named \"{}\" was already declared at {}. Check blocks must "
                                  "be unique within each module.",
                                  check.name, file_and_range(there)),
                      check.range);
    return;
  }
  bool has_data = false;
  for (const Block& inner : content.value.blocks) {
    if (inner.type == "assert") {
      if (std::optional<CheckRule> rule = read_rule(inner, diagnostics)) check.asserts.push_back(*rule);
      continue;
    }
    if (std::exchange(has_data, true))
      diagnostics.error("Multiple data resource blocks", "A check block may have only one data block.",
                        inner.definition_range);
    Checked<BodyContent> outside = inner.body->partial_content(kOutside);
    for (const Attribute& attribute : outside.value.attributes) {
      diagnostics.error(fmt::format("Invalid \"{}\" attribute", attribute.name),
                        "The \"count\" and \"for_each\" meta-arguments are not supported within nested data blocks.",
                        attribute.name_range);
    }
    for (const Block& lifecycle : outside.value.blocks) {
      diagnostics.error("Invalid lifecycle block",
                        "Nested data blocks do not support \"lifecycle\" blocks as the lifecycle is managed by the "
                        "containing block.",
                        lifecycle.definition_range);
    }
    read_resource(module, inner, diagnostics);
    auto data = module.resources.find(fmt::format("data.{}.{}", inner.labels[0], inner.labels[1]));
    if (data != module.resources.end()) data->second.in_check.edit() = check.name;
  }
  if (check.asserts.empty() && !content.diagnostics.has_errors())
    diagnostics.error("Zero assert blocks", "Check blocks must have at least one assert block.", check.range);
  module.checks[check.name] = std::move(check);
}

}  // namespace terrace::config
