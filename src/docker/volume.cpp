#include "docker/volume.h"

#include "docker/fields.h"

namespace terrace::inline docker {

namespace {

Volume parse_volume(const nlohmann::json& object) {
  Volume volume{text_at(object, "Name"), string_map_at(object, "Labels")};
  // Before version 23, Docker has no label for it.
  volume.is_anonymous =
      volume.labels.contains(kAnonymousLabel) ||
      (volume.name.size() == 64 && volume.name.find_first_not_of("0123456789abcdef") == std::string::npos);
  if (text_at(object, "Driver") == "local" && object_at(object, "Options").empty())
    volume.folder = text_at(object, "Mountpoint");
  const nlohmann::json size = object_at(object, "UsageData").value("Size", nlohmann::json());
  if (size.is_number_integer() && size >= 0) volume.bytes = size.get<uint64_t>();
  return volume;
}

}  // namespace

std::vector<Volume> parse_volumes(const nlohmann::json& response) {
  // API 1.52 has moved the list of GET /system/df.
  if (response.contains("VolumeUsage")) return parse_each(list_at(response["VolumeUsage"], "Items"), parse_volume);
  return parse_each(list_at(response, "Volumes"), parse_volume);
}

}  // namespace terrace::inline docker
