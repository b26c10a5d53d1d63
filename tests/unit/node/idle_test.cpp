// Runs the polling loops of an only member, which leads both etcd and the swarm, on virtual time. Counts its requests
// to AWS, and measures how soon it notices a request.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include "base/encoding.h"
#include "base/json_fields.h"
#include "node/apps/publisher.h"
#include "node/etcd/aws_groups.h"
#include "node/etcd/documents.h"
#include "node/etcd/lifecycle_hook.h"
#include "node/leader_duties.h"
#include "records/catalog.h"
#include "support/memory_file_system.h"

namespace terrace::node {
namespace idle_test {

using Json = nlohmann::json;
using std::chrono::minutes;
using std::chrono::seconds;

// Instance metadata, etcd, S3, SSM, Auto Scaling and EC2.
class Services final : public Network {
 public:
  std::map<std::string, std::string> bucket;
  std::map<std::string, std::string> tags = {{"Cluster", "harbor"}};
  std::vector<std::string> workers;  // none of them ever registers
  std::string version = "3.5.0";
  std::function<bool()> has_second_member = [] { return false; };  // these two are asked once for each request to etcd
  std::function<bool()> is_status_lost = [] { return false; };
  bool is_second_silent = false;
  std::vector<std::string> etcd_reports;
  int s3_requests = 0;
  int management_calls = 0;

  Task<HttpResult> send(HttpRequest request) override {
    const std::string url = percent_decode(request.url);
    if (url.starts_with("http://metadata/")) co_return as_metadata(url);
    if (url.find("/v3/") != std::string::npos) co_return as_etcd(url, request);
    if (request.method == "POST") co_return as_api(request);
    co_return as_s3(url, request);
  }

 private:
  static HttpResponse ok(std::string body) { return HttpResponse{200, {}, std::move(body)}; }
  static std::string etag_of(const std::string& content) { return hex_encode(md5(content)); }

  HttpResponse as_metadata(const std::string& url) {
    const std::string name = url.substr(url.rfind('/') + 1);
    if (name == "token") return ok("token");
    return tags.contains(name) ? ok(tags[name]) : HttpResponse{404, {}, ""};
  }
  HttpResponse as_etcd(const std::string& url, const HttpRequest& request) const {
    const bool has_second = has_second_member(), is_lost = is_status_lost();
    if (url.ends_with("/snapshot")) {
      request.on_body(Json{{"result", {{"blob", base64_encode("data" + sha256("data"))}}}}.dump() + "\n");
      return ok("");
    }
    if (url.ends_with("/range") || url.ends_with("/alarm")) return ok("{}");
    const bool is_second = url.find("10.0.0.2") != std::string::npos;
    if (url.ends_with("/status") && (is_lost || (is_second && (!has_second || is_second_silent))))
      return HttpResponse{503, {}, ""};
    Json members = Json::array();
    for (int id = 1; id <= (has_second ? 2 : 1); ++id)
      members.push_back({{"ID", std::to_string(id)},
                         {"name", fmt::format("i-{}", id)},
                         {"peerURLs", Json::array({fmt::format("https://10.0.0.{}:2380", id)})}});
    const Json header{{"cluster_id", "1"}, {"member_id", is_second ? "2" : "1"}};
    return ok(Json{{"header", header}, {"leader", "1"}, {"version", version}, {"members", members}}.dump());
  }
  HttpResponse as_api(const HttpRequest& request) {
    ++management_calls;
    if (request.body.starts_with("{")) return ok("{}");
    std::string members;
    std::string items;
    for (const std::string& id : workers) members += "<member><InstanceId>" + id + "</InstanceId></member>";
    std::vector<std::string> all = workers;
    all.emplace_back("i-1");
    for (const std::string& id : all)
      items += "<item><instanceId>" + id + "</instanceId><privateIpAddress>10.0.0.1</privateIpAddress></item>";
    if (request.body.find("DescribeInstances") != std::string::npos)
      return ok("<R><reservationSet><item><instancesSet>" + items + "</instancesSet></item></reservationSet></R>");
    const auto group = [](const std::string& role, const std::string& instances) {
      return fmt::format(
          "<member><AutoScalingGroupName>harbor-{}</AutoScalingGroupName><Instances>{}</Instances></member>", role,
          instances);
    };
    return ok("<R><DescribeAutoScalingGroupsResult><AutoScalingGroups>" +
              group("etcd", "<member><InstanceId>i-1</InstanceId></member>") + group("worker", members) +
              "</AutoScalingGroups></DescribeAutoScalingGroupsResult></R>");
  }
  HttpResponse as_s3(const std::string& url, const HttpRequest& request) {
    ++s3_requests;
    if (const size_t at = url.find("prefix="); at != std::string::npos) {
      const std::string prefix = url.substr(at + 7, url.find('&', at) - at - 7);
      std::string listing;
      for (const auto& [key, content] : bucket) {
        if (!key.starts_with(prefix)) continue;
        const size_t slash = url.find("delimiter=/") == std::string::npos ? key.npos : key.find('/', prefix.size());
        listing += slash == key.npos
                       ? fmt::format("<Contents><Key>{}</Key><ETag>{}</ETag></Contents>", key, etag_of(content))
                       : fmt::format("<CommonPrefixes><Prefix>{}</Prefix></CommonPrefixes>", key.substr(0, slash + 1));
      }
      return ok("<ListBucketResult>" + listing + "</ListBucketResult>");
    }
    const std::string key = url.substr(url.find("etcd/"));
    if (request.method == "PUT") bucket[key] = request.body;
    if (request.method == "PUT" && key == kEtcdReport.key) etcd_reports.push_back(request.body);
    if (request.method == "DELETE") bucket.erase(key);
    if (request.method != "GET") return ok("");
    if (!bucket.contains(key)) return HttpResponse{404, {}, "<Error><Code>NoSuchKey</Code></Error>"};
    return HttpResponse{200, {{"ETag", etag_of(bucket[key])}}, bucket[key]};
  }
};

class RunningEtcd final : public EtcdProcess {
 public:
  bool is_stopped = false;

