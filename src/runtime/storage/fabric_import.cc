#include "runtime/storage/fabric_import.h"

#include <limits>
#include <optional>
#include <utility>

#include "ledger/block_files.h"
#include "ledger/transaction_id.h"
#include "peer/collection.pb.h"
#include "privatedata/committed_store.h"
#include "privatedata/transient_store.h"
#include "runtime/platform/folder_draft.h"
#include "runtime/storage/data_folder.h"
#include "runtime/storage/fabric_folder.h"
#include "validation/policy_resolver.h"

namespace grapevine::runtime {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

constexpr std::size_t kGroupBytes = std::size_t{16} << 20;  // private data that is written together

// Reads block files from the first record on.
class BlockWalk {
 public:
  BlockWalk(base::FileSystem& files, std::string folder, std::vector<std::uint64_t> numbers)
      : files_(files), folder_(std::move(folder)), numbers_(std::move(numbers)) {}

  // Blocks that are read.
  std::uint64_t height() const { return height_; }

  // The id of a transaction; its block must not come before one that was asked for earlier.
  Result<std::string> TransactionId(std::uint64_t block, std::uint64_t transaction) {
    while (height_ <= block) {
      const auto has_next = Next();
      if (!has_next) return std::unexpected(has_next.error());
      if (!*has_next)
        return Fail(ErrorCode::kCorrupt, "'{}' ends before block {}, which has private data", folder_, block);
    }
    if (transaction >= ids_.size()) {
      return Fail(ErrorCode::kCorrupt, "private data belongs to transaction {} of block {}, which '{}' does not have",
                  transaction, block, folder_);
    }
    return ids_[transaction];
  }

  // False at the end.
  Result<bool> Next() {
    while (true) {
      if (!reader_) {
        if (next_file_ == numbers_.size()) return false;
        auto file = files_.OpenForRead(ledger::BlockFilePath(folder_, numbers_[next_file_++]));
        if (!file) return std::unexpected(file.error());
        reader_.emplace(std::move(*file), 0, ledger::BlockFilesLimits().max_record_bytes);
      }
      const auto record = reader_->Next();
      if (!record) return std::unexpected(record.error());
      if (record->state == ledger::ReadState::kRecord) {
        ids_.clear();
        for (const auto& transaction : record->block.transactions) ids_.push_back(ledger::TransactionId(transaction));
        height_ = record->block.header.number + 1;
        return true;
      }
      if (record->state == ledger::ReadState::kMalformed) {
        return Fail(ErrorCode::kCorrupt, "block file {} in '{}' is damaged at byte {}: {}", numbers_[next_file_ - 1],
                    folder_, record->offset, record->problem);
      }
      reader_.reset();
    }
  }

 private:
  base::FileSystem& files_;
  const std::string folder_;
  const std::vector<std::uint64_t> numbers_;
  std::size_t next_file_ = 0;
  std::optional<ledger::RecordReader> reader_;
  std::vector<std::string> ids_;  // the last block's transaction ids
  std::uint64_t height_ = 0;
};

// Returns the height of the ledger in this folder. The last file that has a complete block tells it.
Result<std::uint64_t> HeightOf(base::FileSystem& files, const std::string& folder,
                               const std::vector<std::uint64_t>& numbers) {
  for (auto number = numbers.rbegin(); number != numbers.rend(); ++number) {
    BlockWalk blocks(files, folder, {*number});
    auto has_next = blocks.Next();
    while (has_next && *has_next) has_next = blocks.Next();
    if (!has_next) return std::unexpected(has_next.error());
    if (blocks.height() > 0) return blocks.height();
  }
  return 0;
}

// Pushed data comes with who may have it. Until the block is judged that is only the own organisation.
base::Bytes OwnCollection(const std::string& name, const std::string& organization) {
  protos::CollectionConfigPackage package;
  auto& collection = *package.add_config()->mutable_static_collection_config();
  collection.set_name(name);
  collection.mutable_member_orgs_policy()->mutable_signature_policy()->ParseFromString(
      validation::MembersPolicy(1, {organization}));
  return base::Bytes::Copy(package.SerializeAsString());
}

class Importer {
 public:
  Importer(base::FileSystem& files, const FabricFolder& from, DataFolder& to, const std::string& organization)
      : files_(files), from_(from), to_(to), organization_(organization) {}

