// AWS is eventually consistent: for a while after a create, any call may report that the new object does not exist.
// This code tracks the objects that a run created recently, and retries such calls.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json.hpp>

#include "aws/client.h"

namespace terrace::aws {

// The longest time that a new object may take to become visible to every service.
constexpr Duration kPropagation = std::chrono::minutes(2);

struct YoungObject {
  std::string type;                // "aws_iam_role"
  std::string id;                  // as in the state
  std::string noun;                // "role": a word that errors about it contain
  std::vector<std::string> ids;    // IDs that AWS assigned, and ARNs: these are unique
  std::vector<std::string> names;  // chosen by the user: objects of other types may share them
};

// Returns true if the error means that the object does not exist; false if it only lacks a part, such as its tags.
bool is_not_found(const ApiError& error);

class YoungObjects {
 public:
  // `is_interrupted` returns whether Ctrl-C was pressed. It may be empty, and must outlive this object.
  YoungObjects(Loop& loop, const std::function<bool()>& is_interrupted)
      : loop_(loop), is_interrupted_(is_interrupted) {}

  // Describes an object that is being created and has no ID at first. The object is tracked while `source` lives.
  using Source = std::function<YoungObject()>;
  void watch(const std::shared_ptr<Source>& source);
  // Tracks the object for kPropagation from now.
  void add(YoungObject object);
  // Stops tracking an object that is about to be deleted.
  void forget(std::string_view type, std::string_view id);

  // Returns true if `key` is the ID of a tracked object, or the name of one of `type` (of any type, if that is empty).
  bool contains(std::string_view type, const std::string& key) const;
  // Returns true if a string in `value` contains the ID or the name of a tracked object.
  bool is_named_in(const nlohmann::json& value) const;

  // Sends a request. Retries for up to kPropagation while AWS does not know a tracked object, or the service-linked
  // role that it creates on a service's first use.
  Task<ApiResult> call(Client& client, std::string service, std::string operation, nlohmann::json params,
                       std::string region, bool every_page);

  // The delays between the attempts of one request.
  class Backoff {
   public:
    explicit Backoff(YoungObjects& young);
    // Sleeps. Returns false once kPropagation has passed, or after Ctrl-C.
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

// Sleeps. Returns false early if Ctrl-C is pressed before or during the sleep. `is_interrupted` may be empty.
Task<bool> sleep_unless_interrupted(Loop& loop, Duration length, const std::function<bool()>& is_interrupted);

}  // namespace terrace::aws