  Result<bool> has_data() override { return true; }
  Result<std::optional<Record>> record() override {
    return std::optional<Record>(Record{"i-1", "token", 1, 1, 1, Phase::kMember, ""});
  }
  Status<> write_record(const Record&) override { return {}; }
  Task<Status<>> start(EtcdStart) override { co_return Status<>(); }
  Task<void> stop() override {
    is_stopped = true;
    co_return;
  }
  Task<bool> running() override { co_return true; }
  bool serves_privately() override { return false; }
  Task<Status<>> put_aside() override { co_return Status<>(); }
  Task<Status<>> restore(Record, std::string) override { co_return Status<>(); }
};

class IdleLeader : public testing::Test {
 protected:
  IdleLeader() {
    fake_.bucket[kMarker.key] = to_text(Marker{Marker::Kind::kFormed, "token", 1, 1, "i-1", "", "", ""});
    fake_.bucket["etcd/apply.json"] = "{}";
    for (int i = 0; i < 30; ++i) {
      const std::string app = "app" + std::to_string(i);
      fake_.bucket[kDesiredApp.of(app).key] = to_text(DesiredApp{});
      records_[app].secrets["password"] = "1";
    }
    signer_.use(*parse_authority(*make_authority("harbor", clock_, random_)));
    loop_.spawn(activity_.watch(metadata_));
    loop_.spawn(agent_.run());
    loop_.spawn(duties_.keep());
    loop_.spawn(reconcile_applications());
    loop_.spawn(poll_configuration());
    loop_.run(pass(minutes(3)));
  }
  ~IdleLeader() override { loop_.drop_tasks(); }

