#include "aws/batch.h"

#include <algorithm>
#include <array>

#include "aws/retry.h"
#include "base/json_fields.h"

namespace terrace::aws {

using nlohmann::json;

namespace {

// What AWS publishes and nothing that is applied changes: the stacks of a run ask once, and all of them get the image
// that was shown.
bool is_lasting(const std::string& operation) {
  return operation == "DescribeImages" || operation == "DescribeAvailabilityZones";
}

// AWS refuses a call as a whole for one id that it does not know or like. Not so where it is the caller who is refused.
bool may_be_of_one_id(const ApiError& error) {
  constexpr int kRefused = 400, kForbidden = 403, kServerError = 500;
  if (error.kind != ApiError::Kind::kService || error.status < kRefused || error.status >= kServerError) return false;
  if (error.status == kForbidden || classify(error) != RetryKind::kNone) return false;
  constexpr std::array<std::string_view, 5> kOfTheCaller = {"Denied", "Auth", "Expired", "Signature", "Token"};
  return std::none_of(kOfTheCaller.begin(), kOfTheCaller.end(),
                      [&](std::string_view part) { return error.code.find(part) != std::string::npos; });
}

}  // namespace

Task<Result<json, ApiError>> Batches::load(const Kind& kind, std::string region, std::string id) {
  std::pair<const Kind*, std::string> key(&kind, region);
  auto found = waiting_.find(key);
  std::shared_ptr<Batch> batch;
  if (found == waiting_.end()) {
    batch = std::make_shared<Batch>(client_.loop());
    waiting_.emplace(key, batch);
    client_.loop().spawn(run(kind, region, batch));
  } else {
    batch = found->second;
  }
  batch->ids.push_back(id);
  co_await batch->done;
  if (batch->error && !batch->found.contains(id) && batch->ids.size() > 1 && may_be_of_one_id(*batch->error)) {
    // What AWS says of this one alone.
    batch = std::make_shared<Batch>(client_.loop());
    batch->ids.push_back(id);
    co_await chunk(kind, region, batch, 0, 1);
  }
  auto object = batch->found.find(id);
  if (object != batch->found.end()) co_return object->second;
  co_return Failure<ApiError>{*batch->error};
}

Task<void> Batches::run(const Kind& kind, std::string region, std::shared_ptr<Batch> batch) {
  co_await client_.loop().when_idle();
  waiting_.erase(std::pair<const Kind*, std::string>(&kind, region));
  std::sort(batch->ids.begin(), batch->ids.end());
  batch->ids.erase(std::unique(batch->ids.begin(), batch->ids.end()), batch->ids.end());
  TaskGroup group(client_.loop());
  for (std::size_t from = 0; from < batch->ids.size(); from += kind.most) {
    group.add(chunk(kind, region, batch, from, std::min(from + kind.most, batch->ids.size())));
  }
  co_await group.join();
  batch->done.set();
}

Task<void> Batches::chunk(const Kind& kind, std::string region, std::shared_ptr<Batch> batch, std::size_t from,
                          std::size_t to) {
  json ids = json::array();
  for (std::size_t i = from; i < to; ++i) ids.push_back(batch->ids[i]);
  json params = json::object();
  if (kind.parameter[0] != '\0') {
    params[kind.parameter] = ids;
  } else {
    json filter = json::object();
    filter[kind.filter_name] = kind.filter;
    filter["Values"] = ids;
    params[kind.filters] = json::array();
    params[kind.filters].push_back(filter);
  }
  if (kind.flag[0] != '\0') params[kind.flag] = true;
  CallOptions options;
  options.region = region;
  // Nobody asks again for an optional entry that is absent, so a late answer must not pass for that.
  Task<ApiResult> asking = kind.is_optional && to - from == 1
                               ? young_.call(client_, kind.service, kind.operation, params, region, true)
                               : client_.call_all(kind.service, kind.operation, params, options);
  ApiResult answer = co_await asking;
  if (!answer && to - from > 1 && may_be_of_one_id(answer.error())) {
    // Halves lead to the one with few calls.
    const std::size_t middle = from + (to - from) / 2;
    TaskGroup halves(client_.loop());
    halves.add(chunk(kind, region, batch, from, middle));
    halves.add(chunk(kind, region, batch, middle, to));
    co_await halves.join();
    co_return;
  }
  if (!answer) {
    // A parameter of ids refuses one that is absent.
    const bool is_absent = kind.parameter[0] != '\0' && answer.error().code.find("NotFound") != std::string::npos;
    if (!is_absent) {
      batch->error = std::make_unique<ApiError>(answer.error());
      co_return;
    }
  }
  json results = answer ? answer->value(kind.result, json::array()) : json::array();
  for (json& result : results) {
    if (kind.inside[0] == '\0') {
      keep(kind, result, *batch);
    } else if (result.contains(kind.inside)) {
      for (json& object : result[kind.inside]) keep(kind, object, *batch);
    }
  }
  // What was asked for and not told is not there, whatever becomes of the others.
  for (std::size_t i = from; i < to; ++i)
    batch->found.emplace(batch->ids[i], kind.many ? json::array() : json(nullptr));
}

void Batches::keep(const Kind& kind, json& object, Batch& batch) {
  auto key = object.find(kind.id);
  if (key == object.end() || !key->is_string()) return;
  std::string name = key->get<std::string>();
  if (kind.many) {
    json& list = batch.found[name];
    if (!list.is_array()) list = json::array();
    list.push_back(std::move(object));
  } else {
    batch.found[name] = std::move(object);
  }
}

Task<ApiResult> Batches::share(std::string service, std::string operation, json params, std::string region) {
  std::string key = service + " " + operation + " " + region + " " + json_text(params);
  return share_call(std::move(key), std::move(service), std::move(operation), std::move(params), std::move(region),
                    false);
}

Task<ApiResult> Batches::share_all(std::string service, std::string operation, json params, std::string region) {
  std::string key = service + " " + operation + "s " + region + " " + json_text(params);
  return share_call(std::move(key), std::move(service), std::move(operation), std::move(params), std::move(region),
                    true);
}

Task<ApiResult> Batches::share_call(std::string key, std::string service, std::string operation, json params,
                                    std::string region, bool every_page) {
  auto found = shared_.find(key);
  std::shared_ptr<Shared> shared;
  if (found == shared_.end()) {
    shared = std::make_shared<Shared>(client_.loop());
    shared_.emplace(key, shared);
    client_.loop().spawn(run_shared(key, std::move(service), std::move(operation), std::move(params), std::move(region),
                                    every_page, shared));
  } else {
    shared = found->second;
  }
  co_await shared->done;
  co_return *shared->result;
}

Task<void> Batches::run_shared(std::string key, std::string service, std::string operation, json params,
                               std::string region, bool every_page, std::shared_ptr<Shared> shared) {
  co_await client_.loop().when_idle();
  const bool lasts = is_lasting(operation);
  Task<ApiResult> asked =
      young_.call(client_, std::move(service), std::move(operation), std::move(params), std::move(region), every_page);
  ApiResult answer = co_await asked;
  if (!answer || !lasts) shared_.erase(key);
  shared->result = std::make_unique<ApiResult>(std::move(answer));
  shared->done.set();
}

}  // namespace terrace::aws
