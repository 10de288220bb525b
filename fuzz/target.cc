#include "target.h"

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <fstream>

namespace grapevine::fuzz {
namespace {

constexpr std::string_view kPartEnd = "\n==\n";
std::size_t accepted_inputs = 0;

struct TemporaryFolder {
  TemporaryFolder() { Require(mkdtemp(path.data()), "a temporary folder can be created"); }
  ~TemporaryFolder() { std::filesystem::remove_all(path); }

  std::string path = std::filesystem::temp_directory_path() / "grapevine_fuzz_XXXXXX";
};

}  // namespace

std::string JoinParts(const std::vector<std::string>& parts) {
  std::string input;
  for (const std::string& part : parts) input.append(part).append(kPartEnd);
  return input;
}

std::string TakePart(std::string_view& input) {
  std::string part(input.substr(0, input.find(kPartEnd)));
  input.remove_prefix(std::min(input.size(), part.size() + kPartEnd.size()));
  return part;
}

std::string EmptyFolder() {
  static TemporaryFolder folder;
  for (const auto& entry : std::filesystem::directory_iterator(folder.path)) std::filesystem::remove_all(entry);
  return folder.path;
}

void WriteFile(const std::string& path, std::string_view content) {
  std::filesystem::create_directories(std::filesystem::path(path).parent_path());
  Require(std::ofstream(path, std::ios::binary) << content << std::flush, "a file can be written");
}

extern "C" int LLVMFuzzerInitialize(int* /*argc*/, char*** /*argv*/) {
  const char* const corpus = std::getenv("GRAPEVINE_FUZZ_CORPUS");
  int number = 0;
  for (const std::string& seed : Seeds()) {
    if (corpus != nullptr) WriteFile(corpus + ("/seed" + std::to_string(++number)), seed);
    Require(Fuzz(seed), "every seed is accepted");
  }
  return std::atexit([] { std::fprintf(stderr, "stat::accepted_inputs: %zu\n", accepted_inputs); });
}

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (Fuzz({reinterpret_cast<const char*>(data), size})) ++accepted_inputs;
  return 0;
}

}  // namespace grapevine::fuzz
