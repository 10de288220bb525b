// The base of the validated states that tests write down: no blocks, and the keys that a test puts into memory.
#pragma once

#include "committer/state_view.h"
#include "state/memory_state.h"

namespace grapevine::committer::testing {

class EmptyState : public StateView {
 public:
  state::MemoryState memory;

  base::Result<std::optional<state::StoredValue>> Get(base::ByteView name_space, base::ByteView key) const override {
    return memory.Get(name_space, key);
  }
  base::Result<void> Scan(
      base::ByteView name_space, base::ByteView start, base::ByteView end,
      const std::function<bool(base::ByteView key, const state::StoredValue&)>& visit) const override {
    return memory.Scan(name_space, start, end, visit);
  }
  base::Result<std::vector<state::ExpiringKey>> ExpiringAt(std::uint64_t block) const override {
    return memory.ExpiringAt(block);
  }
  std::uint64_t height() const override { return 1; }
  std::uint64_t first_block() const override { return 0; }
  const SnapshotInfo* beginning() const override { return nullptr; }
  // The state must outlive the result, and a test does not change it meanwhile.
  base::Result<std::shared_ptr<const StateView>> Freeze() const override {
    return std::shared_ptr<const StateView>(std::shared_ptr<void>(), this);
  }
  base::Result<base::Bytes> Read(std::uint64_t) const override { return NoBlock(); }
  base::Result<base::Bytes> ReadByHash(base::ByteView) const override { return NoBlock(); }
  base::Result<base::Bytes> ReadByTransactionId(base::ByteView) const override { return NoBlock(); }
  base::Result<ledger::TransactionLocation> FindTransaction(base::ByteView) const override { return NoBlock(); }
  base::Result<bool> HasTransaction(base::ByteView id) const override { return ReadByTransactionId(id).has_value(); }
  base::Result<std::vector<state::Version>> VersionsOf(base::ByteView, base::ByteView, std::size_t) const override {
    return {};
  }
  base::Result<std::vector<std::string>> Chaincodes() const override { return {}; }
  base::Result<std::string> CollectionsFor(base::ByteView, std::uint64_t) const override { return {}; }

 protected:
  static std::unexpected<base::Error> NoBlock() { return base::Fail(base::ErrorCode::kNotFound, "no such block"); }
};

}  // namespace grapevine::committer::testing
