// What an application may see of the private data of a block (docs/protocol/services.md#private-data).
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "base/executor.h"
#include "base/result.h"
#include "ledger/rwset/rwset.pb.h"
#include "privatedata/sets/committed_chain.h"
#include "privatedata/store/committed_store.h"

namespace grapevine::privatedata {

// Adds a set to those of its transaction, which come in the order of their places.
void AddSet(const SetPlace& place, std::string rwset, ::rwset::TxPvtReadWriteSet& transaction);

struct VisibleSets {
  std::map<std::uint64_t, std::string> transactions;  // by index: serialised rwset.TxPvtReadWriteSet
  base::WallTime missing_since{};                     // the newest set of the block that is missing; 0: none is
};

// Whether the reader satisfies a member policy, a serialised common.SignaturePolicyEnvelope.
using IsMemberBy = std::function<bool(const std::string& policy)>;

// Collections that let only members read are left out for others; an organisation's own collections always are. One
// job; blocks on the disk. The block must be below PrivateData::gathered_to, or its sets may be another chain's.
base::Result<VisibleSets> ReadVisibleSets(const CommittedReader& reader, CommittedChain& chain, std::uint64_t block,
                                          const IsMemberBy& is_member);

}  // namespace grapevine::privatedata
