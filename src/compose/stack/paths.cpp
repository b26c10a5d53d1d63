// Translates the mounts of the project's own paths. Files are shipped as configs, and a folder for data becomes a
// volume.
#include <algorithm>
#include <filesystem>

#include <fmt/format.h>
#include <re2/re2.h>

#include "base/age.h"
#include "base/encoding.h"
#include "base/file_system.h"
#include "base/json_fields.h"
#include "base/text.h"
#include "compose/files.h"
#include "compose/merge.h"
#include "compose/secret_references.h"
#include "compose/stack/stack.h"
#include "compose/syntax.h"

namespace terrace::compose {

namespace {

using Json = nlohmann::json;
using Kind = LocalPath::Kind;

constexpr const char* kEmptyTemplate = "{{/* an empty file */}}";  // Docker rejects an empty config
constexpr uint32_t kReadableByAll = 0004;
constexpr const char* kMountAsSecret =
    "Shipped files are not encrypted. Remove the mount, and give the service a secret.";

constexpr Cause kShipped = {Weight::kTranslation, "{what} {what:is|are} shipped, read-only."};
constexpr Cause kReadOnlyFile = {
    Weight::kDiffers,
    "{who} can't write to {what}{where}, because shipped files are read-only. If {it only reads|they only read}, add "
    ":ro. Otherwise keep the file in a named volume, in a folder of its own."};
constexpr Cause kReadOnlyFolder = {
    Weight::kBreaks,
    "{who} can't write to {what}{where}, because shipped files are read-only. If {it only reads|they only read} there, "
    "add :ro. For data, mount a named volume, as in {also}, and add {what:it|each} under the top-level \"volumes\". "
    "\"terrace apps copy\" fills it."};

// Returns whether the usual programs never write to such a mount. nginx writes its filled templates into conf.d.
bool is_only_read(const std::string& target, Kind kind) {
  static const RE2 kFolders(R"(/(?:docker-entrypoint(?:-initdb)?\.d|)"
                            R"(etc/(?:nginx/templates|mysql/conf\.d|prometheus|grafana/provisioning))(?:/.*)?)");
  static const RE2 kFiles(R"(/etc/(?:nginx|caddy|mysql)/.*|/usr/local/etc/(?:php|php-fpm\.d|haproxy)/.*|.*\.sh)");
  return RE2::FullMatch(target, kFolders) || (kind == Kind::kFile && RE2::FullMatch(target, kFiles));
}

std::string last_name(const std::string& path) {
  return path.substr(path.rfind('/') + 1);
}

bool is_placeholder(const LocalFile& file) {
  static const RE2 kName(R"((?i)\.(git-?keep|gitignore|keep|keepme|empty|placeholder|ds_store)|readme(\.(md|txt))?)");
  return RE2::FullMatch(last_name(file.name), kName);
}

// Folders have such names as conf.d, .cache and pg-17.2.
bool looks_like_file(const std::string& path) {
  static const RE2 kName(R"(.+\.(?:[a-zA-Z][a-zA-Z0-9]+)|\.env.*|\.ht\w+|\.\w+rc|[A-Z]\w*file|)"
                         "crontab|authorized_keys|known_hosts|hosts|passwd|htpasswd|id_rsa|id_ed25519");
  return RE2::FullMatch(last_name(path), kName);
}

bool is_below(const std::string& path, const std::string& folder) {
  return path.starts_with(folder + "/");
}

// Returns whether the folder is `path`, or has it. Both start at the application's folder.
bool has_path(const std::string& folder, const std::string& path) {
  static const RE2 kUpwards(R"(\.|\.\.(/\.\.)*)");
  return folder == path || is_below(path, folder) || (RE2::FullMatch(folder, kUpwards) && !is_below(path, ".."));
}

// Replaces each volume whose `o: bind` names a folder of the project with mounts of that folder.
void mount_bound_folders(Project& project) {
  std::map<std::string, Json> bound;  // the options, by key
  for (const auto& [key, volume] : object_at(project.document, "volumes").items()) {
    const Json& options = object_at(volume, "driver_opts");
    if (has_bind_option(text_at(options, "o")) && text_at(options, "device").starts_with('.') &&
        is_local_volume(volume) && !flag_at(volume, "external"))
      bound[key] = options;
  }
  for (const auto& [key, options] : bound) project.document["volumes"].erase(key);
  for (Json& service : project.document["services"]) {
    if (!service.contains("volumes")) continue;
    for (Json& mount : service["volumes"]) {
      const auto found = bound.find(text_at(mount, "source"));
      if (text_at(mount, "type") != "volume" || found == bound.end()) continue;
      const std::string subpath = text_at(take_member(mount, "volume"), "subpath");
      mount["type"] = "bind";
      mount["source"] = clean_path(text_at(found->second, "device") + "/" + subpath);
      if (std::ranges::count(split(text_at(found->second, "o"), ','), "ro") > 0) mount["read_only"] = true;
    }
  }
}

struct PathMount {
  std::string service;
  std::string target;
  bool is_read_only;
};

class PathTranslator {
 public:
  PathTranslator(Project& project, const FileReader& read, const ProjectOptions& options, Budget& budget)
      : project_(project), read_(read), local_(*options.local), earlier_(options.earlier), budget_(budget) {
    find_known_volumes();
    for (const auto& [key, volume] : object_at(project_.document, "volumes").items()) volume_keys_.insert(key);
    volume_keys_.insert(earlier_.volumes.begin(), earlier_.volumes.end());
    for (const auto& [name, service] : project_.document["services"].items()) {
      for (const Json& mount : list_at(service, "volumes")) {
        if (mounts_project_path(mount))
          mounts_[text_at(mount, "source")].push_back(
              {name, clean_path(text_at(mount, "target")), flag_at(mount, "read_only")});
      }
    }
  }

