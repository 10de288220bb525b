#include "cli/ledger_audit.h"

#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <memory>
#include <optional>
#include <set>
#include <thread>
#include <utility>
#include <vector>

#include "cli/block_sequence.h"
#include "client/printable.h"
#include "client/temporary_folder.h"
#include "database/leveldb_index.h"
#include "ledger/transaction_codes.h"
#include "ledger/transaction_id.h"
#include "msp/block_verifier.h"
#include "msp/idemix/member.h"
#include "os/processors.h"
#include "state/commit_hash.h"
#include "state/memory_state.h"
#include "state/state_store.h"
#include "validation/ambiguous_hash.h"
#include "validation/chain_validator.h"
#include "validation/validation_code.h"

namespace grapevine::tools {
namespace {

using base::Bytes;
using base::ByteView;
using base::Result;
using validation::PreparedBlock;

// Blocks that are prepared together, and then written together.
constexpr std::size_t kMaxBatchBlocks = 200;
constexpr std::size_t kMaxBatchBytes = 32 * 1024 * 1024;

// What a validated chain leaves behind, in a temporary folder: the world state and the ids of all transactions.
class AuditStore {
 public:
  static Result<std::unique_ptr<AuditStore>> Make() {
    std::unique_ptr<AuditStore> store(new AuditStore);
    GRAPEVINE_ASSIGN(store->folder_, TemporaryFolder::Make("audit"));
    for (const auto& [name, index] : {std::pair{"/state", &store->state_index_}, std::pair{"/ids", &store->ids_}}) {
      GRAPEVINE_ASSIGN(*index, runtime::LevelDbIndex::Open(store->folder_->path() + name));
    }
    store->state_.emplace(*store->state_index_);
    GRAPEVINE_TRY(store->state_->Open());
    store->newest_.emplace(*store->state_);
    return store;
  }

  const state::StateReader& state() const { return *newest_; }

  validation::FindTransactionId FindId() const {
    return [this](ByteView id, std::uint64_t) -> Result<bool> {
      if (new_ids_.contains(id)) return true;
      GRAPEVINE_ASSIGN(const auto& found, ids_->Get(id));
      return found.has_value();
    };
  }

  void Add(const std::vector<std::string>& ids, state::BlockChanges changes) {
    new_ids_.insert(ids.begin(), ids.end());
    newest_->Apply(changes);
    unwritten_.push_back(std::move(changes));
  }

  Result<void> Write() {
    if (unwritten_.empty()) return {};
    base::IndexBatch batch;
    for (const std::string& id : new_ids_) batch.Put(id, {});
    GRAPEVINE_TRY(ids_->Write(batch, false));
    GRAPEVINE_TRY(state_->Write(unwritten_, false));
    new_ids_.clear();
    unwritten_.clear();
    *newest_ = state::MemoryState(*state_);
    return {};
  }

 private:
  AuditStore() = default;

  std::unique_ptr<TemporaryFolder> folder_;
  std::unique_ptr<runtime::LevelDbIndex> state_index_;
  std::unique_ptr<runtime::LevelDbIndex> ids_;
  std::optional<state::StateStore> state_;
  std::optional<state::MemoryState> newest_;  // over state_
  std::set<std::string, std::less<>> new_ids_;
  std::vector<state::BlockChanges> unwritten_;
};

struct AuditedBlock {
  Bytes bytes;
  Result<void> genuine;  // signed by the orderers
  std::optional<Result<PreparedBlock>> prepared;
};

// What one thread remembers.
struct Lane {
  validation::SignatureChecker checker;
  msp::BlockSigners signers;
};

std::string DescribeCode(char code) {
  const auto number = static_cast<std::uint8_t>(code);
  return fmt::format("{} {}", number, validation::CodeName(number));
}

class Auditor {
 public:
  Auditor(BlockSequence blocks, AuditStore& store, const AuditOptions& options)
      : blocks_(std::move(blocks)),
        store_(store),
        options_(options),
        validator_(store.state(), options.database, store.FindId(), {}),
        lanes_(runtime::UsableProcessors()) {}

