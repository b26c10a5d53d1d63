// The record beside etcd's data, and the list of members for etcd's command line.
#pragma once

#include <string>

#include "base/result.h"
#include "node/etcd/membership.h"

namespace terrace::node {

void describe(Fields& fields, Record& record);
using records::to_text;
// The error says what is wrong with the text.
Result<Record> parse_record(const std::string& text);

// The members as etcd's -initial-cluster takes them: "i-1=https://10.10.1.5:2380,i-2=...".
std::string initial_cluster(const std::vector<Member>& members);
// The same read back: ids and learners are not in it.
std::vector<Member> parse_initial_cluster(const std::string& text);

}  // namespace terrace::node
