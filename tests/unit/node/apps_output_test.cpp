// Tests reading a run's output from the file of Docker's log driver "local", and finding its node.
#include <random>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/descriptor.h"
#include "node/apps/output/output_relay.h"
#include "node/apps/runs/run_services.h"
#include "node/worker/output_file.h"
#include "records/catalog.h"

namespace terrace::node {
namespace output_test {

using Json = nlohmann::json;
using enum OutputPage::Rest;

std::string field(char number, const std::string& value) {
  std::string head(1, static_cast<char>(number << 3 | 2));
  size_t size = value.size();
  for (; size > 127; size >>= 7U) head += static_cast<char>(size | 128U);
  return head + static_cast<char>(size) + value;
}

// Returns the entries that Docker writes for the whole output of a stream.
std::vector<std::string> entries_of(const std::string& source, std::string_view output) {
  std::vector<std::string> entries;
  for (bool continues = false; !output.empty();) {
    const std::string line(output.substr(0, std::min<size_t>(output.substr(0, 16384).find('\n'), 16384)));
    const bool ends = line.size() < std::min<size_t>(output.size(), 16384);
    output.remove_prefix(line.size() + (ends ? 1 : 0));
    std::string entry = field(1, source) + "\x10\xFF\xFF\x01" + (line.empty() ? "" : field(3, line));
    if (continues || !ends) entry += "\x20\x01" + field(5, (ends ? "\x08\x01" : "") + field(2, "id"));
    continues = !ends;
    const std::string length{0, 0, static_cast<char>(entry.size() >> 8U), static_cast<char>(entry.size())};
    entries.push_back(length + entry + length);
  }
  return entries;
}

struct Reading {
  std::string output;
  std::string errors;
  uint64_t position = 0;
  bool is_raw = false;

