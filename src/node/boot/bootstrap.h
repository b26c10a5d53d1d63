// Keeping a node to its configuration: read from where its user-data says, taken up on each boot, and at once when the
// operator says so. The node's program runs it; `terraced bootstrap` does it once.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "aws/client.h"
#include "base/file_system.h"
#include "base/log.h"
#include "base/random.h"
#include "node/boot/ignition.h"
#include "node/boot/pending_reboot.h"
#include "node/runtime/bucket_watch.h"
#include "node/runtime/instance_metadata.h"
#include "node/runtime/settings.h"

namespace terrace::node {

struct BootstrapEffects {
  Loop& loop;
  Clock& clock;
  FileSystem& files;
  Random& random;
  aws::Client& client;
  InstanceMetadata& metadata;
  Log& log;
};

// What was last taken up; /var/lib/terrace/configuration/applied.json holds it.
struct Applied {
  std::string version;                         // node_configuration_version(); empty while it is half taken up
  std::string boot;                            // boot_identity() of when it was taken up
  std::map<std::string, std::string> files;    // SHA-256 by path: what this node wrote, and may remove
  std::vector<std::string> unsettled;          // paths that have changed, and whose units do not know of it yet
  std::map<std::string, int64_t> removed;      // by path, in nanoseconds since 1970; only files that a unit read
  std::map<std::string, std::string> waiting;  // the files whose changes wait for a reboot, with their vital units
};

// The version of a configuration: the first half of its SHA-256, in hex.
std::string node_configuration_version(const std::string& text);
class Bootstrap {
 public:
  // With `systemd` units are enabled, and those that changed restarted; otherwise they are files.
  Bootstrap(const BootstrapEffects& effects, std::string root, bool systemd);

  // Reads the configuration and writes what it says. Where the store does not answer, or holds one that cannot be used,
  // the last good one counts. Only what differs is written, each file whole; a file of an earlier version that nobody
  // has changed since goes with it. The error says why it is not taken up, or not all of it.
  Task<Status<>> apply();
  // The same where this boot has not seen it yet, or the last time was interrupted.
  Task<void> apply_after_boot();
  // The same before Docker and the agent start. It waits for no unit to start, because units wait for it. The agent
  // later runs the hooks, and restarts the changed units that had already started.
  Task<Status<>> apply_early();
  // What follows from it: the hooks, /etc/terrace/hooks.d/*, once a version, in order, five minutes each; then units
  // that changed are restarted.
  Task<void> settle();
  // Settles, and then looks for the marker again and again, every half minute or so.
  Task<void> follow();
  // Reads the marker through `watch`, unless that is null.
  void use(BucketWatch* watch) { watch_ = watch; }

  const Applied& applied() const { return applied_; }
  const std::string& problem() const { return problem_; }  // of the last apply; empty where it went well
  // Returns the files whose changes wait for a reboot, with the time of their last change.
  WaitingFiles waiting_files() const;

 private:
  struct Source {
    std::string text;
    NodeConfiguration configuration;
  };
  Task<Result<Source>> newest();
  Task<Result<Source>> read_source();
  Task<Result<std::string>> content_of(ConfiguredFile file);
  Task<Result<std::string>> fetch(ObjectAddress object);
  // False where there was nothing to write.
  Result<bool> write(const std::string& path, const std::string& content, uint32_t mode);
  std::string write_all(const NodeConfiguration& configuration, const std::vector<std::string>& contents,
                        std::vector<std::string>& changed);
  Task<void> remove_unwanted(std::vector<std::string>& changed);
  Task<Status<>> keep_user(ConfiguredUser user);
  Task<int> run_tool(std::vector<std::string> arguments, Duration limit);
  Task<std::set<std::string>> enable_units();
  Task<void> restart(std::vector<std::string> changed);
  Task<void> end_unit(std::string path);
  Task<Status<>> check_docker_settings(std::string content);
  bool is_current() const;
  Task<void> recheck_source(bool at_once);
  Task<std::string> asked_for();
  // One look for the marker, and what follows from it.
  Task<Status<>> look();
  // Adds the files that vital units read, as the units are on the disk now.
  void note_waiting_files();
  // What is about to change, before it does.
  void unsettle(const std::string& path);
  // A part that went wrong, where the rest goes on.
  void note(std::string problem);
  void save();
  std::string kept_path() const { return folder_ + "/ignition.json"; }
  std::string applied_path() const { return folder_ + "/applied.json"; }

  BootstrapEffects effects_;
  std::string root_;  // without a slash at its end
  bool systemd_;
  std::string folder_;
  Applied applied_;
  NodeConfiguration configuration_;  // the last that was taken up
  std::set<std::string> wanted_;     // its files
  std::string problem_;
  std::optional<Duration> source_failed_;  // monotonic; set while problem_ is that the newest one cannot be used
  std::string refused_;                    // its version, if it could be read
  std::string last_wanted_;                // by the marker
  std::optional<ObjectAddress> source_;
  BucketWatch* watch_ = nullptr;
  std::string gone_;  // a version that was asked for and is not in the bucket any more
};

}  // namespace terrace::node
