// Pages of an answer: the next page's tokens, and putting pages together. src/aws only.
#pragma once

#include <string_view>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "aws/model.h"

namespace terrace::aws {

// Puts the tokens of the page after `page` into `params`; false where `page` is the last.
bool next_page(const Paginator& paginator, const nlohmann::json& page, nlohmann::json& params);

// Appends the lists of `page` to those of `all`, adds its numbers to those of `all`.
void append_page(const Paginator& paginator, nlohmann::json page, nlohmann::json& all);

// EC2 takes 200 filter values in one request. Returns requests within that limit whose responses add up to that of
// `params`. Only a filter of literal ids is divided: with wildcards or tags, an object could match two parts.
std::vector<nlohmann::json> within_filter_limit(nlohmann::json params);

// Takes the tokens out of a result that is whole.
void drop_tokens(const Paginator& paginator, nlohmann::json& all);

}  // namespace terrace::aws
