#include "cluster/directory/listed_entries.h"

#include "aws/provider/values.h"
#include "base/json_fields.h"

namespace terrace::cluster {

std::vector<ListedEntry> listed_entries(const Values& values) {
  std::vector<ListedEntry> entries;
  const auto found = values.all.find("applications");
  if (found == values.all.end()) return entries;
  const lang::Value& listed = found->second;
  if (!listed.has_content() || listed.type().kind() != lang::TypeKind::kMap) return entries;
  // A null entry counts, so that the stack's validation refuses it.
  for (size_t i = 0; i < listed.length(); ++i) {
    const nlohmann::json entry = aws::to_json(listed.elements()[i]);
    entries.push_back({listed.keys()[i], flag_at(entry, "database"), flag_at(entry, "bucket"),
                       !text_at(entry, "github").empty(), flag_at(entry, "host_access")});
  }
  return entries;
}

}  // namespace terrace::cluster
