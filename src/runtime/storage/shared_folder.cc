#include "runtime/storage/shared_folder.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <optional>
#include <vector>

#include "ledger/transaction_id.h"
#include "privatedata/committed_store.h"
#include "runtime/platform/leveldb_index.h"
#include "runtime/platform/remove_folder.h"
#include "runtime/storage/data_folder.h"
#include "runtime/storage/fabric_folder.h"
#include "runtime/storage/fabric_transient_store.h"

namespace grapevine::runtime {

namespace fs = std::filesystem;
using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

Result<std::vector<std::string>> TransactionIdsOf(const ledger::BlockStore& blocks, std::uint64_t number) {
  const auto bytes = blocks.reader().Read(number);
  if (!bytes) return std::unexpected(bytes.error());
  const auto block = ledger::ParseBlock(*bytes);
  if (!block) return std::unexpected(block.error());
  std::vector<std::string> ids;
  for (const base::ByteView transaction : block->transactions) ids.push_back(ledger::TransactionId(transaction));
  return ids;
}

Result<void> GiveCommittedSets(const privatedata::CommittedReader& held, const ledger::BlockStore& blocks,
                               std::uint64_t first, TransientSetWriter& writer) {
  std::optional<std::uint64_t> block;
  Result<std::vector<std::string>> ids;  // of that block's transactions
  Result<void> given;
  auto read = held.ForEachHeld(first, blocks.height(), [&](const privatedata::SetPlace& place, base::ByteView rwset) {
    if (std::exchange(block, place.block) != place.block) ids = TransactionIdsOf(blocks, place.block);
    if (!ids) {
      given = std::unexpected(ids.error());
    } else if (place.transaction < ids->size()) {
      given = writer.Add({.name = {(*ids)[place.transaction], place.chaincode, place.collection},
                          .rwset = base::Bytes::Copy(rwset),
                          .collection_configs = {},
                          .height = place.block,
                          .sender = {}});
    }
    return given.has_value();
  });
  return read ? given : read;
}

// Returns how many sets were given. `ledger` is the Fabric peer's, or null.
Result<std::uint64_t> GiveChannel(DataFolder& data, const std::string& channel, const ImportedLedger* ledger,
                                  const std::function<Result<void>(base::ByteView genesis)>& join,
                                  base::KeyValueIndex& transient_store) {
  if (ledger != nullptr && ledger->is_leaving) {
    return Fail(ErrorCode::kInvalid, "it deletes the channel when it starts; join it there afterwards");
  }
  const auto opened = data.OpenLedger(channel);
  if (!opened) return std::unexpected(opened.error());
  const ledger::BlockStore& blocks = *opened->store;
  if (ledger == nullptr) {
    if (blocks.first_block() > 0) return Fail(ErrorCode::kInvalid, "the genesis block is not here; join it there");
    const auto genesis = blocks.reader().Read(0);
    if (!genesis) return std::unexpected(genesis.error());
    if (auto joined = join(*genesis); !joined) return std::unexpected(joined.error());
  }
  const std::uint64_t first = std::max(ledger == nullptr ? 1 : ledger->height, blocks.first_block());
  TransientSetWriter writer(transient_store, channel);
  auto given = GiveCommittedSets({data.private_data(), channel}, blocks, first, writer);
  if (given) {
    given = privatedata::TransientReader(data.private_data(), channel).ForEach([&](privatedata::PushedSet set) {
      set.height = std::max(first, blocks.height());
      return writer.Add(set);
    });
  }
  if (given) given = writer.Flush();
  if (!given) return std::unexpected(given.error());
  return writer.count();
}

}  // namespace

Result<std::unique_ptr<SharedFolder>> SharedFolder::TakeOver(base::FileSystem& files, const std::string& folder,
                                                             const std::string& organization, base::Logger log,
                                                             const std::function<bool()>& stop_asked) {
  std::unique_ptr<SharedFolder> shared(new SharedFolder(files, folder, std::move(log)));
  Result<void> done = shared->Lock();
  if (done) done = shared->ShareChaincodes();
  if (done) done = shared->Import(organization, stop_asked);
  if (!done) return base::Wrap(done.error(), "cannot take over '{}'", folder);
  return shared;
}

SharedFolder::~SharedFolder() {
  if (against_fabric_ >= 0) close(against_fabric_);
}

