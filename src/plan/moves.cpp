#include "plan/moves.h"

#include <fmt/format.h>

#include <nlohmann/json.hpp>

#include <algorithm>
#include <optional>
#include <unordered_set>
#include <utility>

#include "base/json_fields.h"
#include "diag/location.h"
#include "plan/plan_run.h"
#include "state/value_json.h"

namespace terrace::plan {

namespace {

using state::Address;
using state::InstanceKey;
using state::ModuleStep;
using state::ResourceAddress;

// An instance in the state, with its modules step by step.
struct Spot {
  std::vector<ModuleStep> modules;
  ResourceAddress resource;  // without the module
  InstanceKey key;

  std::string text() const {
    std::string module = state::module_text(modules);
    return module.empty() ? resource.instance_text(key) : module + "." + resource.instance_text(key);
  }
};

// One end of a move as a pattern of addresses; a key that is missing stands for any.
struct Pattern {
  std::vector<std::pair<std::string, std::optional<InstanceKey>>> modules;
  std::optional<ResourceAddress> resource;  // nothing for a module
  std::optional<InstanceKey> key;

  bool operator==(const Pattern&) const = default;

  // Can an address be of both? One of them may be a module around the other.
  bool meets(const Pattern& other) const {
    auto unify = [](const std::optional<InstanceKey>& a, const std::optional<InstanceKey>& b) {
      return !a || !b || *a == *b;
    };
    std::size_t common = std::min(modules.size(), other.modules.size());
    for (std::size_t i = 0; i < common; ++i) {
      if (modules[i].first != other.modules[i].first || !unify(modules[i].second, other.modules[i].second))
        return false;
    }
    if (modules.size() > common && other.resource) return false;
    if (other.modules.size() > common && resource) return false;
    return !resource || !other.resource || (*resource == *other.resource && unify(key, other.key));
  }

  // Is it a part of the other: inside that module, or an instance of that resource?
  bool is_within(const Pattern& other) const {
    if (!meets(other)) return false;
    return other.resource ? resource && key && !other.key : resource || modules.size() > other.modules.size();
  }

  std::string text() const {
    auto key_of = [](const std::optional<InstanceKey>& one) { return one ? state::key_text(*one) : "[*]"; };
    std::string text;
    for (const auto& [name, module_key] : modules)
      text += (text.empty() ? "module." : ".module.") + name + key_of(module_key);
    if (resource) text += (text.empty() ? "" : ".") + resource->text() + key_of(key);
    return text;
  }
};

class Rule {
 public:
  explicit Rule(Move move)
      : move_(std::move(move)),
        around_(state::module_steps(move_.module)),
        from_modules_(state::module_steps(move_.from.resource.module)),
        to_modules_(state::module_steps(move_.to.resource.module)) {
    auto no_key = [](const std::vector<ModuleStep>& steps) {
      return std::holds_alternative<std::monostate>(steps.back().key);
    };
    all_instances_ = move_.from.is_module() ? no_key(from_modules_) && no_key(to_modules_)
                                            : !move_.from.has_key && !move_.to.has_key;
  }

  const Move& move() const { return move_; }
  bool all_instances() const { return all_instances_; }
  Pattern from() const { return pattern(move_.from, from_modules_); }
  Pattern to() const { return pattern(move_.to, to_modules_); }
  // Does it only change the key of a module, in which `other` may be declared?
  bool changes_key_around(const Rule& other) const {
    return move_.from.is_module() && around_.size() < other.around_.size() &&
           std::ranges::equal(from_modules_, to_modules_, {}, &ModuleStep::name, &ModuleStep::name);
  }
  std::string from_text() const { return absolute(move_.from); }
  std::string to_text() const { return absolute(move_.to); }