  void translate(const std::string& name, Json& service) {
    name_ = name;
    targets_.clear();
    configs_.clear();
    for (const char* part : {"volumes", "configs", "secrets"}) {
      for (const Json& each : list_at(service, part)) targets_.insert(clean_path(text_at(each, "target")));
    }
    for (const Json& each : list_at(service, "tmpfs")) targets_.insert(split(each.get<std::string>() + ":", ':')[0]);
    for (Json& mount : take_member(service, "volumes")) {
      if (mounts_project_path(mount) && text_at(mount, "target").starts_with('/')) {
        project_.problems.attempt([&] { translate_mount(mount, service); });
      } else {
        service["volumes"].push_back(std::move(mount));
      }
    }
  }

  void warn_of_volumes() {
    for (const std::string& path : volumes_) {
      if (!written_.contains(path) && !known_volumes_.contains(path))
        project_.warnings.add(
            {Weight::kBreaks, "{who} {has|have} no file to ship, and no service may write to {it|them}."},
            {shown_path(path)});
      for (std::string outer = directory_of(path); outer != "." && outer != "/"; outer = directory_of(outer)) {
        if (volumes_.contains(outer)) project_.problems.attempt([&] { check_nested(path, outer); });
      }
    }
  }

 private:
  // Whoever mounts one of them only to read it wants the other's files.
  void check_nested(const std::string& path, const std::string& outer) {
    if (written_.contains(path) != written_.contains(outer))
      throw AppProblem{fmt::format("{} and {} would become separate volumes", shown_path(path), shown_path(outer)),
                       fmt::format("The service that reads one would miss the other's files. Mount one named volume in "
                                   "place of both, for {} with \"volume: {{subpath: {}}}\".",
                                   shown_path(path), path.substr(outer.size() + 1))};
    project_.warnings.add(
        {Weight::kDiffers,
         "[{who} and {what} become separate volumes], so the volume of {what} lacks the files of {who}."},
        {shown_path(path), {shown_path(outer)}});
  }

  void warn(Cause cause, const std::string& what, std::vector<std::string> also = {}, std::string where = {}) {
    project_.warnings.add(cause, {name_, {what}, std::move(where), std::move(also)});
  }
  [[noreturn]] void refuse(const std::string& path, const std::string& fault, std::string fix) const {
    throw AppProblem{fmt::format("{} mounts {}, which {}", name_, shown_path(path), fault), std::move(fix)};
  }

  void judge(const std::string& path, Privacy privacy, const std::string& remedy) {
    if (!judge_files(WayOut::kMount, {{shown_path(path), privacy}}, name_ + " mounts", remedy).empty())
      with_passwords_.insert(path);
  }

  void warn_of_passwords(const std::string& path) {
    if (with_passwords_.contains(path))
      warn({Weight::kExposes, "{who} {mounts|mount} {what}, which may have passwords. {also}"}, shown_path(path),
           {kMountAsSecret});
  }

  // From the Compose file's folder, so that the key is the same wherever the command runs.
  std::string key_of(const std::string& path) const {
    const std::string relative = std::filesystem::path(path).lexically_relative(project_.directory).string();
    const std::string key = key_from(relative.empty() ? path : relative);
    return key.substr(key.find_first_not_of('-'));
  }