Result<void> SharedFolder::Lock() {
  const std::string place = folder_ + "/ledgersData/fileLock";
  if (auto made = files_.MakeFolder(place); !made) return made;
  against_fabric_ = open((place + "/LOCK").c_str(), O_RDONLY | O_CREAT | O_CLOEXEC, DEFFILEMODE);
  if (against_fabric_ < 0) return Fail(ErrorCode::kIo, "cannot open '{}/LOCK': {}", place, std::strerror(errno));
  if (flock(against_fabric_, LOCK_SH | LOCK_NB) != 0) {
    return Fail(ErrorCode::kUnavailable, "a Fabric peer runs there: stop it first");
  }
  auto lock = files_.LockFolder(place);
  if (!lock && lock.error().code == ErrorCode::kUnavailable) {
    return Fail(ErrorCode::kUnavailable, "another node runs there: stop it first");
  }
  if (!lock) return std::unexpected(lock.error());
  against_nodes_ = std::move(*lock);
  // A Fabric peer takes its lock by opening this folder as a database, which must be whole unless the folder is empty.
  std::error_code error;
  if (fs::exists(place + "/CURRENT", error)) return {};
  const auto database = LevelDbIndex::Open(place);
  return database ? Result<void>() : std::unexpected(database.error());
}

Result<void> SharedFolder::ShareChaincodes() {
  if (auto made = files_.MakeFolder(OwnPartOf(folder_)); !made) return made;
  for (const char* const name : {"/lifecycle", "/externalbuilder"}) {
    if (auto made = files_.MakeFolder(folder_ + name); !made) return made;
    const std::string link = OwnPartOf(folder_) + name;
    if (symlink((std::string("..") + name).c_str(), link.c_str()) != 0 && errno != EEXIST) {
      return Fail(ErrorCode::kIo, "cannot make the link '{}': {}", link, std::strerror(errno));
    }
  }
  return {};
}

Result<void> SharedFolder::Import(const std::string& organization, const std::function<bool()>& stop_asked) {
  std::error_code error;
  if (!fs::exists(folder_ + "/ledgersData/ledgerProvider", error)) return {};
  const auto done =
      ImportFabricFolder(files_, folder_, OwnPartOf(folder_), organization, {.log = log_, .stop_asked = stop_asked});
  if (!done) return std::unexpected(done.error());
  bool has_all = true;
  for (const ImportedLedger& ledger : done->ledgers) {
    fabric_ledgers_[ledger.channel] = ledger;
    if (ledger.left_out.empty()) {
      log_.Info("channel {}: taken over from the Fabric peer, {} blocks and {} sets of private data", ledger.channel,
                ledger.height, ledger.private_sets);
    } else if (!ledger.was_here && !ledger.is_leaving) {
      log_.Warn("channel {}: not taken over from the Fabric peer: {}", ledger.channel, ledger.left_out);
      has_all = false;
    }
  }
  // What is purged from now on must not stay in a copy.
  if (has_all) return RemoveFolder(folder_ + "/transientstore");
  const auto store = LevelDbIndex::Open(folder_ + "/transientstore", LevelDbIndex::Damage::kReport);
  return store ? RemoveOwnTransientSets(**store) : std::unexpected(store.error());
}

Result<void> SharedFolder::GiveBack() {
  const auto data = DataFolder::Open(files_, OwnPartOf(folder_));
  if (!data) return std::unexpected(data.error());
  const auto channels = (*data)->Channels();
  if (!channels) return std::unexpected(channels.error());
  const auto transient_store = LevelDbIndex::Open(folder_ + "/transientstore", LevelDbIndex::Damage::kReport);
  if (!transient_store) return std::unexpected(transient_store.error());
  for (const std::string& channel : *channels) {
    const auto known = fabric_ledgers_.find(channel);
    const auto join = [&](base::ByteView genesis) { return JoinFabricPeer(files_, folder_, channel, genesis); };
    const auto sets = GiveChannel(**data, channel, known == fabric_ledgers_.end() ? nullptr : &known->second, join,
                                  **transient_store);
    if (sets) {
      log_.Info("channel {}: a Fabric peer can go on with this folder, and finds {} sets of private data", channel,
                *sets);
    } else {
      log_.Warn("channel {}: a Fabric peer cannot go on with this folder: {}", channel, sets.error().message);
    }
  }
  return {};
}

}  // namespace grapevine::runtime
