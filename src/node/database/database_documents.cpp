#include "node/database/database_documents.h"

#include <fmt/format.h>

#include "base/encoding.h"
#include "base/json_fields.h"

namespace terrace::node {

namespace {

using Json = nlohmann::json;

Json password_json(const DatabasePassword& password) {
  return {{"serial", password.serial}, {"login", password.login}, {"fingerprint", password.fingerprint}};
}

int64_t signed_at(const Json& document, const char* key) {
  return static_cast<int64_t>(number_at(document, key));
}

DatabasePassword password_in(const Json& document) {
  return {signed_at(document, "serial"), need_text(document, "login"), need_text(document, "fingerprint")};
}

DatabaseRecord database_record_in(const Json& document) {
  DatabaseRecord record;
  record.current = password_in(object_at(document, "current"));
  record.stored = signed_at(document, "stored");
  if (document.contains("next")) record.next = password_in(object_at(document, "next"));
  record.sent = signed_at(document, "sent");
  record.versions = object_at(document, "versions").get<std::map<std::string, std::string>>();
  record.request = text_at(document, "request");
  record.failures = signed_at(document, "failures");
  record.failed = signed_at(document, "failed");
  record.error = text_at(document, "error");
  return record;
}

}  // namespace

std::string to_text(const DatabaseBook& book) {
  Json all = Json::object();
  for (const auto& [app, record] : book) {
    all[app] = {{"current", password_json(record.current)},
                {"stored", record.stored},
                {"sent", record.sent},
                {"versions", record.versions},
                {"request", record.request},
                {"failures", record.failures},
                {"failed", record.failed},
                {"error", record.error}};
    if (record.next) all[app]["next"] = password_json(*record.next);
  }
  return json_text(Json{{"databases", std::move(all)}}) + "\n";
}

Result<DatabaseBook, std::string> parse_database_book(const std::string& text) {
  try {
    const Json document = need_object(text);
    DatabaseBook book;
    for (const auto& [app, record] : document.at("databases").items()) book[app] = database_record_in(record);
    return book;
  } catch (const std::exception&) {
    return Failure{
        fmt::format("{} is damaged. Restore an earlier version of that object, or delete it", kDatabaseBookObject)};
  }
}

Task<Result<StoredDatabaseBook, std::string>> read_database_book(DurableStore& store) {
  const std::string key = kDatabaseBookObject;
  const Result<std::optional<StoredObject>, std::string> object = co_await store.get(key);
  if (!object.ok()) co_return Failure{object.error()};
  if (!*object) co_return StoredDatabaseBook();
  Result<DatabaseBook, std::string> book = parse_database_book((*object)->body);
  if (!book.ok()) co_return Failure{book.error()};
  co_return StoredDatabaseBook{std::move(*book), (*object)->etag};
}

std::string to_text(const RotationRequest& request) {
  return json_text(Json{{"id", request.id}, {"serial", request.serial}}) + "\n";
}

RotationRequest parse_rotation_request(const std::string& text) {
  const Json document = checked_json(text);
  return {text_at(document, "id"), signed_at(document, "serial")};
}

std::string database_url(const std::string& app, const std::string& login, const std::string& password,
                         const std::string& address) {
  return fmt::format("postgres://{}:{}@{}/{}?sslmode=require", login, password, address, app);
}

// A keeper's password is random and long, so the hash does not reveal it. No other URL's fingerprint is stored.
std::string url_fingerprint(const std::string& url) {
  return hex_encode(sha256(url));
}

StoredUrl describe_url(const std::string& app, const std::string& version, const std::string& url) {
  StoredUrl stored{version, "", url_fingerprint(url)};
  for (const std::string& login : logins_of(app)) {
    if (url.find("://" + login + ":") != std::string::npos) stored.login = login;
  }
  return stored;
}

}  // namespace terrace::node
