// A complete node that is asked to keep private data, and peers of two organisations that push and ask, on virtual
// time.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "msp/block.h"
#include "privatestore/played_chain.h"
#include "simulation/gossip_peer.h"
#include "simulation/node_peer.h"
#include "simulation/simulated_block.h"
#include "support/private_sets.h"

namespace grapevine::privatedata {

using namespace std::chrono_literals;  // NOLINT

inline constexpr char kChannel[] = "mychannel";
using testing::DigestOf;
using testing::kOrg1;
using testing::kOrg2;
using testing::PrivateSet;
using testing::PushOf;
using testing::TransactionWith;

class PrivateDataWorld : public ::testing::Test {
 protected:
  using Sets = std::vector<std::string>;  // private read-write sets

  // The node is of Org1MSP, like the endorser and the member; the stranger is of Org2MSP.
  void Build(privatestore::PrivateDataLimits limits = {}, const privatestore::PrivateDataConfig& config = {}) {
    authority_.SetReaders(kChannel, {kOrg1, kOrg2});
    join_.organizations = {kOrg1, kOrg2};
    simulation::NodePeerOptions options{.name = "node", .organization = kOrg1};
    options.channel.private_data = config;
    options.channel.private_data_limits = limits;
    chain_ = {simulation::MakeBlock(authority_, orderer_, kChannel, 0, "",
                                    {simulation::ConfigTransaction(kChannel, "genesis")})};
    if (validates_) {
      meaning_ = std::make_unique<privatestore::PlayedChain>(chain_[0]);
      options.view_state = [this](const ledger::Ledger& ledger) {
        return meaning_->View(std::min(ledger.height(), validated_));
      };
    }
    node_ = std::make_unique<simulation::NodePeer>(world_, authority_, options);
    ASSERT_TRUE(node_->Start());
    ASSERT_TRUE(
        node_->Join({.name = kChannel, .genesis = chain_[0], .configuration = {.join = join_, .orderers = {}}}));
    ASSERT_TRUE(RunUntil([&] { return node_->Find(kChannel) != nullptr; }));
    endorser_ = AddPeer("endorser", kOrg1);
    member_ = AddPeer("member", kOrg1);
    stranger_ = AddPeer("stranger", kOrg2);
  }
  std::unique_ptr<simulation::GossipPeer> AddPeer(const std::string& name, const std::string& organization) {
    auto peer = std::make_unique<simulation::GossipPeer>(
        world_, authority_,
        simulation::GossipPeerOptions{.name = name, .organization = organization, .gossip = {}, .host = {}});
    peer->Start();
    auto& answers = answers_[peer.get()];
    answers.subscription = peer->gossip().AcceptUnvalidated("answers", [](const comm::ReceivedMessage& received) {
      return received.message().As<wire::PrivateDataResponse>() != nullptr ||
             received.message().As<wire::StateResponse>() != nullptr;
    });
    answers.subscription.ReceiveAll(
        [&answers](const comm::ReceivedMessagePtr& message) { answers.messages.push_back(message->message()); });
    return peer;
  }
  comm::RemotePeer Target() const { return {.endpoint = node_->endpoint(), .pki_id = node_->pki_id()}; }

