// terrace state mv: moves objects to other addresses, in the same state or to another file. It rejects the same moves
// as Terraform.
#include "cli/commands/state_commands.h"

#include <algorithm>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/json_fields.h"
#include "cli/commands/state_edit.h"
#include "state/address.h"

namespace terrace::cli {

namespace {

using Place = std::pair<state::ResourceAddress, state::InstanceKey>;

struct MoveError {
  std::string summary;
  std::string detail;
};

// The source and destination of each object.
using Moves = std::vector<std::pair<Place, Place>>;
using Planned = Result<Moves, MoveError>;

bool is_in_module(const state::ResourceAddress& address, const std::string& module) {
  return address.module == module || address.module.starts_with(module + ".");
}

class MovePlan {
 public:
  // `destination` may be the same state as `source`.
  MovePlan(const state::State& source, const state::State& destination, state::Address from, state::Address to)
      : source_(source), destination_(destination), from_(std::move(from)), to_(std::move(to)) {}

  Planned make() const {
    if (from_.is_module()) return module();
    const auto found = source_.resources.find(from_.resource);
    if (found == source_.resources.end()) return no_match();
    const auto& instances = found->second.instances;
    const bool is_single = instances.size() == 1 && std::holds_alternative<std::monostate>(instances.begin()->first);
    return from_.has_key || is_single ? instance() : resource();
  }

 private:
  Planned no_match(const std::string& more = {}) const {
    return Failure<MoveError>{
        {"Invalid source address",
         fmt::format("Cannot move {}: does not match anything in the current state.{} To see what "
                     "the state holds, use \"terrace state list\". Nothing was changed.",
                     from_.text(), more)}};
  }
  Planned reject(const std::string& why) const {
    return Failure<MoveError>{{"Invalid target address", fmt::format("Cannot move {} to {}: {} Nothing was changed.",
                                                                     from_.text(), to_.text(), why)}};
  }
  Planned occupied(const char* what) const {
    return Failure<MoveError>{
        {"Invalid target address", fmt::format("Cannot move to {}: there is already {} at that address in the current "
                                               "state. Nothing was changed.",
                                               to_.text(), what)}};
  }
  bool is_same_kind() const {
    return from_.resource.mode == to_.resource.mode && from_.resource.type == to_.resource.type;
  }
  Planned other_kind() const {
    return Failure<MoveError>{{"Invalid state move request",
                               fmt::format("Cannot move {} to {}: resource types don't match. Nothing was changed.",
                                           from_.text(), to_.text())}};
  }

  // Plans the move of one module instance, including its child modules.
  Planned module() const {
    const std::string& module = from_.resource.module;
    Moves moves;
    bool has_instances = false;
    for (const auto& [address, resource] : source_.resources) {
      has_instances = has_instances || address.module.starts_with(module + "[");
      if (!is_in_module(address, module)) continue;
      state::ResourceAddress target = address;
      target.module = to_.resource.module + address.module.substr(module.size());
      for (const auto& [key, each] : resource.instances) moves.push_back({{address, key}, {target, key}});
    }
    if (moves.empty())
      return no_match(has_instances ? " It has several instances. Move them one by one, with their keys." : "");
    if (!to_.is_module()) return reject("the target must also be a module.");
    for (const auto& [address, resource] : destination_.resources) {
      const bool leaves = &source_ == &destination_ && is_in_module(address, module);
      if (!leaves && is_in_module(address, to_.resource.module)) return occupied("a module");
    }
    return moves;
  }

  Planned resource() const {
    if (to_.is_module() || to_.has_key)
      return reject(
          "the source is a whole resource (not a resource instance) so the target must also be a whole "
          "resource.");
    if (!is_same_kind()) return other_kind();
    if (destination_.resources.contains(to_.resource)) return occupied("a resource");
    Moves moves;
    for (const auto& [key, each] : source_.resources.at(from_.resource).instances)
      moves.push_back({{from_.resource, key}, {to_.resource, key}});
    return moves;
  }

  Planned instance() const {
    if (source_.find(from_.resource, from_.key) == nullptr) return no_match();
    if (to_.is_module()) return reject("the target must also be a resource instance.");
    if (!is_same_kind()) return other_kind();
    if (destination_.find(to_.resource, to_.key) != nullptr) return occupied("a resource instance");
    return Moves{{{from_.resource, from_.key}, {to_.resource, to_.key}}};
  }

  const state::State& source_;
  const state::State& destination_;
  state::Address from_, to_;
};

void apply_moves(const Moves& moves, state::State& source, state::State& destination) {
  std::vector<std::pair<std::string, state::Instance>> taken;
  for (const auto& [from, to] : moves) {
    state::Resource& resource = source.resources.at(from.first);
    taken.emplace_back(resource.provider, std::exchange(resource.instances[from.second], {}));
    source.prune(from.first, from.second);
  }
  for (std::size_t i = 0; i < moves.size(); ++i) {
    const Place& to = moves[i].second;
    destination.at(to.first, to.second, taken[i].first) = std::move(taken[i].second);
  }
}

}  // namespace

int state_mv(Context& context, const Arguments& arguments) {
  StateEditFlags edit, out;
  bool dry_run = false;
  Flags flags("state mv [options] SOURCE DESTINATION",
              "Moves objects to another address in the state. The real infrastructure is not changed.");
  flags.boolean("dry-run", &dry_run, "Only show what would be moved.");
  edit.add_to(flags);
  flags.text("state-out", &out.path, "PATH",
             "Move the objects to this state file. It is created if it does not exist.");
  flags.text("backup-out", &out.backup, "PATH", "Where to save a backup of that state.");
  Arguments rest;
  if (auto code = context.parse_by_usage(flags, arguments, &rest)) return *code;
  Result<state::Address, std::string> from = state::parse_address(rest[0]);
  if (!from) return context.fail("Invalid source address", from.error());
  Result<state::Address, std::string> to = state::parse_address(rest[1]);
  if (!to) return context.fail("Invalid destination address", to.error());

  StateEdit source(context, edit, "state-mv");
  if (!source.open()) return 1;
  std::unique_ptr<StateEdit> other;
  if (!out.path.empty() && !source.is_file(out.path)) {
    out.lock = edit.lock;
    out.lock_timeout = edit.lock_timeout;
    other = std::make_unique<StateEdit>(context, out, "state-mv");
    if (!other->open_second()) return 1;
  }
  StateEdit& destination = other ? *other : source;
  const Planned moves = MovePlan(source.state(), destination.state(), *from, *to).make();
  if (!moves) return context.fail(moves.error().summary, moves.error().detail);
  context.print(fmt::format("{} {} to {}\n", dry_run ? "Would move" : "Move", json_text(nlohmann::json(rest[0])),
                            json_text(nlohmann::json(rest[1]))));
  if (dry_run) return 0;
  apply_moves(*moves, source.state(), destination.state());
  // Save the destination first: after a crash in between, the objects are in both states instead of neither.
  if ((other && !other->save()) || !source.save()) return 1;
  context.print("Successfully moved 1 object(s).\n");
  return 0;
}

}  // namespace terrace::cli
