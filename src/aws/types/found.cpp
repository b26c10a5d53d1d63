#include "aws/types/found.h"

#include <utility>

namespace terrace::aws::types {

Json given_filters(const Json& config) {
  Json list = Json::array();
  auto given = config.find("filter");
  if (given == config.end() || !given->is_array()) return list;
  for (const Json& filter : *given) {
    Json one = one_member("Name", filter["name"]);
    one["Values"] = filter["values"];
    list.push_back(std::move(one));
  }
  return list;
}

void add_filter(Json& list, const std::string& name, Json values) {
  Json one = one_member("Name", name);
  one["Values"] = std::move(values);
  list.push_back(std::move(one));
}

void add_tag_filters(Json& list, const Json& tags) {
  if (!tags.is_object()) return;
  for (const auto& [name, value] : tags.items()) add_filter(list, "tag:" + name, Json::array({value}));
}

Task<bool> find_all(Context& context, const Search& search, Json& found) {
  Json all = given_filters(context.config);
  for (const auto& [argument, filter] : search.filters) {
    const Json value = context.config[argument];
    bool set = value.is_string() ? !value.get_ref<const std::string&>().empty() : value == Json(true);
    if (set) add_filter(all, filter, Json::array({value.is_string() ? value : Json("true")}));
  }
  add_tag_filters(all, context.config[search.tags]);
  Json params = Json::object();
  if (!all.empty()) params["Filters"] = std::move(all);
  const Kind& kind = *search.kind;
  ApiResult answer = co_await context.backend.batches().share_all(kind.service, kind.operation, params, context.region);
  if (!answer) co_return context.fail(answer.error(), std::string("finding the ") + search.title);
  found = answer->value(kind.result, Json::array());
  if (kind.inside[0] == '\0') co_return true;
  Json groups = std::exchange(found, Json::array());
  for (const Json& group : groups) {
    for (const Json& one : group.value(kind.inside, Json::array())) found.push_back(one);
  }
  co_return true;
}

Task<bool> find_one(Context& context, const Search& search, Json& object) {
  Json found;
  YoungObjects& young = context.backend.young();
  YoungObjects::Backoff backoff(young);
  for (bool asks = true; asks;) {
    const bool ok = co_await find_all(context, search, found);
    if (!ok) co_return false;
    asks = found.empty() && young.is_named_in(context.config);
    if (asks) asks = co_await backoff.pause();
  }
  std::string what = std::string("finding the ") + search.title;
  if (found.empty())
    co_return context.fail(what, std::string("no ") + search.title + " matches the arguments and filters");
  if (found.size() > 1)
    co_return context.fail(what,
                           std::to_string(found.size()) + " match; add arguments or filters so that only one matches");
  object = found[0];
  context.state = from_api(context.rows, object, context.state);
  context.state["id"] = text_at(object, search.kind->id);
  context.state["tags"] = shown_tags(context, object.value("Tags", Json::array()));
  fill_results(context);
  co_return true;
}

Task<bool> read_as(Context& context, const ResourceType& type, Json known, std::string what, Json& object) {
  const std::vector<Row> rows = parse_rows(type.table).value();
  for (const Row& row : rows) {
    const bool is_list = row.is_block && row.nesting != schema::Nesting::kSingle;
    if (!known.contains(row.name)) known[row.name] = is_list ? Json::array() : Json(nullptr);
  }
  Context own{context.backend, type, rows, context.region, nullptr, nullptr, nullptr, std::move(known), "", 0, {}};
  bool ok = co_await type.read(own);
  context.diagnostics.append(std::move(own.diagnostics));
  if (!ok) co_return false;
  if (own.state.is_null()) co_return context.fail("finding " + what, "it does not exist");
  if (type.tags != TagStyle::kNone) {
    split_tags(own.backend, own);
    own.state["tags"] = own.state["tags_all"];
  }
  object = std::move(own.state);
  for (const Row& row : rows) {
    if (row.default_value && object[row.name].is_null()) object[row.name] = *row.default_value;
  }
  for (const Row& row : context.rows) {
    if (row.computed && row.name != "region" && object.contains(row.name)) context.state[row.name] = object[row.name];
  }
  fill_results(context);
  co_return true;
}

bool has_tags(const Json& wanted, const Json& found) {
  if (!wanted.is_object()) return true;
  for (const auto& [name, value] : wanted.items()) {
    if (!found.contains(name) || found[name] != value) return false;
  }
  return true;
}

void fill_results(Context& context) {
  for (const Row& row : context.rows) {
    Json& value = context.state[row.name];
    if (row.is_block || !row.computed || !value.is_null()) continue;
    if (row.type == "string") value = "";
    if (row.type == "number") value = 0;
    if (row.type == "bool") value = false;
    if (row.type.starts_with("list(") || row.type.starts_with("set(")) value = Json::array();
  }
}

Json shown_tags(Context& context, const Json& list) {
  Json state = std::move(context.state);
  context.state = one_member("tags_all", tag_map(list));
  split_tags(context.backend, context);
  Json shown = std::move(context.state["tags_all"]);
  context.state = std::move(state);
  return shown;
}

}  // namespace terrace::aws::types
