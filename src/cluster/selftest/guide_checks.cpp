#include "cluster/selftest/guide_checks.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/json_fields.h"
#include "base/processes.h"
#include "base/text.h"
#include "cluster/selftest/selftest_app.h"
#include "node/database/postgres.h"

namespace terrace::cluster {

namespace {

using Json = nlohmann::json;

constexpr const char* kGuideVolume = "uploads";
constexpr const char* kGuideDump = R"(--
-- PostgreSQL database dump
--

-- Name: products; Type: TABLE; Schema: public; Owner: -
CREATE TABLE public.products (name text);

-- Data for Name: products; Type: TABLE DATA; Schema: public; Owner: -
COPY public.products (name) FROM stdin;
an imported row
\.

--
-- PostgreSQL database dump complete
--
)";

// Returns a command that does not verify the server, so that a fault in its certificate fails one check only.
std::string unverified_psql(const std::string& sql) {
  return fmt::format(R"(PGPASSWORD=$DB_PASSWORD PGSSLMODE=require psql -qAtc "{}")", sql);
}

// Returns why a program of this machine does not work, or nullopt if it does.
std::optional<std::string> program_problem(const Host& host, const std::vector<std::string>& arguments) {
  SystemProcesses processes(host.readiness);
  Command command{arguments, "", {}};
  command.timeout = std::chrono::seconds(30);
  const Status<std::string> ran = host.loop.run(processes.run(std::move(command), [](std::string_view) {}));
  if (ran.ok()) return std::nullopt;
  return fmt::format("\"{}\" fails on this machine ({})", joined(arguments, " "), ran.error());
}

}  // namespace

std::optional<std::string> GuideChecks::docker_problem() const {
  std::optional<std::string> problem = program_problem(steps_.host, {"docker", "buildx", "version"});
  if (!problem) problem = program_problem(steps_.host, {"docker", "version"});
  return problem ? std::optional("A build needs a running Docker with buildx, but " + *problem) : std::nullopt;
}

std::optional<std::string> GuideChecks::restic_problem() const {
  const std::optional<std::string> problem = program_problem(steps_.host, {"restic", "version"});
  return problem ? std::optional("An import and a copy need restic, but " + *problem) : std::nullopt;
}

// The task logs nothing, because `down` deletes its right to do so while it runs.
std::optional<CheckResult> GuideChecks::deploy(bool has_secret) {
  Json file;
  Json& web = file["services"]["web"];
  web[is_built_ ? "build" : "image"] = is_built_ ? "." : node::kDefaultPsqlImage;
  web["entrypoint"] = Json::array({"sh", "-c", "while true; do sleep 60; done"});
  web["stop_signal"] = "SIGKILL";
  web["volumes"] = Json::array({fmt::format("{0}:/{0}", kGuideVolume)});
  file["volumes"][kGuideVolume] = Json::object();
  if (!steps_.has_ipvs()) web["deploy"]["endpoint_mode"] = "dnsrr";
  if (has_secret) {
    web["environment"] = {
        {"DATABASE_URL", "secret://database_url"},        {"PGHOST", "secret://database_url.host"},
        {"PGPORT", "secret://database_url.port"},         {"PGUSER", "secret://database_url.user"},
        {"PGDATABASE", "secret://database_url.database"}, {"DB_PASSWORD", "secret://database_url.password"}};
    web["healthcheck"] = {{"test", Json::array({"CMD", "sh", "-c", R"([ "$${DATABASE_URL%%:*}" = postgresql ])"})},
                          {"interval", "2s"}};
  }
  std::optional<CheckResult> failure = steps_.deploy(kGuideSelftestApp, json_text(file, 2) + "\n");
  is_deployed_ = is_deployed_ || !failure;
  return failure;
}

std::optional<CheckResult> GuideChecks::prints(const std::string& script, const std::string& wanted,
                                               const char* complaint) {
  const CommandRun run = steps_.run_task(kGuideSelftestApp, "web", script);
  if (run.code == 0 && std::ranges::count(split(run.output, '\n'), wanted) > 0) return std::nullopt;
  return check_failed(complaint, fmt::format("Expected \"{}\". The task exited with {}, and printed:\n{}", wanted,
                                             run.code, run.output));
}

// The Dockerfile runs nothing, so a Docker of any architecture can build it.
CheckResult GuideChecks::build() {
  if (std::optional<std::string> problem = docker_problem()) return check_left_out(std::move(*problem));
  const std::string folder = fmt::format("apps/{}/", kGuideSelftestApp);
  const std::string& name = steps_.cluster.values().name;
  std::optional<CheckResult> failure = steps_.write(folder + "built", name + "\n");
  if (!failure)
    failure = steps_.write(folder + "Dockerfile", fmt::format("FROM {}\nCOPY built /\n", node::kDefaultPsqlImage));
  is_built_ = true;
  if (!failure) failure = deploy(false);
  if (!failure) failure = prints("cat /built", name, "The task does not run the image that was built");
  is_built_ = !failure;
  return failure.value_or(check_passed("docker buildx built an image and pushed it to ECR, and a worker runs it"));
}

