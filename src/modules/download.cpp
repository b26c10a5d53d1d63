#include "modules/download.h"

#include "modules/registry.h"

namespace terrace::modules {

Task<Result<Download, std::string>> download(Network& network, FileSystem& files, std::string url, std::string path,
                                             uint64_t max_bytes, std::function<void(uint64_t)> on_progress) {
  (void)files.remove(path);
  Result<std::unique_ptr<AppendFile>, FileError> file = files.open_append(path);
  if (!file) co_return Failure{file.error().message};
  Download result;
  Status<FileError> written;
  const std::function<void(std::string_view)> append = [&](std::string_view bytes) {
    result.size += bytes.size();
    result.too_large = result.size > max_bytes;
    if (!result.too_large && written.ok()) written = (*file)->append(bytes);
    if (on_progress) on_progress(result.size);
  };
  Headers none;
  Result<HttpResponse, std::string> response = co_await get(network, url, none, nullptr, append);
  if (!response) co_return Failure{response.error()};
  if (!written.ok()) co_return Failure{written.error().message};
  result.headers = std::move(response->headers);
  co_return result;
}

}  // namespace terrace::modules
