// graph: what depends on what, as DOT or drawn: of one root module, or of the stacks of a cluster in a box each.
#include <fmt/format.h>
#include <unistd.h>

#include <array>

#include "base/own_process.h"
#include "cli/commands/commands.h"
#include "cli/run/cluster_directory.h"
#include "cli/run/providers/providers.h"
#include "cli/run/run_flags.h"
#include "cli/views/drawing.h"
#include "cli/views/picture.h"
#include "cli/views/resource_graph.h"
#include "plan/plan_file.h"
#include "stacks/stacks.h"

namespace terrace::cli {

namespace {

struct GraphFlags {
  std::string type;
  std::string format;
  std::string out;
  std::vector<std::string> plans;
  bool stacks = false;
  RunFlags run;
};

// The drawing's resources need each other in one direction; the format follows from the file's name where none is
// given.
class GraphRun {
 public:
  GraphRun(Context& context, GraphFlags flags)
      : context_(context), flags_(std::move(flags)), providers_(context, nullptr) {}

  // False after an error was shown.
  bool choose_format();
  bool read_plans();
  bool draw_root();
  bool draw_stacks(const Arguments& names);
  int write();

 private:
  bool read_plan(const std::string& path);
  // Adds the stack's box, and then those of its modules.
  bool draw_resources(const stacks::Stack& stack);
  static std::string stack_of(const std::string& plan_path);

