// Tests the env file of `terrace apps secret import`.
#include "cluster/apps/secret_file.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace terrace::cluster::secret_file_test {

TEST(SecretFile, IsReadAsComposeReadsAnEnvFile) {
  const char* text = "\xEF\xBB\xBF# keys\r\nexport a = one # first\r\nb='t$wo #'\r\nc=\"${a}\\nthree\"\r\n\r\nd='x\ny'";
  EXPECT_EQ(parse_secret_file(text).value(),
            (SecretValues{{"a", "one"}, {"b", "t$wo #"}, {"c", "one\nthree"}, {"d", "x\ny"}}));
}

TEST(SecretFile, NoValueIsChangedSilentlyOrShownInAnError) {
  const std::string long_line = "a=hunter2" + std::string(kMaxSecretBytes, 'x');
  for (const std::string& line :
       std::vector<std::string>{"a=x$hunter2", "a=x${hunter2}", "a=x${hunter2:-y}", "a=x${hunter2:?hunter2}",
                                "a=x${hunter2", "hunter2", "hunter2 =x y\nhunter2 y", "a='hunter2",
                                "a=", "a=secret://hunter2", "[hunter2]=x", "a=hunter2\xff", long_line}) {
    const Result<SecretValues> read = parse_secret_file("first=1\n" + line + "\n");
    ASSERT_FALSE(read.ok()) << line;
    EXPECT_THAT(read.error().message + read.error().detail, testing::Not(testing::HasSubstr("hunter2"))) << line;
  }
  EXPECT_EQ(parse_secret_file("# nothing\n").error().message, "No secret was given");
}

}  // namespace terrace::cluster::secret_file_test
