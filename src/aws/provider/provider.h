// The provider registry.terraform.io/hashicorp/aws: the tables of resource types behind the interface of
// schema::Provider. src/cli puts it into the registry.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "aws/provider/backend.h"
#include "schema/provider.h"

namespace terrace::aws {

inline constexpr std::string_view kAwsSource = "registry.terraform.io/hashicorp/aws";

// What all instances of a process share: effects, and one connection for each way to AWS. Outlives them.
class ProviderPool {
 public:
  // `requests_in_flight` is read when a connection is made, and holds for each service; null or 0 is the client's own
  // limit.
  ProviderPool(SessionEffects effects, Environment environment, const int* requests_in_flight = nullptr)
      : effects_(effects), environment_(std::move(environment)), requests_in_flight_(requests_in_flight) {}

  // The backend of a configuration (provider attributes as JSON); its connection is made, with the credentials tried,
  // when one like it is first asked for.
  Task<Checked<std::shared_ptr<Backend>>> open(nlohmann::json config);
  // Whether Ctrl-C was pressed; may be empty.
  std::function<bool()> is_interrupted;
  std::optional<Duration> longest_capacity_wait;

 private:
  struct Entry {
    explicit Entry(Loop& loop) : done(loop) {}
    Event done;
    Checked<std::shared_ptr<Connection>> result;
  };
  Task<void> connect(nlohmann::json config, std::shared_ptr<Entry> entry);

  SessionEffects effects_;
  Environment environment_;
  const int* requests_in_flight_;
  YoungObjects young_{effects_.loop, is_interrupted};
  std::map<std::string, std::shared_ptr<Entry>> entries_;
};

// `working_directory` is what relative file names start from; empty means the process's own.
std::unique_ptr<schema::Provider> make_aws_provider(ProviderPool& pool, std::string working_directory,
                                                    bool shares_public_zones = false);

}  // namespace terrace::aws
