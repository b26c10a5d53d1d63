#include "plan/offline.h"

#include <map>
#include <memory>

#include "plan/value_table.h"
#include "schema/sameness.h"

namespace terrace::plan {

namespace {

class OfflineWalk {
 public:
  OfflineWalk(Configured& desired, schema::ProviderRegistry& registry, const RemoteOutputs& remote_outputs)
      : desired_(desired), registry_(registry), remote_outputs_(remote_outputs), values_(desired) {}

  Checked<lang::Value> run() {
    desired_.begin(values_, false);
    if (!passes(desired_.check_variables(), {})) return {lang::Value::dynamic(), std::move(found_)};
    // Resources come after those that they refer to.
    for (uint32_t unit = 0; unit < desired_.resources().size(); ++unit) {
      if (!desired_.resources()[unit].relay && !evaluate_resource(unit)) values_.fail(unit);
    }
    for (uint32_t i = 0; i < desired_.providers().size(); ++i) check_provider(i);
    std::vector<lang::Value::Member> outputs;
    for (uint32_t i = 0; i < desired_.outputs().size(); ++i) {
      Checked<lang::Value> output = desired_.evaluate_output(i);
      // A state does not store null outputs.
      if (passes(std::move(output.diagnostics), desired_.outputs()[i].range) && !output.value.is_null())
        outputs.emplace_back(desired_.outputs()[i].name, output.value.without_marks_deep());
    }
    if (!found_.has_errors()) passes(desired_.check_modules(), {});
    lang::Value all = found_.has_errors() ? lang::Value::dynamic() : lang::Value::object(std::move(outputs));
    return {std::move(all), std::move(found_)};
  }

 private:
  // Records the errors and failed checks. Returns false after an error.
  bool passes(Diagnostics diagnostics, const SourceRange& range, const std::string& address = {}) {
    bool is_valid = true;
    for (Diagnostic& each : diagnostics.items()) {
      const bool is_error = each.severity == Severity::kError;
      const bool is_failed_check = each.code == Code::kCheckAssertion && each.rule.valid();
      if ((!is_error && !is_failed_check) || each.code == Code::kUnknownExpansion) continue;
      if (!each.subject.valid()) each.subject = range;
      if (each.address.empty()) each.address = address;
      found_.add(std::move(each));
      is_valid = is_valid && !is_error;
    }
    return is_valid;
  }

  schema::Provider* provider(uint32_t index) {
    const std::string& source = desired_.providers()[index].source;
    std::unique_ptr<schema::Provider>& made = providers_[source];
    if (!made) made = registry_.make(source);
    return made.get();
  }

  void check_provider(uint32_t index) {
    if (provider(index) == nullptr) return;
    const SourceRange& range = desired_.providers()[index].range;
    Checked<lang::Value> config = desired_.evaluate_provider(index);
    if (passes(std::move(config.diagnostics), range)) passes(provider(index)->validate_provider(config.value), range);
  }

  // Returns false if the resource's value stays unknown as a whole.
  bool evaluate_resource(uint32_t unit) {
    const DesiredResource& resource = desired_.resources()[unit];
    schema::Provider* owner = provider(resource.provider);
    const schema::TypeSchema* type = owner != nullptr ? owner->schema().find(resource.mode, resource.type) : nullptr;
    if (type == nullptr || resource.mode == state::Mode::kEphemeral) return false;
    bool is_unknown = false;
    Checked<Expansion> expansion = desired_.expand_known(unit, is_unknown);
    if (!passes(std::move(expansion.diagnostics), resource.range) || is_unknown) return false;
    values_.begin(unit);
    for (const DesiredInstance& instance : expansion.value.instances) {
      const std::string& module = desired_.module_address(instance.module);
      const std::string address =
          state::ResourceAddress{module, resource.mode, resource.type, resource.name}.instance_text(instance.key);
      if (!passes(desired_.check_request(unit, instance), resource.range, address)) return false;
      Checked<lang::Value> config = desired_.evaluate(unit, instance);
      if (!passes(std::move(config.diagnostics), resource.range, address)) return false;
      Diagnostics rejected = resource.mode == state::Mode::kData
                                 ? owner->validate_data(resource.type, config.value)
                                 : owner->validate_resource(resource.type, config.value);
      if (!passes(std::move(rejected), resource.range, address)) return false;
      values_.set(unit, *type, module, instance.key, known_part(resource, instance, *type, config.value));
    }
    return true;
  }

  // Returns the object with the arguments that the configuration sets. A provider or the state may fill in all others.
  lang::Value known_part(const DesiredResource& resource, const DesiredInstance& instance,
                         const schema::TypeSchema& type, const lang::Value& config) const {
    const bool follows_config = !resource.ignore_all && resource.meta->ignore_changes.empty();
    const bool reads_outputs = resource.type == "terraform_remote_state" && config.attribute("defaults").is_null() &&
                               config.attribute("workspace").is_null();
    std::vector<lang::Value::Member> members;
    for (const lang::Type::Attribute& each : type.implied_type.attributes()) {
      const lang::Value& set = config.attribute(each.name);
      const bool is_set = set.has_content() && !schema::is_empty(set) && type.block.find_block(each.name) == nullptr;
      if (reads_outputs && each.name == "outputs")
        members.emplace_back(each.name, remote_outputs_(resource.config_address, instance.key));
      else
        members.emplace_back(each.name, follows_config && is_set ? set : lang::Value::unknown(each.type));
    }
    return schema::mark_sensitive(type.block, lang::Value::object(std::move(members)));
  }

  Configured& desired_;
  schema::ProviderRegistry& registry_;
  const RemoteOutputs& remote_outputs_;
  ValueTable values_;
  std::map<std::string, std::unique_ptr<schema::Provider>> providers_;  // by source
  Diagnostics found_;
};

}  // namespace

Checked<lang::Value> evaluate_offline(Configured& desired, schema::ProviderRegistry& registry,
                                      const RemoteOutputs& remote_outputs) {
  return OfflineWalk(desired, registry, remote_outputs).run();
}

}  // namespace terrace::plan