  Result<AuditReport> Run() {
    while (report_.difference.empty()) {
      GRAPEVINE_ASSIGN(auto&& batch, ReadBatch());
      if (batch.empty()) {
        report_.difference = std::move(damage_);
        report_.unfinished_bytes = blocks_.unfinished_bytes();
        break;
      }
      if (validator_.position().height != 0) Prepare(batch);
      for (const AuditedBlock& block : batch) {
        GRAPEVINE_TRY(Validate(block));
        if (!report_.difference.empty()) break;
      }
      GRAPEVINE_TRY(store_.Write());
      const double part = static_cast<double>(blocks_.read_bytes()) /
                          static_cast<double>(std::max<std::uint64_t>(1, blocks_.total_bytes()));
      if (report_.difference.empty() && options_.progress && !options_.progress(report_.height, part)) {
        return base::Fail(base::ErrorCode::kCancelled, "interrupted: {} blocks are validated and correct",
                          report_.height);
      }
    }
    return std::move(report_);
  }

 private:
  // Up to a configuration block: what follows it is checked under the configuration that it brings. Nothing at the end
  // and where the files are damaged, after the blocks before.
  Result<std::vector<AuditedBlock>> ReadBatch() {
    std::vector<AuditedBlock> batch;
    for (std::size_t size = 0; damage_.empty() && batch.size() < kMaxBatchBlocks && size < kMaxBatchBytes;) {
      auto block = blocks_.Next();
      if (!block && block.error().code != base::ErrorCode::kCorrupt && !blocks_.refused()) {
        return std::unexpected(block.error());
      }
      if (!block) {
        damage_ = block.error().message;
        if (blocks_.refused()) damage_ += ChangedTransactions(*blocks_.refused());
        break;
      }
      if (!*block) break;
      size += (*block)->size();
      batch.push_back({std::move(**block), {}, std::nullopt});
      if (msp::IsConfigBlock(*msp::ParseBlock(batch.back().bytes))) break;
    }
    return batch;
  }

  // Names the transactions that differ from what was signed, in a block that differs from what was ordered.
  std::string ChangedTransactions(const Bytes& bytes) {
    if (validator_.position().height == 0) return {};
    auto block = PreparedBlock::Parse(bytes, validator_.position().config);
    if (!block) return {};
    block->CheckSignatures(lanes_.front().checker);
    // Some never were in good order, and every peer found them invalid for that.
    const ByteView codes = ledger::TransactionCodes(block->block.view).value_or("");
    const auto never_was = [&](std::size_t i) {
      constexpr auto kLastOfForm = static_cast<char>(validation::Code::kBadProposalId);
      return i < codes.size() && codes[i] > 0 && codes[i] <= kLastOfForm;
    };
    std::string changed;
    for (std::size_t i = 0; i < block->signers.size(); ++i) {
      if (block->signers[i].creator != nullptr || never_was(i)) continue;
      changed += fmt::format("{}{} ({})", changed.empty() ? "" : ", ", i, Printable(block->block.transactions[i].id));
    }
    return changed.empty() ? std::string() : "; these transactions differ from what their creators signed: " + changed;
  }

  void Prepare(std::vector<AuditedBlock>& batch) {
    const msp::ChannelConfigPtr& config = validator_.position().config;
    const std::uint64_t first = validator_.position().height;
    if (config != lanes_config_) {
      for (Lane& lane : lanes_) lane.signers = {};
      lanes_config_ = config;
    }
    std::atomic<std::size_t> next = 0;
    const auto work = [&](Lane& lane) {
      for (std::size_t i = next++; i < batch.size(); i = next++) {
        batch[i].genuine = msp::VerifyBlock(*config, first + i, batch[i].bytes, lane.signers);
        if (!batch[i].genuine) continue;
        batch[i].prepared = PreparedBlock::Parse(batch[i].bytes, config);
        if (*batch[i].prepared) (*batch[i].prepared)->CheckSignatures(lane.checker);
      }
    };
    std::vector<std::jthread> threads;
    for (std::size_t i = 1; i < lanes_.size(); ++i) threads.emplace_back([&, i] { work(lanes_[i]); });
    work(lanes_.front());
  }

  Result<void> Validate(const AuditedBlock& block) {
    if (!block.genuine) {
      report_.difference = fmt::format("block {} is not genuine: {}", report_.height, block.genuine.error().message);
      return {};
    }
    if (!block.prepared) return ValidateGenesis(block.bytes);
    if (!*block.prepared) return std::unexpected(block.prepared->error());
    auto taken = Take((*block.prepared)->block, validator_.Validate(**block.prepared));
    if (taken && report_.difference.empty()) CountAnonymous(**block.prepared);
    return taken;
  }

  void CountAnonymous(const PreparedBlock& block) {
    for (const validation::TransactionSigners& signers : block.signers) {
      const msp::IdentityPtr& creator = signers.creator;
      if (creator == nullptr || !creator->is_anonymous()) continue;
      ++report_.anonymous_transactions[{creator->msp_id(), creator->organizational_units().front().name,
                                        creator->idemix()->role_name}];
    }
  }

