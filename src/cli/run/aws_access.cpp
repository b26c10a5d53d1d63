#include "cli/run/aws_access.h"

#include <fmt/format.h>

#include "backends/http_backend.h"
#include "backends/s3_backend.h"
#include "base/own_process.h"
#include "base/process_mark.h"
#include "cli/run/signals.h"

namespace terrace::cli {

namespace {

// Returns this process's identity for locks, with a callback that prints who holds a lock that it waits for.
state::Identity waiting_identity(Context& context) {
  state::Identity identity = process_identity();
  identity.on_wait = [&context](const std::string& who) {
    const std::string line =
        fmt::format("Waiting for the state lock{}...\n", who.empty() ? "" : ", which " + visible(who) + " holds");
    // Print it once, even if many stacks wait for the same run.
    if (context.shown_once.insert(line).second) context.terminal.print_error(line);
  };
  return identity;
}

state::Backends::Options backend_options(Context& context) {
  const Environment& environment = context.environment;
  state::Backends::Options options;
  options.data_directory = data_directory(environment);
  options.workspace = environment.get("TF_WORKSPACE");
  options.identity = waiting_identity(context);
  return options;
}

}  // namespace

std::string data_directory(const Environment& environment) {
  const std::string& set = environment.get("TF_DATA_DIR");
  return set.empty() ? ".terraform" : set;
}

AwsAccess::AwsAccess(Context& context, bool json)
    : effects{context.loop, context.network, context.files, context.random, models, processes, context.log},
      pool(effects, aws::process_environment(), &context.parallelism),
      s3(backends::make_s3_backend(pool, context.loop, context.random, waiting_identity(context))),
      http(backends::make_http_backend(context.loop, context.network, context.random, context.log,
                                       context.environment.all(), waiting_identity(context))),
      backends(context.loop, context.random, {{"http", http.get()}, {"s3", s3.get()}}, backend_options(context)),
      reporter(context, json),
      host{context.loop, context.files, context.random, context.environment.all(), pool, processes,
           backends,     reporter,      context.network} {
  pool.is_interrupted = [&context] { return context.signals != nullptr && context.signals->interrupt.requested; };
  pool.longest_capacity_wait = context.timeout;
}

state::Identity process_identity() {
  return {user_name(), host_name(), process_mark(), process_is_gone};
}

std::optional<state::State> read_state(Context& context, const std::string& path) {
  const AwsAccess aws(context);
  RootState::Place place;
  place.flags.state_path = path;
  return RootState(aws.host, std::move(place)).read();
}

}  // namespace terrace::cli