  static aws::ClientConfig client_config() {
    aws::ClientConfig config;
    config.region = "eu-west-1";
    return config;
  }
  Task<void> pass(Duration time) { co_await loop_.sleep(time); }
  Task<void> reconcile_applications() {
    while (true) {
      (void)co_await desired_.refresh(records_);
      AppsReport report;
      (void)co_await publisher_.publish(report);
      co_await pass(seconds(2));
    }
  }
  Task<void> poll_configuration() {
    const std::string key = "etcd/apply.json";
    while (true) {
      (void)co_await watch_.get_cached(key, kNoLimit);
      co_await pass(seconds(30));
    }
  }
  // Returns the seconds until `holds`, at most 300.
  int seconds_until(const std::function<bool()>& holds) {
    int waited = 0;
    for (; waited < 300 && !holds(); ++waited) loop_.run(pass(seconds(1)));
    return waited;
  }
  // Of one or two members, each is needed.
  bool has_reported_no_quorum() const {
    return std::ranges::any_of(fake_.etcd_reports, [](const std::string& text) {
      const std::vector<MemberReport> members = kEtcdReport.parse(text).value().members;
      return std::ranges::any_of(members, [](const MemberReport& each) { return !each.member.healthy; });
    });
  }
  void wake() { fake_.tags[kWakeTag] = random_.uuid(); }
  int seconds_to_deploy() {
    fake_.bucket[kDesiredApp.of("shop").key] = to_text(DesiredApp{});
    fake_.bucket[kAppsNotification.key] = "1";
    return seconds_until([&] { return desired_.apps().contains("shop"); });
  }
  int seconds_to_take(const std::string& key, const std::string& request) {
    fake_.bucket[key] = request;
    return seconds_until([&] { return !fake_.bucket.contains(key); });
  }
  int seconds_to_restore() {
    fake_.bucket[kMarker.key] = to_text(Marker{Marker::Kind::kRestore, "", 2, 0, "", "snapshot", "request", ""});
    return seconds_until([&] { return process_.is_stopped; });
  }

