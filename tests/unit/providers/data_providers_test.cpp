// Data sources of the small providers. The archive checksums are those of hashicorp/archive 2.8 for the same files.
#include "providers/data_providers.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "base/encoding.h"
#include "lang/hash.h"
#include "providers/archive_formats.h"

namespace terrace::providers {
namespace {

using lang::Type;
using lang::Value;
using testing::HasSubstr;

std::string squares() {
  std::string text;
  for (int i = 0; i < 1000; ++i) text += (i == 0 ? "" : " ") + std::to_string(i * i);
  return text;
}

std::string sum_of(const std::string& bytes) {
  return hex_encode(lang::digest("sha1", bytes));
}

TEST(ArchiveFormats, HaveTheBytesOfThePlugin) {
  EXPECT_EQ(sum_of(zip_of({{"a", squares()}})), "ca804e0f9ee7fddda4357aa68feb147cab43ff81");
  EXPECT_EQ(sum_of(zip_of({{"é/ü", "x"}})), "fe46d20793c290fb5d2e5ab3e8a2dee6e3b76f75");
  EXPECT_EQ(sum_of(tar_gz_of({{"a", squares()}})), "0ea20315e6cd639b0a9dda6d056d716c2a32ef6b");
  EXPECT_EQ(sum_of(tar_gz_of({{"é/ü", "x"}})), "dcd0278951e3cc954c5ab4cb268cdafceee05a73");
  std::string folders;
  for (int i = 0; i < 6; ++i) folders += "folder-with-a-long-name/";
  EXPECT_EQ(sum_of(tar_gz_of({{folders + "file.txt", "x"}})), "3ad124a1dbe8bc40e3411ef8cba067b3c97b4ac7");
  EXPECT_EQ(sum_of(tar_gz_of({{"some/" + std::string(130, 'n') + ".txt", "x"}})),
            "65b6c7646158b8ead0cbb2d7d275000c96554802");
}

// Returns scripted responses.
class Responses final : public Network {
 public:
  std::vector<HttpRequest> requests;
  std::vector<HttpResponse> answers;
  Task<HttpResult> send(HttpRequest request) override {
    requests.push_back(std::move(request));
    co_return answers[std::min(requests.size(), answers.size()) - 1];
  }
};

class Programs final : public Processes {
 public:
  ExitStatus ends;
  std::string output_text, error_text;
  Command command;
  Task<Result<ExitStatus, std::string>> execute(Command given, std::function<void(std::string_view)> output) override {
    output(output_text);
    if (given.errors != nullptr) *given.errors = error_text;
    command = std::move(given);
    co_return ends;
  }
};

class DataProvidersTest : public testing::Test {
 protected:
  DataProvidersTest() { std::filesystem::create_directories(folder); }
  ~DataProvidersTest() override { std::filesystem::remove_all(folder); }

  void put(const std::string& name, const std::string& text, std::filesystem::perms mode) {
    std::filesystem::create_directories(std::filesystem::path(folder + "/" + name).parent_path());
    std::ofstream(folder + "/" + name) << text;
    std::filesystem::permissions(folder + "/" + name, mode);
  }

  Checked<Value> read(const char* provider, const std::string& type, std::vector<Value::Member> arguments) {
    Registry registry;
    add_data_providers(registry, {files, loop, network, processes, random, folder});
    const std::unique_ptr<schema::Provider> made =
        registry.make(std::string("registry.terraform.io/hashicorp/") + provider);
    Value config = schema::empty_value(made->schema().data_sources.at(type).block);
    for (auto& [name, value] : arguments) config = config.with_attribute(name, std::move(value));
    Checked<Value> result;
    result.diagnostics = made->validate_data(type, config);
    if (result.diagnostics.has_errors()) return result;
    schema::DataResponse response = loop.run(made->read_data({type, config}));
    result.value = std::move(response.state);
    result.diagnostics.append(std::move(response.diagnostics));
    return result;
  }
  std::string rejection(const char* provider, const std::string& type, std::vector<Value::Member> arguments) {
    const Checked<Value> result = read(provider, type, std::move(arguments));
    return result.diagnostics.empty() ? "" : result.diagnostics.items()[0].detail;
  }

