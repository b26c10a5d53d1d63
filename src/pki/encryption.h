// Encrypts small texts in formats that the command `openssl` reads.
#pragma once

#include <string>
#include <string_view>

#include "base/random.h"
#include "pki/certificate.h"

namespace terrace::pki {

// For the holder of a certificate's key: `openssl cms -decrypt -inform PEM -inkey KEY`.
Result<std::string, std::string> seal(std::string_view text, const Certificate& recipient);
Result<std::string, std::string> unseal(std::string_view pem, const PrivateKey& key);

// With a random password: `openssl enc -d -aes-256-cbc -pbkdf2`. This format does not show all changes.
Result<std::string, std::string> encrypt(std::string_view text, std::string_view password, Random& random);
Result<std::string, std::string> decrypt(std::string_view bytes, std::string_view password);

}  // namespace terrace::pki
