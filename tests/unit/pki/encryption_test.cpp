// The openssl program must read what backups store.
#include "pki/encryption.h"

#include <gtest/gtest.h>

#include "openssl_tool.h"

namespace terrace::pki {
namespace {

using Encryption = WithOpensslTool;

TEST_F(Encryption, OnlyTheRecipientsKeyOpensASealedText) {
  for (const std::string kind : {"rsa:2048", "ec -pkeyopt ec_paramgen_curve:P-256"}) {
    expect_run("openssl req -x509 -subj /CN=root -nodes -keyout key.pem -out root.pem -newkey " + kind);
    const std::string sealed = seal("password", read_certificate(text_of("root.pem")).value()).value();
    write("sealed.pem", sealed);
    EXPECT_EQ(expect_run("openssl cms -decrypt -inform PEM -in sealed.pem -inkey key.pem"), "password");
    EXPECT_EQ(unseal(sealed, read_key(text_of("key.pem"), "").value()).value(), "password");
    EXPECT_FALSE(unseal(sealed, make_key(KeyKind::kEcdsaP256).value()).ok());
  }
}

TEST_F(Encryption, TextsOfEachLengthComeBack) {
  SeededRandom random(1);
  for (const size_t length : {0, 15, 16, 17, 100'000}) {
    const std::string text(length, 'x');
    const std::string bytes = encrypt(text, "password", random).value();
    write("text.enc", bytes);
    EXPECT_EQ(expect_run("openssl enc -d -aes-256-cbc -pbkdf2 -pass pass:password -in text.enc"), text);
    EXPECT_EQ(decrypt(bytes, "password").value(), text);
    EXPECT_FALSE(decrypt(bytes.substr(0, bytes.size() - 1), "password").ok());
  }
}

}  // namespace
}  // namespace terrace::pki