  OutputPage::Rest go_on(const std::string& content, bool has_ended) {
    const Descriptor file = open_file(testing::TempDir(), O_TMPFILE | O_RDWR, 0600);
    EXPECT_EQ(write_all(file.get(), content), 0);
    while (true) {
      const std::string path = "/proc/self/fd/" + std::to_string(file.get());
      const OutputPage read = read_output_file(path, position, has_ended, is_raw);
      const std::string text = is_raw ? raw_text(read) : records::to_text(read);
      EXPECT_LT(text.size(), is_raw ? kOutputPage.max_bytes : 8U << 20U);  // the limit of 0.4.0
      const OutputPage page = kOutputPage.parse(text).value();
      for (const OutputPiece& piece : page.pieces) (piece.is_error ? errors : output) += piece.bytes;
      position = page.next;
      if (page.rest != kMore) return page.rest;
    }
  }
};

TEST(RunOutput, AnyBytesComeBackHoweverTheFileGrows) {
  for (unsigned seed = 0; seed < 30; ++seed) {
    std::mt19937 random(seed);
    const auto some_output = [&] {
      std::string bytes;
      for (size_t lines = random() % 20; lines > 0; --lines) {
        const size_t length = random() % 2 == 0 ? random() % 4 : 16384 * (1 + random() % 3) - 2 + random() % 4;
        bytes += std::string(length, "\0\r\xFFx"[random() % 4]) + (random() % 4 == 0 ? "" : "\n");
      }
      return bytes;
    };
    const std::string output = some_output(), errors = some_output();
    const std::vector<std::string> first = entries_of("stdout", output), second = entries_of("stderr", errors);
    std::string file;
    for (size_t i = 0, k = 0; i < first.size() || k < second.size();)
      file += k == second.size() || (i < first.size() && random() % 2 == 0) ? first[i++] : second[k++];
    Reading reading;
    reading.is_raw = seed % 2 == 0;
    for (size_t size = 0; size < file.size(); size += random() % 400000)
      ASSERT_EQ(reading.go_on(file.substr(0, size), false), kNotYet) << seed;
    ASSERT_EQ(reading.go_on(file, true), kNothing) << seed;
    EXPECT_TRUE(reading.output == output && reading.errors == errors) << seed;
  }
}

TEST(RunOutput, StreamsThatAlternateStillFitIntoPages) {
  const std::string pair = entries_of("stdout", "a\n")[0] + entries_of("stderr", "b\n")[0];
  std::string file;
  for (int i = 0; i < 30000; ++i) file += pair;
  Reading reading;
  EXPECT_EQ(reading.go_on(file, true), kNothing);
  EXPECT_EQ(reading.output.size() + reading.errors.size(), 120000U);
}

TEST(RunOutput, TheLargestRawPagesFit) {
  const std::string pair =
      entries_of("stdout", std::string(900, 'a'))[0] + entries_of("stderr", std::string(900, 'b'))[0];
  std::string file;
  for (int i = 0; i < 6000; ++i) file += pair;
  Reading reading;
  reading.is_raw = true;
  EXPECT_EQ(reading.go_on(file, true), kNothing);
  EXPECT_EQ(reading.output, std::string(size_t{6000} * 900, 'a'));
}

TEST(RunOutput, ARawPageOfAnotherLengthIsDamaged) {
  const std::string text = raw_text({kMore, "", {{false, std::string("a\0b", 3)}, {true, "c"}}, 9});
  EXPECT_EQ(kOutputPage.parse(text).value().pieces.size(), 2U);
  for (size_t size = 0; size < text.size(); ++size) EXPECT_FALSE(kOutputPage.parse(text.substr(0, size)).ok()) << size;
  EXPECT_FALSE(kOutputPage.parse(text + "d").ok());
}

// A full disk cuts an entry, and later ones may follow it.
TEST(RunOutput, EachCutEntryIsALoss) {
  const std::vector<std::string> entries = entries_of("stdout", "one\ntwo\nthree\n");
  for (size_t size = 1; size < entries[1].size(); ++size) {
    for (const std::string& later : {std::string(), entries[2], std::string(4096, '\0')}) {
      Reading reading;
      EXPECT_EQ(reading.go_on(entries[0] + entries[1].substr(0, size) + later, true), kLost) << size;
      EXPECT_EQ(reading.output, "one\n") << size;
    }
  }
  EXPECT_EQ(read_output_file("/proc/self/none", 0, true).rest, kLost);
}

TEST(RunOutput, ItsTaskHasNoTerminalAndKeepsItsOutputOnTheNode) {
  const Service service = parse_service(Json::parse(R"({"Spec": {"TaskTemplate": {"ContainerSpec": {"TTY": true},
      "LogDriver": {"Name": "awslogs", "Options": {"mode": "non-blocking", "tag": "a"}}}}})"));
  records::Run run{"shop", "1", "web"};
  EXPECT_EQ(run_spec(run, service)["TaskTemplate"]["LogDriver"]["Name"], "awslogs");
  run.delivers_output = true;
  const Json task = run_spec(run, service)["TaskTemplate"];
  EXPECT_EQ(task["LogDriver"], (Json{{"Name", "local"}, {"Options", output_log_options()}}));
  EXPECT_FALSE(task["ContainerSpec"].contains("TTY"));
}

TEST(RunOutput, IsFoundOnlyForARunOfTheApplication) {
  DockerView docker;
  const auto rest_of = [&](const char* app) { return find_output(docker, app, "1").error().rest; };
  EXPECT_EQ(rest_of("shop"), kUnreachable) << "a new leader has read nothing yet";
  docker.nodes = {{.id = "n", .address = "10.0.0.1"}};
  docker.services = {parse_service(Json::parse(R"({"ID": "s", "Spec": {"Name": "shop_run_1"}})"))};
  docker.tasks = {{.service_id = "s", .node_id = "n", .container_id = "c"}};
  EXPECT_EQ(rest_of("shop"), kLost) << "a service may be called run_1";
  docker.services[0].labels["terrace.run"] = "1";
  EXPECT_EQ(find_output(docker, "shop", "1")->address, "10.0.0.1");
  EXPECT_EQ(rest_of("blog"), kLost);
  docker.tasks[0].node_id = "gone";
  EXPECT_EQ(rest_of("shop"), kLost);
}

}  // namespace output_test
}  // namespace terrace::node