  // A path is known by its key. If it is written in another way now, as after the Compose file has moved, it is known
  // by the volume that its service had at its target.
  void find_known_volumes() {
    static const RE2 kMadeKey(".*-[0-9a-f]{6}");
    std::set<std::string> taken;
    std::vector<std::pair<std::string, std::string>> inherited;  // paths and keys
    for (const auto& [name, service] : project_.document["services"].items()) {
      for (const Json& mount : list_at(service, "volumes")) {
        const std::string path = text_at(mount, "source");
        taken.insert(mounts_project_path(mount) ? key_of(path) : path);
        if (!mounts_project_path(mount)) continue;
        if (earlier_.volumes.contains(key_of(path))) known_volumes_[path] = key_of(path);
        const auto before = earlier_.volume_at.find({name, clean_path(text_at(mount, "target"))});
        if (before != earlier_.volume_at.end() && RE2::FullMatch(before->second, kMadeKey))
          inherited.emplace_back(path, before->second);
      }
    }
    for (const auto& [path, key] : inherited) {
      if (taken.insert(key).second) known_volumes_[path] = key;
    }
  }

  bool is_source_tree(const std::string& path) const {
    return has_path(path, project_.directory) || std::ranges::any_of(project_.builds.services, [&](const auto& each) {
             return path == text_at(each.second.definition, "context");
           });
  }

  const LocalPath& look_at(const std::string& path) {
    const auto known = seen_.find(path);
    return known != seen_.end() ? known->second : seen_.emplace(path, local_.look_at(path)).first->second;
  }

  void translate_mount(const Json& mount, Json& service) {
    const std::string path = text_at(mount, "source");
    const bool was_shipped = earlier_.files_at.contains({name_, clean_path(text_at(mount, "target"))});
    const bool is_requested = local_.is_requested(path);
    if (known_volumes_.contains(path) && !is_requested && !was_shipped) return keep_volume(mount, service);
    if (is_source_tree(path))
      refuse(path, "is a whole source tree",
             "Copy the source into the image with \"build\", and move this mount to a Compose file that is only for "
             "development.");
    judge(path, local_.privacy_of_place(path), "Remove the mount.");
    warn_of_passwords(path);
    const LocalPath& found = look_at(path);
    if (found.kind == Kind::kMissing) check_missing(mount);
    if (found.kind == Kind::kFile && found.files.empty())
      judge(path, Privacy::kIgnored,
            fmt::format("If the file has passwords or keys, make it a secret. Otherwise add -upload={}.",
                        shown_path(path)));
    const bool has_files = found.kind == Kind::kFile || !std::ranges::all_of(found.files, is_placeholder);
    if (has_files || (is_requested && found.kind == Kind::kFolder)) return ship(mount, found, service);
    if (was_shipped)
      refuse(path, "was shipped, and now has no file to ship",
             fmt::format("For data that {} writes, mount a named volume, as in {}, and add {} under the top-level "
                         "\"volumes\". Otherwise {}.",
                         name_, joined(volume_edits(path)), advised_key(path),
                         found.ignored.empty()
                             ? "put its files back, or remove the mount"
                             : fmt::format("add -upload={}, because git ignores its files", shown_path(path))));
    std::string user = text_at(service, "user");
    if (user.empty() && project_.builds.services.contains(name_))
      user = project_.builds.services.at(name_).dockerfile.user;
    if (!flag_at(mount, "read_only") && !has_word("root 0", split(user + ":", ':')[0]) && !user.empty())
      warn({Weight::kBreaks,
            "The user {also} of {who} can write to {what} only if the image has {what:that folder|those folders}, and "
            "the user owns {what:it|them}."},
           text_at(mount, "target"), {user});
    if (!found.ignored.empty())
      warn({Weight::kBreaks,
            "The files in {what} are not uploaded, because git ignores them. A new volume starts without them."},
           shown_path(path));
    mount_volume(mount, service);
  }

  // Returns the key that the advice gives a path's volume. No other path or volume has it.
  const std::string& advised_key(const std::string& path) {
    static const RE2 kOthers("[^a-z0-9]+");
    std::string& key = advised_keys_[path];
    if (!key.empty()) return key;
    std::string name = ascii_lower(last_name(path));
    RE2::GlobalReplace(&name, kOthers, "-");
    name.erase(0, name.find_first_not_of('-'));
    if (name.size() < 2) name = "data";  // one letter would be a drive
    key = name;
    while (!volume_keys_.insert(key).second) key = fmt::format("{}-{}", name, ++name_counts_[name] + 1);
    return key;
  }

