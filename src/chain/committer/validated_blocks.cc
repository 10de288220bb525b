#include "committer/validated_blocks.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/error_texts.h"
#include "committer/collection_history.h"
#include "ledger/block.h"
#include "ledger/block_run.h"
#include "ledger/transaction_codes.h"
#include "wire/field_writer.h"

namespace grapevine::committer {

using base::Bytes;
using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

std::unexpected<base::Error> NotOpen() {
  return Fail(ErrorCode::kUnavailable, "the world state cannot be read at the moment");
}

void SetSlot(std::vector<base::ByteView>& metadata, std::size_t slot, base::ByteView content) {
  if (slot >= metadata.size() && content.empty()) return;
  metadata.resize(std::max(metadata.size(), slot + 1));
  metadata[slot] = content;
}

// The slot holds a common.Metadata, which is empty if it has no value.
constexpr std::uint32_t kMetadataValueField = 1;

// Gives each block of the run its verdict. The slots of all blocks share one new buffer.
void SetVerdicts(ledger::BlockRun& run, const std::vector<state::BlockVerdict>& verdicts) {
  wire::FieldWriter slots;
  std::vector<std::size_t> sizes;
  for (const state::BlockVerdict& verdict : verdicts) {
    const std::size_t before = slots.written().size();
    sizes.push_back(slots.Raw(verdict.codes).Bytes(kMetadataValueField, verdict.commit_hash).written().size() - before);
  }
  base::ByteView rest = run.buffers.emplace_back(slots.Take());
  for (std::size_t i = 0; i < verdicts.size(); ++i) {
    const base::ByteView both = rest.substr(0, sizes[i]);
    SetSlot(run.blocks[i].metadata, ledger::kTransactionsFilterSlot, both.substr(0, verdicts[i].codes.size()));
    SetSlot(run.blocks[i].metadata, ledger::kCommitHashSlot, both.substr(verdicts[i].codes.size()));
    rest.remove_prefix(both.size());
  }
}

Bytes Serialize(ledger::BlockView& block, const state::BlockVerdict& verdict) {
  const std::string commit_hash = wire::FieldWriter().Bytes(kMetadataValueField, verdict.commit_hash).Take();
  SetSlot(block.metadata, ledger::kTransactionsFilterSlot, verdict.codes);
  SetSlot(block.metadata, ledger::kCommitHashSlot, commit_hash);
  return Bytes(ledger::SerializeBlock(block));
}

}  // namespace

Result<Bytes> ValidatedBlocks::Fill(const Bytes& block) const {
  GRAPEVINE_ASSIGN(auto&& view, ledger::ParseBlock(block));
  GRAPEVINE_ASSIGN(const auto& verdict, ReadVerdict(view.header.number));
  return Serialize(view, verdict);
}

Result<state::BlockVerdict> ValidatedBlocks::ReadVerdict(std::uint64_t number) const {
  if (number >= height_) return Fail(ErrorCode::kNotFound, "block {} is not validated yet", number);
  if (state_ == nullptr) return NotOpen();
  GRAPEVINE_ASSIGN(auto&& verdict, state_->store.VerdictOf(number));
  if (!verdict) return Fail(ErrorCode::kCorrupt, "the world state does not know what became of block {}", number);
  return std::move(*verdict);
}

Result<ledger::TransactionLocation> ValidatedBlocks::FindTransaction(base::ByteView id) const {
  return blocks_.FindTransaction(id, height_);
}

Result<void> ValidatedBlocks::ScanTransactionIds(const std::function<bool(base::ByteView id)>& visit) const {
  return blocks_.ScanTransactionIds(height_, visit);
}

Result<Bytes> ValidatedBlocks::Read(std::uint64_t number) const {
  if (number >= height_) return Fail(ErrorCode::kNotFound, "block {} is not validated yet", number);
  const auto block = blocks_.Read(number);
  return block ? Fill(*block) : block;
}

Result<ledger::BlockRun> ValidatedBlocks::ReadRun(std::uint64_t first, std::uint64_t last,
                                                  std::size_t max_bytes) const {
  if (first >= height_) return Fail(ErrorCode::kNotFound, "block {} is not validated yet", first);
  auto run = blocks_.ReadRun(first, std::min(last, height_ - 1), max_bytes);
  if (!run) return run;
  std::vector<state::BlockVerdict> verdicts;
  if (run->blocks.size() > 1 && state_ != nullptr) {
    if (auto found = state_->store.VerdictsFrom(first, run->blocks.size())) verdicts = std::move(*found);
  }
  if (verdicts.empty()) {  // A look-up costs less than a scan, and says what is wrong.
    GRAPEVINE_ASSIGN(auto&& verdict, ReadVerdict(first));
    verdicts.push_back(std::move(verdict));
  }
  run->blocks.resize(verdicts.size());
  SetVerdicts(*run, verdicts);
  return run;
}

Result<ledger::BlockHashes> ValidatedBlocks::ReadHashes(std::uint64_t number) const {
  if (number >= height_) return Fail(ErrorCode::kNotFound, "block {} is not validated yet", number);
  return blocks_.ReadHashes(number);
}

Result<Bytes> ValidatedBlocks::ReadByHash(base::ByteView header_hash) const {
  const auto block = blocks_.ReadByHash(header_hash);
  return block ? Fill(*block) : block;
}