  Context& context_;
  GraphFlags flags_;
  Providers providers_;
  std::map<std::string, plan::SavedPlan> plans_;  // by stack; "" in a root module
  Drawing drawing_;
};

bool GraphRun::choose_format() {
  constexpr std::array<std::string_view, 5> kTypes = {"", "plan", "plan-refresh-only", "plan-destroy", "apply"};
  if (std::find(kTypes.begin(), kTypes.end(), flags_.type) == kTypes.end())
    return context_.refuse(
        "Unsupported graph type",
        "The -type=... argument must be either \"plan\", \"plan-refresh-only\", \"plan-destroy\", or "
        "\"apply\".");
  size_t dot = flags_.out.rfind('.');
  if (flags_.format.empty()) flags_.format = dot == std::string::npos ? "dot" : flags_.out.substr(dot + 1);
  if (flags_.format == "gv") flags_.format = "dot";
  if (flags_.format != "dot" && flags_.format != "svg" && flags_.format != "png")
    return context_.refuse("Invalid format",
                           fmt::format("\"{}\" is not supported. Use -format with dot, svg or png.", flags_.format));
  if (flags_.format == "png" && flags_.out.empty() && isatty(STDOUT_FILENO))
    return context_.refuse("Cannot show a picture in the terminal",
                           "Write it to a file with -out=FILE.png, or redirect the output.");
  return true;
}

// The stack in whose folder a plan lies: "stacks/vpc/tfplan" is one of vpc. Empty where it lies elsewhere.
std::string GraphRun::stack_of(const std::string& plan_path) {
  std::string folder = directory_of(plan_path);
  if (folder.starts_with("./")) folder = folder.substr(2);
  return folder.starts_with("stacks/") ? folder.substr(7) : "";
}

bool GraphRun::read_plan(const std::string& path) {
  bool is_cluster = is_cluster_directory(context_.files);
  std::string stack = is_cluster ? stack_of(path) : "";
  if (is_cluster && stack.empty())
    return context_.refuse(
        "Cannot tell the stack of the plan",
        fmt::format("{} is not in the folder of a stack. To save the plan of a stack, run \"terrace -chdir=stacks/NAME "
                    "plan -var-file=../../cluster.tfvars -out=tfplan\". Then use -plan=stacks/NAME/tfplan.",
                    path));
  Result<std::string, FileError> bytes = context_.files.read(path);
  if (!bytes) return context_.refuse("Failed to load plan", bytes.error().message);
  if (!plan::is_plan_file(*bytes))
    return context_.refuse("Not a plan file", path + " was not created by \"terrace plan -out\".");
  std::string directory = is_cluster ? directory_of(path) : working_directory();
  Checked<plan::SavedPlan> saved =
      plan::decode_plan(*bytes, path, providers_.registry(directory), providers_.effects(directory).prepare_providers);
  context_.show(saved.diagnostics);
  if (saved.diagnostics.has_errors()) return false;
  plans_.insert_or_assign(stack, std::move(saved.value));
  return true;
}

bool GraphRun::read_plans() {
  for (const std::string& path : flags_.plans) {
    if (!read_plan(path)) return false;
  }
  return true;
}

bool GraphRun::draw_root() {
  apply::Operation operation(providers_.effects(working_directory()), flags_.run.settings(context_, ""));
  auto plan = plans_.find("");
  Diagnostics diagnostics = plan == plans_.end() ? operation.load() : operation.load(plan->second);
  context_.show(diagnostics);
  if (diagnostics.has_errors()) return false;
  ResourceGraphOptions options;
  if (plan != plans_.end()) options.plan = &plan->second.plan;
  add_resources(drawing_, operation.graph(), options);
  return true;
}

bool GraphRun::draw_resources(const stacks::Stack& stack) {
  Checked<config::ObjectGraph> graph = config::build_object_graph(*stack.configuration);
  context_.show(graph.diagnostics);
  if (graph.diagnostics.has_errors()) return false;
  ResourceGraphOptions options{
      stack.name, true, nullptr,
      stacks::absent_resources(context_.files, stack, context_.environment.all(), flags_.run.variables)};
  auto plan = plans_.find(stack.name);
  if (plan != plans_.end()) options.plan = &plan->second.plan;
  add_resources(drawing_, graph.value, options);
  return true;
}

bool GraphRun::draw_stacks(const Arguments& names) {
  Checked<stacks::StackGraph> found =
      stacks::find_stacks(context_.files, providers_.backends(), context_.environment.all(), flags_.run.variables);
  context_.show(found.diagnostics);
  if (found.diagnostics.has_errors()) return false;
  Checked<std::vector<std::string>> selected = found.value.select(names, flags_.run.only, false);
  context_.show(selected.diagnostics);
  if (selected.diagnostics.has_errors()) return false;
  for (const auto& [stack, plan] : plans_) {
    if (std::find(selected.value.begin(), selected.value.end(), stack) == selected.value.end())
      return context_.refuse(
          "The plan belongs to another stack",
          fmt::format("-plan has a plan of {}, which is not among the stacks to draw. Add that stack to the command.",
                      stack));
  }
  std::map<std::string, size_t> boxes;
  for (const std::string& name : selected.value) {
    boxes[name] = drawing_.boxes.size();
    if (flags_.stacks)
      drawing_.boxes.push_back({name, name, std::nullopt, true});
    else if (!draw_resources(found.value.at(name)))
      return false;
  }
  for (const std::string& name : selected.value) {
    for (const std::string& needed : found.value.at(name).needs) {
      if (boxes.contains(needed)) drawing_.box_arrows.emplace_back(boxes[name], boxes[needed]);
    }
  }
  return true;
}

int GraphRun::write() {
  drawing_.reduce();
  // What is destroyed first is what nothing needs.
  if (flags_.type == "plan-destroy") drawing_.turn_around();
  std::string text = flags_.stacks ? boxes_dot_text(drawing_) : dot_text(drawing_);
  if (flags_.format != "dot") {
    Result<std::string, std::string> picture = draw_picture(text, flags_.format);
    if (!picture) return context_.fail("Cannot draw the picture", picture.error());
    text = std::move(*picture);
  }
  if (flags_.out.empty()) {
    context_.print(text);
    return 0;
  }
  Status<FileError> written = context_.files.write_atomic(flags_.out, text, 0644);
  if (!written) return context_.fail("Cannot write the graph", written.error().message);
  context_.terminal.print_error(fmt::format("Wrote {}\n", flags_.out));
  return 0;
}

}  // namespace

int graph_command(Context& context, const Arguments& arguments) {
  GraphFlags given;
  Flags flags("graph [options]",
              "Draws the dependency graph of a configuration, in the DOT language or as a picture. In a cluster "
              "directory: graph [STACK...|all], with a box for each stack.");
  flags.text("format", &given.format, "FORMAT", "dot, svg or png. Defaults to the extension of -out, or dot.");
  flags.text("out", &given.out, "FILE", "Write to this file instead of standard output.");
  flags.list(
      "plan", &given.plans, "FILE",
      "Color the objects that this saved plan creates, changes or destroys. In a cluster directory: stacks/NAME/FILE.");
  flags.boolean("stacks", &given.stacks, "In a cluster directory: draw the stacks alone, without their resources.");
  flags.boolean("only", &given.run.only, "In a cluster directory: only the named stacks, without their dependencies.");
  int depth = 0;
  bool cycles = false;
  flags.text(
      "type", &given.type, "TYPE",
      "plan, plan-refresh-only or apply draw an arrow from each object to those it depends on. plan-destroy draws "
      "the order in which objects are destroyed.");
  flags.boolean("draw-cycles", &cycles,
                "For compatibility with Terraform. Has no effect: a cycle is always an error that names its objects.");
  flags.integer("module-depth", &depth, "N", "");
  given.run.add_variables_to(flags);
  Arguments rest;
  if (auto code = context.parse(flags, arguments, &rest)) return *code;
  if (given.stacks && !given.plans.empty())
    return context.fail("-stacks and -plan can't be combined",
                        "-plan colors resources, and -stacks draws no resources. Leave out one of the two options.");
  const bool of_stacks = given.stacks || is_cluster_directory(context.files);
  GraphRun run(context, std::move(given));
  if (!run.choose_format() || !run.read_plans()) return 1;
  bool drawn = of_stacks ? run.draw_stacks(rest) : run.draw_root();
  return drawn ? run.write() : 1;
}

}  // namespace terrace::cli
