#include "cluster/edits/disk_growth.h"

#include <algorithm>
#include <span>

#include <fmt/format.h>

#include "aws/provider/advice.h"
#include "cluster/groups.h"
#include "cluster/kept_disks.h"
#include "cluster/wait.h"
#include "lang/members.h"

namespace terrace::cluster {

namespace {

constexpr Duration kGrowthTimeout = std::chrono::minutes(5);  // a new size usually shows within seconds

std::span<const lang::Value> blocks_of(const lang::Value& object, const char* name) {
  const lang::Value* blocks = object.has_content() ? object.find_attribute(name) : nullptr;
  return blocks != nullptr && blocks->has_content() ? blocks->elements() : std::span<const lang::Value>();
}

// By device name.
std::map<std::string, int64_t> disk_sizes_of(const lang::Value& launch_template) {
  std::map<std::string, int64_t> sizes;
  for (const lang::Value& disk : blocks_of(launch_template, "block_device_mappings")) {
    for (const lang::Value& ebs : blocks_of(disk, "ebs"))
      sizes[lang::text_of(disk, "device_name")] = lang::number_of(ebs, "volume_size");
  }
  return sizes;
}

// Returns 0 if the size is unknown.
uint64_t data_gib_of(const lang::Value& launch_template) {
  return static_cast<uint64_t>(disk_sizes_of(launch_template)[kDataDevice]);
}

bool has_data_device(const TaggedVolume& volume) {
  return "/dev/" + volume.device == kDataDevice;
}

// Returns the instance whose data disk the volume is or was last, or an empty string.
std::string owner_of_data_disk(const TaggedVolume& volume, const DiskBook& book, const std::vector<Group>& groups) {
  for (const KeptDisk& disk : book.disks) {
    if (disk.volume == volume.id && disk.spare.empty()) return disk.has_copies() ? disk.place.name : "";
  }
  const KeptDisk* recorded = book.disk_of(Place(volume.instance));
  if ((recorded != nullptr && recorded->spare.empty()) || !has_data_device(volume)) return {};
  const auto has_it = [&](const Node& node) {
    return node.id == volume.instance && !node.lifecycle.starts_with("Terminat");
  };
  const auto is_its = [&](const Group& group) { return std::ranges::any_of(group.nodes, has_it); };
  return std::ranges::any_of(groups, is_its) ? volume.instance : "";
}

Error growth_failure(const DiskGrowth& disk, const std::string& cause) {
  return {Error::kOther, fmt::format("The data disk of {} has not grown", disk.instance),
          fmt::format("{} still has {} GiB. {}\n\nEC2 changes a volume four times in 24 hours at most, and once at a "
                      "time. To try again, run \"terrace up\".",
                      disk.volume, disk.from_gib, cause)};
}

}  // namespace

bool only_grows_data(const lang::Value& before, const lang::Value& after) {
  std::vector<std::string> changed = changed_attributes(before, after);
  std::erase_if(changed, [](const std::string& name) { return name == "latest_version" || name == "default_version"; });
  std::map<std::string, int64_t> sizes = disk_sizes_of(before);
  sizes[kDataDevice] = static_cast<int64_t>(data_gib_of(after));
  return changed == std::vector<std::string>{"block_device_mappings"} && data_gib_of(before) < data_gib_of(after) &&
         sizes == disk_sizes_of(after);
}

DataSizes planned_data_sizes(const Plans& plans) {
  DataSizes sizes;
  for (const auto& [stack, plan] : plans) {
    if (!has_data_disks(stack) || plan->mode != plan::Mode::kNormal) continue;
    for (const plan::ResourceChange& change : plan->changes) {
      const bool stays = change.action == plan::Action::kNoOp || change.action == plan::Action::kUpdate;
      if (!stays || plan->resource_of(change).address.type != "aws_launch_template") continue;
      const lang::Value after = change.after.without_marks_deep();
      if (lang::text_of(after, "name").ends_with("-" + stack)) sizes[stack] = data_gib_of(after);
    }
  }
  return sizes;
}

Result<std::vector<DiskGrowth>> find_small_disks(const Cluster& cluster, const DataSizes& sizes) {
  std::vector<DiskGrowth> found;
  std::vector<TaggedVolume> small = TRY(list_tagged_volumes(cluster));
  std::erase_if(small, [&](const TaggedVolume& each) {
    return !sizes.contains(each.role) || each.gib >= sizes.at(each.role) || each.state == "error";
  });
  if (small.empty()) return found;
  const DiskBook book = TRY(read_disk_book(cluster));
  std::vector<Group> groups;
  // The other disks of a node have the same tags, and are usually smaller.
  if (std::ranges::any_of(small, has_data_device))
    groups = TRY(cluster.call("Reading the cluster's node groups", read_groups(cluster.aws(), cluster.values.name)));
  for (const TaggedVolume& volume : small) {
    if (std::string instance = owner_of_data_disk(volume, book, groups); !instance.empty())
      found.push_back({volume.id, std::move(instance), volume.gib, sizes.at(volume.role)});
  }
  std::ranges::sort(found, {}, &DiskGrowth::instance);
  return found;
}

std::string growth_text(const std::vector<DiskGrowth>& disks) {
  if (disks.empty()) return {};
  std::string text = "\nThese data disks grow, and their tasks keep running. A disk can't shrink again:\n";
  for (const DiskGrowth& each : disks)
    text += fmt::format("  {} of {}: {} -> {} GiB\n", each.volume, each.instance, each.from_gib, each.to_gib);
  return text;
}

Status<> grow_disks(const Cluster& cluster, Reporter& reporter, std::vector<DiskGrowth> disks) {
  std::map<std::string, std::string> refusals;  // by volume
  std::set<std::string> awaited;
  for (const DiskGrowth& disk : disks) {
    TRY(reporter.check_interrupt());
    nlohmann::json params = {{"VolumeId", disk.volume}, {"Size", disk.to_gib}};
    const aws::ApiResult asked =
        cluster.loop.run(cluster.aws().client().call("ec2", "ModifyVolume", std::move(params)));
    if (!asked.ok()) refusals[disk.volume] = aws::with_advice(asked.error());
    // An interrupted run may have asked already.
    if (asked.ok() || asked.error().code == "IncorrectModificationState") awaited.insert(disk.volume);
  }
  const WaitOptions options{.max_interval = std::chrono::seconds(5), .timeout = kGrowthTimeout};
  const Status<> waited = wait_until(cluster.loop, reporter, options, [&]() -> Result<Poll> {
    const std::vector<TaggedVolume> volumes = TRY(list_tagged_volumes(cluster));
    std::erase_if(disks, [&](const DiskGrowth& disk) {
      const auto volume = std::ranges::find(volumes, disk.volume, &TaggedVolume::id);
      if (volume == volumes.end()) return true;  // it went with its node
      if (volume->gib < disk.to_gib) return false;
      reporter.say(fmt::format("The data disk of {} has {} GiB now.", disk.instance, volume->gib));
      return true;
    });
    const auto is_awaited = [&](const DiskGrowth& disk) { return awaited.contains(disk.volume); };
    return std::ranges::any_of(disks, is_awaited) ? Poll::kWaiting : Poll::kDone;
  });
  if (!waited.ok() && waited.error().code != Error::kTimeout) return waited;
  if (disks.empty()) return {};
  const DiskGrowth& left = disks.front();
  return Failure{growth_failure(
      left, refusals.contains(left.volume) ? refusals.at(left.volume) : "EC2 has taken the request five minutes ago.")};
}

}  // namespace terrace::cluster
