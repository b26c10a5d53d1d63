// The application repository on a node: fetched again and again, each version whole in a folder of its own, and
// switched to in one step. Then its hooks run, post_provision/* of the repository, once a version. The node's program
// runs it; `terraced sync` runs it alone.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "aws/client.h"
#include "base/file_system.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/random.h"

namespace terrace::node {

struct ApplicationSource {
  std::string url;          // https://..., git@HOST:PATH, ssh://..., or s3://BUCKET/PREFIX/
  std::string branch;       // of a git repository
  std::string folder;       // a link to the version that counts; the versions lie beside it, in FOLDER.releases
  std::string state;        // where the repository and the deploy key are kept
  std::string parameter;    // of SSM: the deploy key of a repository that is reached by ssh
  std::string known_hosts;  // keys of git's host, where this file is there
  bool with_hooks = true;
};

// Passes the version of a repository in S3 from one node to the others, which then need not list it.
class RepositoryFeed {
 public:
  virtual ~RepositoryFeed() = default;
  // Returns whether this is the node that lists the repository.
  virtual bool is_source() const = 0;
  virtual Task<void> announce(std::string version) = 0;
  // Returns nullopt if no node has announced a version lately, or the feed cannot be read.
  virtual Task<std::optional<std::string>> announced() = 0;
};

class ApplicationSync {
 public:
  struct Parts {
    Loop& loop;
    FileSystem& files;
    Random& random;
    aws::Client& client;
    Log& log;
  };
  ApplicationSync(const Parts& parts, ApplicationSource source) : parts_(parts), source_(std::move(source)) {}

  // Looks each minute. With a feed, a repository in S3 is listed by the feed's source, and here when it has changed.
  Task<void> keep();
  void use(RepositoryFeed& feed) { feed_ = &feed; }
  // One look: fetches what is new, switches to it and runs its hooks. Gives the version that counts. On an error the
  // one before still does, unless it is of a hook.
  Task<Result<std::string>> step();

  const std::string& version() const { return version_; }  // a commit, or the objects' own; empty before the first
  const std::string& problem() const { return problem_; }

 private:
  Task<void> sync();
  // Waits until the next sync is due.
  Task<void> rest();
  Task<Result<std::string>> newest();
  Task<Result<std::string>> newest_commit();
  Task<Result<std::string>> newest_objects();
  Task<Status<>> check_out(std::string version, std::string folder);
  Task<Status<>> write_key();
  Task<Status<>> git(std::vector<std::string> arguments);
  Status<> switch_to(const std::string& version);
  Task<Status<>> run_hooks();
  std::string releases() const { return source_.folder + ".releases"; }
  std::string release(const std::string& version) const { return releases() + "/" + version; }
  std::string repository() const { return source_.state + "/repository.git"; }

  Parts parts_;
  ApplicationSource source_;
  std::vector<std::string> objects_;  // keys under the prefix, at the last look
  RepositoryFeed* feed_ = nullptr;
  std::string followed_;  // the announced version that caused the last sync
  std::string listed_;    // the repository's version at the last sync; empty if it could not be read
  bool has_key_ = false;  // the deploy key on the disk worked for the last fetch
  std::string version_;
  std::string problem_;
};

}  // namespace terrace::node
