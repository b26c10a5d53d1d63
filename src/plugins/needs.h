// Works out what a configuration and its state need external providers for.
#pragma once

#include <array>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "plugins/combined.h"
#include "plugins/installer.h"
#include "schema/uses.h"

namespace terrace::plugins {

using Version = std::array<int64_t, 3>;

// The release that a built-in provider stands in for.
struct StandIn {
  Version version{};
  // The members below are set if the external provider takes over when another major version is required.
  // Says how the built-in provider differs from the older `version` for these types, and what becomes of the state.
  std::string (*differences)(const Version& version, const std::set<TypeName>& types) = nullptr;
  // Gives the built-in provider the attributes of an older major version.
  std::unique_ptr<schema::Provider> (*as_older)(std::unique_ptr<schema::Provider> built_in, int64_t major) = nullptr;
  std::vector<ExternalArgument> arguments = {};
};
using StandIns = std::map<std::string, StandIn>;  // by source

// A constraint or a lock file's entry that excludes the major version of a built-in provider.
struct Pin {
  std::string reason;             // a clause: the configuration requires version "~> 5.0"
  std::optional<Version> newest;  // that it allows
};

struct ExternalNeed {
  ProviderNeed provider;
  const StandIn* stand_in = nullptr;
  bool is_whole = false;     // the provider is not built in, or the user chose the external one
  bool is_declared = false;  // it is not built in, and the lock file must list it even if nothing uses it
  std::optional<Pin> pin;
  // By type, the arguments that the built-in provider lacks, as "block.name". The type of the provider block is "".
  std::map<TypeName, std::set<std::string>> arguments;
  std::set<TypeName> built_in_types;      // that are in use
  std::map<std::string, int64_t> stored;  // the schema versions of the built-in resource types in the state

  // Returns true if nothing can be planned without the external provider.
  bool is_required() const { return is_whole || !provider.types.empty(); }
  // Returns true if the external provider is to serve all types, provided that it is installed.
  bool is_pinned() const { return !is_whole && pin && stand_in->differences != nullptr; }
  bool is_wanted() const { return is_required() || is_declared || is_pinned() || !arguments.empty(); }
};

class Needs {
 public:
  // Arguments are examined only for the providers in `locked`, unless `is_installing`. All references must outlive
  // this object.
  Needs(schema::ProviderRegistry& built_in, const StandIns& stand_ins, const CliConfig& config, const LockFile& locked,
        bool is_installing)
      : built_in_(built_in), stand_ins_(stand_ins), config_(config), locked_(locked), is_installing_(is_installing) {}

  // Adds to what earlier calls found. Only the source ranges of the last call are kept.
  void add(const std::vector<schema::TypeUse>& uses);
  const std::map<std::string, ExternalNeed>& by_source() const { return needs_; }

 private:
  void add_use(const schema::TypeUse& use, ExternalNeed& need);
  void add_arguments(const schema::TypeUse& use, const schema::Block& block, ExternalNeed& need);
  std::optional<Pin> pin_of(const ExternalNeed& need) const;

  schema::ProviderRegistry& built_in_;
  const StandIns& stand_ins_;
  const CliConfig& config_;
  const LockFile& locked_;
  bool is_installing_;
  std::map<std::string, ExternalNeed> needs_;
};

}  // namespace terrace::plugins