Result<Bytes> ValidatedBlocks::ReadByTransactionId(base::ByteView id) const {
  const auto block = blocks_.ReadByTransactionId(id, height_);
  if (!block) return std::unexpected(ExplainMissing(id, block.error()));
  return Fill(*block);
}

Result<ledger::TransactionLocation> ValidatedBlocks::FindValidated(base::ByteView id) const {
  auto found = FindTransaction(id);
  if (!found) return std::unexpected(ExplainMissing(id, std::move(found.error())));
  GRAPEVINE_ASSIGN(const auto& verdict, ReadVerdict(found->block));
  if (found->index >= verdict.codes.size()) {
    return Fail(ErrorCode::kCorrupt, "block {} does not have transaction [{}]", found->block, id);
  }
  found->validation_code = static_cast<std::uint8_t>(verdict.codes[found->index]);
  return found;
}

base::Error ValidatedBlocks::ExplainMissing(base::ByteView id, base::Error error) const {
  if (error.code != ErrorCode::kNotFound || beginning() == nullptr) return error;
  const auto is_earlier = state_->store.HasSnapshotId(id);
  if (!is_earlier) return is_earlier.error();
  if (!*is_earlier) return error;
  return Fail(ErrorCode::kInvalid,
              "details for the TXID [{}] not available. Ledger bootstrapped from a snapshot. {}{}]", id,
              texts::kFirstBlock, first_block())
      .error();
}

Result<ValidatedBlocks> ValidatedBlocks::AtOneMoment() const {
  if (state_ == nullptr) return NotOpen();
  if (frozen_state() != nullptr) return *this;
  GRAPEVINE_ASSIGN(auto&& snapshot, state_->index->TakeSnapshot());
  auto state = std::make_shared<const OpenState>(state_, std::move(snapshot));
  GRAPEVINE_ASSIGN(const auto& savepoint, state->store.ReadSavepoint());
  if (!savepoint) return Fail(ErrorCode::kUnavailable, "no block is validated yet");
  return ValidatedBlocks(blocks_, std::move(state), savepoint->block + 1, first_block_);
}

Result<std::shared_ptr<const StateView>> ValidatedBlocks::Freeze() const {
  GRAPEVINE_ASSIGN(auto&& moment, AtOneMoment());
  return std::make_shared<const ValidatedBlocks>(std::move(moment));
}

const SnapshotInfo* ValidatedBlocks::beginning() const {
  if (state_ == nullptr) return nullptr;
  const OpenState& whole = state_->origin == nullptr ? *state_ : *state_->origin;
  return whole.beginning ? &*whole.beginning : nullptr;
}

Result<bool> ValidatedBlocks::HasTransaction(base::ByteView id) const {
  GRAPEVINE_ASSIGN(const auto& found, blocks_.index().FindTransaction(id, height_));
  if (found) return true;
  if (state_ == nullptr) return NotOpen();
  return state_->may_have_snapshot_ids ? state_->store.HasSnapshotId(id) : false;
}

Result<std::optional<state::StoredValue>> ValidatedBlocks::Get(base::ByteView name_space, base::ByteView key) const {
  return state_ == nullptr ? NotOpen() : state_->store.Get(name_space, key);
}

Result<bool> ValidatedBlocks::MayHaveMetadata(base::ByteView name_space) const {
  return state_ == nullptr ? NotOpen() : state_->store.MayHaveMetadata(name_space);
}

Result<void> ValidatedBlocks::Scan(
    base::ByteView name_space, base::ByteView start, base::ByteView end,
    const std::function<bool(base::ByteView key, const state::StoredValue&)>& visit) const {
  return state_ == nullptr ? NotOpen() : state_->store.Scan(name_space, start, end, visit);
}

Result<std::vector<state::ExpiringKey>> ValidatedBlocks::ExpiringAt(std::uint64_t block) const {
  return state_ == nullptr ? NotOpen() : state_->store.ExpiringAt(block);
}

Result<std::vector<state::Version>> ValidatedBlocks::VersionsOf(base::ByteView chaincode, base::ByteView key,
                                                                std::size_t max) const {
  if (state_ == nullptr) return NotOpen();
  std::vector<state::Version> versions;
  const auto scanned = state_->store.HistoryOf(chaincode, key, [&](const state::Version& version) {
    if (version.block < height_) versions.push_back(version);
    return versions.size() < max;
  });
  if (!scanned) return std::unexpected(scanned.error());
  return versions;
}

Result<std::vector<std::string>> ValidatedBlocks::Chaincodes() const { return CollectionHistory(*this).Chaincodes(); }

Result<std::string> ValidatedBlocks::CollectionsFor(base::ByteView chaincode, std::uint64_t block) const {
  return CollectionHistory(*this).PackageBefore(chaincode, block);
}

Result<std::vector<Bytes>> ValidatedBlocks::ReadAny(std::uint64_t first, std::uint64_t last,
                                                    std::size_t max_bytes) const {
  return ledger::ReadSerialized(blocks_, first, last, max_bytes, [this](ledger::BlockView& block) {
    // A state that cannot be read at the moment is no reason to withhold a block.
    return Serialize(block, ReadVerdict(block.header.number).value_or(state::BlockVerdict()));
  });
}

}  // namespace grapevine::committer