  // As an endorser does, which waits for 3 s.
  void Push(simulation::GossipPeer& from, wire::PrivateDataMessage push,
            std::function<void(const base::Result<void>&)> done, const std::string& channel = kChannel) {
    from.gossip()
        .comm()
        .SendWithAck(
            wire::NewMessage(std::move(push), channel), 3s, 1, {Target()},
            [done = std::move(done)](const std::vector<comm::AckResult>& results) {
              done(results.empty() ? base::Fail(base::ErrorCode::kTimeout, "no answer") : results.front().outcome);
            })
        .Detach();
  }
  base::Result<void> PushAndWait(simulation::GossipPeer& from, wire::PrivateDataMessage push,
                                 const std::string& channel = kChannel) {
    std::optional<base::Result<void>> outcome;
    Push(from, std::move(push), [&](const base::Result<void>& result) { outcome = result; }, channel);
    EXPECT_TRUE(RunUntil([&] { return outcome.has_value(); }));
    return *outcome;
  }
  // The answer's sets for each digest; nothing without an answer within 3 s.
  std::optional<std::map<wire::PrivateDataDigest, Sets>> Ask(simulation::GossipPeer& from,
                                                             std::vector<wire::PrivateDataDigest> digests) {
    auto& messages = answers_.at(&from).messages;
    messages.clear();
    from.gossip().Send(wire::NewMessage(wire::PrivateDataRequest{digests}, kChannel, ++nonce_), {Target()});
    if (!RunUntil([&] { return !messages.empty(); }, 3s)) return std::nullopt;
    EXPECT_EQ(messages.front().nonce, nonce_);
    EXPECT_EQ(messages.front().channel, kChannel);
    EXPECT_EQ(messages.front().tag, wire::Tag::kChannelOnly);
    std::map<wire::PrivateDataDigest, Sets> sets;
    const auto& elements = messages.front().As<wire::PrivateDataResponse>()->elements;
    EXPECT_TRUE(std::ranges::all_of(digests, [&](const wire::PrivateDataDigest& digest) {
      return digest.tx_id.empty() ||
             std::ranges::find(elements, digest, &wire::PrivateDataElement::digest) != elements.end();
    })) << "a commit waits for an element for each digest";
    for (const auto& element : elements) {
      for (const base::Bytes& rwset : element.rwsets) sets[element.digest].push_back(rwset.ToString());
    }
    return sets;
  }
  std::size_t CountElements(simulation::GossipPeer& from, std::vector<wire::PrivateDataDigest> digests) {
    Ask(from, std::move(digests));
    return answers_.at(&from).messages.at(0).As<wire::PrivateDataResponse>()->elements.size();
  }
  // What the answer has for one digest.
  Sets AskFor(simulation::GossipPeer& from, const wire::PrivateDataDigest& digest) {
    const auto sets = Ask(from, {digest});
    EXPECT_TRUE(sets) << "no answer";
    return sets && sets->contains(digest) ? sets->at(digest) : Sets();
  }
  // The next block of the chain, durable at the node.
  void Commit(const std::vector<std::string>& transactions) {
    chain_.push_back(simulation::MakeBlock(authority_, orderer_, kChannel, chain_.size(),
                                           msp::ParseBlock(chain_.back())->header.Hash().view(), transactions));
    if (meaning_) meaning_->Add(chain_.back());
    node_->Find(kChannel)
        ->blocks()
        .Offer(chain_.size() - 1, chain_.back(), ledger::BlockOrigin::kOrderer, [](const base::Result<void>&) {})
        .Detach();
    ASSERT_TRUE(RunUntil([&] { return node_->height(kChannel) == chain_.size(); }));
  }
  std::uint64_t Refused(const std::string& reason) {
    return node_->host().metrics().CounterValue("gossip_privdata_refused", {{"reason", reason}});
  }
  bool RunUntil(const std::function<bool()>& reached, base::Duration limit = 10s) {
    return world_.scheduler().RunUntil(reached, limit);
  }

  struct Answers {
    std::vector<wire::Message> messages;
    comm::AcceptedMessages subscription;
  };

  simulation::World world_{1};
  simulation::Authority authority_{1};
  base::Bytes orderer_ = authority_.Issue(simulation::kOrdererMspId, "orderer");
  channel::JoinMessage join_;
  std::vector<base::Bytes> chain_;
  bool validates_ = false;                // set before Build: the node knows what its blocks mean
  std::uint64_t validated_ = UINT64_MAX;  // blocks at most
  std::unique_ptr<privatestore::PlayedChain> meaning_;
  std::unique_ptr<simulation::NodePeer> node_;
  std::unique_ptr<simulation::GossipPeer> endorser_;
  std::unique_ptr<simulation::GossipPeer> member_;
  std::unique_ptr<simulation::GossipPeer> stranger_;
  std::map<const simulation::GossipPeer*, Answers> answers_;
  std::uint64_t nonce_ = 100;
};

}  // namespace grapevine::privatedata
