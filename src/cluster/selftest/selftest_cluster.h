// The cluster of a self-test: creates its folder, runs terrace commands on it, and removes it.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include <nlohmann/json_fwd.hpp>

#include "cluster/directory/agent_archives.h"
#include "cluster/host.h"
#include "cluster/selftest/selftest_report.h"

namespace terrace::cluster {

// The output and exit code of a command.
struct CommandRun {
  int code = 0;
  std::string command;  // "terrace up worker"
  std::string output;

  // Returns a failed check with the command's first error, and the end of its output as details.
  CheckResult failure() const;
  // Returns the first JSON object or list that begins a line of the output, or an empty object.
  nlohmann::json json() const;
};

// Returns a name for the self-test's cluster. If possible, the name begins with `parent`, the cluster of the working
// directory, so that the policy of that cluster's operators covers it.
std::string selftest_name(const std::string& parent, Random& random);

class SelftestCluster {
 public:
  SelftestCluster(const Host& host, std::string folder);

  bool has_record() const;
  // Starts a new self-test: connects to AWS and writes the folder. Changes nothing in AWS.
  Status<> create_folder(Values values, const AgentArchives& agents);
  // Opens the folder of an earlier self-test, and connects to the same account.
  Status<> open_folder();
  // Records that AWS is about to be changed. Only from then on does remove() destroy anything.
  Status<> begin_changes();
  // Destroys the cluster, checks that AWS has nothing left of it, and then deletes the folder. Does nothing
  // unless create_folder() wrote the folder or open_folder() opened it.
  CheckResult remove();

  // Read and write a file of the cluster's directory.
  Result<std::string, FileError> read(const std::string& name) { return host_.files.read(directory() + "/" + name); }
  Status<FileError> write(const std::string& name, const std::string& text);
  // Sets a variable in cluster.tfvars.
  Status<FileError> set_value(const std::string& name, const std::string& value);
  // Runs terrace in the cluster's directory. An interrupt is passed on to it, and it gets one after `limit`.
  CommandRun run(const std::vector<std::string>& arguments, std::optional<Duration> limit = std::nullopt);
  bool is_interrupted() const { return !host_.reporter.check_interrupt().ok(); }

  const Values& values() const { return values_; }
  const std::string& folder() const { return folder_; }
  const std::string& passphrase() const { return passphrase_; }
  aws::Backend& aws() { return *backend_; }
  std::string bucket() const;  // the cloudinit bucket

 private:
  std::map<std::string, std::string> first_values() const;
  Status<> lock();
  Status<> require_no_foreign_files() const;
  Status<> write_record();
  std::optional<CheckResult> destroy();
  Status<> remove_rest();
  std::string directory() const { return folder_ + "/cluster"; }

  const Host& host_;
  std::string folder_;
  std::string passphrase_;  // of the cluster's CA; stored nowhere
  Values values_;
  bool owns_folder_ = false;  // decided under the lock
  bool has_changed_aws_ = false;
  std::unique_ptr<FileLock> lock_;
  std::shared_ptr<aws::Backend> backend_;
};

}  // namespace terrace::cluster
