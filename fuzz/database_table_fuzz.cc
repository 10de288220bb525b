// The tables of RocksDB. The reader ends, and gives its keys in order.
#define XXH_INLINE_ALL
#include <xxhash.h>

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>

#include "database/table_reader.h"
#include "ledger/varint.h"
#include "simulation/simulated_disk.h"

namespace {

void ReadTable(const std::string& content) {
  grapevine::simulation::SimulatedDisk disk;
  if (!disk.MakeFolder("store") || !disk.OpenForAppend("store/table").value()->Append(content)) std::abort();
  auto table = grapevine::runtime::RocksDbTableReader::Open(disk.OpenForRead("store/table").value()).value();
  std::string last;
  for (auto block = table.NextBlock().value(); !block.empty(); block = table.NextBlock().value()) {
    if (block.front().key < last || block.back().key < block.front().key) std::abort();
    last = block.back().key;
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  std::string table(reinterpret_cast<const char*>(data), size);
  ReadTable(table);
  // The fuzzer cannot guess checksums, so the input also becomes an intact block, which the footer names as the index.
  table += '\0';
  grapevine::runtime::AppendLittleEndian(table, XXH3_64bits(data, size), 4);
  std::string footer(4, '\0');
  grapevine::ledger::AppendVarint(footer, size);
  footer.resize(53);
  ReadTable(table + footer);
  return 0;
}
