#include "pki/encryption.h"

#include <array>
#include <vector>

#include "pki/openssl.h"

// After openssl/pem.h, or it does not declare its functions for PEM.
#include <openssl/cms.h>

namespace terrace::pki {

namespace {

using EnvelopePtr = std::unique_ptr<CMS_ContentInfo, Free<CMS_ContentInfo_free>>;

constexpr std::string_view kSaltMark = "Salted__";
constexpr size_t kCipherSaltBytes = 8;
constexpr int kCipherRounds = 10000;  // the default of `openssl enc -pbkdf2`
constexpr size_t kCipherKeyBytes = 32, kCipherBlockBytes = 16;

Result<std::string, std::string> run_cipher(std::string_view input, std::string_view password, std::string_view salt,
                                            bool encrypts) {
  const std::vector<unsigned char> in(input.begin(), input.end()), salt_bytes(salt.begin(), salt.end());
  std::array<unsigned char, kCipherKeyBytes + kCipherBlockBytes> key{};  // and the initial vector
  std::vector<unsigned char> out(in.size() + kCipherBlockBytes);
  const std::unique_ptr<EVP_CIPHER_CTX, Free<EVP_CIPHER_CTX_free>> cipher(EVP_CIPHER_CTX_new());
  int most = 0, rest = 0;
  if (PKCS5_PBKDF2_HMAC(password.data(), static_cast<int>(password.size()), salt_bytes.data(),
                        static_cast<int>(salt_bytes.size()), kCipherRounds, EVP_sha256(), key.size(),
                        key.data()) != 1 ||
      EVP_CipherInit(cipher.get(), EVP_aes_256_cbc(), key.data(), &key[kCipherKeyBytes], encrypts ? 1 : 0) != 1 ||
      EVP_CipherUpdate(cipher.get(), out.data(), &most, in.data(), static_cast<int>(in.size())) != 1 ||
      EVP_CipherFinal(cipher.get(), out.data() + most, &rest) != 1)
    return Failure{with_reason(encrypts ? "it can't be encrypted" : "it can't be decrypted")};
  return std::string(out.begin(), out.begin() + most + rest);
}

}  // namespace

Result<std::string, std::string> seal(std::string_view text, const Certificate& recipient) {
  const X509Ptr certificate(PEM_read_bio_X509(reading(recipient.pem).get(), nullptr, nullptr, nullptr));
  const EnvelopePtr envelope(CMS_encrypt(nullptr, nullptr, EVP_aes_256_gcm(), CMS_BINARY | CMS_PARTIAL));
  const BioPtr out = writing();
  if (!certificate || !envelope || CMS_add1_recipient_cert(envelope.get(), certificate.get(), 0) == nullptr ||
      CMS_final(envelope.get(), reading(text).get(), nullptr, CMS_BINARY) != 1 ||
      PEM_write_bio_CMS(out.get(), envelope.get()) != 1)
    return Failure{with_reason("it can't be encrypted for " + recipient.subject_text)};
  return content(out.get());
}

Result<std::string, std::string> unseal(std::string_view pem, const PrivateKey& key) {
  const EnvelopePtr envelope(PEM_read_bio_CMS(reading(pem).get(), nullptr, nullptr, nullptr));
  const BioPtr out = writing();
  if (!envelope || CMS_decrypt(envelope.get(), key.handle(), nullptr, nullptr, out.get(), CMS_BINARY) != 1)
    return Failure{with_reason("this key does not open it")};
  return content(out.get());
}

Result<std::string, std::string> encrypt(std::string_view text, std::string_view password, Random& random) {
  std::array<uint8_t, kCipherSaltBytes> bytes{};
  random.fill(bytes);
  const std::string salt(bytes.begin(), bytes.end());
  const Result<std::string, std::string> encrypted = run_cipher(text, password, salt, true);
  return encrypted.ok() ? std::string(kSaltMark) + salt + *encrypted : encrypted;
}

Result<std::string, std::string> decrypt(std::string_view bytes, std::string_view password) {
  if (!bytes.starts_with(kSaltMark) || bytes.size() < kSaltMark.size() + kCipherSaltBytes)
    return Failure{std::string("it is not an encrypted file")};
  bytes.remove_prefix(kSaltMark.size());
  return run_cipher(bytes.substr(kCipherSaltBytes), password, bytes.substr(0, kCipherSaltBytes), false);
}

}  // namespace terrace::pki
