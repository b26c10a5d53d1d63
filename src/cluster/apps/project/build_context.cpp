#include "cluster/apps/project/build_context.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text.h"
#include "cluster/apps/project/docker_ignore.h"
#include "cluster/directory/secret_files.h"
#include "compose/syntax.h"

namespace terrace::cluster {

namespace {

namespace fs = std::filesystem;
using compose::Privacy;

constexpr size_t kMaxIgnoreFileBytes = 1U << 20U;
constexpr size_t kKeyBytes = 16U << 10U;  // a key is at the start of its file, after its certificates at most
// Their keys and env files are the samples of other projects.
constexpr const char* kLibraryFolders = ".git .venv node_modules site-packages vendor";

// A Dockerfile's own ignore file takes the place of the context's.
fs::path ignore_file_of(const BuildContext& context) {
  std::error_code error;
  fs::path own = context.dockerfile.string() + ".dockerignore";
  return !context.dockerfile.empty() && fs::is_regular_file(own, error) ? own : context.folder / ".dockerignore";
}

class ContextSearch {
 public:
  explicit ContextSearch(const BuildContext& context)
      : context_(context),
        ignore_file_(ignore_file_of(context)),
        ignore_(start_of_file(ignore_file_, kMaxIgnoreFileBytes)) {}

  compose::LocalContext run() {
    search("", true);
    std::ranges::sort(found_, {}, &compose::PrivateFile::path);
    if (cluster_lines_.empty()) return {found_, fmt::format("Add what is private to {}.", shown(ignore_file_))};
    return {found_, fmt::format("Add this to {}:\n\n  {}", shown(ignore_file_),
                                joined({cluster_lines_.begin(), cluster_lines_.end()}, "\n  "))};
  }

 private:
  std::string shown(const fs::path& path) const {
    return compose::shown_path(path.lexically_relative(context_.application_folder));
  }

  // BuildKit follows no link, and can't read a folder that this user can't.
  void search(const std::string& folder, bool is_own) {
    std::error_code error, unimportant;
    for (fs::directory_iterator each(context_.folder / folder, error); !error && each != fs::directory_iterator();
         each.increment(error)) {
      const std::string name = each->path().filename(), path = folder.empty() ? name : folder + "/" + name;
      if (each->is_symlink(unimportant)) continue;
      if (each->is_directory(unimportant) && !ignore_.excludes_all_below(path))
        search(path, is_own && !has_word(kLibraryFolders, name));
      if (each->is_regular_file(unimportant) && !ignore_.excludes(path)) judge(each->path(), is_own);
    }
  }

  void judge(const fs::path& file, bool is_own) {
    Privacy privacy = context_.secrets.contains(file) ? Privacy::kPasswords : Privacy::kNone;
    if (const fs::path cluster = cluster_of_secret(file); !cluster.empty()) {
      privacy = Privacy::kOfCluster;
      add_lines_for(cluster, file);
    } else if (is_own) {
      privacy = std::max(privacy, compose::privacy_of(file, start_of_file(file, kKeyBytes)));
      if (privacy == Privacy::kOfCluster)
        cluster_lines_.insert(docker_ignore_line(file.lexically_relative(context_.folder)));
    }
    if (privacy != Privacy::kNone) found_.push_back({shown(file), privacy});
  }

  // A context in the cluster directory can't leave out all of that.
  void add_lines_for(const fs::path& cluster, const fs::path& file) {
    const fs::path relative = cluster.lexically_relative(context_.folder);
    const bool is_below = *relative.begin() != "." && *relative.begin() != "..";
    cluster_lines_.insert(docker_ignore_line(is_below ? relative : *file.lexically_relative(context_.folder).begin()));
  }

  const BuildContext& context_;
  const fs::path ignore_file_;
  const DockerIgnore ignore_;
  std::vector<compose::PrivateFile> found_;
  std::set<std::string> cluster_lines_;
};

}  // namespace

compose::LocalContext find_private_files(const BuildContext& context) {
  return ContextSearch(context).run();
}

}  // namespace terrace::cluster