  // All services that mount the path get one volume, also those that only read. Those with the same mount share an
  // edit.
  std::vector<std::string> volume_edits(const std::string& path) {
    const std::vector<PathMount>& mounts = mounts_.at(path);
    std::map<std::string, std::vector<std::string>> services;  // by edit
    for (const PathMount& each : mounts)
      services[fmt::format(R"("{}:{}{}")", advised_key(path), each.target, each.is_read_only ? ":ro" : "")].push_back(
          each.service);
    std::vector<std::string> edits;
    for (const auto& [edit, names] : services)
      edits.push_back(mounts.size() > 1 ? fmt::format("{} in {}", edit, joined(names)) : edit);
    return edits;
  }

  // A volume over the folder of a single file would hide the image's other files there.
  void warn_of_writer(const std::string& path, const std::string& target, Kind kind) {
    if (is_only_read(target, kind)) return;
    const std::string place = project_.places.of(name_, "volumes", target);
    if (kind == Kind::kFile) return warn(kReadOnlyFile, shown_path(path), {}, place);
    warn(kReadOnlyFolder, shown_path(path),
         advised_.insert(path).second ? volume_edits(path) : std::vector<std::string>(), place);
  }

  void check_missing(const Json& mount) const {
    const std::string path = text_at(mount, "source");
    if (looks_like_file(path) || looks_like_file(clean_path(text_at(mount, "target"))) ||
        !object_at(mount, "bind").value("create_host_path", true))
      refuse(path, "does not exist", "Create the file. If it is meant as a folder for data, create the empty folder.");
  }

  void keep_volume(const Json& mount, Json& service) {
    const std::string path = text_at(mount, "source");
    bool has_files = false;
    Problems unimportant;  // nothing is uploaded either way
    unimportant.attempt([&] { has_files = !std::ranges::all_of(look_at(path).files, is_placeholder); });
    if (has_files)
      warn({Weight::kDiffers,
            "{what} {what:stays a volume, and its|stay volumes, and their} files are not uploaded. To ship them in "
            "place of the volume, add {also}."},
           shown_path(path), {"-upload=" + shown_path(path)});
    mount_volume(mount, service);
  }

  void mount_volume(const Json& mount, Json& service) {
    const std::string path = text_at(mount, "source");
    const std::string key = known_volumes_.contains(path) ? known_volumes_.at(path) : key_of(path);
    if (!flag_at(mount, "read_only")) written_.insert(path);
    project_.document["volumes"].emplace(key, Json::object());
    Json volume{{"type", "volume"}, {"source", key}, {"target", text_at(mount, "target")}};
    if (flag_at(mount, "read_only")) volume["read_only"] = true;
    service["volumes"].push_back(std::move(volume));
    volumes_.insert(path);
    warn({Weight::kTranslation, "{what} {what:is a volume|are volumes}, named after the path."}, shown_path(path));
  }

  // Returns whether another mount of the service hides a file of the folder at `target`.
  bool is_hidden(std::string file, const std::string& target) const {
    for (; file.size() > target.size(); file = directory_of(file)) {
      if (targets_.contains(file)) return true;
    }
    return false;
  }

  // A folder lies on a read-only tmpfs. That hides the image's files, as a bind mount does, and makes a new file fail,
  // which would otherwise be lost with its task.
  void ship(const Json& mount, const LocalPath& found, Json& service) {
    const std::string path = text_at(mount, "source"), target = clean_path(text_at(mount, "target"));
    if (is_full_) return;  // one error says it
    if (found.files.size() > kMaxShippedFiles) refuse_size(path);
    if (!flag_at(mount, "read_only")) warn_of_writer(path, target, found.kind);
    for (const LocalFile& file : found.files) {
      const std::string place = clean_path(join_path(target, file.name));
      if (is_hidden(place, target)) continue;
      const std::string source = clean_path(join_path(path, file.name));
      const std::string key = add_config(path, source, place, file.mode);
      warn_of_passwords(source);
      service["configs"].push_back({{"source", key}, {"target", place}, {"mode", file.mode}});
      budget_.spend_on(service["configs"].back());
    }
    if (found.kind == Kind::kFile) return warn(kShipped, shown_path(path));
    service["volumes"].push_back({{"type", "tmpfs"}, {"target", target}, {"read_only", true}});
    warn(kShipped, fmt::format("{} ({})", shown_path(path), count_text(found.files.size(), "file")));
    if (found.ignored.empty()) return;
    const std::string more = found.ignored.size() == 1 ? "" : fmt::format(" and {} more", found.ignored.size() - 1);
    project_.warnings.add({Weight::kDiffers, "[{who} {is|are} shipped without {what}], which git ignores."},
                          {shown_path(path), {found.ignored[0] + more}});
  }

