// One channel's private data with a store that the test can fail, and two peers that the test plays.
#pragma once

#include <gtest/gtest.h>

#include "privatedata/private_data.h"
#include "privatedata/requester_world.h"
#include "privatestore/faulty_store.h"
#include "support/kept_log.h"
#include "support/scripted_crypto.h"

namespace grapevine::privatedata {

class PrivateChannelWorld : public ::testing::Test, public RequesterWorld {
 protected:
  // The node has two other peers, of which `foreign` belong to Org2MSP.
  explicit PrivateChannelWorld(std::size_t foreign = 0) : RequesterWorld(1) {
    Build(2 - foreign, foreign);
    requester_.reset();
    node_->host().SetLog(&log_);
    crypto_.emplace(simulated_.emplace(node_->host().environment(), authority_, node_->identity()));
    ledger_ =
        ledger::Ledger::Open(node_->host().environment(), disk_, block_index_, {"chain", kChannel, {}, {}}).value();
    chain_.Define(testing::kChaincode, 0, testing::ConfigsFor({kOrg1}, testing::kCollection));
    for (std::size_t i = 0; i < 2; ++i) {
      handles_.push_back(giver(i).peer.gossip().dispatcher().Register<wire::PrivateDataMessage>(
          kChannel, [this, i](const comm::ReceivedMessagePtr& push) {
            pushed_to_ += std::to_string(i);
            if (acks_[i]) push->Ack(*acks_[i]);
          }));
    }
    handles_.push_back(giver(0).peer.gossip().dispatcher().Register<wire::PrivateDataResponse>(
        kChannel, [this](const comm::ReceivedMessagePtr& answer) {
          for (const auto& element : answer->message().As<wire::PrivateDataResponse>()->elements) {
            answered_ += std::to_string(element.rwsets.size());
          }
        }));
  }

  ~PrivateChannelWorld() override { node_->host().SetLog(nullptr); }

  void Open(const privatestore::PrivateDataLimits& limits = {}, const privatestore::PrivateDataConfig& config = {}) {
    const auto is_undefined = [this](const std::string& chaincode, const std::string&, std::uint64_t, auto done) {
      return node_->host().executor().After(
          {}, [chaincode, done = std::move(done)]() mutable { done(chaincode == "none"); });
    };
    data_.emplace(node_->host().environment(),
                  PrivateDataParts{node_->gossip(), *crypto_, *ledger_, index_, is_undefined,
                                   [this] { return std::make_unique<privatestore::FaultyChain>(chain_, index_); }},
                  kChannel, config, limits);
    Pass();
  }
  void Pass(base::Duration time = 20ms) { world_.scheduler().RunFor(time); }
  std::vector<comm::RemotePeer> Target() const { return {{node_->endpoint(), node_->pki_id()}}; }
  void Commit(const std::string& id) {
    chain_.AddUnsigned({testing::TransactionWith(id, "of " + id)});
    data_->HeightChanged();
    Pass();
  }
  static EndorsedSet Endorsed(int required, const std::string& value = "1") {
    ::protos::CollectionConfigPackage package;
    package.ParseFromString(testing::ConfigsFor({kOrg1}, testing::kCollection));
    package.mutable_config(0)->mutable_static_collection_config()->set_required_peer_count(required);
    package.mutable_config(0)->mutable_static_collection_config()->set_maximum_peer_count(required);
    return {testing::kChaincode, testing::kCollection, base::Bytes(PrivateSet(value)),
            base::Bytes(package.SerializeAsString())};
  }
  std::string Distribute(std::vector<EndorsedSet> sets) {
    std::string outcome;
    const base::Handle pending = data_->Distribute("tx", 1, std::move(sets), [&](const base::Result<void>& result) {
      outcome = result ? "ok" : result.error().message;
    });
    RunUntil([&] { return !outcome.empty(); }, 20s);
    Pass();
    return outcome;
  }
  std::string Push(const wire::PrivateDataMessage& push) {
    std::string outcome;
    const base::Handle pending = giver(0).peer.gossip().comm().SendWithAck(
        wire::NewMessage(push, kChannel), 1s, 1, Target(), [&](const std::vector<comm::AckResult>& results) {
          outcome = results[0].outcome ? "ok" : results[0].outcome.error().message;
        });
    Pass();
    return outcome;
  }
  // Returns the number of sets in each element of the answer.
  std::string Request(const std::vector<wire::PrivateDataDigest>& digests) {
    giver(0).peer.gossip().Send(wire::NewMessage(wire::PrivateDataRequest{digests}, kChannel), Target());
    Pass();
    return std::exchange(answered_, "");
  }
  // Returns how many blocks of a state response would carry private data.
  std::size_t Carried(std::size_t max_bytes = 1000) {
    const base::Bytes& identity = giver(0).peer.identity();
    std::optional<std::size_t> blocks;
    const base::Handle pending = data_->companion()->Find(
        {Id(0), identity, kOrg1, {}, base::Bytes("text"), authority_.Sign(identity, "text")}, 0, 9, max_bytes,
        [&](const BlockCompanion::Payloads& payloads) { blocks = payloads.size(); });
    Pass();
    return blocks.value();
  }

  testing::KeptLog log_;
  std::optional<simulation::SimulatedCrypto> simulated_;
  std::optional<testing::ScriptedCrypto> crypto_;
  simulation::SimulatedDisk disk_;
  privatestore::FaultyIndex block_index_;
  privatestore::FaultyIndex index_;
  std::unique_ptr<ledger::Ledger> ledger_;
  privatestore::PlayedChain chain_{::common::Block().SerializeAsString()};
  std::optional<PrivateData> data_;
  std::optional<std::string> acks_[2] = {"", ""};  // Each peer answers a push with this error, or stays silent.
  std::string pushed_to_;
  std::string answered_;
  std::vector<base::Handle> handles_;
};

}  // namespace grapevine::privatedata
