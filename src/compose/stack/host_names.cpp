// RabbitMQ keeps its data under its host name. A container of Compose keeps that name, while each task gets a new one.
#include <algorithm>

#include <fmt/format.h>
#include <re2/re2.h>

#include "base/json_fields.h"
#include "compose/stack/stack.h"

namespace terrace::compose {

void fix_host_names(Project& project, const ProjectOptions& options) {
  static const RE2 kRabbit(R"((?:.*/)?rabbitmq(?:[:@].*)?)");
  for_each_service(project, [&](const std::string& name, nlohmann::json& service) {
    if (!RE2::FullMatch(text_at(service, "image"), kRabbit) || service.contains("hostname") ||
        object_at(service, "environment").contains("RABBITMQ_NODENAME"))
      return;
    // Without the project's folder, the running version is unknown, too.
    if (options.local != nullptr && !options.earlier.without_host_name.contains(name)) {
      std::string host = name;
      std::ranges::replace(host, '.', '-');
      service["hostname"] = host;
    } else if (!list_at(service, "volumes").empty()) {
      throw AppProblem{
          fmt::format("{} keeps its data under its host name, and each task has a new one", name),
          fmt::format("Set \"hostname\". To keep the present queues, use the name that \"terrace apps exec "
                      "{} {} -- hostname\" prints.",
                      project.name, name)};
    }
  });
}

}  // namespace terrace::compose
