// The file has a line with the format's number and the program's build, the SHA-256 of the rest, and then fields: each
// is its length, a colon and its bytes. A list is its number of elements, then the elements.
#include "cluster/run/cluster_plan.h"

#include <charconv>

#include <fmt/format.h>

#include "base/build_info.h"
#include "base/encoding.h"
#include "base/text.h"
#include "cluster/values.h"

namespace terrace::cluster {

namespace {

constexpr std::string_view kClusterPlanMagic = "terrace cluster plan ";
// The build follows. Only the format's number decides whether a file can be read: other fields need another number.
constexpr std::string_view kClusterPlanHeading = "terrace cluster plan 1, terrace ";
constexpr std::size_t kClusterPlanDigestSize = 32;

// Names the fields of each structure once, for both directions.
template <typename Fields, typename T>
void visit_fields(Fields& fields, T& value) {
  using Plain = std::remove_const_t<T>;
  if constexpr (std::is_same_v<Plain, ClusterPlan>) {
    fields(value.cluster, value.region, value.account, value.directory, value.names, value.flags, value.environment,
           value.ephemeral, value.inputs.kinds, value.inputs.contents, value.inputs.listings, value.states,
           value.stacks);
  } else if constexpr (std::is_same_v<Plain, PlanFlags>) {
    fields(value.variables, value.targets, value.excludes, value.replaces, value.destroy, value.refresh_only,
           value.refresh, value.minimal_refresh, value.only, value.plan_time_s);
  } else if constexpr (std::is_same_v<Plain, config::VariableOption>) {
    fields(value.kind, value.text);
  } else if constexpr (std::is_same_v<Plain, DirectoryEntry>) {
    fields(value.name, value.is_directory);
  } else if constexpr (std::is_same_v<Plain, ClusterPlan::State>) {
    fields(value.place, value.digest);
  } else if constexpr (std::is_same_v<Plain, ClusterPlan::Stack>) {
    fields(value.name, value.plan);
  } else {
    fields(value.first, value.second);
  }
}

class FieldWriter {
 public:
  template <typename... T>
  void operator()(const T&... values) {
    (write(values), ...);
  }
  std::string bytes;

 private:
  template <typename T>
  void write(const T& value) {
    if constexpr (std::is_same_v<T, std::string>) {
      write(value.size());
      bytes += value;
    } else if constexpr (std::is_scalar_v<T>) {
      bytes += std::to_string(static_cast<uint64_t>(value)) + ":";
    } else if constexpr (requires { value.size(); }) {
      write(value.size());
      for (const auto& element : value) write(element);
    } else {
      visit_fields(*this, value);
    }
  }
};

class FieldReader {
 public:
  explicit FieldReader(std::string_view bytes) : rest_(bytes) {}
  template <typename... T>
  void operator()(T&... values) {
    (read(values), ...);
  }
  bool has_read_all() const { return !has_failed_ && rest_.empty(); }

 private:
  uint64_t number() {
    uint64_t value = 0;
    const std::size_t colon = rest_.find(':');
    has_failed_ = has_failed_ || colon == std::string_view::npos ||
                  std::from_chars(rest_.data(), rest_.data() + colon, value).ec != std::errc();
    if (has_failed_) return 0;
    rest_.remove_prefix(colon + 1);
    return value;
  }
  void read(std::string& text) {
    const uint64_t size = number();
    has_failed_ = has_failed_ || size > rest_.size();
    if (has_failed_) return;
    text = rest_.substr(0, size);
    rest_.remove_prefix(size);
  }
  template <typename T>
  void read(std::vector<T>& list) {
    for (uint64_t left = number(); left > 0 && !has_failed_; --left) read(list.emplace_back());
  }
  template <typename T>
  void read(std::map<std::string, T>& map) {
    for (uint64_t left = number(); left > 0 && !has_failed_; --left) {
      std::string key;
      read(key);
      read(map[key]);
    }
  }
  template <typename T>
  void read(T& value) {
    if constexpr (std::is_scalar_v<T>)
      value = static_cast<T>(number());
    else
      visit_fields(*this, value);
  }

  std::string_view rest_;
  bool has_failed_ = false;
};

}  // namespace

Checked<std::string> directory_cluster(FileSystem& files, const stacks::StackGraph& stacks) {
  const Checked<Values> values = read_values(files, stacks, {});
  Checked<std::string> result{values.value.name + " in " + values.value.region, {}};
  if (values.value.name.empty() || values.value.region.empty())
    result.diagnostics.error("The cluster has no name or region",
                             "cluster_name and region cannot be read from cluster.tfvars. To see why, run \"terrace "
                             "validate\".");
  return result;
}

std::string variable_of(const config::VariableOption& option) {
  if (option.kind != config::VariableOption::Kind::kValue) return {};
  return std::string(trim(std::string_view(option.text).substr(0, option.text.find('='))));
}

bool is_cluster_plan(std::string_view bytes) {
  return bytes.starts_with(kClusterPlanMagic);
}

std::string encode_cluster_plan(const ClusterPlan& plan) {
  FieldWriter writer;
  writer(plan);
  return fmt::format("{}{}\n", kClusterPlanHeading, kBuild) + sha256(writer.bytes) + writer.bytes;
}

Checked<ClusterPlan> decode_cluster_plan(std::string_view bytes, const std::string& name) {
  Checked<ClusterPlan> result;
  const auto refuse = [&](const std::string& why) {
    result.diagnostics.error("Failed to load plan file",
                             fmt::format("{} can't be used as a plan: {}. Create a new one with \"terrace plan all "
                                         "-out=FILE\".",
                                         name, why));
    return std::move(result);
  };
  if (!is_cluster_plan(bytes)) return refuse("it is not a plan file");
  const std::size_t line_end = bytes.find('\n');
  if (line_end == std::string_view::npos) return refuse("it is damaged or incomplete");
  if (!bytes.starts_with(kClusterPlanHeading))
    return refuse(fmt::format("another version of terrace wrote it, in a format that {} can't read", kVersion));
  result.value.build = bytes.substr(0, line_end).substr(kClusterPlanHeading.size());
  bytes.remove_prefix(line_end + 1);
  const std::string_view fields = bytes.substr(std::min(bytes.size(), kClusterPlanDigestSize));
  FieldReader reader(fields);
  if (!fields.empty() && bytes.starts_with(sha256(fields))) {
    reader(result.value);
    if (reader.has_read_all()) return result;
  }
  return refuse("it is damaged or incomplete");
}

}  // namespace terrace::cluster
