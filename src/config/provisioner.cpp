#include "config/provisioner.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "config/block_parts.h"

namespace terrace::config {

namespace {

// One of two words, which old configurations quote: true for the second. Nothing for any other.
std::optional<bool> keyword(const hcl::Attribute& attribute, const std::string& first, const std::string& second,
                            Diagnostics& diagnostics) {
  const hcl::Expression& expression = *attribute.expression;
  const hcl::Traversal* bare = hcl::as_traversal(expression);
  const std::string* quoted = hcl::as_literal_string(expression);
  const std::string word = bare != nullptr && bare->steps.empty() ? bare->root : quoted != nullptr ? *quoted : "";
  if (word != first && word != second) {
    diagnostics.error(fmt::format("Invalid \"{}\" keyword", attribute.name),
                      fmt::format("The \"{}\" argument requires one of the following keywords: {} or {}.",
                                  attribute.name, first, second),
                      expression.range);
    return std::nullopt;
  }
  if (quoted != nullptr && !expression.range.file->path.ends_with(".json")) {
    diagnostics.warning("Quoted keywords are deprecated",
                        "In this context, keywords are expected literally rather than in quotes. Remove the quotes "
                        "surrounding this keyword to silence this warning.",
                        expression.range);
  }
  return word == second;
}

// Whatever else there is may be gone before the object.
void check_references(const hcl::Body& body, Diagnostics& diagnostics) {
  body.for_each_expression([&](const std::string& name, const hcl::Expression& expression) {
    if (name == "when" || name == "on_failure") return;
    hcl::for_each_traversal(expression, [&](const hcl::Traversal& traversal) {
      const std::string& root = traversal.root;
      const std::string step = traversal.steps.empty() ? "" : traversal.steps[0].text;
      if (root == "self" || root == "path" || root == "terraform" || (root == "count" && step == "index") ||
          (root == "each" && step == "key"))
        return;
      diagnostics.error(
          "Invalid reference from destroy provisioner",
          "Destroy-time provisioners and their connection configurations may only reference attributes of the related "
          "resource, via 'self', 'count.index', or 'each.key'.\n\nReferences to other resources during the destroy "
          "phase can cause dependency cycles and interact poorly with create_before_destroy.",
          traversal.range());
    });
  });
}

}  // namespace

std::optional<Provisioner> read_provisioner(const hcl::Block& block, Diagnostics& diagnostics) {
  static const hcl::BodySchema kSchema = {{{"when", false}, {"on_failure", false}}, {{"connection", {}}}};
  Checked<hcl::BodyContent> content = block.body->partial_content(kSchema);
  bool wrong = content.diagnostics.has_errors();
  diagnostics.append(std::move(content.diagnostics));
  const std::string& type = block.labels[0];
  if (type == "chef" || type == "habitat" || type == "puppet" || type == "salt-masterless") {
    diagnostics.error(fmt::format("The \"{}\" provisioner has been removed", type),
                      "The provisioners are file, local-exec and remote-exec. To configure machines, use user data "
                      "instead.",
                      block.label_ranges[0]);
    return std::nullopt;
  }
  reject_reserved(block, {{}, {{"lifecycle", {}}}}, diagnostics);
  Provisioner provisioner;
  provisioner.type = type;
  provisioner.body = block.body;
  provisioner.range = block.body->missing_range();
  if (const hcl::Attribute* when = content.value.find("when")) {
    std::optional<bool> at_destroy = keyword(*when, "create", "destroy", diagnostics);
    wrong = wrong || !at_destroy;
    provisioner.at_destroy = at_destroy.value_or(false);
  }
  if (const hcl::Attribute* on_failure = content.value.find("on_failure")) {
    std::optional<bool> fails = keyword(*on_failure, "continue", "fail", diagnostics);
    wrong = wrong || !fails;
    provisioner.continues = !fails.value_or(true);
  }
  if (content.value.blocks.size() > 1) {
    diagnostics.error("Duplicate connection block", "This provisioner already has a connection block.",
                      content.value.blocks[1].definition_range);
  }
  if (provisioner.at_destroy) check_references(*block.body, diagnostics);
  if (wrong) return std::nullopt;
  return provisioner;
}

void check_connections(const std::vector<hcl::Block>& blocks, const std::vector<Provisioner>& provisioners,
                       Diagnostics& diagnostics) {
  bool has_connection = false;
  for (const hcl::Block& block : blocks) {
    if (block.type != "connection") continue;
    if (std::exchange(has_connection, true))
      diagnostics.error("Duplicate connection block", "This resource already has a connection block.",
                        block.definition_range);
    else if (std::ranges::any_of(provisioners, &Provisioner::at_destroy))
      check_references(*block.body, diagnostics);
  }
}

}  // namespace terrace::config
