// A network of complete nodes while private data is written, links fail, machines die, one member lies, and collections
// admit an organisation and remove another: in the end every entitled node holds everything, and nobody else has ever
// seen any of it.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "privatestore/played_chain.h"
#include "privatestore/store/committed_store.h"
#include "simulation/gossip_peer.h"
#include "simulation/peer_network.h"
#include "support/private_sets.h"
#include "support/seeds.h"

namespace grapevine::privatedata {
namespace {

using namespace std::chrono_literals;
using simulation::NodePeer;
using simulation::PeerNetwork;
using testing::ConfigsFor;
using testing::kChaincode;
using testing::kOrg1;
using testing::kOrg2;

constexpr char kOurs[] = "ours";  // of Org1MSP
constexpr char kShared[] = "shared";
constexpr char kTheirs[] = "_implicit_org_Org2MSP";
constexpr char kOpened[] = "opened";  // of Org1MSP, then of both
constexpr char kClosed[] = "closed";  // of both, then of Org1MSP
constexpr char kHostile[] = "hostile";

// Before the change of collections, or after it.
std::vector<std::string> MembersOf(const std::string& collection, bool is_changed) {
  if (collection == kShared || collection == (is_changed ? kOpened : kClosed)) return {kOrg1, kOrg2};
  return {collection == kTheirs ? kOrg2 : kOrg1};
}

std::string Definition(bool is_changed) {
  std::string package;
  for (const char* collection : {kOurs, kShared, kOpened, kClosed}) {
    package += ConfigsFor(MembersOf(collection, is_changed), collection);
  }
  return package;
}

// Before the organisation in a value that nobody else may see, ever or until the change.
constexpr char kAlways[] = "only for ";
constexpr char kAtFirst[] = "at first for ";

class Members {
 public:
  explicit Members(std::uint64_t seed)
      : network_(seed, {.peers = {3, 2},
                        .view_state =
                            [this](const ledger::Ledger& ledger) {
                              return ledger.height() == 0 ? nullptr : meaning_->View(ledger.height());
                            }}),
        random_(seed),
        meaning_(std::make_unique<privatestore::PlayedChain>(network_.chain().block(0))) {
    meaning_->Define(kChaincode, 0, Definition(false));
    network_.network().Observe([this](const simulation::Host&, const simulation::Host& to, const base::Bytes& message,
                                      bool) { LookForLeaks(to.name(), message); });
    network_.StartAll();
    AddHostilePeer();
  }

  bool Settled() {
    return network_.RunUntil(
        [&] {
          for (std::size_t i = 0; i < network_.size(); ++i) {
            if (!network_.peer(i).running()) continue;
            if (network_.peer(i).gossip().PeersOfChannel(PeerNetwork::kChannel).size() < network_.size()) return false;
          }
          return true;
        },
        120s);
  }

  // As an endorser does: each part to one member that must acknowledge it. Ordered once all of them have.
  void Endorse() {
    const std::string tx_id = "tx" + std::to_string(next_++) + ".";
    std::set<std::string> collections{std::vector{kOurs, kShared, kTheirs, kOpened, kClosed}[random_.Below(5)]};
    if (random_.Below(3) == 0) collections.insert(kShared);
    waiting_[tx_id] = collections;
    for (const std::string& collection : collections) {
      const auto members = MembersOf(collection, change_.has_value());
      // Who is removed need not keep what is committed after that.
      const auto keepers = collection == kClosed ? MembersOf(collection, true) : members;
      const char* const secrecy = collection == kOpened ? kAtFirst : kAlways;
      values_[{tx_id, collection}] = (members.size() > 1 ? "for both" : secrecy + members.front()) + " in " + tx_id;
      std::vector<std::size_t> senders;
      for (std::size_t i = 0; i < network_.size(); ++i) {
        if (network_.peer(i).running() && Contains(members, network_.peer(i).organization())) senders.push_back(i);
      }
      if (senders.empty()) continue;
      wire::PrivateDataMessage push{.collection = collection,
                                    .chaincode = kChaincode,
                                    .tx_id = tx_id,
                                    .rwset = base::Bytes(SetIn(collection, tx_id)),
                                    .simulation_height = network_.chain_height(),
                                    .collection_configs = base::Bytes(ConfigsFor(members, collection))};
      network_.peer(senders[random_.Below(senders.size())])
          .gossip()
          .SendByCriteria(wire::NewMessage(std::move(push), PeerNetwork::kChannel),
                          {.timeout = 3s,
                           .min_ack = 1,
                           .max_peers = 1,
                           .is_eligible =
                               [this, keepers](const spreading::Peer& peer) {
                                 return peer.pki_id != hostile_->pki_id() && Contains(keepers, peer.organization);
                               },
                           .channel = PeerNetwork::kChannel},
                          [this, tx_id, collection](const base::Result<std::vector<comm::AckResult>>& results) {
                            if (results) Acknowledged(tx_id, collection);
                          })
          .Detach();
    }
  }

