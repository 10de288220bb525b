// The default functions of JudgedState. They let a class implement only endorsement::StateSnapshot's functions, or only
// privatedata::CommittedChain's.
#include <utility>

#include "follower/judged_state.h"

namespace grapevine::follower {

using base::ByteView;
using base::Result;

namespace {

std::unexpected<base::Error> StateHasNoBlocks() {
  return base::Fail(base::ErrorCode::kNotFound, "this state has no blocks");
}

}  // namespace

// Joined units make g++ report a hidden overload at its definition (see follower/judged_state.h).
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Woverloaded-virtual"

Result<std::optional<state::StoredValue>> JudgedState::Get(ByteView, ByteView) const { return std::nullopt; }
Result<void> JudgedState::Scan(ByteView, ByteView, ByteView,
                               const std::function<bool(ByteView, const state::StoredValue&)>&) const {
  return {};
}
Result<std::vector<state::ExpiringKey>> JudgedState::ExpiringAt(std::uint64_t) const { return {}; }
Result<std::shared_ptr<const JudgedState>> JudgedState::Freeze() const {
  return base::Fail(base::ErrorCode::kUnavailable, "this state cannot be frozen");
}
Result<base::Bytes> JudgedState::Read(std::uint64_t) const { return StateHasNoBlocks(); }
Result<base::Bytes> JudgedState::ReadByHash(ByteView) const { return StateHasNoBlocks(); }
Result<base::Bytes> JudgedState::ReadByTransactionId(ByteView) const { return StateHasNoBlocks(); }
Result<ledger::TransactionLocation> JudgedState::FindTransaction(ByteView) const { return StateHasNoBlocks(); }
Result<bool> JudgedState::HasTransaction(ByteView) const { return false; }
Result<std::vector<state::Version>> JudgedState::VersionsOf(ByteView, ByteView, std::size_t) const { return {}; }
Result<std::vector<std::string>> JudgedState::Chaincodes() const { return {}; }
Result<std::string> JudgedState::CollectionsFor(ByteView, std::uint64_t) const { return {}; }

Result<base::Bytes> JudgedState::ReadBlock(std::uint64_t number) { return Read(number); }
Result<ledger::TransactionLocation> JudgedState::FindTransaction(ByteView id) {
  return std::as_const(*this).FindTransaction(id);
}
Result<std::vector<std::string>> JudgedState::Chaincodes() { return std::as_const(*this).Chaincodes(); }
Result<std::string> JudgedState::CollectionsFor(ByteView chaincode, std::uint64_t block) {
  return std::as_const(*this).CollectionsFor(chaincode, block);
}
Result<std::optional<HashedKey>> JudgedState::KeyOf(ByteView chaincode, ByteView collection, ByteView key_hash) {
  return std::as_const(*this).KeyOf(chaincode, collection, key_hash);
}
Result<std::vector<HashedKey>> JudgedState::KeysOf(ByteView chaincode, ByteView collection, const std::string& after,
                                                   std::size_t max) {
  return std::as_const(*this).KeysOf(chaincode, collection, after, max);
}

#pragma GCC diagnostic pop

}  // namespace grapevine::follower
