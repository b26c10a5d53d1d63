#include "base/file_digest.h"

#include <openssl/evp.h>
#include <sys/stat.h>

#include <array>
#include <cstring>
#include <memory>
#include <vector>

#include "base/descriptor.h"

namespace terrace {

Result<std::string, std::string> file_digest(const std::string& path, const std::string& algorithm) {
  const Descriptor file = open_file(path, O_RDONLY | O_NONBLOCK);
  struct stat info {};
  if (!file.valid() || ::fstat(file.get(), &info) != 0) return Failure{path + ": " + std::strerror(errno)};
  if (!S_ISREG(info.st_mode)) return Failure{path + " is not a regular file"};
  const std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)> context(EVP_MD_CTX_new(), EVP_MD_CTX_free);
  if (EVP_DigestInit_ex(context.get(), EVP_get_digestbyname(algorithm.c_str()), nullptr) != 1)
    return Failure{"OpenSSL does not offer " + algorithm};
  std::vector<char> buffer(std::size_t{1} << 18);
  for (ssize_t got = 0; (got = ::read(file.get(), buffer.data(), buffer.size())) != 0;) {
    if (got < 0 && errno != EINTR) return Failure{path + ": " + std::strerror(errno)};
    if (got > 0) EVP_DigestUpdate(context.get(), buffer.data(), static_cast<std::size_t>(got));
  }
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned int size = 0;
  EVP_DigestFinal_ex(context.get(), digest.data(), &size);
  return std::string(digest.begin(), digest.begin() + size);
}

}  // namespace terrace
