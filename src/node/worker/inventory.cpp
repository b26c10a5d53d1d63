#include "node/worker/inventory.h"

#include <algorithm>
#include <filesystem>

#include "base/json_fields.h"
#include "compose/labels.h"

namespace terrace::node {

namespace {

constexpr const char* kIdentityFile = "terrace-identity";
constexpr const char* kRestoreFolder = ".terrace-restore";  // of data/scripts/restic.sh
constexpr size_t kMaxEntriesRead = 100;

std::string identity_of(FileSystem& files, Random& random, const Volume& volume) {
  const std::string path = join_path(directory_of(volume.folder), kIdentityFile);
  const Result<std::string, FileError> known = files.read(path);
  if (known.ok()) return *known;
  const std::string identity = random.uuid();
  return known.error().not_found() && files.write_atomic(path, identity).ok() ? identity : "";
}

// Returns true unless it is sure that no entry `counts`. It reads only the first ones of what may be millions.
template <typename Iterator>
bool may_have(const std::string& folder, bool (*counts)(const std::filesystem::directory_entry&)) {
  std::error_code error;
  size_t read = 0;
  for (Iterator each(folder, error); !error && each != Iterator(); each.increment(error)) {
    if (counts(*each) || ++read == kMaxEntriesRead) return true;
  }
  return static_cast<bool>(error);
}

bool is_content(const std::filesystem::directory_entry& entry) {
  return entry.path().filename() != kRestoreFolder;
}

// Mount points and sockets are no data.
bool is_file_with_data(const std::filesystem::directory_entry& entry) {
  std::error_code error;
  return !entry.is_symlink(error) && entry.is_regular_file(error) && entry.file_size(error) > 0;
}

}  // namespace

VolumeInventory take_inventory(FileSystem& files, Random& random, const std::vector<Volume>& volumes) {
  VolumeInventory inventory;
  for (const Volume& volume : volumes) {
    if (volume.is_anonymous || volume.folder.empty() || volume.name.starts_with(kDumpVolumePrefix) ||
        label_text(volume.labels, compose::kDisposableLabel) == "true")
      continue;
    inventory[volume.name] = {identity_of(files, random, volume), label_text(volume.labels, kStackLabel),
                              !may_have<std::filesystem::directory_iterator>(volume.folder, is_content)};
  }
  return inventory;
}

bool may_have_data(const std::string& folder) {
  return may_have<std::filesystem::recursive_directory_iterator>(folder, is_file_with_data);
}

std::map<std::string, std::set<std::string>> filled_image_volumes(FileSystem& files, const std::vector<Volume>& volumes,
                                                                  const nlohmann::json& containers) {
  std::map<std::string, std::set<std::string>> paths;
  for (const nlohmann::json& container : containers) {
    for (const nlohmann::json& mount : list_at(container, "Mounts")) {
      const auto volume = std::ranges::find(volumes, text_at(mount, "Name"), &Volume::name);
      if (volume != volumes.end() && volume->is_anonymous && files.exists(volume->folder) &&
          may_have_data(volume->folder))
        paths[text_at(object_at(container, "Labels"), kServiceNameLabel)].insert(text_at(mount, "Destination"));
    }
  }
  return paths;
}

}  // namespace terrace::node