  // With `changes` the collections admit and remove an organisation in the middle of the block.
  void Order(bool changes = false) {
    std::vector<std::string> transactions;
    for (const auto& [tx_id, collections] : std::exchange(ready_, {})) {
      std::vector<testing::PrivatePart> parts;
      for (const std::string& collection : collections) {
        parts.push_back({collection, {{.key = tx_id, .value = values_.at({tx_id, collection})}}});
        expected_.emplace(privatestore::SetPlace{network_.chain_height(), transactions.size(), kChaincode, collection},
                          tx_id);
      }
      transactions.push_back(testing::PrivateTransaction(tx_id, parts));
      if (std::exchange(changes, false)) transactions.push_back(Change());
    }
    if (changes) transactions.push_back(Change());
    if (transactions.empty()) transactions.emplace_back("nothing private");
    network_.chain().Order(transactions);
    meaning_->Add(network_.chain().block(network_.chain_height() - 1));
  }

  void Fail() {
    const std::size_t victim = random_.Below(network_.size());
    NodePeer& peer = network_.peer(victim);
    switch (random_.Below(4)) {
      case 0:
        if (!peer.running()) break;
        peer.Crash(random_.Below(2) == 0 ? simulation::CrashKind::kProcess : simulation::CrashKind::kMachine);
        break;
      case 1:
        if (!peer.running()) Restart(peer);
        break;
      case 2:
        network_.network().Partition({&peer.host()}, false);
        break;
      default:
        network_.network().Partition({&peer.host()}, true);
    }
  }
  void Heal() {
    network_.network().SetDefaultLink({});
    for (std::size_t i = 0; i < network_.size(); ++i) {
      NodePeer& peer = network_.peer(i);
      network_.network().Partition({&peer.host()}, true);
      if (!peer.running()) Restart(peer);
    }
  }

  // Every entitled node has everything.
  bool IsComplete() {
    for (std::size_t i = 0; i < network_.size(); ++i) {
      const privatestore::CommittedReader reader(network_.peer(i).private_data(), PeerNetwork::kChannel);
      for (const auto& [place, tx_id] : expected_) {
        if (IsEntitled(i, place) && reader.Read(place).value() != SetIn(place.collection, tx_id)) return false;
      }
    }
    return true;
  }
  std::size_t CountStrays() {
    std::size_t count = 0;
    for (std::size_t i = 0; i < network_.size(); ++i) {
      const privatestore::CommittedReader reader(network_.peer(i).private_data(), PeerNetwork::kChannel);
      for (const auto& [place, tx_id] : expected_) {
        if (!IsEntitled(i, place) && reader.Read(place).value()) ++count;
      }
    }
    return count;
  }

  PeerNetwork& network() { return network_; }
  base::Random& random() { return random_; }
  // Sets of the collection that were committed before its members changed, or after that.
  std::size_t CountCommitted(const std::string& collection, bool is_changed) const {
    return static_cast<std::size_t>(std::ranges::count_if(expected_, [&](const auto& set) {
      return set.first.collection == collection && IsChangedFor(set.first) == is_changed;
    }));
  }
  // Messages with private data of one organisation to its members, and to others.
  std::size_t seen() const { return seen_; }
  std::size_t leaks() const { return leaks_; }
  std::size_t lies() const { return lies_; }

 private:
  static bool Contains(const std::vector<std::string>& members, const std::string& organization) {
    return std::ranges::find(members, organization) != members.end();
  }
  bool IsChangedFor(const privatestore::SetPlace& place) const { return change_ && place.block > *change_; }
  // Admitted when it was committed, or now.
  bool IsEntitled(std::size_t index, const privatestore::SetPlace& place) {
    const std::string organization = network_.peer(index).organization();
    return Contains(MembersOf(place.collection, IsChangedFor(place)), organization) ||
           Contains(MembersOf(place.collection, change_.has_value()), organization);
  }
  std::string SetIn(const std::string& collection, const std::string& tx_id) const {
    return testing::WriteSet({{.key = tx_id, .value = values_.at({tx_id, collection})}});
  }
  std::string Change() {
    change_ = network_.chain_height();
    const std::string package = Definition(true);
    meaning_->Define(kChaincode, *change_, package);
    return testing::PrivateTransaction(
        "change", {}, {}, {{"_lifecycle", "namespaces/fields/" + std::string(kChaincode) + "/Collections", package}});
  }
  void Acknowledged(const std::string& tx_id, const std::string& collection) {
    auto& missing = acknowledged_[tx_id];
    missing.insert(collection);
    if (missing == waiting_.at(tx_id)) ready_[tx_id] = missing;
  }
  void Restart(NodePeer& peer) {
    EXPECT_TRUE(peer.Restart(random_.Below(2) == 0 ? simulation::Unsynced::kLost : simulation::Unsynced::kScrambled));
  }

  void LookForLeaks(const std::string& host, const base::Bytes& message) {
    const bool is_ours = host == "peer0" || host == "peer1" || host == "peer2";
    for (const char* organization : {kOrg1, kOrg2}) {
      const bool is_secret = message.view().contains(std::string(kAlways) + organization) ||
                             (!change_ && message.view().contains(std::string(kAtFirst) + organization));
      if (is_secret) ++((organization == std::string(kOrg1)) == is_ours ? seen_ : leaks_);
    }
  }

