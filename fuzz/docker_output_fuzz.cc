// What Docker's daemon streams: the output of containers, and the progress of builds.
#include <cstddef>
#include <cstdint>

#include "launching/docker/docker_output.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace grapevine;
  const base::ByteView bytes(reinterpret_cast<const char*>(data), size);
  runtime::DockerProgress progress;
  progress.Add(bytes);
  runtime::ContainerOutput output([&](std::string_view line) { progress.Add(line); });
  output.Add(bytes.substr(0, size / 2));
  output.Add(bytes.substr(size / 2));
  output.Finish();
  return 0;
}
