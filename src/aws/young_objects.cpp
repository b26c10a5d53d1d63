#include "aws/young_objects.h"

#include <algorithm>
#include <cctype>

#include <re2/re2.h>

#include "aws/to_error.h"
#include "base/text.h"

namespace terrace::aws {

namespace {

bool holds_one_of(std::string_view text, std::initializer_list<std::string_view> parts) {
  return std::ranges::any_of(parts, [&](std::string_view part) { return text.find(part) != std::string_view::npos; });
}

// Returns true if `text` contains `name`, other than as part of a longer name.
bool holds_name(std::string_view text, std::string_view name) {
  const auto is_of_name = [&](std::size_t at) {
    return at < text.size() &&
           (std::isalnum(static_cast<unsigned char>(text[at])) || text[at] == '-' || text[at] == '_');
  };
  for (std::size_t at = text.find(name); !name.empty() && at != std::string_view::npos; at = text.find(name, at + 1)) {
    if ((at == 0 || !is_of_name(at - 1)) && !is_of_name(at + name.size())) return true;
  }
  return false;
}

// Returns true if `test` holds for a string in `value`. `test` also receives the name of the string's member.
bool any_text(const nlohmann::json& value, std::string_view member, const auto& test) {
  if (value.is_string()) return test(member, value.get_ref<const std::string&>());
  if (!value.is_structured()) return false;
  for (auto each = value.begin(); each != value.end(); ++each) {
    if (any_text(*each, value.is_object() ? std::string_view(each.key()) : member, test)) return true;
  }
  return false;
}

bool lacks_service_linked_role(const ApiError& error) {
  if (error.service == "iam" || holds_one_of(error.message, {"not authorized to perform"})) return false;
  return error.code == "ServiceLinkedRoleFailure" ||
         holds_one_of(ascii_lower(error.message),
                      {"service linked role", "service-linked role", "servicelinkedrole", "awsservicerolefor"});
}

}  // namespace

bool is_not_found(const ApiError& error) {
  if (error.kind != ApiError::Kind::kService) return false;
  const std::string message = ascii_lower(error.message);
  if (holds_one_of(message, {"invalid principal", "invalid iam instance profile", "invalid iaminstanceprofile"}))
    return true;
  // S3 has a code of its own for each setting that a bucket lacks.
  if (error.service == "s3")
    return error.code == "NoSuchBucket" || (error.operation == "HeadBucket" && error.status == 404);
  if (error.operation == "GetLoginProfile" ||
      holds_one_of(error.code, {"InvalidPermission.", "InvalidRoute.", "InvalidNetworkAclEntry.", "InvalidAttachment.",
                                "InvalidVolumeModification.", "PolicyNotFound", "ActiveInstanceRefreshNotFound",
                                "VPCAssociationNotFound"}))
    return false;
  const std::string& code = error.code;
  return holds_one_of(code, {"NotFound", "NoSuch", "NotExist", "NonExistent"}) || code == "InvalidVPCId" ||
         code == "InvalidSubnet" || code == "InvalidSecurityGroup" || code == "InvalidInstance" ||
         holds_one_of(message, {"not found", "not exist", "not be found"});
}

void YoungObjects::watch(const std::shared_ptr<Source>& source) {
  std::erase_if(in_creation_, [](const std::weak_ptr<Source>& each) { return each.expired(); });
  in_creation_.push_back(source);
}

void YoungObjects::add(YoungObject object) {
  created_.emplace_back(loop_.clock().monotonic(), std::move(object));
}

void YoungObjects::forget(std::string_view type, std::string_view id) {
  std::erase_if(created_, [&](const auto& each) { return each.second.type == type && each.second.id == id; });
}

std::vector<YoungObject> YoungObjects::current() const {
  std::vector<YoungObject> objects;
  for (const std::weak_ptr<Source>& each : in_creation_) {
    if (const std::shared_ptr<Source> source = each.lock()) objects.push_back((*source)());
  }
  const Duration since = loop_.clock().monotonic() - kPropagation;
  for (auto each = created_.rbegin(); each != created_.rend() && each->first > since; ++each)
    objects.push_back(each->second);
  return objects;
}

bool YoungObjects::contains(std::string_view type, const std::string& key) const {
  return std::ranges::any_of(current(), [&](const YoungObject& object) {
    return std::ranges::count(object.ids, key) > 0 ||
           ((type.empty() || object.type == type) && std::ranges::count(object.names, key) > 0);
  });
}

bool YoungObjects::is_named_in(const nlohmann::json& value) const {
  return any_text(value, "", [this](std::string_view, const std::string& text) { return contains("", text); });
}

bool YoungObjects::is_late(const nlohmann::json& params, const ApiError& error) const {
  if (lacks_service_linked_role(error)) return true;
  if (!is_not_found(error)) return false;
  const std::string words =
      ascii_lower(error.operation == "HeadBucket" ? error.operation : error.code + " " + error.message);
  std::vector<std::string> keys;
  for (const YoungObject& object : current()) {
    keys.insert(keys.end(), object.ids.begin(), object.ids.end());
    if (holds_one_of(words, {object.noun})) keys.insert(keys.end(), object.names.begin(), object.names.end());
  }
  const auto holds_young = [&](std::string_view, const std::string& text) {
    return std::ranges::any_of(keys, [&](const std::string& key) { return holds_name(text, key); });
  };
  if (holds_young("", error.message)) return true;
  // A message that names no young object may name another object, by an ID or as the request does.
  static const RE2 kId("(^|[^\\w-])[a-z]+-[0-9a-f]+($|[^\\w-])");
  if (RE2::PartialMatch(error.message, kId)) return false;
  const auto is_blamed = [&](std::string_view member, const std::string& text) {
    return holds_one_of(member, {"Id", "Name", "Arn", "ARN"}) && holds_name(error.message, text) &&
           !holds_young("", text);
  };
  return any_text(params, "", holds_young) && !any_text(params, "", is_blamed);
}

Task<ApiResult> YoungObjects::call(Client& client, std::string service, std::string operation, nlohmann::json params,
                                   std::string region, bool every_page) {
  CallOptions options;
  options.region = std::move(region);
  bool maybe_done = false;
  // IAM denies a request under a tag condition until it sees the new object's tags. Most denials are real, so this
  // wait is short.
  constexpr Duration kTagPropagation = std::chrono::seconds(10);
  const Duration began = loop_.clock().monotonic();
  for (Backoff backoff(*this);;) {
    Task<ApiResult> sending = every_page ? client.call_all(service, operation, params, options)
                                         : client.call(service, operation, params, options);
    ApiResult result = co_await sending;
    if (result) co_return result;
    maybe_done = result.error().maybe_done = maybe_done || result.error().maybe_done;
    const bool may_lack_tags = code_of(result.error()) == Error::kDenied &&
                               loop_.clock().monotonic() - began < kTagPropagation && is_named_in(params);
    if (!may_lack_tags && !is_late(params, result.error())) co_return result;
    const bool keep_waiting = co_await backoff.pause();
    if (!keep_waiting) co_return result;
  }
}

YoungObjects::Backoff::Backoff(YoungObjects& young)
    : young_(young), end_(young.loop_.clock().monotonic() + kPropagation) {}

Task<bool> YoungObjects::Backoff::pause() {
  if (young_.loop_.clock().monotonic() >= end_) co_return false;
  constexpr int kDoublings = 6;  // up to 6.4 seconds
  const Duration length = std::chrono::milliseconds(100 << std::min(pauses_++, kDoublings));
  co_return co_await sleep_unless_interrupted(young_.loop_, length, young_.is_interrupted_);
}

Task<bool> sleep_unless_interrupted(Loop& loop, Duration length, const std::function<bool()>& is_interrupted) {
  constexpr Duration kStep = std::chrono::milliseconds(250);
  for (Duration left = length; !is_interrupted || !is_interrupted(); left -= kStep) {
    if (left <= Duration{0}) co_return true;
    Loop::Sleep pause = loop.sleep(std::min(left, kStep));
    co_await pause;
  }
  co_return false;
}

}  // namespace terrace::aws