  // Where the instance goes; nothing where the move is not about it.
  std::optional<Spot> target(const Spot& place) const {
    if (!move_.from.is_module() &&
        (place.resource.type != move_.from.resource.type || place.resource.name != move_.from.resource.name ||
         place.resource.mode != move_.from.resource.mode))
      return std::nullopt;
    std::size_t inside = around_.size();
    std::size_t end = inside + from_modules_.size();
    if (place.modules.size() < end || (!move_.from.is_module() && place.modules.size() != end)) return std::nullopt;
    for (std::size_t i = 0; i < inside; ++i) {
      if (place.modules[i].name != around_[i].name) return std::nullopt;
    }
    for (std::size_t i = inside; i < end; ++i) {
      const ModuleStep& wanted = from_modules_[i - inside];
      bool any_key = move_.from.is_module() && all_instances_ && i + 1 == end;
      if (place.modules[i].name != wanted.name || (!any_key && place.modules[i].key != wanted.key)) return std::nullopt;
    }
    if (!move_.from.is_module() && !all_instances_ && place.key != move_.from.key) return std::nullopt;

    Spot target = place;
    target.modules.assign(place.modules.begin(), place.modules.begin() + static_cast<std::ptrdiff_t>(inside));
    target.modules.insert(target.modules.end(), to_modules_.begin(), to_modules_.end());
    if (move_.from.is_module()) {
      if (all_instances_) target.modules.back().key = place.modules[end - 1].key;
      target.modules.insert(target.modules.end(), place.modules.begin() + static_cast<std::ptrdiff_t>(end),
                            place.modules.end());
    } else {
      target.resource = move_.to.resource;
      target.resource.module.clear();
      if (!all_instances_) target.key = move_.to.key;
    }
    return target;
  }

 private:
  std::string absolute(const Address& address) const {
    return move_.module.empty() ? address.text() : move_.module + "." + address.text();
  }

  Pattern pattern(const Address& address, const std::vector<ModuleStep>& modules) const {
    Pattern pattern;
    for (const ModuleStep& step : around_) pattern.modules.emplace_back(step.name, std::nullopt);
    for (const ModuleStep& step : modules) pattern.modules.emplace_back(step.name, step.key);
    if (address.is_module()) {
      if (all_instances_) pattern.modules.back().second.reset();
      return pattern;
    }
    pattern.resource = address.resource;
    pattern.resource->module.clear();
    if (!all_instances_) pattern.key = address.key;
    return pattern;
  }

