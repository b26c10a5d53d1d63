#include "modules/download.h"

#include "modules/registry.h"

namespace terrace::modules {

Task<Result<Headers, std::string>> download(Network& network, FileSystem& files, std::string url, std::string path,
                                            uint64_t max_bytes, std::function<void(uint64_t)> on_progress,
                                            Headers headers) {
  (void)files.remove(path);
  Result<std::unique_ptr<AppendFile>, FileError> file = files.open_append(path);
  if (!file) co_return Failure{file.error().message};
  uint64_t size = 0;
  Status<FileError> written;
  const std::function<void(std::string_view)> append = [&](std::string_view bytes) {
    size += bytes.size();
    if (written.ok()) written = (*file)->append(bytes);
    if (on_progress) on_progress(size);
  };
  Result<HttpResponse, std::string> response = co_await get(network, url, headers, nullptr, append, max_bytes);
  if (response && written.ok()) co_return std::move(response->headers);
  (void)files.remove(path);
  co_return Failure{response ? written.error().message : response.error()};
}

}  // namespace terrace::modules