  Result<void> ValidateGenesis(const Bytes& bytes) {
    GRAPEVINE_ASSIGN(const auto& block, validation::ParsedBlock::Parse(bytes));
    if (!block.transactions.empty()) report_.channel = block.transactions.front().channel_id;
    if (!options_.genesis.empty()) {
      const auto expected = msp::ParseBlock(options_.genesis);
      if (!expected || expected->header.Hash() != block.view.header.Hash()) {
        report_.difference = "block 0 is not the genesis block that was given";
        return {};
      }
    }
    return Take(block, validator_.Validate(bytes));
  }

  Result<void> Take(const validation::ParsedBlock& block, Result<state::BlockChanges> changes) {
    if (!changes) {
      if (changes.error().code != base::ErrorCode::kInvalid) return std::unexpected(changes.error());
      report_.difference = "nothing from this block on can be validated: " + changes.error().message;
      return {};
    }
    Compare(block, *changes);
    report_.verdicts_differ = !report_.difference.empty();
    if (report_.verdicts_differ) return {};
    Count(*changes);
    std::vector<std::string> ids;
    for (const ByteView transaction : block.view.transactions) {
      if (std::string id = ledger::TransactionId(transaction); !id.empty()) ids.push_back(std::move(id));
    }
    store_.Add(ids, std::move(*changes));
    return {};
  }

  void Compare(const validation::ParsedBlock& block, state::BlockChanges& changes) {
    const ByteView codes = ledger::TransactionCodes(block.view).value_or("");
    const auto validated = [](char code) { return static_cast<std::uint8_t>(code) != 254; };
    if (codes.size() == changes.codes.size() && std::ranges::all_of(codes, validated)) {
      ++report_.blocks_with_codes;
      const auto [stored, right] = std::ranges::mismatch(codes, changes.codes);
      if (stored != codes.end()) {
        const auto index = static_cast<std::size_t>(stored - codes.begin());
        const char broken = *right == 0 ? *stored : *right;
        report_.difference =
            fmt::format("block {}, transaction {} ({}): the ledger says {}, but it is {}. {}: {}", changes.number,
                        index, Printable(block.transactions[index].id), DescribeCode(*stored), DescribeCode(*right),
                        *right == 0 ? "It keeps this rule" : "It breaks this rule",
                        validation::Explain(static_cast<std::uint8_t>(broken)));
        return;
      }
    }
    if (has_adopted_hash_) changes.commit_hash = state::CommitHash(changes.codes, changes.updates, report_.commit_hash);
    const ByteView recorded = ledger::RecordedCommitHash(block.view).value_or("");
    if (recorded.empty() || changes.commit_hash.empty()) return;
    if (recorded != changes.commit_hash &&
        validation::HasAmbiguousCommitHash(block, changes.codes, options_.database)) {
      changes.commit_hash = recorded;
      has_adopted_hash_ = true;
      return;
    }
    ++report_.blocks_with_hash;
    if (recorded == changes.commit_hash) return;
    report_.difference = fmt::format(
        "block {}: the ledger has commit hash {}, but it is {}: the codes are the same, so the peer has written "
        "something else into its world state, or the hash was altered",
        changes.number, base::ToHex(recorded), base::ToHex(changes.commit_hash));
  }

  void Count(const state::BlockChanges& changes) {
    report_.height = changes.number + 1;
    report_.transactions += changes.codes.size();
    report_.valid_transactions += static_cast<std::uint64_t>(std::ranges::count(changes.codes, '\0'));
    report_.commit_hash = changes.commit_hash;
  }

  BlockSequence blocks_;
  AuditStore& store_;
  const AuditOptions& options_;
  validation::ChainValidator validator_;
  std::vector<Lane> lanes_;
  msp::ChannelConfigPtr lanes_config_;  // the configuration whose signers they remember
  std::string damage_;                  // damage in the files, behind what was read
  bool has_adopted_hash_ = false;  // The commit hashes continue from a recorded one that the validator does not have.
  AuditReport report_;
};

}  // namespace

Result<AuditReport> AuditLedger(base::FileSystem& files, const std::string& folder, const AuditOptions& options) {
  GRAPEVINE_ASSIGN(auto&& blocks, BlockSequence::Open(files, folder));
  GRAPEVINE_ASSIGN(const auto& store, AuditStore::Make());
  return Auditor(std::move(blocks), *store, options).Run();
}

}  // namespace grapevine::tools