  VirtualClock clock_;
  VirtualWaiter waiter_{clock_};
  Loop loop_{clock_, &waiter_};
  Services fake_;
  SeededRandom random_{1};
  NoLog log_;
  test::MemoryFileSystem files_;
  aws::Models models_;
  aws::StaticCredentials keys_{aws::Credentials{"KEY", "SECRET", "", {}, ""}};
  aws::Client client_{loop_, fake_, random_, models_, keys_, client_config(), log_};
  InstanceMetadata metadata_{fake_, clock_, "http://metadata"};
  BucketStore store_{client_, "bucket"};
  EtcdClient etcd_{fake_, {}};
  RunningEtcd process_;
  Activity activity_{loop_};
  BucketWatch watch_{store_, clock_, activity_};
  AwsGroups groups_{loop_, client_, "harbor", "harbor-etcd"};
  OwnTermination termination_{metadata_, LifecycleHook(client_, "harbor-etcd", "i-1")};
  Snapshots snapshots_{loop_, files_, etcd_, store_, "/snapshot.db", log_};
  EtcdAgent agent_{{loop_, clock_, random_, etcd_, process_, store_, watch_, groups_, termination_, snapshots_, log_},
                   Policy{},
                   Identity{"i-1", "10.0.0.1"}};
  NodeCertificate certificate_{files_, clock_, random_, "/tls", {"i-1", {"10.0.0.1"}}};
  CertificateSigner signer_{loop_, client_, store_, random_, "harbor", certificate_, log_};
  LeaderDuties duties_{
      {loop_, clock_, agent_, etcd_, store_, watch_, groups_, activity_, snapshots_, signer_, log_, ""}};
  DesiredState desired_{store_, client_, clock_, activity_, "harbor", log_};
  StatusPublisher publisher_{store_, clock_, activity_};
  std::map<std::string, AppRecord> records_;
};

TEST_F(IdleLeader, StaysWithinItsDailyBudgetAndKeepsItsReportsFresh) {
  fake_.workers = {"i-silent"};
  loop_.run(pass(minutes(12)));
  fake_.s3_requests = fake_.management_calls = 0;
  for (int i = 0; i < 45; ++i) {
    const std::map<std::string, std::string> before = fake_.bucket;
    loop_.run(pass(seconds(80)));
    for (const std::string& key : {kEtcdReport.key, kAppsReport.key})
      ASSERT_NE(fake_.bucket.at(key), before.at(key)) << key;
  }
  // Other loops add 288 events for the CA, 48 for the images, and 820 listings of a repository in S3.
  EXPECT_LE(fake_.management_calls * 24, 3000 - 288 - 48);
  EXPECT_LE(fake_.s3_requests * 24, 5900 - 820);
}

TEST_F(IdleLeader, ActsWithinSecondsAfterAWakeUp) {
  wake();
  EXPECT_LE(seconds_to_deploy(), 3);
  loop_.run(pass(minutes(3)));
  wake();
  EXPECT_LE(seconds_to_take(kBackupRequest.key, to_text(BackupRequest{"1"})), 4);
  loop_.run(pass(minutes(3)));
  wake();
  EXPECT_LE(seconds_to_restore(), 8);
}

// A released terrace sends none, and waits for two minutes.
TEST_F(IdleLeader, ActsWithoutAWakeUp) {
  EXPECT_LE(seconds_to_take(kBackupRequest.key, to_text(BackupRequest{"1"})), 50);
  EXPECT_LE(seconds_to_take("etcd/requests/AROA:i-2", "a request"), 50);
  EXPECT_LE(seconds_to_deploy(), 102);
  loop_.run(pass(minutes(3)));
  EXPECT_LE(seconds_to_restore(), 55);
}

TEST_F(IdleLeader, DoesNotSleepIfItCannotBeWoken) {
  wake();
  loop_.run(pass(seconds(2)));
  fake_.tags.clear();
  loop_.run(pass(minutes(3)));
  EXPECT_LE(seconds_to_take(kBackupRequest.key, to_text(BackupRequest{"1"})), 24);
  EXPECT_LE(seconds_to_deploy(), 4);
}

TEST_F(IdleLeader, AnswersAJoiningNode) {
  for (const std::string id : {"i-2", "i-3", "i-4"}) {
    fake_.workers.push_back(id);
    EXPECT_LE(seconds_to_take("etcd/requests/AROA:" + id, "a request"), id == "i-2" ? 28 : 4);
    loop_.run(pass(seconds(50)));
  }
}

TEST_F(IdleLeader, PublishesAChangeAtOnce) {
  fake_.version = "3.6.0";
  EXPECT_LE(seconds_until([&] { return fake_.bucket.at(kEtcdReport.key).find("3.6.0") != std::string::npos; }), 6);
}

TEST_F(IdleLeader, ReportsNoLostQuorumForAMemberThatLeavesOrOneLostAnswer) {
  for (const bool leaves : {true, false}) {
    for (int moment = 0; moment < 60; ++moment) {
      int requests = 0;
      fake_.has_second_member = [&] { return leaves && requests++ < moment; };
      fake_.is_status_lost = [&] { return !leaves && requests++ == moment; };
      seconds_until([&] { return requests > moment + 20; });
      fake_.has_second_member = fake_.is_status_lost = [] { return false; };
      ASSERT_FALSE(has_reported_no_quorum()) << leaves << " " << moment;
    }
  }
}

TEST_F(IdleLeader, ReportsMembersThatStaySilent) {
  fake_.has_second_member = [] { return true; };
  fake_.is_second_silent = true;
  EXPECT_LE(seconds_until([&] { return has_reported_no_quorum(); }), 6);
}

TEST_F(IdleLeader, DeletesOldSnapshotsAfterARequestedOne) {
  for (int day = 1; day <= 20; ++day)
    fake_.bucket[fmt::format("{}1999-01-{:02}T00-00-00Z.db", kSnapshotPrefix, day)] = "";
  seconds_to_take(kBackupRequest.key, to_text(BackupRequest{"1"}));
  EXPECT_FALSE(fake_.bucket.contains(std::string(kSnapshotPrefix) + "1999-01-01T00-00-00Z.db"));
}

}  // namespace idle_test
}  // namespace terrace::node
