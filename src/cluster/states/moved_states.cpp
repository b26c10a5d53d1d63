#include "cluster/states/moved_states.h"

#include <algorithm>

#include <fmt/format.h>

#include "aws/objects.h"
#include "base/text.h"
#include "cluster/states/state_bucket.h"
#include "stacks/state_places.h"

namespace terrace::cluster {

namespace {

// Returns the result of a request, or an empty value after an error or a signal.
template <typename T>
T answer_or_empty(const Host& host, Task<Result<T, aws::ApiError>> request) {
  Result<T> answer = host.query("", std::move(request));
  return answer.ok() ? std::move(*answer) : T();
}

std::string joining_advice(const Directory& directory, const std::string& bucket) {
  return fmt::format("To use the states in the bucket, run:\n\n  terrace backend s3{}",
                     bucket == directory.bucket("states") ? "" : " -bucket=" + bucket);
}

MovedStates moved_to_bucket(const Directory& directory, const StatesMove& move) {
  return {"The states have moved to a bucket",
          fmt::format("{} moved the states of this cluster to s3://{} at {}. This directory still uses its old copies.",
                      move.who, move.bucket, move.time),
          joining_advice(directory, move.bucket)};
}

// For a directory that uses `bucket`.
std::optional<MovedStates> find_move_out_of(Directory& directory, const std::string& bucket) {
  const std::optional<StatesMove> move = answer_or_empty(directory, read_states_move(directory.aws(), bucket));
  if (!move || move->bucket == bucket) return std::nullopt;
  if (!move->bucket.empty()) {
    MovedStates moved = moved_to_bucket(directory, *move);
    moved.advice = "To use the states in that bucket, run:\n\n  terrace backend s3 -bucket=" + move->bucket;
    return moved;
  }
  return MovedStates{
      "The states have moved out of the bucket",
      fmt::format("{} moved the states of this cluster to local files at {}. This directory still uses the old copies "
                  "in s3://{}.",
                  move->who, move->time, bucket),
      "Ask them to run \"terrace backend s3\". If their files are lost, run it here to continue with the old copies."};
}

// For a directory that uses local files.
std::optional<MovedStates> find_move_into(Directory& directory, const std::string& bucket) {
  const std::vector<std::string> keys = answer_or_empty(directory, aws::list_objects(directory.aws(), bucket, ""));
  if (keys.empty()) return std::nullopt;
  const std::optional<StatesMove> move = answer_or_empty(directory, read_states_move(directory.aws(), bucket));
  if (move && !move->bucket.empty() && move->bucket != bucket) return moved_to_bucket(directory, *move);
  bool has_states = false;
  bool has_objects = false;
  std::vector<std::string> newer;
  for (const std::string& stack : directory.stacks().order()) {
    const std::string key = stack + "/terraform.tfstate";
    // The objects of a killed run are only in its journal.
    has_objects = has_objects || std::ranges::any_of(keys, [&](const std::string& each) {
                    return each.starts_with(key + ".journal/");
                  });
    if (std::ranges::count(keys, key) == 0) continue;
    const std::optional<aws::StoredObject> object =
        answer_or_empty(directory, aws::read_object(directory.aws(), bucket, key));
    if (!object) continue;
    const state::State shared = state::parse_state(object->body, key).value;
    has_states = true;
    has_objects = has_objects || !shared.resources.empty();
    const state::State& own = directory.state(stack);
    if (own.lineage == shared.lineage && own.serial < shared.serial) newer.push_back(stack);
  }
  if (has_states && !has_objects) return std::nullopt;  // the bucket of a cluster that was taken down
  if (move && move->bucket == bucket) return moved_to_bucket(directory, *move);
  if (!newer.empty())
    return MovedStates{"The states in this directory are old copies",
                       fmt::format("s3://{} has newer states of these stacks: {}.", bucket, joined(newer)),
                       joining_advice(directory, bucket)};
  if (move || !has_objects) return std::nullopt;
  return MovedStates{
      "The states may have moved to a bucket",
      fmt::format("s3://{} has states of this cluster, but this directory uses local files.", bucket),
      joining_advice(directory, bucket) + "\n\nTo keep local files, run \"terrace backend local\" after it.", false};
}

}  // namespace

Error MovedStates::refusal() const {
  return {Error::kRefused, summary, fmt::format("{} Nothing was changed.\n\n{}", cause, advice)};
}

std::optional<MovedStates> find_moved_states(Directory& directory, MoveSearch search) {
  if (!directory.try_to_connect()) return std::nullopt;
  const std::string in_use = stacks::written_place(directory.files).bucket;
  if (!in_use.empty()) return find_move_out_of(directory, in_use);
  const bool has_own_backend = std::ranges::any_of(
      directory.stacks().stacks(), [](const auto& each) { return each.second.state.starts_with("s3://"); });
  if (has_own_backend) return std::nullopt;
  std::optional<MovedStates> moved = find_move_into(directory, directory.bucket("states"));
  if (moved || search == MoveSearch::kDefaultBucket) return moved;
  const std::optional<std::string> named =
      answer_or_empty(directory, read_state_bucket_name(directory.aws(), directory.values().name));
  return named ? find_move_into(directory, *named) : std::nullopt;
}

void warn_of(Reporter& reporter, const MovedStates& moved) {
  Diagnostics warning;
  warning.warning(moved.summary, moved.cause + "\n\n" + moved.advice);
  reporter.diagnostics(warning, "", Reporter::Show::kAside);
}

Status<> require_current_states(Directory& directory) {
  const std::optional<MovedStates> moved = find_moved_states(directory, MoveSearch::kAnyBucket);
  if (moved && moved->is_certain) return Failure{moved->refusal()};
  if (moved) warn_of(directory.reporter, *moved);
  return {};
}

}  // namespace terrace::cluster
