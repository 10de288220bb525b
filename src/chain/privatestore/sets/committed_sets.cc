#include "privatestore/sets/committed_sets.h"

#include <algorithm>

#include "common/common.pb.h"
#include "msp/serialized_identity.h"

namespace grapevine::privatestore {

std::vector<CommittedSet> FindCommittedSets(const validation::Transaction& transaction) {
  std::vector<CommittedSet> sets;
  if (transaction.type != ::common::ENDORSER_TRANSACTION || !transaction.results) return sets;
  for (const state::NamespaceSet& part : transaction.results->namespaces) {
    for (const state::CollectionSet& collection : part.collections) {
      CommittedSet& set = sets.emplace_back();
      set.chaincode = part.name;
      set.collection = collection.name;
      set.hash = collection.private_set_hash;
      for (const state::KeyWrite& write : collection.writes) {
        set.writes.push_back(&write);
        set.key_hashes += write.key;
      }
      for (const state::MetadataWrite& write : collection.metadata_writes) set.key_hashes += write.key;
    }
  }
  return sets;
}

std::vector<wire::PkiId> EndorsersOf(const validation::Transaction& transaction,
                                     const std::vector<std::string>& organizations) {
  std::vector<wire::PkiId> endorsers;
  for (const validation::Endorsement& endorsement : transaction.endorsements) {
    const auto identity = msp::ParseSerializedIdentity(endorsement.endorser);
    if (!identity || std::ranges::find(organizations, identity->msp_id) == organizations.end()) continue;
    if (const auto pki_id = msp::ComputePkiId(endorsement.endorser)) endorsers.push_back(*pki_id);
  }
  return endorsers;
}

}  // namespace grapevine::privatestore
