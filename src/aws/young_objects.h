// AWS is eventually consistent: for a while after a create, any call may say that the new object does not exist. This
// is the one place that knows which objects a run has just created, and that repeats such calls.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json.hpp>

#include "aws/client.h"

namespace terrace::aws {

// How long AWS may take until every service knows a new object.
constexpr Duration kPropagation = std::chrono::minutes(2);

struct YoungObject {
  std::string type;                // "aws_iam_role"
  std::string id;                  // as the state has it
  std::string noun;                // "role": a word that errors about it contain
  std::vector<std::string> ids;    // that AWS gave it, and ARNs: no other object has them
  std::vector<std::string> names;  // that the user chose: objects of other types may have them, too
};

// Does AWS say that an object does not exist? Not so where an object only lacks a part, such as a bucket its tags.
bool says_not_found(const ApiError& error);

class YoungObjects {
 public:
  // `is_interrupted` says whether Ctrl-C was pressed; it may be empty, and outlives this.
  YoungObjects(Loop& loop, const std::function<bool()>& is_interrupted)
      : loop_(loop), is_interrupted_(is_interrupted) {}

  // An object that is being created, and gets its id on the way. It is young as long as `source` lives.
  using Source = std::function<YoungObject()>;
  void watch(const std::shared_ptr<Source>& source);
  // It is young for kPropagation from now on.
  void add(YoungObject object);
  // It is about to be deleted.
  void forget(std::string_view type, std::string_view id);

  // Is `key` the id of a young object, or the name of one of `type` (if empty: of any type)?
  bool contains(std::string_view type, const std::string& key) const;
  // Does one of the texts in `value` hold the id or the name of a young object?
  bool is_named_in(const nlohmann::json& value) const;

  // Sends the request again, for at most kPropagation, while AWS does not know a young object or the service-linked
  // role that it creates at a service's first use.
  Task<ApiResult> call(Client& client, std::string service, std::string operation, nlohmann::json params,
                       std::string region, bool every_page);

  // The pauses between the tries of one request.
  class Backoff {
   public:
    explicit Backoff(YoungObjects& young);
    // False when kPropagation is over, or after Ctrl-C.
    Task<bool> pause();

   private:
    YoungObjects& young_;
    Duration end_;
    int pauses_ = 0;
  };

 private:
  std::vector<YoungObject> current() const;
  bool is_late(const nlohmann::json& params, const ApiError& error) const;

  Loop& loop_;
  const std::function<bool()>& is_interrupted_;
  std::vector<std::weak_ptr<Source>> in_creation_;
  std::vector<std::pair<Duration, YoungObject>> created_;  // with the monotonic time, oldest first
};

// Sleeps, unless Ctrl-C is pressed before or meanwhile: false then. `is_interrupted` may be empty.
Task<bool> sleep_unless_interrupted(Loop& loop, Duration length, const std::function<bool()>& is_interrupted);

}  // namespace terrace::aws