  Move move_;
  std::vector<ModuleStep> around_;
  std::vector<ModuleStep> from_modules_;
  std::vector<ModuleStep> to_modules_;
  bool all_instances_ = false;  // neither end has a key: every instance goes and keeps its own
};

std::string place_text(const SourceRange& range) {
  return range.file == nullptr ? std::string()
                               : fmt::format("{},{}", file_and_line(range), start_position(range).column);
}

// "resource", "resource instance" or "module": what an end of the move is.
const char* noun(const Address& address) {
  return address.is_module() ? "module" : address.has_key ? "resource instance" : "resource";
}

Diagnostics contradictions(const std::vector<Rule>& rules) {
  Diagnostics diagnostics;
  for (std::size_t i = 0; i < rules.size(); ++i) {
    const Rule& rule = rules[i];
    if (rule.from() == rule.to()) {
      diagnostics.error("Redundant move statement",
                        fmt::format("This statement declares a move from {} to the same address, which is the same as "
                                    "not declaring this move at all.",
                                    rule.from_text()),
                        rule.move().range);
    }
    for (std::size_t j = 0; j < i; ++j) {
      const Rule& other = rules[j];
      bool same_from = other.from() == rule.from();
      bool same_to = other.to() == rule.to();
      if (same_from == same_to) continue;
      diagnostics.error(
          "Ambiguous move statements",
          fmt::format("A statement at {} declared that {} moved to {}, but this statement instead declares that {}.\n\n"
                      "Each {} can {} only one {} resource.",
                      place_text(other.move().range), other.from_text(), other.to_text(),
                      same_from ? "it moved to " + rule.to_text() : rule.from_text() + " moved there",
                      noun(rule.move().from), same_from ? "move to" : "have moved from",
                      same_from ? "destination" : "source"),
          rule.move().range);
    }
  }
  return diagnostics;
}

// A move that brings something to where another takes it from comes first. So does one that takes a part out of what
// another moves, and one that moves the whole into which another brings a part.
std::vector<Rule> in_order(std::vector<Rule> rules, Diagnostics& diagnostics) {
  std::vector<Pattern> from, to;
  for (const Rule& rule : rules) {
    from.push_back(rule.from());
    to.push_back(rule.to());
  }
  const auto waits_for = [&](std::size_t i, std::size_t j) {
    return i != j && (to[j].meets(from[i]) || from[j].is_within(from[i]) || to[i].is_within(to[j])) &&
           !rules[i].changes_key_around(rules[j]);
  };
  std::vector<Rule> ordered;
  std::vector<bool> done(rules.size());
  for (bool found = true; found && ordered.size() < rules.size();) {
    found = false;
    for (std::size_t i = 0; i < rules.size(); ++i) {
      bool ready = !done[i];
      for (std::size_t j = 0; ready && j < rules.size(); ++j) ready = done[j] || !waits_for(i, j);
      if (!ready) continue;
      done[i] = found = true;
      ordered.push_back(rules[i]);
    }
  }
  if (ordered.size() == rules.size()) return ordered;
  std::string chain;
  for (std::size_t i = 0; i < rules.size(); ++i) {
    if (!done[i])
      chain += fmt::format("\n  - {}: {} → {}", place_text(rules[i].move().range), from[i].text(), to[i].text());
  }
  diagnostics.error("Cyclic dependency in move statements",
                    fmt::format("The following chained move statements form a cycle, and so there is no final location "
                                "to move objects to:{}\n\nA chain of move statements must end with an address that "
                                "doesn't appear in any other statements, and which typically also refers to an object "
                                "still declared in the configuration.",
                                chain));
  return {};
}

// Setting or removing count leaves the first instance what it was.
std::vector<Move> implied_moves(const Desired& desired, const state::State& state) {
  // Those that would take over an instance without a key, and those that would take over the first of a count.
  std::unordered_set<std::string_view> counted, singles;
  const bool has_counts =
      std::ranges::any_of(state.resources, [](const auto& each) { return each.second.instances.contains(int64_t{0}); });
  for (uint32_t unit = 0; unit < desired.resources().size(); ++unit) {
    const DesiredResource& resource = desired.resources()[unit];
    const Repetition repetition = desired.repetition(unit);
    if (repetition == Repetition::kCount) counted.emplace(resource.config_address);
    if (repetition == Repetition::kSingle && has_counts && !resource.relay) singles.emplace(resource.config_address);
  }
  std::vector<Move> moves;
  for (const auto& [address, resource] : state.resources) {
    if (address.mode == state::Mode::kData) continue;
    bool single = resource.instances.contains(std::monostate{});
    bool first = resource.instances.contains(int64_t{0});
    if (single == first) continue;
    const std::unordered_set<std::string_view>& takers = single ? counted : singles;
    if (takers.empty() || !takers.contains(config_address(address))) continue;
    Move move;
    move.from.resource = move.to.resource = address;
    (single ? move.to : move.from).key = int64_t{0};
    (single ? move.to : move.from).has_key = true;
    moves.push_back(std::move(move));
  }
  return moves;
}

constexpr const char* kTerraformProvider = "provider[\"terraform.io/builtin/terraform\"]";

// An object of null_resource goes on as one of terraform_data
// (https://developer.hashicorp.com/terraform/language/resources/terraform-data).
state::ObjectPtr as_terraform_data(const state::Object& object) {
  using Json = nlohmann::ordered_json;
  const Json before = checked_json<Json>(object.attributes);
  Json after = {{"id", text_at(before, "id")}, {"input", nullptr}, {"output", nullptr}, {"triggers_replace", nullptr}};
  if (before.contains("triggers") && before["triggers"].is_object()) {
    const Json& triggers = before["triggers"];
    Json type = Json::object();
    for (const auto& [name, value] : triggers.items()) type[name] = "string";
    after["triggers_replace"] = {{"value", triggers}, {"type", {"object", type}}};
  }
  auto made = std::make_shared<state::Object>(object);
  made->schema_version = 0;
  made->attributes = json_text(after);
  if (!made->sensitive_attributes.empty())
    made->sensitive_attributes = state::encode_paths({{lang::PathStep::attribute("triggers_replace")}});
  return made;
}

void carry_out(const Desired& desired, const Rule& rule, state::State& state, MovedObjects& moved,
               Diagnostics& diagnostics) {
  struct Going {
    ResourceAddress address;
    InstanceKey key;
    Spot target;
  };
  std::vector<Going> going;
  for (const auto& [address, resource] : state.resources) {
    Spot place{state::module_steps(address.module), address, {}};
    place.resource.module.clear();
    for (const auto& [key, instance] : resource.instances) {
      place.key = key;
      if (std::optional<Spot> target = rule.target(place)) going.push_back({address, key, *std::move(target)});
    }
  }
  for (const Going& one : going) {
    std::string old_text = one.address.instance_text(one.key);
    std::string new_text = one.target.text();
    ResourceAddress target = one.target.resource;
    target.module = state::module_text(one.target.modules);
    const bool becomes_data = one.address.type == "null_resource" && target.type == "terraform_data";
    const bool is_converted = target.type != one.address.type && !becomes_data;
    const auto block = !is_converted ? desired.resources().end()
                                     : std::find_if(desired.resources().begin(), desired.resources().end(),
                                                    [wanted = config_address(target)](const DesiredResource& each) {
                                                      return each.config_address == wanted;
                                                    });
    if (is_converted && (block == desired.resources().end() || target.mode != state::Mode::kManaged)) {
      diagnostics.error("Unsupported `moved` across resource types",
                        fmt::format("{} can't move to {}, which has another type and is not a resource of the "
                                    "configuration. Move it directly to its final address.",
                                    old_text, new_text),
                        rule.move().range);
      continue;
    }
    const state::Instance* taken = state.find(target, one.target.key);
    if (taken != nullptr && !taken->empty()) {
      moved.blocked.emplace_back(old_text, new_text);
      continue;
    }
    std::string provider = state.resources.at(one.address).provider;
    state::Instance instance = std::exchange(state.at(one.address, one.key, provider), {});
    state.prune(one.address, one.key);
    if (auto earlier = moved.other_types.extract(old_text)) moved.other_types[new_text] = earlier.mapped();
    if (is_converted) {
      moved.other_types.try_emplace(new_text, MovedObjects::Origin{provider, one.address.type, rule.move().range});
      provider = desired.providers()[block->provider].address;
    }
    if (becomes_data) {
      if (instance.current) instance.current = as_terraform_data(*instance.current);
      for (auto& [deposed, object] : instance.deposed) object = as_terraform_data(*object);
    }
    state.at(target, one.target.key, becomes_data ? kTerraformProvider : provider) = std::move(instance);
    if (one.address.mode == state::Mode::kData) continue;
    auto before = moved.from.extract(old_text);
    moved.from[new_text] = before.empty() ? old_text : before.mapped();
  }
}

}  // namespace

Checked<MovedObjects> move_objects(const Desired& desired, state::State& state) {
  Checked<MovedObjects> result;
  Checked<std::vector<Move>> written = desired.moves();
  result.diagnostics = std::move(written.diagnostics);
  std::vector<Rule> rules(written.value.begin(), written.value.end());
  result.diagnostics.append(contradictions(rules));
  std::size_t explicit_rules = rules.size();
  for (Move& move : implied_moves(desired, state)) {
    Rule implied(std::move(move));
    // A `moved` block for any instance of the resource takes its place.
    Pattern resource = implied.from();
    resource.key.reset();
    bool said = false;
    for (std::size_t i = 0; i < explicit_rules && !said; ++i)
      said = !rules[i].move().from.is_module() && (rules[i].from().meets(resource) || rules[i].to().meets(resource));
    if (!said) rules.push_back(std::move(implied));
  }
  if (result.diagnostics.has_errors() || rules.empty()) return result;
  rules = in_order(std::move(rules), result.diagnostics);
  for (const Rule& rule : rules) carry_out(desired, rule, state, result.value, result.diagnostics);
  return result;
}

Diagnostics check_moves(const Desired& desired, const Plan& plan) {
  Diagnostics diagnostics;
  std::vector<std::pair<Spot, SourceRange>> declared;
  for (const Move& move : desired.moves().value) {
    Rule rule(move);
    if (declared.empty()) {
      for (const ResourceChange& change : plan.changes) {
        const PlannedResource& resource = plan.resource_of(change);
        if (!resource.in_config || change.action == Action::kDelete) continue;
        Spot place{state::module_steps(resource.address.module), resource.address, change.key};
        place.resource.module.clear();
        declared.emplace_back(std::move(place), desired.resources()[resource.unit].range);
      }
    }
    auto still = std::find_if(declared.begin(), declared.end(),
                              [&rule](const auto& one) { return rule.target(one.first).has_value(); });
    if (still == declared.end()) continue;
    bool instance = move.from.has_key && !move.from.is_module();
    diagnostics.error(
        "Moved object still exists",
        fmt::format("This statement declares a move from {}, but that {} is still declared at {}.\n\nChange your "
                    "configuration so that this {} will be declared as {} instead.",
                    rule.from_text(), noun(move.from), place_text(still->second),
                    instance ? "instance" : noun(move.from), rule.to_text()),
        move.range);
  }
  return diagnostics;
}

}  // namespace terrace::plan