  [[noreturn]] void refuse_size(const std::string& path) const {
    refuse(path, "is too large",
           fmt::format("An application can ship {} of up to {} KiB each, and {} MiB in all. Copy more into the image "
                       "with \"build\". If it is a folder for data, add it to .gitignore, and it becomes a volume.",
                       count_text(kMaxShippedFiles, "file"), kMaxConfigBytes / 1024, kMaxFolderBytes >> 20U));
  }

  // The limits for all files are blamed on the mount that passes them, and not on each file after it.
  std::string read_shipped(const std::string& mounted, const std::string& path) {
    const uint64_t size = local_.size_of(path);
    if (size > kMaxConfigBytes) refuse_size(path);
    is_full_ =
        shipped_.size() >= kMaxShippedFiles || (!read_paths_.contains(path) && shipped_bytes_ + size > kMaxFolderBytes);
    if (is_full_) refuse_size(mounted);
    std::optional<std::string> text = read_(path);
    if (!text) refuse(path, "has just changed", "Run the command again.");
    if (read_paths_.insert(path).second) shipped_bytes_ += size;
    return std::move(*text);
  }

  void check_content(const std::string& path, const std::string& text) {
    if (to_utf8(path) != path) refuse(path, "has a name that is not UTF-8", "Rename the file.");
    if (text.size() > kMaxConfigBytes) refuse_size(path);
    judge(path, privacy_of(path, text), kMountAsSecret);
    const auto is_variable = [](const auto& secret) { return secret.second.value.has_value(); };
    if (std::ranges::any_of(project_.secrets, is_variable) && std::ranges::count(project_.sources, path) > 0)
      refuse(path, "may have the value of a secret", kMountAsSecret);
    if (!has_reference(text)) return;
    if (std::ranges::count(project_.sources, path) > 0 || is_reference(text))
      refuse(path, "has a secret:// that is not filled in there",
             "Remove the mount, and name the file under env_file.");
    project_.warnings.add(kUnfilledReference, {shown_path(path)});
  }

  // Returns the config's key. `docker stack deploy` sorts a service's configs by name, and equal names by chance, which
  // restarts its tasks. So a second mount gets another key, and the hash comes before the part that may be cut.
  std::string add_config(const std::string& mounted, const std::string& path, const std::string& target,
                         uint32_t mode) {
    std::string key = key_of(configs_.insert(path).second ? path : path + ":" + target);
    const size_t hash = key.rfind('-');
    key = hash == std::string::npos ? key : key.substr(hash + 1) + "-" + key.substr(0, hash);
    if (shipped_.contains(key)) return key;
    std::string text = read_shipped(mounted, path);
    check_content(path, text);
    budget_.spend(text.size());
    shipped_.insert(key);
    if ((mode & kReadableByAll) == 0)
      warn({Weight::kDiffers,
            "Only root can read {what} in the container, because {what:it has|they have} the mode {also}."},
           shown_path(path), {fmt::format("{:04o}", mode)});
    project_.document["configs"][key] = text.empty() ? Json{{"template_driver", "golang"}} : Json::object();
    project_.configs[key] = text.empty() ? kEmptyTemplate : std::move(text);
    return key;
  }

  Project& project_;
  const FileReader& read_;
  LocalFiles& local_;
  const EarlierMounts& earlier_;
  Budget& budget_;
  std::string name_;                                  // of the current service
  std::set<std::string> targets_;                     // of its mounts
  std::set<std::string> configs_;                     // the paths that it is shipped
  std::map<std::string, std::string> known_volumes_;  // their keys by path
  std::map<std::string, LocalPath> seen_;
  std::set<std::string> shipped_;                         // keys
  std::set<std::string> volumes_;                         // paths
  std::set<std::string> written_;                         // the volumes that a service may write to
  std::map<std::string, std::vector<PathMount>> mounts_;  // by path
  std::map<std::string, std::string> advised_keys_;       // by path
  std::set<std::string> volume_keys_;                     // the project's and the advised ones
  std::map<std::string, size_t> name_counts_;
  std::set<std::string> advised_;         // the paths whose edits a warning has
  std::set<std::string> with_passwords_;  // paths
  std::set<std::string> read_paths_;
  uint64_t shipped_bytes_ = 0;
  bool is_full_ = false;
};

}  // namespace

void translate_project_paths(Project& project, const FileReader& read, const ProjectOptions& options, Budget& budget) {
  mount_bound_folders(project);
  if (options.local == nullptr) return;
  PathTranslator translator(project, read, options, budget);
  for_each_service(project, std::bind_front(&PathTranslator::translate, &translator));
  translator.warn_of_volumes();
}

}  // namespace terrace::compose
