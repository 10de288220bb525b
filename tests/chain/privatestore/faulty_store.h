// An index and a chain of which a test can fail any single read or write.
#pragma once

#include <map>

#include "base/error_cause.h"
#include "base/files.h"
#include "privatestore/played_chain.h"

namespace grapevine::privatestore {

// The operation before which `left` is 0 fails.
struct FaultyIndex final : base::KeyValueIndex {
  using Visit = std::function<bool(base::ByteView, base::ByteView)>;

  bool Fails() const {
    if (left-- != 0) return false;
    if (instead_of_fault) instead_of_fault();
    return !instead_of_fault;
  }
  static auto Fault() { return std::unexpected(base::Error{base::ErrorCode::kIo, "injected fault"}); }

  bool IsOpen() const override { return is_open; }
  base::Result<std::optional<std::string>> Get(base::ByteView key) const override {
    if (Fails()) return Fault();
    const auto found = records.find(std::string(key));
    if (found != records.end()) bytes_read += found->second.size();
    return found == records.end() ? std::nullopt : std::optional(found->second);
  }
  base::Result<void> Scan(base::ByteView prefix, const Visit& visit) const override {
    if (Fails()) return Fault();
    auto at = records.lower_bound(std::string(prefix));
    while (at != records.end() && at->first.starts_with(prefix) && visit(at->first, at->second)) ++at;
    return {};
  }
  base::Result<void> Write(const base::IndexBatch& batch, bool /*sync*/) override {
    if (Fails()) return Fault();
    ++writes;
    for (const auto& [key, value] : batch.changes) {
      records.erase(key);
      if (value) records.emplace(key, *value);
    }
    return {};
  }

  std::map<std::string, std::string> records;
  mutable std::int64_t left = -1;
  mutable std::size_t bytes_read = 0;  // Only Get counts.
  std::size_t writes = 0;
  std::function<void()> instead_of_fault;  // This plays another thread.
  bool is_open = true;
};

// Its reads count among the operations of `index`.
struct FaultyChain final : committer::testing::EmptyState {
  FaultyChain(const PlayedChain& chain, const FaultyIndex& faults) : real(chain.View(chain.height())), index(faults) {}

  template <typename T>
  base::Result<T> OrFault(base::Result<T> result) const {
    if (index.Fails()) return FaultyIndex::Fault();
    return result;
  }
  std::uint64_t height() const override { return real->height(); }
  std::uint64_t first_block() const override { return real->first_block(); }
  const committer::SnapshotInfo* beginning() const override { return real->beginning(); }
  base::Result<base::Bytes> Read(std::uint64_t number) const override {
    if (number == damaged)
      return std::unexpected(base::Error{base::ErrorCode::kCorrupt, "damaged", base::ErrorCause::kBlockDamage});
    return OrFault(real->Read(number));
  }
  base::Result<std::vector<std::string>> Chaincodes() const override { return OrFault(real->Chaincodes()); }
  base::Result<std::string> CollectionsFor(base::ByteView chaincode, std::uint64_t block) const override {
    return OrFault(real->CollectionsFor(chaincode, block));
  }
  base::Result<ledger::TransactionLocation> FindTransaction(base::ByteView id) const override {
    return OrFault(real->FindTransaction(id));
  }
  base::Result<bool> HasTransaction(base::ByteView id) const override { return OrFault(real->HasTransaction(id)); }
  base::Result<std::optional<state::StoredValue>> Get(base::ByteView name_space, base::ByteView key) const override {
    return OrFault(real->Get(name_space, key));
  }
  base::Result<void> Scan(base::ByteView name_space, base::ByteView start, base::ByteView end,
                          const std::function<bool(base::ByteView, const state::StoredValue&)>& visit) const override {
    return OrFault(real->Scan(name_space, start, end, visit));
  }

  std::unique_ptr<committer::StateView> real;
  const FaultyIndex& index;
  std::optional<std::uint64_t> damaged;  // This block cannot be read.
};

}  // namespace grapevine::privatestore
