// What an application may see of the private data of a block (docs/protocol/services.md#private-data).
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "base/result.h"
#include "committer/state_view.h"
#include "ledger/rwset/rwset.pb.h"
#include "privatestore/store/committed_store.h"

namespace grapevine::privatestore {

// Adds a set to those of its transaction, which come in the order of their places.
void AddSet(const SetPlace& place, std::string rwset, ::rwset::TxPvtReadWriteSet& transaction);

// Maps the index of a transaction to its serialised rwset.TxPvtReadWriteSet.
using TransactionSets = std::map<std::uint64_t, std::string>;

// Whether the reader satisfies a member policy, a serialised common.SignaturePolicyEnvelope.
using IsMemberBy = std::function<bool(const std::string& policy)>;

// Collections that let only members read are left out for others; an organisation's own collections always are. One
// job; blocks on the disk. The block must be below PrivateData::gathered_to, or its sets may be another chain's.
// Fails with kUnavailable if the block lacks a valid transaction's set that the reader may see and this peer may fetch,
// unless that set has expired or its loss is accepted.
base::Result<TransactionSets> ReadVisibleSets(const CommittedReader& reader, committer::StateView& chain,
                                              std::uint64_t block, const IsMemberBy& is_member);
// Reads likewise the first blocks of the range that ends before `end`: at least one, and no further ones once their
// sets have `max_bytes`.
base::Result<std::vector<TransactionSets>> ReadVisibleRun(const CommittedReader& reader, committer::StateView& chain,
                                                          std::uint64_t first, std::uint64_t end, std::size_t max_bytes,
                                                          const IsMemberBy& is_member);

}  // namespace grapevine::privatestore
