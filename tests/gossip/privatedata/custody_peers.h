// Translates between the model of private data and real peers, for all its drivers.
#pragma once

#include <fmt/ranges.h>

#include <string>
#include <vector>

#include "privatedata/custody_sequences.h"
#include "privatedata/private_data.h"
#include "privatestore/reading/committed_values.h"
#include "privatestore/reading/visible_sets.h"
#include "privatestore/store/query_guard.h"
#include "support/kept_log.h"
#include "support/private_sets.h"
#include "testnet/chaincode_definition.h"
#include "validation/policy_resolver.h"
#include "wire/field_reader.h"
#include "wire/field_writer.h"

namespace grapevine::custody {

inline constexpr char kChannel[] = "mychannel";

inline std::vector<std::string> Organizations(std::uint64_t members = UINT64_MAX) {
  std::vector<std::string> names;
  for (std::size_t peer = 0; peer < kPeers; ++peer) {
    if ((members >> peer & 1) != 0) names.push_back("Org" + std::to_string(peer + 1) + "MSP");
  }
  return names;
}

inline std::string CollectionsOf(std::uint64_t members) {
  return testing::ConfigsFor(Organizations(members), "brief", kBlockToLive) +
         testing::ConfigsFor(Organizations(members), "plain");
}

// Returns a definition that reads nothing, so that it is valid after any earlier one.
inline std::string DefinitionResults(std::uint64_t members) {
  ::rwset::TxReadWriteSet results;
  results.ParseFromString(testnet::CommitDefinition(testing::kChaincode, {}, CollectionsOf(members)).results);
  for (auto& part : *results.mutable_ns_rwset()) {
    wire::FieldWriter writes;
    for (wire::FieldReader reader(part.rwset()); reader.Next();) {
      if (reader.field().IsBytes(3)) writes.Bytes(3, reader.field().bytes);
    }
    part.set_rwset(writes.Take());
  }
  return results.SerializeAsString();
}

// Returns a serialised rwset.TxReadWriteSet. An invalid transaction has read a key that never existed.
inline std::string ResultsOf(const Transaction& transaction) {
  if (transaction.members != 0) return DefinitionResults(transaction.members);
  ::rwset::TxReadWriteSet results;
  auto& part = *results.add_ns_rwset();
  part.set_namespace_(testing::kChaincode);
  if (!transaction.is_valid) {
    const std::string version = wire::FieldWriter().Integer(1, 1).Take();
    part.set_rwset(wire::FieldWriter().Bytes(1, wire::FieldWriter().Bytes(1, "none").Bytes(2, version).Take()).Take());
  }
  for (const Set* set : transaction.sets) {
    ::kvrwset::HashedRWSet hashes;
    for (const Entry* entry : set->entries) {
      const std::string key_hash = crypto::Sha256(std::string{entry->key}).ToString();
      if (entry->action == Action::kSetPolicy) {
        auto& write = *hashes.add_metadata_writes();
        write.set_key_hash(key_hash);
        write.add_entries()->set_name("VALIDATION_PARAMETER");
        write.mutable_entries(0)->set_value(validation::MembersPolicy(1, {"Org1MSP", "Org2MSP"}));
        continue;
      }
      auto& write = *hashes.add_hashed_writes();
      write.set_key_hash(key_hash);
      write.set_is_delete(entry->action != Action::kPut);
      write.set_is_purge(entry->action == Action::kPurge);
      if (entry->action == Action::kPut) write.set_value_hash(crypto::Sha256(entry->value).ToString());
    }
    auto& hashed = *part.add_collection_hashed_rwset();
    hashed.set_collection_name(set->collection);
    hashed.set_hashed_rwset(hashes.SerializeAsString());
    hashed.set_pvt_rwset_hash(crypto::Sha256(set->bytes).ToString());
  }
  return results.SerializeAsString();
}

// The collections ask for no pushes, so the endorser has the only copy until others fetch it.
inline std::vector<privatedata::EndorsedSet> EndorsedSetsOf(const Transaction& transaction, std::uint64_t members) {
  std::vector<privatedata::EndorsedSet> sets;
  for (const Set* set : transaction.sets) {
    sets.push_back(
        {testing::kChaincode, set->collection, base::Bytes(set->bytes), base::Bytes(CollectionsOf(members))});
  }
  return sets;
}

// Asks a peer for sets as Fabric's reconciler does. `wait` runs the peers until its argument returns true.
inline void ObserveWire(channel::GossipService& asker, const comm::RemotePeer& peer, const std::vector<Place>& places,
                        const std::function<bool(const std::function<bool()>&)>& wait, Observation& seen) {
  wire::PrivateDataRequest request;
  for (const auto& [block, index, collection] : places) {
    request.digests.push_back({.tx_id = {},
                               .chaincode = testing::kChaincode,
                               .collection = collection,
                               .block = block,
                               .tx_in_block = index});
  }
  bool is_answered = false;
  auto answers = asker.AcceptUnvalidated("answers", [](const comm::ReceivedMessage& received) {
    return received.message().As<wire::PrivateDataResponse>() != nullptr;
  });
  answers.ReceiveAll([&](const comm::ReceivedMessagePtr& received) {
    is_answered = true;
    for (const auto& [digest, rwsets] : received->message().As<wire::PrivateDataResponse>()->elements) {
      for (const auto& rwset : rwsets)
        seen.to_peers[{digest.block, digest.tx_in_block, digest.collection}] += rwset.ToString();
    }
  });
  asker.Send(wire::NewMessage(std::move(request), kChannel, 1), {peer});
  if (!wait([&] { return is_answered; })) seen.error = "a request for private data gets no answer";
}

// Returns the result of `read` at a peer that accepts every loss.
auto AcceptingEveryLoss(const privatedata::PrivateData& data, const auto& read) {
  data.reader().guard()->accepts_every_loss = true;
  auto result = read();
  data.reader().guard()->accepts_every_loss = false;
  return result;
}

inline base::Result<void> ListRows(const privatestore::HeldState& state, const char* collection,
                                   std::map<char, std::string>& rows) {
  return state.ScanPrivate(testing::kChaincode, collection, "a", "", [&](base::ByteView key, base::ByteView value) {
    rows[key[0]] += value;
    return true;
  });
}

// Leaves out the collections whose ranges fail for another cause, such as a recovery.
inline StrictRanges ObserveStrictRanges(const privatedata::PrivateData& data,
                                        const committer::ValidatedBlocks& blocks) {
  if (data.gathered_to() < blocks.height()) return {};  // The endorser lets no query begin yet.
  const privatestore::HeldState state(blocks, data.reader());
  StrictRanges ranges;
  for (const char* collection : {"brief", "plain"}) {
    std::map<char, std::string> held;
    if (!AcceptingEveryLoss(data, [&] { return ListRows(state, collection, held); })) continue;
    StrictRange& range = ranges[collection];
    range.is_refused = !state.CheckPrivateQuery(testing::kChaincode, collection, Organizations()[0]) ||
                       !ListRows(state, collection, range.rows);
    if (range.is_refused) range.rows = std::move(held);
  }
  return ranges;
}

// Reads as chaincodes, event listeners and operators do.
inline void ObserveReads(const privatedata::PrivateData& data, const committer::ValidatedBlocks& blocks,
                         Observation& seen) {
  const auto succeeds = [&](const auto& result) {
    if (!result) seen.error = result.error().message;
    return result.has_value();
  };
  privatestore::HeldState state(blocks, data.reader());
  for (const char key : kKeys) {
    const std::string name{key};
    const auto read = state.ReadPrivate(testing::kChaincode, CollectionOf(key), name);
    if (!succeeds(read) || !*read) continue;
    // An endorsement fails if the value has another version than its hash.
    const auto hashed = state.KeyOf(testing::kChaincode, CollectionOf(key), crypto::Sha256(name).view()).value();
    if (!hashed || (*read)->version == state::Version{hashed->block, hashed->transaction})
      seen.reads[key] = (*read)->value;
  }
  for (const char* collection : {"brief", "plain"}) {
    succeeds(AcceptingEveryLoss(data, [&] { return ListRows(state, collection, seen.rows); }));
  }
  seen.strict = ObserveStrictRanges(data, blocks);
  for (std::uint64_t block = state.first_block(); block < state.height(); ++block) {
    const auto read = [&] {
      return ReadVisibleSets(data.reader(), state, block, [](const std::string&) { return true; });
    };
    if (read()) seen.given_blocks.insert(block);
    const auto visible = AcceptingEveryLoss(data, read);
    if (!succeeds(visible)) continue;
    for (const auto& [index, bytes] : *visible) {
      ::rwset::TxPvtReadWriteSet sets;
      sets.ParseFromString(bytes);
      for (const auto& set : sets.ns_pvt_rwset(0).collection_pvt_rwset()) {
        seen.to_listeners[{block, index, set.collection_name()}] = set.rwset();
      }
    }
  }
  if (const auto missing = data.reader().ListMissing(std::nullopt, SIZE_MAX); succeeds(missing)) {
    for (const auto& [place, record] : *missing) seen.missing.emplace(place.block, place.transaction, place.collection);
  }
  seen.missing_count = data.health().missing();
}

inline std::string AllLinesOf(const testing::KeptLog& log) { return fmt::to_string(fmt::join(log.lines, "\n")); }

inline std::string AllValuesOf(const base::KeyValueIndex& index) {
  std::string values;
  const auto scanned = index.Scan({}, [&](base::ByteView, base::ByteView value) {
    values += value;
    return true;
  });
  return scanned ? values : "";
}

}  // namespace grapevine::custody
