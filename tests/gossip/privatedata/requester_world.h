// A node that lacks private data, and members of its channel that have some, on virtual time: complete gossip services,
// and givers that the test plays.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "privatedata/asking/set_requester.h"
#include "privatedata/private_data_world.h"

namespace grapevine::privatedata {

// The private read-write set of a transaction.
inline std::string ContentOf(const std::string& tx_id) { return PrivateSet("of " + tx_id); }

// A member of the channel that does what the test says when it is asked.
struct PlayedGiver {
  struct Request {
    base::SteadyTime time;
    std::vector<wire::PrivateDataDigest> digests;
    comm::ReceivedMessagePtr message;
  };

  PlayedGiver(simulation::World& world, simulation::Authority& authority, simulation::GossipPeerOptions options)
      : scheduler(world.scheduler()), peer(world, authority, std::move(options)) {}

  void Listen() {
    subscription = peer.gossip().AcceptUnvalidated("requests", [](const comm::ReceivedMessage& received) {
      return received.message().As<wire::PrivateDataRequest>() != nullptr;
    });
    subscription.ReceiveAll([this](const comm::ReceivedMessagePtr& message) {
      requests.push_back({scheduler.Now(), message->message().As<wire::PrivateDataRequest>()->digests, message});
      if (play) play(Request(requests.back()));
    });
  }
  static void Answer(const Request& request, std::vector<wire::PrivateDataElement> elements) {
    request.message->Respond(wire::UnsignedEnvelope(
        wire::NewMessage(wire::PrivateDataResponse{std::move(elements)}, kChannel, request.message->message().nonce)));
  }
  // What `gives` has for each digest (empty: nothing), at most `max_sets`.
  static void Give(const Request& request, const std::function<std::string(const std::string& tx_id)>& gives,
                   std::size_t max_sets = SIZE_MAX) {
    std::vector<wire::PrivateDataElement> elements;
    for (const wire::PrivateDataDigest& digest : request.digests) {
      std::string content = gives(digest.tx_id);
      if (content.empty() || elements.size() >= max_sets) continue;
      elements.push_back({.digest = digest, .rwsets = {base::Bytes(std::move(content))}});
    }
    Answer(request, std::move(elements));
  }
  static void GiveAll(const Request& request) { Give(request, ContentOf); }
  static void Refuse(const Request& request) { Answer(request, {}); }
  static void BeSilent(const Request& /*request*/) {}

  std::size_t digests() const {
    std::size_t count = 0;
    for (const Request& request : requests) count += request.digests.size();
    return count;
  }

  simulation::Scheduler& scheduler;
  simulation::GossipPeer peer;
  std::function<void(const Request&)> play = GiveAll;
  std::vector<Request> requests;
  comm::AcceptedMessages subscription;
};

// The node under test is of Org1MSP.
class RequesterWorld {
 public:
  // Of every link: a message on an open stream arrives exactly this later.
  static constexpr base::Duration kLinkLatency = 1ms;

  explicit RequesterWorld(std::uint64_t seed) : world_(seed), authority_(seed) {}

  // Givers of Org1MSP, then of Org2MSP; afterwards the node is connected to all.
  void Build(std::size_t own, std::size_t foreign = 0, privatestore::PrivateDataLimits limits = {}) {
    world_.network().SetDefaultLink({.latency_min = kLinkLatency, .latency_max = kLinkLatency});
    authority_.SetReaders(kChannel, {kOrg1, kOrg2});
    join_.organizations = {kOrg1, kOrg2};
    node_ = std::make_unique<simulation::GossipPeer>(world_, authority_, Options("node", kOrg1));
    join_.anchor_peers = {{.endpoint = node_->endpoint(), .organization = kOrg1}};
    node_->Join(kChannel, join_);
    node_->Start();
    for (std::size_t i = 0; i < own + foreign; ++i) {
      givers_.push_back(std::make_unique<PlayedGiver>(world_, authority_,
                                                      Options("giver" + std::to_string(i), i < own ? kOrg1 : kOrg2)));
      givers_.back()->peer.Join(kChannel, join_);
      givers_.back()->peer.Start();
      givers_.back()->Listen();
    }
    const auto is_connected = [&](const auto& giver) {
      const auto connection = node_->gossip().comm().Peer(giver->peer.pki_id());
      return connection && (connection->outgoing || connection->incoming > 0);
    };
    ASSERT_TRUE(RunUntil([&] { return node_->gossip().PeersOfChannel(kChannel).size() == givers_.size(); }, 60s));
    for (const auto& giver : givers_) {  // dials where there is no stream
      node_->gossip().Send(wire::NewMessage(wire::PrivateDataRequest{}, kChannel, 1),
                           {{.endpoint = giver->peer.endpoint(), .pki_id = giver->peer.pki_id()}});
    }
    ASSERT_TRUE(RunUntil(
        [&] {
          return std::ranges::all_of(givers_, is_connected) &&
                 std::ranges::all_of(givers_, [](const auto& giver) { return !giver->requests.empty(); });
        },
        10s));
    for (const auto& giver : givers_) giver->requests.clear();
    requester_ = std::make_unique<SetRequester>(
        node_->host().environment(), node_->gossip(), kChannel, limits,
        SetRequester::Observers{
            .received = [this](std::vector<privatestore::ReceivedSet> sets,
                               auto done) { Received(sets, std::move(done)); },
            .not_found = [this](const privatestore::MissingSet& set,
                                const std::vector<wire::PkiId>& asked) { not_found_.emplace(set.tx_id, asked); }});
  }

