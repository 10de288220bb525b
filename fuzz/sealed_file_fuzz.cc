// A sealed block file with arbitrary bytes gives errors or reads of the right length, and sealing keeps any content.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <memory>
#include <string>

#include "ledger/sealed_format.h"
#include "simulation/simulated_disk.h"

namespace grapevine::ledger {
namespace {

std::unique_ptr<base::File> FileWith(simulation::SimulatedDisk& disk, const std::string& name, base::ByteView content) {
  auto file = disk.OpenForAppend("/chain/" + name).value();
  if (!file->Append(content)) std::abort();
  return file;
}

void ReadSomewhere(std::unique_ptr<base::File> file) {
  const auto sealed = ReadSealed(std::move(file), "input");
  if (!sealed) return;
  const std::uint64_t size = (*sealed)->Size().value();
  for (const std::uint64_t offset : {std::uint64_t{0}, size / 2, size - size / 8, size}) {
    const auto read = (*sealed)->ReadAt(offset, kSealedFrameBytes);
    if (read && read->size() != std::min<std::uint64_t>(kSealedFrameBytes, size - offset)) std::abort();
  }
}

void Fuzz(base::ByteView input) {
  simulation::SimulatedDisk disk;
  if (!disk.MakeFolder("/chain")) std::abort();
  ReadSomewhere(FileWith(disk, "raw", input));

  auto sealed = FileWith(disk, "sealed", "");
  if (!WriteSealed(*FileWith(disk, "plain", input), *sealed)) std::abort();
  std::string packed = sealed->ReadAt(0, SIZE_MAX).value();
  if (ReadSealed(std::move(sealed), "sealed").value()->ReadAt(0, SIZE_MAX).value() != input) std::abort();

  // Raw input rarely has a valid trailer, so its first bytes also say what to overwrite near both ends of a sound file.
  constexpr std::size_t kMaxChanges = 8;
  for (std::size_t i = 0; i + 1 < std::min(input.size(), 2 * kMaxChanges) && input[i] != 0; i += 2) {
    const std::size_t code = static_cast<unsigned char>(input[i]);
    const std::size_t distance = code / 2 % packed.size();
    packed[code % 2 == 0 ? distance : packed.size() - 1 - distance] = input[i + 1];
  }
  ReadSomewhere(FileWith(disk, "changed", packed));
}

}  // namespace
}  // namespace grapevine::ledger

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  grapevine::ledger::Fuzz({reinterpret_cast<const char*>(data), size});
  return 0;
}
