#include "endorsement/recorded_channel.h"

#include <stdexcept>

#include "ledger/rwset/rwset.pb.h"
#include "privatestore/sets/private_set.h"
#include "privatestore/store/committed_store.h"

namespace grapevine::endorsement::testing {

namespace {

void Hold(privatestore::CommittedStore& store, std::uint64_t block, std::uint64_t transaction,
          const std::string& serialized) {
  rwset::TxPvtReadWriteSet sets;
  if (!sets.ParseFromString(serialized)) throw std::runtime_error("recorded private data does not decode");
  for (const rwset::NsPvtReadWriteSet& of : sets.ns_pvt_rwset()) {
    for (const rwset::CollectionPvtReadWriteSet& set : of.collection_pvt_rwset()) {
      privatestore::SetFacts facts;
      for (const std::string& hash : privatestore::WrittenKeyHashes(set.rwset())) facts.key_hashes += hash;
      const privatestore::SetPlace place{.block = block,
                                         .transaction = transaction,
                                         .chaincode = of.namespace_(),
                                         .collection = set.collection_name()};
      store.Hold(place, set.rwset(), facts, false).value();
    }
  }
}

}  // namespace

RecordedChannel::RecordedChannel(SimulatedWorld& world, const std::string& name, const RecordedChain& chain,
                                 const committer::CommitterConfig& config)
    : world_(world),
      chain_(chain),
      index_(disk_.OpenIndex("index").value()),
      ledger_(ledger::Ledger::Open(world.environment(), disk_, *index_, {"chains/" + name, name, {}, {}}).value()),
      committer_(std::make_unique<committer::Committer>(world.environment(), *ledger_, folder_, name, config)) {
  for (const auto& [organization, unused] : chain.private_data) {
    auto& index = private_data_[organization] = disk_.OpenIndex(organization).value();
    views_[organization] =
        std::make_unique<node::FollowingView>(*committer_, privatestore::CommittedReader(*index, "channel"));
  }
}

void RecordedChannel::HoldPrivateData(std::uint64_t block) {
  for (const auto& [organization, blocks] : chain_.private_data) {
    const auto found = blocks.find(block);
    if (found == blocks.end()) continue;
    privatestore::CommittedStore store(*private_data_[organization], "channel");
    store.Load().value();
    for (const auto& [transaction, sets] : found->second) Hold(store, block, transaction, sets);
    store.Write().value();
  }
}

void RecordedChannel::CommitTo(std::uint64_t block) {
  while (ledger_->height() <= block) {
    const std::uint64_t number = ledger_->height();
    HoldPrivateData(number);
    const base::Handle commit = ledger_->Commit(chain_.blocks.at(number), [this](const base::Result<void>& stored) {
      if (stored) committer_->HeightChanged();
    });
    const auto is_validated = [&] { return committer_->height() > number; };
    if (!world_.scheduler.RunUntil(is_validated, std::chrono::minutes(1))) {
      throw std::runtime_error("block " + std::to_string(number) + " cannot be judged");
    }
  }
}

}  // namespace grapevine::endorsement::testing
