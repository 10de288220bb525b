// Reads the data folder of a Fabric peer. The input's parts are the channel's metadata, a block file, and then keys and
// values, which its other databases all get. No committed private set is skipped or changed silently.
#include <map>

#include "carried_set.h"
#include "database/leveldb_index.h"
#include "datafolder/takeover/fabric_folder.h"
#include "datafolder/takeover/mirror_batch.h"
#include "ledger/block_index.h"
#include "ledger/varint.h"
#include "os/posix_files.h"
#include "os/throwaway_data.h"
#include "target.h"

namespace grapevine::fuzz {

namespace {

using namespace std::string_literals;
using Records = std::map<std::string, std::string>;

void WriteDatabase(const std::string& path, const Records& records) {
  base::IndexBatch batch;
  for (const auto& [key, value] : records) batch.Put(key, value);
  Require(runtime::LevelDbIndex::Open(path).value()->Write(batch, false), "the database works");
}

bool CheckCommittedSets(const datafolder::FabricFolder& folder, const Records& records) {
  auto next = records.lower_bound("x\0\2\0"s);
  const auto end = records.lower_bound("x\0\3"s);
  const bool has_sets = next != end;
  const auto visited = folder.ForEachPrivateSet("x", [&](const datafolder::FabricPrivateSet& set) {
    Require(next != end && set.rwset == ledger::BytesField(next->second, 2), "sets come unchanged and in order");
    std::string key = "x\0\2"s;
    for (const std::uint64_t number : {set.place.block, set.place.transaction})
      ledger::AppendOrderPreserving(key, number);
    const auto found = folder.FindPrivateSet("x", set.place);
    // Fabric writes no numbers with leading zeros, so such a key need not be found.
    Require(!next->first.starts_with(key) || found.value() == set.rwset, "a set is found at its place");
    ++next;
    return base::Result<void>();
  });
  Require(visited.has_value() == (next == end), "no set is skipped without an error");
  return visited && has_sets;
}

}  // namespace

std::vector<std::string> Seeds() {
  const std::string entry = datafolder::TransientEntry{"tx", "name", 7}.Encode();
  const std::string configs = "\x1a\x08\n\2cc\x12\2\n\0"s;
  const Records records = {{"x\0\1"s, "\7"},                                                 // the last block
                           {"x\0\2\1\7\0cc\0prices"s, "\x12\3set"},                          // a committed set
                           {"x\0\4\7\370cc\0prices"s, "\0\0\0\0\0\0\0\2\0\0\0\0\0\0\0\2"s},  // a missing set
                           {"x/2\0s\1\x09"s, ""},                                            // a snapshot request
                           {"x\0T\0"s + entry, ""},
                           {"x\0P\0"s + entry, '\0' + CarriedSet("cc", "prices", "set").ToString() + configs},
                           {datafolder::MirrorKey("x", datafolder::MirrorRecord::kPending, "id"), entry}};
  std::string seed = JoinParts({"\x08\1", "\x0a\7\1h\1p\1\1t\1\0"s});
  for (const auto& [key, value] : records) seed += JoinParts({key, value});
  return {seed};
}

bool Fuzz(std::string_view input) {
  const runtime::ThrowawayData without_syncs;
  const std::string path = EmptyFolder();
  WriteFile(path + "/ledgersData/fileLock/LOCK", "");
  WriteDatabase(path + "/ledgersData/ledgerProvider", {{"sx", TakePart(input)}});
  WriteFile(path + "/ledgersData/chains/chains/x/blockfile_000000", TakePart(input));
  Records records;
  while (!input.empty()) {
    const std::string key = TakePart(input);
    records[key] = TakePart(input);
  }
  for (const char* name : {"/ledgersData/pvtdataStore", "/ledgersData/bookkeeper", "/transientstore"})
    WriteDatabase(path + name, records);
  runtime::PosixFileSystem files;
  const auto folder = datafolder::FabricFolder::Open(files, path, path + "/copies").value();
  const datafolder::FabricLedger channel = folder->Ledgers().value().at(0);
  Require(channel.is_leaving == folder->Channels().value().empty() && channel.is_leaving != channel.obstacle.empty(),
          "a channel is either listed or explained");
  std::size_t uncommitted = 0;
  const auto count = [&](const privatestore::PushedSet& /*set*/) {
    ++uncommitted;
    return base::Result<void>();
  };
  Require(folder->ForEachUncommittedSet("x", count) && folder->ForEachMirroredSet("x", count),
          "uncommitted data never prevents a take-over");
  const bool has_requests = !folder->SnapshotRequests("x").value().empty();
  return CheckCommittedSets(*folder, records) && has_requests && uncommitted > 1 && channel.height > 0 &&
         !channel.missing_sets.empty();
}

}  // namespace grapevine::fuzz