CheckResult GuideChecks::secret() {
  return deploy(true).value_or(
      check_passed("The swarm's leader created a database, and a task has its URL from secret://database_url"));
}

CheckResult GuideChecks::query() {
  const char* script = R"sh(echo "${DATABASE_URL#*\?}" | grep -q '^sslmode=verify-full&'
psql "$DATABASE_URL" -Atc "SELECT 'verified'")sh";
  return prints(script, "verified", "A task can't query its database with sslmode=verify-full")
      .value_or(check_passed("A task queries its database over TLS, and verifies the server with RDS's roots"));
}

CheckResult GuideChecks::import() {
  if (std::optional<std::string> problem = restic_problem()) return check_left_out(std::move(*problem));
  if (auto failure = steps_.write("data/shop.sql", kGuideDump)) return *failure;
  if (auto failure = steps_.succeeds(
          {"apps", "import", "-auto-approve", steps_.timeout_flag(), kGuideSelftestApp, "data/shop.sql"}))
    return *failure;
  return prints(unverified_psql("TABLE products"), "an imported row", "The database lacks the imported row")
      .value_or(check_passed("A dump from this machine is in the database"));
}

CheckResult GuideChecks::copy() {
  if (std::optional<std::string> problem = restic_problem()) return check_left_out(std::move(*problem));
  if (auto failure = steps_.write("data/uploads/logo", "a copied file\n")) return *failure;
  if (auto failure = steps_.succeeds({"apps", "copy", "-auto-approve", steps_.timeout_flag(), "data/uploads",
                                      fmt::format("{}:{}", kGuideSelftestApp, kGuideVolume)}))
    return *failure;
  return prints("cat /uploads/logo", "a copied file", "The volume lacks the copied file")
      .value_or(check_passed("A folder from this machine is in the volume"));
}

CheckResult GuideChecks::backup() {
  const CommandRun written = steps_.run_task(kGuideSelftestApp, "web",
                                             "echo saved >/uploads/note; grep ' /uploads ' /proc/mounts; " +
                                                 unverified_psql("CREATE TABLE notes AS SELECT 'saved' AS note"));
  if (written.code != 0) return written.failure();
  const CommandRun saved = steps_.cluster.run({"apps", "backup", "-json", steps_.timeout_flag(), kGuideSelftestApp});
  backup_ = text_at(saved.json(), "backup");
  if (saved.code != 0 || backup_.empty()) return saved.failure();
  return check_passed("restic saved the volume and a dump of the database", written.output + saved.output);
}

CheckResult GuideChecks::trial() {
  const CommandRun checked = steps_.cluster.run({"apps", "backup", "-check", steps_.timeout_flag(), kGuideSelftestApp});
  if (checked.code != 0) return checked.failure();
  const CommandRun listed = steps_.cluster.run({"apps", "backups", "-json", kGuideSelftestApp});
  if (listed.code != 0) return listed.failure();
  const Json backups = listed.json();
  if (std::ranges::none_of(backups, [](const Json& each) { return flag_at(object_at(each, "restored"), "trial"); }))
    return check_failed("The check of the backups has tried no restore", checked.output);
  return check_passed("The cluster read the backups, and loaded the dump into a scratch database");
}

CheckResult GuideChecks::restore() {
  const std::string show = fmt::format("echo \"$(cat /uploads/note) $({})\"", unverified_psql("TABLE notes"));
  const std::string change = "echo changed >/uploads/note; " + unverified_psql("UPDATE notes SET note = 'changed'");
  if (auto failure = prints(change + "; " + show, "changed changed", "A task can't change the data")) return *failure;
  if (auto failure =
          steps_.succeeds({"apps", "restore", "-auto-approve", steps_.timeout_flag(), kGuideSelftestApp, backup_}))
    return *failure;
  return prints(show, "saved saved", "The volume or the database is not as in the backup")
      .value_or(check_passed("After a restore, the volume and the database are as in the backup"));
}

std::optional<CheckResult> GuideChecks::remove() {
  if (!std::exchange(is_deployed_, false)) return std::nullopt;
  if (auto failure = steps_.succeeds({"apps", "remove", "-auto-approve", steps_.timeout_flag(), kGuideSelftestApp}))
    return failure;
  return steps_.succeeds({"apps", "volumes", "delete", "-auto-approve", "-allow-data-loss", steps_.timeout_flag(),
                          fmt::format("{}_{}", kGuideSelftestApp, kGuideVolume)});
}

}  // namespace terrace::cluster
