#include "client/decoding/earlier_state.h"

#include "validation/chaincode_definitions.h"

namespace grapevine::tools {

using base::ByteView;
using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

// Splits a name that state::HashedNamespace has made. The collection is empty for any other name.
std::pair<ByteView, ByteView> ChaincodeAndCollection(ByteView name_space) {
  const std::string separator = state::HashedNamespace({}, {});
  const std::size_t end = name_space.find(separator);
  return {name_space.substr(0, end), end == ByteView::npos ? "" : name_space.substr(end + separator.size())};
}

}  // namespace

EarlierState::EarlierState(const committer::StateView& blocks, SearchBounds bounds)
    : frozen_(blocks.Freeze().value_or(nullptr)),
      blocks_(frozen_ == nullptr ? blocks : *frozen_),
      changes_(blocks_, bounds) {}

void EarlierState::MoveTo(std::uint64_t block) {
  block_ = block;
  has_guessed_ = false;
  found_.clear();
}

Result<void> EarlierState::Scan(ByteView /*name_space*/, ByteView /*start*/, ByteView /*end*/,
                                const std::function<bool(ByteView, const state::StoredValue&)>& /*visit*/) const {
  return Fail(ErrorCode::kInvalid, "the keys of an earlier state cannot be listed");
}

Result<std::vector<state::ExpiringKey>> EarlierState::ExpiringAt(std::uint64_t /*block*/) const {
  return Fail(ErrorCode::kInvalid, "the expiring keys of an earlier state cannot be listed");
}

// A ledger remembers each namespace that has ever had metadata.
Result<bool> EarlierState::MayHaveMetadata(ByteView name_space) const {
  if (HoldsDefinitions(ChaincodeAndCollection(name_space).first)) return false;
  return blocks_.MayHaveMetadata(name_space);
}

Result<std::optional<state::StoredValue>> EarlierState::Get(ByteView name_space, ByteView key) const {
  const Key name(name_space, key);
  const bool is_definition = HoldsDefinitions(name_space);
  if (!found_.contains(name)) {
    GRAPEVINE_ASSIGN(auto&& found, is_definition ? FindValue(name) : FindMetadata(name));
    found_.emplace(name, std::move(found));
  }
  state::StoredValue stored;
  if (found_.at(name).empty()) return std::nullopt;
  (is_definition ? stored.value : stored.metadata) = found_.at(name);
  return stored;
}

// Definitions are never deleted. A Fabric peer offers neither keys nor their history.
Result<std::string> EarlierState::FindValue(const Key& key) const {
  const auto present = blocks_.Get(key.first, key.second);
  if (present && !*present) return std::string();
  if (present && (*present)->version.block < block_) return (*present)->value;
  if (const auto history = present ? blocks_.ReadHistory(key.first, key.second) : std::unexpected(present.error())) {
    for (const validation::KeyChange& change : history->changes) {
      if (change.version.block < block_) return change.value.value_or("");
    }
    if (history->is_complete) return std::string();
  }
  const auto change = FindChange(key, {block_, 0}, 0);
  if (!change) return base::Wrap(change.error(), "the chaincode's definition was not found");
  return *change == nullptr ? "" : (*change)->value.value_or("");
}

Result<std::string> EarlierState::FindMetadata(const Key& key) const {
  const auto [chaincode, collection] = ChaincodeAndCollection(key.first);
  validation::ChaincodeDefinitions definitions(*this, state::StateDatabase::kLevelDb, false);
  GRAPEVINE_ASSIGN(const auto& block_to_live,
                   collection.empty() ? std::uint64_t{0} : definitions.BlockToLive(chaincode, collection));
  const auto present = blocks_.Get(key.first, key.second);
  std::string metadata = present && *present ? (*present)->metadata : "";
  if (present) {
    if (*present && (*present)->version.block < block_) return metadata;
    if (block_to_live == 0 && KeepsItsMetadata(key, *present)) return metadata;
  }
  const auto earlier = SearchMetadata(key, block_to_live);
  has_guessed_ = has_guessed_ || !earlier;
  return earlier.value_or(metadata);
}

// Tells whether it is certain that the key has been neither deleted nor given metadata since the block.
bool EarlierState::KeepsItsMetadata(const Key& key, const std::optional<state::StoredValue>& present) const {
  if (!present && ChaincodeAndCollection(key.first).second.empty()) {
    const auto newest = blocks_.VersionsOf(key.first, key.second, 1);
    return newest && (newest->empty() || newest->front().block < block_);
  }
  state::Version before{blocks_.height(), 0};
  if (present) before = {present->version.block, present->version.transaction + 1};
  while (true) {
    constexpr std::size_t kPercentOfBounds = 50;  // The rest is left for SearchMetadata.
    const auto change = FindChange(key, before, block_, kPercentOfBounds);
    if (!change || *change == nullptr) return change.has_value();
    if ((*change)->deletes || (*change)->metadata) return false;
    before = (*change)->Next();
  }
}

// Goes back to the last write of metadata, which counts only if the key had a value then and has existed ever since.
Result<std::string> EarlierState::SearchMetadata(const Key& key, std::uint64_t block_to_live) const {
  state::Version before{block_, 0};
  std::optional<std::string> metadata;
  for (std::uint64_t needed_in = block_;;) {
    const bool may_expire = block_to_live > 0 && block_to_live < needed_in;
    GRAPEVINE_ASSIGN(const auto& found, FindChange(key, before, may_expire ? needed_in - block_to_live - 1 : 0));
    const Change* const change = found;
    if (change == nullptr || change->deletes) return std::string();
    if (!metadata) metadata = change->metadata;
    if (metadata && (change->value || change->previous)) return *metadata;
    if (change->creates) return std::string();
    before = change->Next();
    needed_in = change->version.block;
  }
}

Result<const EarlierState::Change*> EarlierState::FindChange(const Key& key, state::Version before,
                                                             std::uint64_t oldest, std::size_t percent) const {
  for (std::uint64_t number = before.block + (before.transaction > 0 ? 1 : 0); number-- > oldest;) {
    GRAPEVINE_ASSIGN(const auto& block, changes_.Read(number, percent));
    const auto of_key = block->changes.find(key);
    if (of_key == block->changes.end()) continue;
    for (auto change = of_key->second.rbegin(); change != of_key->second.rend(); ++change) {
      if (change->version < before) return &*change;
    }
  }
  return nullptr;
}

}  // namespace grapevine::tools
