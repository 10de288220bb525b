#include "privatedata/sharing/block_companion.h"

#include <algorithm>
#include <utility>

#include "ledger/rwset/rwset.pb.h"
#include "privatestore/reading/visible_sets.h"
#include "privatestore/sets/collection_rights.h"
#include "wire/field_writer.h"

namespace grapevine::privatedata {

using base::Result;

BlockCompanion::BlockCompanion(base::Environment environment, msp::MessageCrypto& crypto, base::KeyValueIndex& index,
                               committer::GetStateView chain, const std::string& channel)
    : environment_(std::move(environment)),
      crypto_(crypto),
      reader_(index, channel),
      chain_(std::move(chain)),
      channel_(channel) {}

BlockCompanion::~BlockCompanion() = default;

Result<std::vector<BlockCompanion::Held>> BlockCompanion::Read(const privatestore::CommittedReader& reader,
                                                               committer::StateView& chain, std::uint64_t first,
                                                               std::uint64_t end, std::size_t max_bytes,
                                                               std::uint64_t stored_height) {
  GRAPEVINE_TRY(reader.CheckPurgesHold(first));
  std::vector<Held> held;
  std::size_t bytes = 0;
  const auto read = reader.ForEachHeld(first, end, [&](const privatestore::SetPlace& place, base::ByteView rwset) {
    bytes += rwset.size();
    if (bytes <= max_bytes) held.push_back({.place = place, .rwset = std::string(rwset), .policies = {}});
    return bytes <= max_bytes;
  });
  if (!read) return std::unexpected(read.error());
  // Another thread may have recovered the store since the first check.
  GRAPEVINE_TRY(reader.CheckPurgesHold(first));
  privatestore::RightsFinder finder(chain, stored_height);
  for (Held& set : held) {
    GRAPEVINE_ASSIGN(auto&& rights, finder.Find({set.place.chaincode, set.place.collection}, set.place.block));
    if (!privatestore::HasExpired(set.place.block, rights.block_to_live, chain.height()))
      set.policies = std::move(rights.policies);
  }
  return held;
}

base::Handle BlockCompanion::Find(const comm::ConnectionInfo& requester, std::uint64_t first, std::uint64_t end,
                                  std::size_t max_bytes, Done done, std::uint64_t stored_height) {
  const std::uint64_t id = next_search_++;
  Search& search = searches_[id];
  search.requester = requester;
  search.done = std::move(done);
  std::shared_ptr<committer::StateView> chain = chain_();
  if (chain == nullptr || !reader_.IsOpen()) {  // without it the blocks do not wait
    search.step = environment_.executor.After(base::Duration::zero(), [this, id] { End(id); });
  } else {
    search.step = environment_.workers.Run(
        base::WorkKind::kDisk,
        [reader = reader_, chain, first, end, max_bytes, stored_height] {
          return Read(reader, *chain, first, end, max_bytes, stored_height);
        },
        [this, id](Result<std::vector<Held>> held) {
          if (held) searches_.at(id).held = std::move(*held);
          CheckAccess(id);
        });
  }
  return base::Handle(lifetime_.Guard([this, id] { searches_.erase(id); }));
}

void BlockCompanion::CheckAccess(std::uint64_t id) {
  Search& search = searches_.at(id);
  for (const Held& set : search.held) {
    for (const std::string& policy : set.policies) {
      if (search.admits.contains(policy)) continue;
      search.step = crypto_.VerifyByPolicy(channel_, base::Bytes::Copy(policy), search.requester.identity,
                                           search.requester.evidence_signature, search.requester.evidence_payload,
                                           [this, id, policy](const Result<void>& verdict) {
                                             searches_.at(id).admits[policy] = verdict.has_value();
                                             CheckAccess(id);
                                           });
      return;
    }
  }
  End(id);
}

void BlockCompanion::End(std::uint64_t id) {
  Search search = std::move(searches_.extract(id).mapped());
  std::map<std::uint64_t, std::map<std::uint64_t, ::rwset::TxPvtReadWriteSet>> transactions;  // by block and index
  for (Held& set : search.held) {
    if (std::ranges::any_of(set.policies, [&](const std::string& policy) { return search.admits.at(policy); })) {
      privatestore::AddSet(set.place, std::move(set.rwset), transactions[set.place.block][set.place.transaction]);
    }
  }
  Payloads payloads;
  for (const auto& [block, sets] : transactions) {
    for (const auto& [index, set] : sets) {
      payloads[block].emplace_back(wire::FieldWriter().Integer(1, index).Bytes(2, set.SerializeAsString()).Take());
    }
  }
  search.done(std::move(payloads));
}

}  // namespace grapevine::privatedata