  SystemFileSystem files;
  VirtualClock clock;
  VirtualWaiter waiter{clock};
  Loop loop{clock, &waiter};
  SeededRandom random{7};
  Responses network;
  Programs processes;
  std::string folder = testing::TempDir() + "terrace-" + SystemRandom().uuid();
};

Value map_of(std::vector<Value::Member> members) {
  return Value::map(Type::string(), std::move(members));
}

TEST_F(DataProvidersTest, ArchiveFilePacksDirectories) {
  using std::filesystem::perms;
  constexpr perms kPlain = perms::owner_read | perms::owner_write | perms::group_read | perms::others_read;
  std::string hellos;
  for (int i = 0; i < 400; ++i) hellos += "hello\n";
  put("d/a.txt", hellos, kPlain);
  put("d/zero", "", kPlain);
  put("d/sub/b.sh", "x\n", kPlain | perms::owner_exec | perms::group_exec | perms::others_exec);
  std::filesystem::create_directories(folder + "/d/empty");
  std::filesystem::create_symlink("a.txt", folder + "/d/link");
  std::filesystem::create_symlink("sub", folder + "/d/dirlink");
  const auto sum = [this](const std::string& type, std::vector<Value::Member> more) {
    more.insert(more.end(), {{"type", Value::string(type)}, {"output_path", Value::string("out/x")}});
    const Checked<Value> made = read("archive", "archive_file", std::move(more));
    EXPECT_TRUE(made.diagnostics.empty());
    const std::string id = made.diagnostics.empty() ? made.value.attribute("output_sha").as_string() : "";
    EXPECT_EQ(sum_of(*files.read(folder + "/out/x")), id);
    return id;
  };
  const Value::Member source{"source_dir", Value::string("d")};
  EXPECT_EQ(sum("zip", {source}), "f771887f38fef92a3e2a6bfbc050b7b3802b95b1");
  EXPECT_EQ(sum("tar.gz", {source}), "0027b9f72dae3f3b29e547995b66f96d280bf278");
  EXPECT_EQ(sum("zip", {source, {"exclude_symlink_directories", Value::boolean(true)}}),
            "63832a7b22413fa4373630a0d7477516074c9d78");
  EXPECT_EQ(sum("zip", {source,
                        {"output_file_mode", Value::string("0666")},
                        {"excludes", Value::set(Type::string(), {Value::string("sub/*"), Value::string("zero")})}}),
            "7e42ab98f5cc0ee6a7eb96b00fae662a46732c07");
  EXPECT_EQ(sum("zip", {{"source_file", Value::string("d/sub/b.sh")}}), "a8a793fdaa92801bdf790acc672102725be29a26");
}

TEST_F(DataProvidersTest, ArchiveFileReportsUnusableInput) {
  const Value::Member type{"type", Value::string("zip")}, path{"output_path", Value::string("x.zip")};
  const auto rejected = [&](std::vector<Value::Member> more) {
    more.insert(more.end(), {type, path});
    return rejection("archive", "archive_file", std::move(more));
  };
  EXPECT_THAT(rejected({}), HasSubstr("At least one of these attributes"));
  EXPECT_THAT(rejected({{"source_dir", Value::string("a")}, {"source_file", Value::string("b")}}),
              HasSubstr("source_dir and source_file can't be given together"));
  EXPECT_THAT(rejected({{"source_dir", Value::string("none")}}), HasSubstr("No such file or directory"));
  std::filesystem::create_directories(folder + "/empty");
  EXPECT_THAT(rejected({{"source_dir", Value::string("empty")}}), HasSubstr("would be empty"));
  EXPECT_FALSE(files.exists(folder + "/x.zip"));
}

TEST_F(DataProvidersTest, ExternalSendsTheQueryAndParsesTheOutput) {
  processes.output_text = R"({"a": "1", "b": null})";
  const Value program = Value::list(Type::string(), {Value::string(""), Value::string("tool"), Value::string("-x")});
  const Checked<Value> read_value =
      read("external", "external", {{"program", program}, {"query", map_of({{"q", Value::string("é")}})}});
  ASSERT_TRUE(read_value.diagnostics.empty());
  EXPECT_EQ(processes.command.input, "{\"q\":\"é\"}");
  EXPECT_EQ(processes.command.arguments, (std::vector<std::string>{"tool", "-x"}));
  EXPECT_EQ(read_value.value.attribute("result").find_key("a")->as_string(), "1");
  EXPECT_EQ(read_value.value.attribute("result").find_key("b")->as_string(), "");
  for (const auto& [said, why] : {std::pair("{\"a\": 1}", "the value of \"a\" is of type number"),
                                  {"[]", "JSON of type array"},
                                  {"hello", "the output is not JSON"}}) {
    processes.output_text = said;
    EXPECT_THAT(rejection("external", "external", {{"program", program}}), HasSubstr(why));
  }
  processes.ends.code = 3;
  processes.error_text = "it broke\n";
  EXPECT_THAT(rejection("external", "external", {{"program", program}}),
              HasSubstr("Error Message: it broke\nState: exit status 3"));
}

TEST_F(DataProvidersTest, HttpFollowsRedirectsAndTriesAgain) {
  network.answers = {{302, {{"location", "https://other.test/next"}}, ""},
                     {200, {{"x-a", "1"}, {"X-A", "2"}}, "caf\xc3\xa9"}};
  const Value url = Value::string("https://here.test/first");
  const Checked<Value> found =
      read("http", "http", {{"url", url}, {"request_headers", map_of({{"authorization", Value::string("secret")}})}});
  ASSERT_TRUE(found.diagnostics.empty());
  EXPECT_EQ(found.value.attribute("response_body").as_string(), "café");
  EXPECT_EQ(found.value.attribute("response_headers").find_key("X-A")->as_string(), "1, 2");
  ASSERT_EQ(network.requests.size(), 2U);
  EXPECT_EQ(network.requests[0].headers.size(), 1U);
  EXPECT_TRUE(network.requests[1].headers.empty());

  network.requests.clear();
  network.answers = {{500, {}, ""}, {404, {}, ""}};
  EXPECT_THAT(rejection("http", "http", {{"url", url}}), HasSubstr("the server responded with 500"));
  network.requests.clear();
  const Value retry = Value::object({{"attempts", Value::number(int64_t{1})},
                                     {"max_delay_ms", Value::null(Type::number())},
                                     {"min_delay_ms", Value::null(Type::number())}});
  EXPECT_EQ(
      read("http", "http", {{"url", url}, {"retry", retry}}).value.attribute("status_code").as_number().to_int64(),
      404);
}

TEST_F(DataProvidersTest, HttpRejectsInvalidRequests) {
  EXPECT_THAT(rejection("http", "http", {{"url", Value::string("file:///etc/passwd")}}),
              HasSubstr("must start with http"));
  const Value url = Value::string("http://here.test/");
  EXPECT_THAT(rejection("http", "http", {{"url", url}, {"method", Value::string("PUT")}}), HasSubstr("must be one of"));
  EXPECT_THAT(
      rejection("http", "http", {{"url", url}, {"request_headers", map_of({{"a", Value::string("b\r\nc: d")}})}}),
      HasSubstr("line break"));
  EXPECT_TRUE(network.requests.empty());
}

TEST_F(DataProvidersTest, TemplateFileRendersWithItsVariables) {
  const auto rendered = [this](const std::string& text) {
    const Checked<Value> made =
        read("template", "template_file",
             {{"template", Value::string(text)}, {"vars", map_of({{"a", Value::string("1")}})}});
    return made.diagnostics.has_errors() ? made.diagnostics.items()[0].detail
                                         : made.value.attribute("rendered").as_string();
  };
  EXPECT_EQ(rendered("x ${a} %{ if a == \"1\" }yes%{ endif }${upper(\"b\")}"), "x 1 yesB");
  EXPECT_THAT(rendered("${nope}"), HasSubstr("Line 1, column 3 of the template: Unknown variable"));
  EXPECT_THAT(rendered("${a"), HasSubstr("of the template"));
}

}  // namespace
}  // namespace terrace::providers