  Result<ImportedLedger> Import(const FabricLedger& ledger) {
    ImportedLedger imported{.channel = ledger.channel,
                            .height = ledger.height,
                            .private_sets = 0,
                            .left_out = ledger.obstacle,
                            .is_leaving = ledger.is_leaving,
                            .private_height = ledger.private_height,
                            .is_paused = ledger.is_paused};
    if (to_.HasLedger(ledger.channel)) {
      imported.left_out = "it is here already";
      imported.was_here = true;
      if (auto taken = TakeNewerPrivateData(imported); !taken) return std::unexpected(taken.error());
    }
    if (!imported.left_out.empty()) return imported;
    auto draft = FolderDraft::Make(files_, to_.LedgerFolder(ledger.channel) + kDraftEnd);
    if (!draft) return std::unexpected(draft.error());
    if (auto copied = from_.CopyBlocks(ledger.channel, (*draft)->path()); !copied) {
      return std::unexpected(copied.error());
    }
    auto numbers = ledger::ListBlockFiles(files_, (*draft)->path());
    if (!numbers) return std::unexpected(numbers.error());
    const auto height = HeightOf(files_, (*draft)->path(), *numbers);
    if (!height) return std::unexpected(height.error());
    imported.height = *height;
    BlockWalk blocks(files_, (*draft)->path(), std::move(*numbers));
    if (auto taken = TakePrivateData(blocks, 0, imported); !taken) return std::unexpected(taken.error());
    if (auto begun = to_.BeginLedger(ledger.channel, **draft); !begun) return std::unexpected(begun.error());
    return imported;
  }

 private:
  // The node fetches the blocks that it lacks as always.
  Result<void> TakeNewerPrivateData(ImportedLedger& imported) {
    if (imported.is_leaving) return {};
    privatedata::CommittedStore held(to_.private_data(), imported.channel);
    if (auto loaded = held.Load(); !loaded) return loaded;
    auto numbers = ledger::ListBlockFiles(files_, from_.BlocksOf(imported.channel));
    if (!numbers) return std::unexpected(numbers.error());
    BlockWalk blocks(files_, from_.BlocksOf(imported.channel), std::move(*numbers));
    return TakePrivateData(blocks, held.progress() ? held.progress()->next : 0, imported);
  }

  Result<void> TakePrivateData(BlockWalk& blocks, std::uint64_t first_block, ImportedLedger& imported) {
    privatedata::PrivateDataLimits limits;
    limits.max_bytes = std::numeric_limits<std::uint64_t>::max();  // the node has it anyway
    privatedata::TransientStore store(to_.private_data(), imported.channel, limits);
    std::vector<privatedata::PushedSet> group;
    std::size_t bytes = 0;
    const auto write = [&]() -> Result<void> {
      for (const auto& added : store.Add(group)) {
        // Other peers may have pushed anything to the Fabric peer.
        if (!added && added.error().code != ErrorCode::kInvalid) return added;
        if (added) ++imported.private_sets;
      }
      group.clear();
      bytes = 0;
      return {};
    };
    const auto add = [&](privatedata::PushedSet set) {
      set.height = imported.height;
      bytes += set.size();
      group.push_back(std::move(set));
      return bytes < kGroupBytes ? Result<void>() : write();
    };
    const auto add_committed = [&](const FabricPrivateSet& set) -> Result<void> {
      auto id = blocks.TransactionId(set.block, set.transaction);
      if (!id) return std::unexpected(id.error());
      return add({.name = {.tx_id = std::move(*id), .chaincode = set.chaincode, .collection = set.collection},
                  .rwset = base::Bytes::Copy(set.rwset),
                  .collection_configs = OwnCollection(set.collection, organization_),
                  .sender = {}});
    };
    auto read = from_.ForEachPrivateSet(imported.channel, add_committed, first_block);
    if (read) read = from_.ForEachUncommittedSet(imported.channel, add);
    if (!read) return read;
    return write();
  }

  base::FileSystem& files_;
  const FabricFolder& from_;
  DataFolder& to_;
  const std::string& organization_;
};

}  // namespace

Result<FabricImport> ImportFabricFolder(base::FileSystem& files, const std::string& from, const std::string& to,
                                        const std::string& organization, const ImportControl& control) {
  if (organization.empty()) return Fail(ErrorCode::kInvalid, "peer.localMspId is not set: it says whose data this is");
  auto data = DataFolder::Open(files, to);
  if (!data) return std::unexpected(data.error());
  const auto scratch = FolderDraft::Make(files, to + "/grapevine/import" + kDraftEnd);
  if (!scratch) return std::unexpected(scratch.error());
  const auto folder = FabricFolder::Open(files, from, (*scratch)->path());
  if (!folder) return std::unexpected(folder.error());
  const auto ledgers = (*folder)->Ledgers();
  if (!ledgers) return std::unexpected(ledgers.error());
  FabricImport done;
  Importer importer(files, **folder, **data, organization);
  for (const FabricLedger& ledger : *ledgers) {
    if (control.stop_asked && control.stop_asked()) return Fail(ErrorCode::kCancelled, "the import was stopped");
    auto imported = importer.Import(ledger);
    if (!imported) return base::Wrap(imported.error(), "channel {}", ledger.channel);
    done.ledgers.push_back(std::move(*imported));
  }
  auto packages = (*folder)->CopyPackages(to + "/lifecycle/chaincodes");
  if (!packages) return std::unexpected(packages.error());
  done.packages = std::move(*packages);
  return done;
}

}  // namespace grapevine::runtime
