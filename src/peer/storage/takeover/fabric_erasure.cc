#include "storage/takeover/fabric_erasure.h"

#include <fmt/format.h>

#include <cstddef>
#include <utility>

#include "database/leveldb_index.h"
#include "privatedata/store/index_walk.h"
#include "storage/takeover/fabric_private_format.h"

namespace grapevine::runtime {

using base::Result;

namespace {

constexpr std::size_t kFabricDeletionsPerWrite = 10'000;

Result<void> EraseFabricKeys(const std::string& path, const std::string& channel) {
  GRAPEVINE_ASSIGN(const auto& database, LevelDbIndex::Open(path, LevelDbIndex::Damage::kAsFabric));
  const std::string prefix = channel + '\0';
  base::IndexBatch batch;
  auto done = privatedata::WalkKeys(*database, prefix, [&](base::ByteView rest) -> Result<void> {
    batch.Delete(prefix + std::string(rest));
    if (batch.changes.size() < kFabricDeletionsPerWrite) return {};
    return database->Write(std::exchange(batch, {}), false);
  });
  if (done) done = database->Write(batch, true);
  return done ? database->Erase(prefix, channel + '\1') : done;
}

}  // namespace

void EraseFabricPrivateData(const std::string& folder, const std::string& channel, std::vector<std::string>& warnings) {
  for (const char* const name : {kFabricSetsPath, kFabricStatePath, kFabricRedoLogsPath}) {
    if (!MayHaveFabricDatabase(folder + name)) continue;
    if (const auto erased = EraseFabricKeys(folder + name, channel); !erased) {
      warnings.push_back(fmt::format(
          "'{0}{1}' may still have private values of the channel ({2}): correct that and repeat this command, or "
          "remove '{0}/ledgersData' if you no longer need the Fabric peer's other channels",
          folder, name, erased.error().message));
    }
  }
  if (UsesCouchDb(folder)) {
    warnings.emplace_back(
        "the Fabric peer's CouchDB may still have private values of the channel: start that peer once, which deletes "
        "them");
  }
}

}  // namespace grapevine::runtime
