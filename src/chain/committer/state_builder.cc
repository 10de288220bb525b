#include "committer/state_builder.h"

#include <algorithm>
#include <utility>

#include "base/files.h"
#include "base/result.h"
#include "committer/collection_changes.h"
#include "committer/commit_hash_log.h"
#include "committer/index_writer.h"
#include "committer/rebuild_check.h"
#include "committer/snapshot_import.h"
#include "committer/snapshot_reader.h"
#include "committer/trusted_blocks.h"
#include "common/common.pb.h"
#include "ledger/block.h"
#include "ledger/transaction_codes.h"
#include "ledger/transaction_id.h"
#include "state/earlier_blocks.h"
#include "state/transaction_writes.h"
#include "validation/parsed_block.h"
#include "validation/validation_code.h"

namespace grapevine::committer {

using base::ErrorCode;
using base::Fail;
using base::Result;
using validation::Transaction;

namespace {

constexpr const char* kUnknown = "unknown";
constexpr std::size_t kMaxNameBytes = 200;

Result<state::BlockChanges> RecordedChangesOf(base::Bytes serialized) {
  GRAPEVINE_ASSIGN(const auto& block, validation::ParsedBlock::Parse(std::move(serialized)));
  const auto codes = ledger::TransactionCodes(block.view);
  const auto commit_hash = ledger::RecordedCommitHash(block.view);
  if (!codes || !commit_hash || codes->contains(ledger::kNotValidated)) {
    return Fail(ErrorCode::kInvalid,
                "block {} precedes it, and has lost its validation codes: restore the block files, or unjoin the "
                "channel and join it by a snapshot",
                block.number());
  }
  state::BlockChanges changes;
  changes.number = block.number();
  changes.codes = *codes;
  changes.commit_hash = *commit_hash;
  for (std::size_t i = 0; i < codes->size(); ++i) {
    const validation::Transaction& transaction = block.transactions[i];
    const bool is_valid = (*codes)[i] == static_cast<char>(validation::Code::kValid);
    if (!is_valid || transaction.type != ::common::ENDORSER_TRANSACTION || !transaction.results) continue;
    state::AddHistory(*transaction.results, i, changes.history);
  }
  return changes;
}

// A ledger that was taken over from a Fabric peer may have blocks from before its snapshot. There is no state to
// validate them against, so their history and validation codes are taken as that peer has recorded them. Imports the
// ledger's blocks up to `last_block`, if it has any, into an empty world state. Call ImportSnapshot next. Fails with
// kInvalid if a block has no validation codes, and with kIo if it cannot be read. Blocks on the disk.
Result<void> ImportEarlierHistory(const ledger::BlockReader& blocks, std::uint64_t last_block,
                                  base::KeyValueIndex& state, const std::stop_token& stop) {
  for (std::uint64_t end = last_block + 1; end > 0; --end) {
    if (stop.stop_requested()) return Fail(ErrorCode::kCancelled, "the peer is stopping");
    auto block = blocks.Read(end - 1);
    if (!block && block.error().code == ErrorCode::kNotFound) break;
    if (!block) return Fail(ErrorCode::kIo, "{}", block.error().message);
    GRAPEVINE_ASSIGN(const auto& changes, RecordedChangesOf(std::move(*block)));
    GRAPEVINE_TRY(state::AddEarlierBlock(state, changes));
  }
  return {};
}

// Clients may write what they like there.
std::string NameOf(const Transaction& transaction) {
  if (!transaction.chaincode) return kUnknown;
  std::string name = std::string(transaction.chaincode->name) + ":" + std::string(transaction.chaincode->version);
  const bool is_name =
      name.size() <= kMaxNameBytes && std::ranges::all_of(name, [](char c) { return c > ' ' && c <= '~'; });
  return is_name ? name : kUnknown;
}

void Count(const NextBlock& block, const std::string& codes, std::map<TransactionKind, std::uint64_t>& transactions) {
  for (std::size_t i = 0; i < codes.size(); ++i) {
    TransactionKind kind{
        .type = "CONFIG", .chaincode = kUnknown, .code = validation::CodeName(static_cast<std::uint8_t>(codes[i]))};
    if (block.prepared != nullptr) {
      const Transaction& transaction = block.prepared->block.transactions[i];
      kind.type = transaction.type == ::common::ENDORSER_TRANSACTION ? "ENDORSER_TRANSACTION" : kUnknown;
      kind.chaincode = NameOf(transaction);
    }
    ++transactions[std::move(kind)];
  }
}

void NoteIdemixProblem(const NextBlock& block, std::vector<std::string>& lines) {
  if (block.prepared == nullptr) return;
  const auto& signers = block.prepared->signers;
  const auto found = std::ranges::find_if(signers, [](const auto& one) { return !one.idemix_problem.empty(); });
  if (found == signers.end()) return;
  lines.push_back(
      fmt::format("block {}, transaction {}: {}", block.number, found - signers.begin(), found->idemix_problem));
}

// A block has only the hashes of private keys, so no line can name one.
void NotePolicyFailures(std::uint64_t block, const std::vector<validation::PolicyFailure>& failures,
                        std::vector<std::string>& lines) {
  for (const validation::PolicyFailure& failure : failures) {
    const bool is_changed = failure.kind == validation::PolicyFailure::Kind::kChangedKey;
    lines.push_back(fmt::format("transaction {}.{} is invalid, ENDORSEMENT_POLICY_FAILURE: {} {}", block,
                                failure.transaction, validation::NameOfPolicy(failure),
                                is_changed ? "is changed earlier in the block" : "is not satisfied"));
  }
}

// Transactions that are not valid count too, as private data looks at them.
bool IsPublic(const NextBlock& block) {
  if (block.prepared == nullptr) return false;
  return std::ranges::all_of(block.prepared->block.transactions, [](const Transaction& transaction) {
    if (!transaction.results) return true;
    return std::ranges::all_of(transaction.results->namespaces, [](const state::NamespaceSet& set) {
      const bool holds_definitions =
          set.name == validation::kLifecycleNamespace || set.name == validation::kLegacyNamespace;
      return set.collections.empty() && (!holds_definitions || set.writes.empty());
    });
  });
}

// The ids are those of the ledger's index, which has transactions of every kind and outcome.
void AddIds(const NextBlock& block, TransactionIdFilter& ids) {
  const auto view = block.prepared == nullptr ? ledger::ParseBlock(block.bytes) : block.prepared->block.view;
  if (!view) {
    ids = TransactionIdFilter(/*is_complete=*/false);
    return;
  }
  for (const base::ByteView transaction : view->transactions) ids.Add(ledger::TransactionId(transaction));
}

// The ledger's own damage is no reason to build the state anew.
base::Error OfLedger(const base::Error& error) {
  return {error.code == ErrorCode::kCorrupt || error.code == ErrorCode::kInvalid ? ErrorCode::kIo : error.code,
          error.message};
}

// Header hash of a block of the ledger, or of the last one before it.
Result<std::string> HashOf(std::uint64_t number, const ledger::BlockReader& blocks,
                           const std::optional<SnapshotInfo>& beginning) {
  if (beginning && number == beginning->last_block) return beginning->last_block_hash;
  const auto block = blocks.Read(number);
  if (!block) return std::unexpected(OfLedger(block.error()));
  const auto view = ledger::ParseBlock(*block);
  if (!view) return std::unexpected(OfLedger(view.error()));
  return view->header.Hash().ToString();
}

// A state has the results of the snapshot's last block exactly if the ledger has that block. Otherwise its history
// names blocks that are gone, or lacks blocks that are here.
Result<void> CheckBeginning(std::uint64_t last_block, const state::StateStore& store,
                            const ledger::BlockReader& blocks) {
  GRAPEVINE_ASSIGN(const auto& results, store.VerdictOf(last_block));
  const auto block = blocks.Read(last_block);
  if (!block && block.error().code != ErrorCode::kNotFound) return std::unexpected(OfLedger(block.error()));
  if (results.has_value() == block.has_value()) return {};
  return Fail(ErrorCode::kCorrupt, "it comes of an earlier ledger, and this one begins with a snapshot of block {}",
              last_block);
}

// What the state that ends with `savepoint` knows of its chain.
Result<ValidatedChain> FindChain(const state::Savepoint& savepoint, const state::StateStore& store,
                                 const ledger::BlockReader& blocks, std::uint64_t ledger_height,
                                 const std::optional<SnapshotInfo>& beginning, const std::string& channel,
                                 const msp::ChannelConfigPtr& relative) {
  if (savepoint.block >= ledger_height) {
    return Fail(ErrorCode::kCorrupt, "it has block {}, which the ledger does not have", savepoint.block);
  }
  if (beginning && savepoint.block < beginning->last_block) {
    return Fail(ErrorCode::kCorrupt, "it ends with block {}, and the ledger begins with a snapshot of block {}",
                savepoint.block, beginning->last_block);
  }
  if (beginning) {
    GRAPEVINE_TRY(CheckBeginning(beginning->last_block, store, blocks));
  }
  GRAPEVINE_ASSIGN(const auto& hash, HashOf(savepoint.block, blocks, beginning));
  if (hash != savepoint.block_hash) {
    return Fail(ErrorCode::kCorrupt, "it is that of another chain, whose block {} is another one", savepoint.block);
  }
  GRAPEVINE_ASSIGN(const auto& stored, store.Get({}, state::kConfigurationKey));
  auto config = validation::ConfigurationIn(
      store, channel,
      relative == nullptr ? msp::ChannelConfig::Relatives() : msp::ChannelConfig::Relatives(&relative, 1));
  if (!config && config.error().code == ErrorCode::kIo) return std::unexpected(config.error());
  if (!config) return Fail(ErrorCode::kCorrupt, "{}", config.error().message);
  return ValidatedChain{
      .height = savepoint.block + 1, .config = std::move(*config), .config_number = stored->version.block};
}

// Files that are damaged stay so, however often the state is built anew.
base::Error OfSnapshot(const base::Error& error) {
  return {error.code == ErrorCode::kCorrupt || error.code == ErrorCode::kNotFound ? ErrorCode::kInvalid : error.code,
          "the snapshot with which the ledger begins is not taken over: " + error.message};
}

}  // namespace

Result<std::unique_ptr<StateBuilder>> StateBuilder::Open(StateFolder& folder, const ledger::BlockReader& blocks,
                                                         std::uint64_t ledger_height, const std::string& channel,
                                                         state::StateDatabase database, const std::stop_token& stop,
                                                         const msp::ChannelConfigPtr& relative) {
  GRAPEVINE_ASSIGN(auto&& index, folder.Open());
  auto state = std::make_shared<OpenState>(std::move(index));
  GRAPEVINE_TRY(state->store.Open());
  std::optional<SnapshotInfo>& beginning = state->beginning;
  const auto snapshot = folder.snapshot();
  if (snapshot) {
    auto info = ReadSnapshotInfo(*snapshot);
    // A folder that could not be examined a moment ago may turn out to have no snapshot.
    if (!info && !folder.snapshot()) return Fail(ErrorCode::kIo, "{}", info.error().message);
    if (!info) return std::unexpected(OfSnapshot(WithSnapshotRemedy(info.error())));
    if (ledger_height <= info->last_block) {
      return Fail(ErrorCode::kUnavailable,
                  "the ledger has lost block {}, which precedes its snapshot and must be fetched", ledger_height);
    }
    beginning = std::move(*info);
    state->beginning_files = snapshot;
  }
  auto savepoint = state->store.ReadSavepoint();
  if (savepoint && !*savepoint && beginning) {
    auto imported = CheckSnapshot(*snapshot, stop);
    if (imported) imported = ImportEarlierHistory(blocks, beginning->last_block, *state->index, stop);
    if (imported) imported = ImportSnapshot(*snapshot, *beginning, state->store, stop);
    if (!imported) return std::unexpected(OfSnapshot(imported.error()));
    savepoint = state->store.ReadSavepoint();
  }
  if (!savepoint) return std::unexpected(savepoint.error());
  ValidatedChain chain;
  if (*savepoint) {
    GRAPEVINE_ASSIGN(chain, FindChain(**savepoint, state->store, blocks, ledger_height, beginning, channel, relative));
  }
  state->may_have_snapshot_ids = false;
  const auto scanned = state->store.ScanSnapshotIds({}, [&](base::ByteView) {
    state->may_have_snapshot_ids = true;
    return false;
  });
  if (!scanned) return std::unexpected(scanned.error());
  const auto trusted_height = ReadTrustedHeight(blocks);
  if (!trusted_height) return std::unexpected(OfLedger(trusted_height.error()));
  return std::unique_ptr<StateBuilder>(new StateBuilder(state, blocks, database, std::move(chain),
                                                        *savepoint ? (*savepoint)->commit_hash : std::string(),
                                                        *trusted_height));
}

StateBuilder::StateBuilder(std::shared_ptr<OpenState> state, const ledger::BlockReader& blocks,
                           state::StateDatabase database, ValidatedChain chain, std::string commit_hash,
                           std::uint64_t trusted_height)
    : state_(std::move(state)),
      blocks_(blocks),
      written_(state_->store),
      pending_(written_),
      validator_(pending_, database,
                 [this](base::ByteView id, std::uint64_t height) { return HasTransaction(id, height); },
                 {.height = chain.height, .commit_hash = std::move(commit_hash), .config = chain.config}),
      chain_(std::move(chain)),
      trusted_height_(trusted_height),
      has_indexes_(database == state::StateDatabase::kCouchDb) {
  state_->public_from = chain_.height;
  chain_.definitions = std::make_shared<const DefinitionsVersion>();
}

Result<void> StateBuilder::KeepCommitHashes(const std::stop_token& stop) {
  const std::uint64_t snapshot_block = state_->beginning ? state_->beginning->last_block : 0;
  hashes_ = std::make_shared<CommitHashLog>(blocks_, state_->store, snapshot_block);
  return hashes_->Open(stop);
}

Result<bool> StateBuilder::HasTransaction(base::ByteView id, std::uint64_t height) const {
  if (!ids_.MayContain(id)) return false;
  const auto found = blocks_.FindTransaction(id, height);
  if (found) return true;
  if (found.error().code != ErrorCode::kNotFound) return std::unexpected(OfLedger(found.error()));
  return state_->may_have_snapshot_ids ? state_->store.HasSnapshotId(id) : false;
}

Result<state::BlockChanges> StateBuilder::ValidateAndCompare(const NextBlock& block) {
  auto changes = ValidateOne(block);
  if (changes && hashes_ != nullptr) {
    GRAPEVINE_TRY(hashes_->Check(validator_.position().config->channel_id(), block.number, changes->commit_hash));
  }
  return changes;
}

Result<state::BlockChanges> StateBuilder::ValidateOne(const NextBlock& block) {
  if (block.number >= trusted_height_ || block.number == 0) {
    return block.prepared == nullptr ? validator_.Validate(block.bytes) : validator_.Validate(*block.prepared);
  }
  std::optional<validation::ParsedBlock> parsed;
  if (block.prepared == nullptr) {
    GRAPEVINE_ASSIGN(parsed, validation::ParsedBlock::Parse(block.bytes));
  }
  auto changes = validator_.Replay(parsed ? *parsed : block.prepared->block);
  if (changes || changes.error().code != ErrorCode::kInvalid) return changes;
  return Fail(ErrorCode::kInvalid,
              "{}; the block comes from a Fabric peer, whose files `grapevine ledger audit` checks; to validate it "
              "here instead, remove the file `{}` beside this peer's blocks and restart",
              changes.error().message, kTrustedBlocksNote);
}

std::shared_ptr<const OpenState> StateBuilder::Freeze() const {
  auto snapshot = state_->index->TakeSnapshot();
  return snapshot ? std::make_shared<const OpenState>(state_, std::move(*snapshot)) : nullptr;
}

StateBuilder::Outcome StateBuilder::Validate(std::vector<NextBlock> blocks, base::Task validated_all,
                                             std::uint64_t steps_from) {
  Outcome outcome{.chain = chain_, .transactions = {}, .error = {}};
  std::vector<state::BlockChanges> changes;
  for (const NextBlock& block : blocks) {
    auto validated = ValidateAndCompare(block);
    if (!validated) {
      outcome.error = validated.error();
      break;
    }
    if (RevokesCollectionAccess(validated->updates, pending_)) outcome.revoking_height = block.number + 1;
    if (&block != &blocks.back()) pending_.Apply(*validated);  // Only the later blocks of the group read it.
    if (ids_.is_complete()) AddIds(block, ids_);
    if (!IsPublic(block)) state_->public_from = block.number + 1;
    Count(block, validated->codes, outcome.transactions);
    NoteIdemixProblem(block, outcome.idemix_problems);
    NotePolicyFailures(block.number, validator_.policy_failures(), outcome.policy_failures);
    if (validator_.position().config != outcome.chain.config) outcome.chain.config_number = block.number;
    if (validation::ChangesDefinitions(validated->updates))
      outcome.chain.definitions = std::make_shared<const DefinitionsVersion>();
    outcome.chain.config = validator_.position().config;
    outcome.chain.height = validator_.position().height;
    outcome.blocks.push_back({block.number, validated->codes.size(), validated->commit_hash});
    changes.push_back(std::move(*validated));
    if (outcome.steps.empty() || (block.number >= steps_from && state_->public_from > block.number))
      outcome.steps.emplace_back();
    outcome.steps.back() = {outcome.chain, nullptr, state_->public_from};
  }
  validated_all();
  blocks.clear();  // The write needs most memory, and nothing of the blocks.
  std::uint64_t next = chain_.height;
  for (FrozenChain& step : outcome.steps) {
    const auto part = std::span(changes).subspan(next - chain_.height, step.height - next);
    next = step.height;
    auto of_indexes = has_indexes_ ? IndexChangesOf(*state_, part) : base::IndexBatch();
    if (!of_indexes) return {.chain = chain_, .transactions = {}, .error = of_indexes.error()};
    if (auto written = state_->store.Write(part, next == outcome.chain.height, std::move(*of_indexes)); !written) {
      return {.chain = chain_, .transactions = {}, .error = written.error()};
    }
    if (steps_from != UINT64_MAX) step.state = Freeze();
  }
  written_.Forget();
  pending_ = state::MemoryState(written_);
  chain_ = outcome.chain;
  if (hashes_ != nullptr) hashes_->Extend(chain_.height);
  return outcome;
}

}  // namespace grapevine::committer
