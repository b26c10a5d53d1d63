#include "plugins/programs.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/encoding.h"
#include "plugins/schemas.h"
#include "plugins/wire.h"

namespace terrace::plugins {

namespace {

// Returns the first line of a cache file. The checksum shows that the rest is what was checked and stored.
std::string cache_header(int protocol, std::string_view response) {
  return fmt::format("terrace provider schema 3, protocol {}, {}\n", protocol, hex_encode(crc32(response)));
}

}  // namespace

PluginHost::PluginHost(Loop& loop, Readiness& readiness, FileSystem& files, Random& random, Log& log,
                       HostSettings settings)
    : impl_(std::make_unique<Impl>(Services{loop, readiness, files, random, log, std::move(settings)})) {}

PluginHost::~PluginHost() = default;

void PluginHost::interrupt() {
  impl_->programs.interrupt();
}

Programs::~Programs() {
  std::vector<std::shared_ptr<Process>> left;
  for (const std::weak_ptr<Process>& one : running_) {
    if (std::shared_ptr<Process> process = one.lock()) left.push_back(std::move(process));
  }
  for (const std::shared_ptr<Process>& process : left) process->request_shutdown();
  for (const std::shared_ptr<Process>& process : left) process->end();
}

std::string Programs::cache_file(const PluginProgram& program) {
  // A dev override may change at any time, so it is not cached.
  if (services_.settings.cache.empty() || program.version.empty()) return "";
  const Result<FileInfo, FileError> info = services_.files.info(program.path);
  if (!info.ok()) return "";
  std::string name = fmt::format("{}_{}_{:x}_{:x}_{}", program.source, program.version, info->size, info->modified_ns,
                                 program.checksum);
  std::replace(name.begin(), name.end(), '/', '_');
  return join_path(services_.settings.cache, name);
}

std::shared_ptr<const Schemas> Programs::cached(const PluginProgram& program) {
  const std::string path = cache_file(program);
  if (path.empty()) return nullptr;
  Result<std::string, FileError> text = services_.files.read(path);
  if (!text.ok()) return nullptr;
  const std::string header = text->substr(0, text->find('\n') + 1);
  text->erase(0, header.size());
  const int protocol = header.find("protocol 5") == std::string::npos ? 6 : 5;
  if (header != cache_header(protocol, *text)) return nullptr;
  return std::make_shared<const Schemas>(Schemas{read_schemas_on_demand(*std::move(text), protocol), {}});
}

std::shared_ptr<Process> Programs::start(const PluginProgram& program, Diagnostics& diagnostics) {
  auto process = std::make_shared<Process>(services_, program);
  diagnostics = process->start();
  if (diagnostics.has_errors()) return nullptr;
  std::erase_if(running_, [](const std::weak_ptr<Process>& one) { return one.expired(); });
  running_.push_back(process);
  return process;
}

std::shared_ptr<const Schemas> Programs::fetch_schemas(const PluginProgram& program,
                                                       const std::shared_ptr<Process>& process) {
  Schemas found;
  found.diagnostics = process->connect();
  if (found.diagnostics.has_errors()) return std::make_shared<const Schemas>(std::move(found));
  Response response = process->call_blocking(process->protocol() == 5 ? "GetSchema" : "GetProviderSchema", "");
  if (!response.ok()) {
    found.diagnostics = response.diagnostics;
    return std::make_shared<const Schemas>(std::move(found));
  }
  // Older providers don't have this call.
  response.message +=
      MessageWriter().text(kIdentitiesField, process->call_blocking("GetResourceIdentitySchemas", "").message).str();
  Checked<schema::ProviderSchema> read = read_schemas(response.message, process->protocol());
  found.types = std::move(read.value);
  found.diagnostics = std::move(read.diagnostics);
  const std::string path = cache_file(program);
  if (!found.diagnostics.has_errors()) {
    idle_[program.path].push_back(process);
    // The cache is only an optimization: without it the next run fetches the schemas again.
    if (!path.empty() && services_.files.make_directories(services_.settings.cache, 0700).ok())
      (void)services_.files.write_atomic(path, cache_header(process->protocol(), response.message) + response.message,
                                         0600);
  }
  return std::make_shared<const Schemas>(std::move(found));
}

void Programs::load(const std::vector<PluginProgram>& programs) {
  std::vector<std::pair<PluginProgram, std::shared_ptr<Process>>> started;
  for (const PluginProgram& program : programs) {
    std::shared_ptr<const Schemas>& known = schemas_[program.path];
    if (!known) known = cached(program);
    if (known) continue;
    Diagnostics diagnostics;
    std::shared_ptr<Process> process = start(program, diagnostics);
    known = std::make_shared<const Schemas>(Schemas{{}, std::move(diagnostics)});
    if (process) started.emplace_back(program, std::move(process));
  }
  for (const auto& [program, process] : started) schemas_[program.path] = fetch_schemas(program, process);
}

std::shared_ptr<const Schemas> Programs::schemas(const PluginProgram& program) {
  load({program});
  return schemas_[program.path];
}

std::shared_ptr<Process> Programs::take(const PluginProgram& program, Diagnostics& diagnostics) {
  std::vector<std::shared_ptr<Process>>& idle = idle_[program.path];
  while (!idle.empty()) {
    std::shared_ptr<Process> process = std::move(idle.back());
    idle.pop_back();
    if (!process->has_ended()) return process;
  }
  std::shared_ptr<Process> process = start(program, diagnostics);
  if (process) diagnostics = process->connect();
  return diagnostics.has_errors() ? nullptr : process;
}

void Programs::release(std::shared_ptr<Process> process, bool is_configured) {
  if (!process || process->has_ended()) return;
  if (is_configured)
    process->end();
  else
    idle_[process->program().path].push_back(std::move(process));
}

void Programs::interrupt() {
  for (const std::weak_ptr<Process>& one : running_) {
    if (const std::shared_ptr<Process> process = one.lock()) process->interrupt();
  }
}

}  // namespace terrace::plugins
