#include "plan/provider_table.h"

#include <fmt/format.h>

#include "plan/lacking.h"
#include "state/value_json.h"

namespace terrace::plan {

using lang::Value;

namespace {

std::string_view source_in(std::string_view address) {
  size_t start = address.find("provider[\"");
  if (start == std::string::npos) return {};
  start += 10;
  size_t end = address.find("\"]", start);
  return end == std::string::npos ? std::string_view() : address.substr(start, end - start);
}

}  // namespace

std::string provider_source(const std::string& address) {
  return std::string(source_in(address));
}

std::string config_address(const state::ResourceAddress& address) {
  const std::string& module = address.module;
  if (module.find('[') == std::string::npos) return address.text();
  std::string out;
  for (size_t i = 0; i < module.size(); ++i) {
    if (module[i] != '[') {
      out += module[i];
      continue;
    }
    bool quoted = false;
    for (++i; i < module.size() && (quoted || module[i] != ']'); ++i) {
      if (quoted && module[i] == '\\')
        ++i;
      else if (module[i] == '"')
        quoted = !quoted;
    }
  }
  state::ResourceAddress plain = address;
  plain.module = std::move(out);
  return plain.text();
}

const schema::TypeSchema* schema_of(schema::ProviderRegistry& registry, const std::string& provider,
                                    const state::ResourceAddress& address) {
  return registry.type(source_in(provider), address.mode, address.type);
}

ProviderTable::ProviderTable(Environment environment, Desired& desired) : environment_(environment), desired_(desired) {
  for (size_t i = 0; i < desired.providers().size(); ++i)
    slots_[desired.providers()[i].address].desired = static_cast<int>(i);
}

bool ProviderTable::independent(const std::string& address) const {
  auto slot = slots_.find(address);
  if (slot == slots_.end() || slot->second.desired < 0) return true;
  return desired_.providers()[static_cast<size_t>(slot->second.desired)].needs.empty();
}

const schema::TypeSchema* ProviderTable::type_schema(const std::string& source, state::Mode mode,
                                                     const std::string& type) {
  return environment_.providers.type(source, mode, type);
}

schema::Provider* ProviderTable::for_instance(schema::Provider* provider, const std::string& address,
                                              const state::ResourceAddress& resource,
                                              const state::InstanceKey& key) const {
  if (provider == nullptr || !environment_.override_for) return provider;
  schema::Provider* mock = environment_.override_for(address, resource, key);
  return mock != nullptr ? mock : provider;
}

void ProviderTable::drop_ephemeral() {
  for (auto& [address, slot] : slots_) {
    if (!slot.is_ephemeral) continue;
    slot.provider.reset();
    slot.configured = false;
  }
}

Task<Diagnostics> ProviderTable::remove_marks() {
  Diagnostics diagnostics;
  for (auto& [address, slot] : slots_) {
    if (!slot.configured) continue;
    Task<Diagnostics> removing = slot.provider->remove_marks();
    diagnostics.append(co_await removing);
  }
  co_return diagnostics;
}

Task<schema::Provider*> ProviderTable::get(std::string address, Diagnostics& diagnostics) {
  Slot& slot = slots_[address];
  while (slot.configuring) {
    Event& other = *slot.configuring;
    co_await other;
  }
  if (slot.failed) co_return nullptr;
  if (slot.configured) co_return slot.provider.get();
  const DesiredProvider* desired =
      slot.desired < 0 ? nullptr : &desired_.providers()[static_cast<size_t>(slot.desired)];
  SourceRange range = desired ? desired->range : SourceRange{};
  if (!slot.provider && environment_.mock_for) slot.provider = environment_.mock_for(address);
  // A default configuration may be left out of the files; another one holds settings that nothing else knows.
  if (!slot.provider && !desired && address != fmt::format("provider[\"{}\"]", provider_source(address))) {
    diagnostics.error(
        "Provider configuration not present",
        fmt::format("Objects in the state belong to {}, which is no longer in the configuration. Add the provider "
                    "block again to keep or to destroy them. You can remove it once they are gone.",
                    address));
    slot.failed = true;
    co_return nullptr;
  }
  if (!slot.provider) {
    std::string source = provider_source(address);
    slot.provider = environment_.providers.make(source);
    if (!slot.provider) {
      diagnostics.append(lacking_provider(source.empty() ? address : source, range));
      slot.failed = true;
      co_return nullptr;
    }
  }
  Value config = schema::empty_value(slot.provider->schema().provider);
  if (desired) {
    Checked<Value> evaluated = desired_.evaluate_provider(static_cast<uint32_t>(slot.desired));
    bool wrong = evaluated.diagnostics.has_errors();
    diagnostics.append(std::move(evaluated.diagnostics));
    if (wrong) {
      slot.failed = true;
      co_return nullptr;
    }
    config = std::move(evaluated.value);
  }
  bool known = config.is_wholly_known();
  slot.is_ephemeral = any(config.marks_deep() & lang::Marks::kEphemeral);
  Diagnostics said = slot.provider->validate_provider(config);
  if (!said.has_errors()) {
    slot.configuring = std::make_unique<Event>(environment_.loop);
    Task<Diagnostics> configuring = slot.provider->configure(config.without_marks_deep());
    said.append(co_await configuring);
    std::unique_ptr<Event> done = std::move(slot.configuring);
    done->set();
    finished_.push_back(std::move(done));
  }
  bool wrong = said.has_errors();
  for (Diagnostic& diagnostic : said.items()) {
    if (!diagnostic.subject.valid()) diagnostic.subject = range;
  }
  diagnostics.append(std::move(said));
  if (wrong) {
    slot.failed = true;
    co_return nullptr;
  }
  slot.configured = known;
  co_return slot.provider.get();
}

}  // namespace terrace::plan
