// The plugins of a host: their cached schemas and their running processes.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "plugins/process.h"
#include "plugins/program.h"
#include "plugins/services.h"
#include "schema/schema.h"

namespace terrace::plugins {

struct Schemas {
  schema::ProviderSchema types;
  Diagnostics diagnostics;  // errors if the plugin did not return its schemas
};

class Programs {
 public:
  explicit Programs(Services services) : services_(std::move(services)) {}
  ~Programs();
  Programs(const Programs&) = delete;
  Programs& operator=(const Programs&) = delete;

  const Services& services() const { return services_; }
  // Loads the missing schemas, concurrently.
  void load(const std::vector<PluginProgram>& programs);
  std::shared_ptr<const Schemas> schemas(const PluginProgram& program);
  // Returns a connected, unconfigured process, or null with errors.
  std::shared_ptr<Process> take(const PluginProgram& program, Diagnostics& diagnostics);
  // Keeps an unconfigured process for the next take(), and stops a configured one.
  void release(std::shared_ptr<Process> process, bool is_configured);
  void interrupt();

 private:
  std::string cache_file(const PluginProgram& program);
  std::shared_ptr<const Schemas> cached(const PluginProgram& program);
  std::shared_ptr<Process> start(const PluginProgram& program, Diagnostics& diagnostics);
  std::shared_ptr<const Schemas> fetch_schemas(const PluginProgram& program, const std::shared_ptr<Process>& process);

  Services services_;
  std::map<std::string, std::shared_ptr<const Schemas>> schemas_;      // by the program's path
  std::map<std::string, std::vector<std::shared_ptr<Process>>> idle_;  // not configured, by path
  std::vector<std::weak_ptr<Process>> running_;
};

struct PluginHost::Impl {
  explicit Impl(Services services) : programs(std::move(services)) {}
  Programs programs;
};

}  // namespace terrace::plugins