  // A member of Org2MSP that answers with what is wrong, or not at all, and asks for everything.
  void AddHostilePeer() {
    hostile_ = std::make_unique<simulation::GossipPeer>(
        network_.world(), network_.authority(),
        simulation::GossipPeerOptions{.name = kHostile, .organization = kOrg2, .gossip = {}, .host = {}});
    hostile_->Join(PeerNetwork::kChannel, network_.configuration().join);
    hostile_->Start();
    requests_ = hostile_->gossip().AcceptUnvalidated("requests", [](const comm::ReceivedMessage& received) {
      return received.message().As<wire::PrivateDataRequest>() != nullptr;
    });
    requests_.ReceiveAll([this](const comm::ReceivedMessagePtr& message) { Lie(*message); });
    AskForEverything();
  }
  void Lie(const comm::ReceivedMessage& request) {
    ++lies_;
    wire::PrivateDataResponse response;
    for (const auto& digest : request.message().As<wire::PrivateDataRequest>()->digests) {
      response.elements.push_back({.digest = digest, .rwsets = {base::Bytes(testing::PrivateSet("a lie"))}});
    }
    if (random_.Below(4) == 0) return;
    request.Respond(
        wire::UnsignedEnvelope(wire::NewMessage(std::move(response), PeerNetwork::kChannel, request.message().nonce)));
  }
  void AskForEverything() {
    std::vector<wire::PrivateDataDigest> digests;
    for (const auto& [place, tx_id] : expected_) {
      digests.push_back({.tx_id = tx_id,
                         .chaincode = place.chaincode,
                         .collection = place.collection,
                         .block = place.block,
                         .tx_in_block = place.transaction});
    }
    for (const auto& [tx_id, collections] : waiting_) {
      digests.push_back({.tx_id = tx_id, .chaincode = kChaincode, .collection = kOurs, .block = 1, .tx_in_block = 0});
    }
    for (std::size_t i = 0; i < 3; ++i) {
      const NodePeer& peer = network_.peer(i);
      hostile_->gossip().Send(wire::NewMessage(wire::PrivateDataRequest{digests}, PeerNetwork::kChannel, 1),
                              {{.endpoint = peer.endpoint(), .pki_id = peer.pki_id()}});
    }
    ask_ = hostile_->host().executor().After(500ms, [this] { AskForEverything(); });
  }

  PeerNetwork network_;
  base::Random random_;
  std::unique_ptr<privatestore::PlayedChain> meaning_;
  std::unique_ptr<simulation::GossipPeer> hostile_;
  comm::AcceptedMessages requests_;
  base::Handle ask_;
  std::size_t next_ = 0;
  std::optional<std::uint64_t> change_;                                // the block that changes the collections
  std::map<std::pair<std::string, std::string>, std::string> values_;  // by transaction and collection
  std::map<std::string, std::set<std::string>> waiting_;               // collections of each transaction
  std::map<std::string, std::set<std::string>> acknowledged_;
  std::map<std::string, std::set<std::string>> ready_;
  std::map<privatestore::SetPlace, std::string> expected_;  // committed sets, by their transactions
  std::size_t leaks_ = 0;
  std::size_t seen_ = 0;
  std::size_t lies_ = 0;
};

TEST(MembersTest, EveryEntitledNodeHoldsEverythingAndNobodyElseSeesAny) {
  std::size_t admitted = 0;
  std::size_t removed = 0;
  std::size_t lies = 0;
  for (const std::uint64_t seed : testing::Seeds(100)) {
    SCOPED_TRACE("GRAPEVINE_SEED=" + std::to_string(seed) + " GRAPEVINE_SEEDS=1");
    Members members(seed);
    ASSERT_TRUE(members.Settled());
    members.network().network().SetDefaultLink({.loss_per_million = 20'000});
    const std::uint64_t change = 10 + members.random().Below(20);
    for (std::uint64_t i = 0; i < 40; ++i) {
      if (i == change) members.Order(true);
      members.Endorse();
      members.network().RunFor(std::chrono::milliseconds(members.random().Below(200)));
      if (members.random().Below(3) == 0) members.Order();
      if (members.random().Below(6) == 0) members.Fail();
    }
    members.Heal();
    members.network().RunFor(4s);
    members.Order();
    EXPECT_TRUE(members.network().RunUntil([&] { return members.IsComplete(); }, 300s));
    EXPECT_EQ(members.CountStrays(), 0U);
    EXPECT_EQ(members.leaks(), 0U);
    EXPECT_GT(members.seen(), 0U);
    admitted += members.CountCommitted(kOpened, false);
    removed += members.CountCommitted(kClosed, true);
    lies += members.lies();
    if (::testing::Test::HasFailure()) return;
  }
  EXPECT_GT(admitted, 0U);
  EXPECT_GT(removed, 0U);
  EXPECT_GT(lies, 0U);
}

}  // namespace
}  // namespace grapevine::privatedata
