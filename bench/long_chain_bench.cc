// Adds random transaction ids to the block index of a stopped peer, for `ROWS=chain workloads.sh`. No block has them.
//   long_chain_bench INDEX_FOLDER CHANNEL COUNT
#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <random>
#include <string>
#include <utility>

#include "database/leveldb_index.h"
#include "ledger/block_index.h"

namespace grapevine {
namespace {

constexpr std::size_t kIdsPerBatch = 1000;
constexpr std::uint64_t kIdCharacters = 64;

// Writes the ids in ascending order, which spares LevelDB most compactions. A value compresses as two locations do.
base::Result<void> AddIds(base::KeyValueIndex& index, const std::string& channel, std::uint64_t count) {
  std::mt19937_64 random(count);
  std::string prefix = channel + '\0' + 't';
  ledger::AppendOrderPreserving(prefix, kIdCharacters);
  base::IndexBatch batch;
  for (std::uint64_t i = 0; i < count; ++i) {
    const std::uint64_t step = UINT64_MAX / count;
    std::string key =
        fmt::format("{}{:016x}{:016x}{:016x}{:016x}", prefix, i * step + random() % step, random(), random(), random());
    ledger::AppendOrderPreserving(key, random() % count);
    ledger::AppendOrderPreserving(key, 1);
    batch.Put(std::move(key), fmt::format("{:020x}", random() >> 16));
    if (batch.changes.size() < kIdsPerBatch) continue;
    if (auto written = index.Write(std::exchange(batch, {}), false); !written) return written;
  }
  return index.Write(batch, true);
}

// The second, smaller pass fills the upper levels.
base::Result<void> Fill(const std::string& folder, const std::string& channel, std::uint64_t count) {
  const auto index = runtime::LevelDbIndex::Open(folder, runtime::LevelDbIndex::Damage::kReport);
  if (!index) return std::unexpected(index.error());
  const std::uint64_t upper = std::min<std::uint64_t>(count / 4, 1'000'000);
  auto added = AddIds(**index, channel, count - upper);
  return added ? AddIds(**index, channel, upper) : added;
}

}  // namespace
}  // namespace grapevine

int main(int count, char** arguments) {
  if (count != 4) {
    fmt::print(stderr, "usage: long_chain_bench INDEX_FOLDER CHANNEL COUNT\n");
    return 2;
  }
  const auto filled = grapevine::Fill(arguments[1], arguments[2], std::strtoull(arguments[3], nullptr, 10));
  if (!filled) fmt::print(stderr, "{}\n", filled.error().message);
  return filled ? 0 : 1;
}