  // A set of a transaction, by default of a collection that both organisations have.
  privatestore::MissingSet Missing(const std::string& tx_id, std::vector<wire::PkiId> endorsers = {},
                                   std::vector<std::string> organizations = {kOrg1, kOrg2}) {
    const auto position = positions_.try_emplace(tx_id, positions_.size()).first->second;
    return {.place = {.block = 1,
                      .transaction = position,
                      .chaincode = testing::kChaincode,
                      .collection = testing::kCollection},
            .tx_id = tx_id,
            .hash = crypto::Sha256(ContentOf(tx_id)).ToString(),
            .organizations = std::move(organizations),
            .endorsers = std::move(endorsers)};
  }
  std::vector<privatestore::MissingSet> ManyMissing(std::size_t count) {
    std::vector<privatestore::MissingSet> sets;
    for (std::size_t i = 0; i < count; ++i) sets.push_back(Missing("tx" + std::to_string(i)));
    return sets;
  }

  // What it took until nothing was wanted any more.
  base::Duration AskAndWait(std::vector<privatestore::MissingSet> sets, base::Duration limit = 300s) {
    const base::SteadyTime since = Now();
    requester_->Ask(std::move(sets));
    EXPECT_TRUE(RunUntil([&] { return requester_->size() == 0; }, limit)) << requester_->size() << " are wanted";
    return Now() - since;
  }

  PlayedGiver& giver(std::size_t index) { return *givers_[index]; }
  wire::PkiId Id(std::size_t index) { return givers_[index]->peer.pki_id(); }
  // By transaction: who gave it.
  const std::map<std::string, wire::PkiId>& found() const { return found_; }
  // By transaction: who was asked in vain.
  const std::map<std::string, std::vector<wire::PkiId>>& not_found() const { return not_found_; }
  std::size_t Requests() const {
    std::size_t count = 0;
    for (const auto& giver : givers_) count += giver->requests.size();
    return count;
  }
  std::uint64_t Counted(const std::string& name) {
    return node_->host().metrics().CounterValue(name, {{"channel", kChannel}});
  }
  bool RunUntil(const std::function<bool()>& reached, base::Duration limit) {
    return world_.scheduler().RunUntil(reached, limit);
  }
  base::SteadyTime Now() { return world_.scheduler().Now(); }

 protected:
  static simulation::GossipPeerOptions Options(const std::string& name, const std::string& organization) {
    return {.name = name, .organization = organization, .gossip = {}, .host = {}};
  }
  // As a user does who compares the hashes.
  void Received(const std::vector<privatestore::ReceivedSet>& sets,
                std::move_only_function<void(const std::vector<bool>&)> done) {
    std::vector<bool> right;
    for (const privatestore::ReceivedSet& set : sets) {
      right.push_back(crypto::Sha256(set.rwset).ToString() == set.wanted.hash);
      if (!right.back()) continue;
      EXPECT_TRUE(found_.emplace(set.wanted.tx_id, set.sender).second) << set.wanted.tx_id;
    }
    done(right);
  }

  simulation::World world_;
  simulation::Authority authority_;
  channel::JoinMessage join_;
  std::unique_ptr<simulation::GossipPeer> node_;
  std::vector<std::unique_ptr<PlayedGiver>> givers_;
  std::map<std::string, std::uint64_t> positions_;  // in the block
  std::map<std::string, wire::PkiId> found_;
  std::map<std::string, std::vector<wire::PkiId>> not_found_;
  std::unique_ptr<SetRequester> requester_;
};

}  // namespace grapevine::privatedata
