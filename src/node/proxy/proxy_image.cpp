#include "node/proxy/proxy_image.h"

#include <utility>

#include "node/runtime/image_sources.h"

namespace terrace::node {

Task<Result<std::string, DockerError>> run_from_either_source(DockerEngine& docker, std::string image,
                                                              std::vector<std::string> command, Duration timeout) {
  const Result<std::string, DockerError> ran = co_await docker.run(command, timeout);
  const std::string second = second_source(image);
  if (ran.ok() || second.empty()) co_return ran;
  std::vector<std::string> words = {"image", "inspect", "--", image};
  Result<std::string, DockerError> done = co_await docker.run(words, timeout);
  if (done.ok()) co_return ran;
  words = {"pull", "--quiet", "--", second};
  done = co_await docker.run(words, timeout);
  if (!done.ok()) co_return ran;
  words = {"tag", "--", second, image};
  done = co_await docker.run(words, timeout);
  if (!done.ok()) co_return ran;
  co_return co_await docker.run(std::move(command), timeout);
}

}  // namespace terrace::node
