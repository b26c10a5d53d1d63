#include "backends/remote_lock.h"

#include "aws/objects.h"

namespace terrace::backends {

namespace {

using Json = nlohmann::json;
using Holder = Result<std::optional<state::LockInfo>, aws::ApiError>;

// A lock may go between the question who holds it and the next try.
constexpr int kLockRounds = 5;

Failure<aws::ApiError> restless(const std::string& name) {
  aws::ApiError error;
  error.kind = aws::ApiError::Kind::kResponse;
  error.message = name + " is repeatedly locked and unlocked by other runs. Try again later";
  return Failure<aws::ApiError>{std::move(error)};
}

class ObjectLock final : public RemoteLock {
 public:
  ObjectLock(const S3Place& place, std::function<bool(const std::string&)> is_gone)
      : place_(place), key_(place.key + ".tflock"), is_gone_(std::move(is_gone)) {}

  std::string name() const override { return "s3://" + place_.bucket + "/" + key_; }

  Task<Holder> take(state::LockInfo mine) override {
    const std::string body = lock_info_json(mine);
    Json condition = aws::if_absent();
    for (int round = 0; round < kLockRounds; ++round) {
      Json more = place_.writing;
      more.update(condition);
      more["ContentType"] = "application/json";
      Result<std::optional<std::string>, aws::ApiError> written =
          co_await aws::write_object(*place_.aws, place_.bucket, key_, body, std::move(more));
      if (!written) co_return Failure<aws::ApiError>{written.error()};
      if (written->has_value()) co_return std::optional<state::LockInfo>();
      Result<std::optional<aws::StoredObject>, aws::ApiError> there =
          co_await aws::read_object(*place_.aws, place_.bucket, key_, place_.reading);
      if (!there) co_return Failure<aws::ApiError>{there.error()};
      condition = aws::if_absent();
      if (!there->has_value()) continue;
      std::optional<state::LockInfo> holder = state::parse_lock_info((*there)->body);
      if (holder->id == mine.id) co_return std::optional<state::LockInfo>();  // the first answer was lost
      if (!is_gone_ || !is_gone_(holder->info)) co_return holder;
      condition = Json::object({{"IfMatch", (*there)->etag}});
    }
    co_return restless(name());
  }

  Task<Holder> holder() override {
    Result<std::optional<aws::StoredObject>, aws::ApiError> there =
        co_await aws::read_object(*place_.aws, place_.bucket, key_, place_.reading);
    if (!there) co_return Failure<aws::ApiError>{there.error()};
    std::optional<state::LockInfo> holder;
    if (there->has_value()) holder = state::parse_lock_info((*there)->body);
    co_return holder;
  }

  Task<Status<aws::ApiError>> remove() override {
    std::vector<std::string> keys{key_};
    Status<aws::ApiError> done = co_await aws::delete_objects(*place_.aws, place_.bucket, std::move(keys));
    co_return done;
  }

 private:
  S3Place place_;
  std::string key_;
  std::function<bool(const std::string&)> is_gone_;
};

class TableLock final : public RemoteLock {
 public:
  explicit TableLock(const S3Place& place) : place_(place) {}

  std::string name() const override { return "the item " + place_.path() + " of the table " + place_.lock_table; }

  Task<Holder> take(state::LockInfo mine) override {
    for (int round = 0; round < kLockRounds; ++round) {
      Json params = table();
      params["Item"] = item(place_.path());
      params["Item"]["Info"] = Json::object({{"S", lock_info_json(mine)}});
      params["ConditionExpression"] = "attribute_not_exists(LockID)";
      aws::ApiResult written = co_await place_.aws->client().call("dynamodb", "PutItem", std::move(params));
      if (written) co_return std::optional<state::LockInfo>();
      if (written.error().code != "ConditionalCheckFailedException") co_return Failure<aws::ApiError>{written.error()};
      Holder there = co_await holder();
      if (!there) co_return there;
      if (!there->has_value()) continue;
      if ((*there)->id == mine.id) co_return std::optional<state::LockInfo>();
      co_return there;
    }
    co_return restless(name());
  }

  Task<Holder> holder() override {
    Json params = table();
    params["Key"] = item(place_.path());
    params["ConsistentRead"] = true;
    aws::ApiResult answer = co_await place_.aws->client().call("dynamodb", "GetItem", std::move(params));
    if (!answer) co_return Failure<aws::ApiError>{answer.error()};
    std::optional<state::LockInfo> holder;
    const Json found = answer->value("Item", Json::object());
    if (found.contains("Info")) holder = state::parse_lock_info(text_at(found["Info"], "S"));
    co_return holder;
  }

  Task<Status<aws::ApiError>> remove() override {
    Json params = table();
    params["Key"] = item(place_.path());
    aws::ApiResult done = co_await place_.aws->client().call("dynamodb", "DeleteItem", std::move(params));
    if (!done) co_return Failure<aws::ApiError>{done.error()};
    co_return Status<aws::ApiError>{};
  }

 private:
  Json table() const { return Json::object({{"TableName", place_.lock_table}}); }
  static Json item(const std::string& id) { return Json::object({{"LockID", {{"S", id}}}}); }

  S3Place place_;
};

}  // namespace

std::unique_ptr<RemoteLock> make_object_lock(const S3Place& place, std::function<bool(const std::string&)> is_gone) {
  return std::make_unique<ObjectLock>(place, std::move(is_gone));
}

std::unique_ptr<RemoteLock> make_table_lock(const S3Place& place) {
  return std::make_unique<TableLock>(place);
}

}  // namespace terrace::backends
