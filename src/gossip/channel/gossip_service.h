// The entry point to a peer's gossip, like Fabric's gossip.Node. It ties together the connections, the membership, the
// exchange of identities, and the gossip of each joined channel.
//
// A state info is the message in which a peer announces its ledger height and chaincodes in a channel.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/environment.h"
#include "channel/channel.h"
#include "channel/channel_macs.h"
#include "channel/relay.h"
#include "comm/comm.h"
#include "comm/demultiplexer.h"
#include "membership/discovery.h"
#include "membership/identity_exchange.h"
#include "msp/identity_mapper.h"
#include "spreading/dispatcher.h"
#include "spreading/emitter.h"
#include "spreading/envelope_verifier.h"
#include "spreading/intake.h"
#include "spreading/router.h"

namespace grapevine::channel {

class FormerChannels;

struct GossipConfig {
  comm::CommConfig comm;
  msp::IdentityMapperConfig identities;
  spreading::EmitterConfig emitter;
  spreading::RouterConfig router;
  membership::MembershipConfig membership;
  membership::IdentityExchangeConfig identity_exchange;
  ChannelConfig channel;
  spreading::IntakeConfig intake;  // limits all messages except those of membership, state transfer and private data
  // State infos of channels that this peer has not joined are forwarded too. At most this many are remembered.
  std::size_t max_relayed = 20000;
  // This limits how many of those may be about one peer, which has one for each of its channels.
  std::size_t max_relayed_of_subject = 200;
  // Makes this peer choose its partners for membership and state infos as Fabric's peer does: three at random for every
  // push and in every round, and no others. It is meant for comparisons in simulated networks.
  bool models_fabric = false;
  // Receives a text with the names of the channels that this peer has announced. It is called on the executor and must
  // not block. If it is empty, other peers do not learn of a channel that is removed between two starts.
  std::function<void(std::string text)> store_channels{};
  // This is the last such text of an earlier start.
  std::string stored_channels{};
};

// The components that the service uses. They are borrowed and must outlive it.
struct GossipParts {
  base::Transport& transport;
  base::Server& server;
  msp::MessageCrypto& crypto;
};

// The rules by which SendByCriteria chooses peers.
struct SendCriteria {
  base::Duration timeout{};
  std::size_t min_ack = 0;
  std::size_t max_peers = 0;
  std::function<bool(const spreading::Peer&)> is_eligible;  // If this is empty, every peer is eligible.
  std::string channel;  // If this is empty, peers are chosen from all alive members.
};

using AcceptedMessages = comm::AcceptedMessages;

// node::Incarnation owns the service. Call Start, then JoinChannel for each channel, and again after each configuration
// update. Call UpdateLedgerHeight after each commit. Send with Gossip, GossipBlock or SendByCriteria, and receive with
// Accept or dispatcher(). Invalid messages from other peers are dropped and counted.
//
// Use it on one executor. No method blocks, and no callback runs inside the call that registered it. Destroying the
// service stops it.
class GossipService final : private spreading::ChannelDirectory {
 public:
  // `identity` is this peer's serialised identity. Its MSP id is this peer's organisation.
  GossipService(base::Environment environment, GossipParts parts, base::Bytes identity, GossipConfig config);
  ~GossipService() override;
  GossipService(const GossipService&) = delete;
  GossipService& operator=(const GossipService&) = delete;

  void Start();

  // Creates the channel on first use, and applies the configuration in `join`. Returns false if the configuration is
  // rejected (see Channel::Configure). `on_block` gets the verified blocks (see BlockExchange::OnBlock); only the call
  // that creates the channel uses it.
  bool JoinChannel(const std::string& channel, const JoinMessage& join, BlockExchange::OnBlock on_block = {}) {
    return Join(channel, join, std::move(on_block), nullptr);
  }
  // Works like the above, for a peer that has a ledger. `blocks` verifies and stores the blocks that gossip receives,
  // and is borrowed until LeaveChannel.
  bool JoinChannel(const std::string& channel, const JoinMessage& join, ledger::BlockSink& blocks) {
    return Join(channel, join, {}, &blocks);
  }
  // Tells the other peers that this one has left. FindChannel and Channels still show the channel for a while.
  void LeaveChannel(const std::string& channel);
  Channel* FindChannel(const std::string& channel) { return Find(channel); }
  std::vector<std::string> Channels() const;

  // Pushes a block, or signs and pushes a leadership message. Returns kInvalid for other content or an illegal tag, and
  // kNotFound if the channel is not joined.
  base::Result<void> Gossip(const wire::Message& message);
  // Keeps a verified block for peers that pull it, and pushes it unless all peers of the organisation have it. Returns
  // kNotFound if the channel is not joined.
  base::Result<void> GossipBlock(const std::string& channel, std::uint64_t number, const msp::Block& block);
  // Sends the message, unsigned, to exactly these peers.
  void Send(const wire::Message& message, const std::vector<comm::RemotePeer>& peers);
  // Sends the message to randomly chosen peers that meet the criteria, and passes their acknowledgements to `done`. The
  // errors are kInvalid if the timeout is not positive, kNotFound if the channel is not joined, and kUnavailable if
  // fewer than `min_ack` peers are eligible or have acknowledged. In the last case the error names each peer's result.
  base::Handle SendByCriteria(const wire::Message& message, SendCriteria criteria,
                              std::move_only_function<void(base::Result<std::vector<comm::AckResult>>)> done);

  const spreading::Peer& Self() const { return discovery_.Self(); }
  const std::vector<spreading::Peer>& Peers() const { return discovery_.Alive(); }
  std::vector<ChannelMember> PeersOfChannel(const std::string& channel) const;
  membership::Member SelfMembershipInfo() const;
  std::optional<wire::Envelope> SelfChannelInfo(const std::string& channel) const;
  bool IsInMyOrg(const spreading::Peer& peer) const { return peer.organization == organization(); }

  // Subscribes to the data messages, state infos and leadership messages that their channel has validated. A subscriber
  // whose queue is full misses messages.
  AcceptedMessages Accept(std::string name, std::function<bool(const comm::ReceivedMessage&)> predicate,
                          std::size_t capacity = 100);
  // Subscribes to all received messages that match, such as those of state transfer and private data. They are decoded
  // but not validated.
  AcceptedMessages AcceptUnvalidated(std::string name, std::function<bool(const comm::ReceivedMessage&)> predicate,
                                     std::size_t capacity = 100);

  void UpdateMetadata(base::Bytes metadata) { discovery_.UpdateMetadata(std::move(metadata)); }
  // Sets the ledger's height. Other peers are told `advertised`, which may be lower, because the newest stored blocks
  // may not be validated yet.
  void UpdateLedgerHeight(const std::string& channel, std::uint64_t height, std::uint64_t advertised);
  void UpdateLedgerHeight(const std::string& channel, std::uint64_t height) {
    UpdateLedgerHeight(channel, height, height);
  }
  void UpdateChaincodes(const std::string& channel, std::vector<wire::Chaincode> chaincodes);
  // Validates all known identities again, and purges those that fail. Call it after each configuration update.
  void SuspectPeers(std::move_only_function<void()> done);

  // Components register here to handle one type of message in a channel. Leadership messages arrive validated; state
  // transfer and private data messages are only decoded.
  spreading::Dispatcher& dispatcher() { return dispatcher_; }

  const std::string& organization() const { return Self().organization; }
  comm::Comm& comm() { return comm_; }
  msp::IdentityMapper& identities() { return mapper_; }
  membership::Discovery& membership() { return discovery_; }
  const membership::IdentityExchange& identity_exchange() const { return identity_exchange_; }

 private:
  struct Joined {
    std::unique_ptr<Channel> channel;
    base::Handle removal;  // set once the channel was left
  };

  // These implement spreading::ChannelDirectory, for the router.
  bool IsJoined(const std::string& name) const override { return Find(name) != nullptr; }
  bool IsOrgInChannel(const std::string& name, const std::string& organization) const override;
  bool IsEligible(const std::string& name, const wire::PkiId& pki_id) const override;

  bool Join(const std::string& name, const JoinMessage& join, BlockExchange::OnBlock on_block,
            ledger::BlockSink* blocks);
  Channel* Find(const std::string& name) const;
  void Handle(const comm::ReceivedMessagePtr& message, const spreading::Ticket& ticket);
  void HandleChannelMessage(const comm::ReceivedMessagePtr& message, const spreading::Ticket& ticket);
  Channel* FindByMac(const wire::PkiId& subject, const base::Bytes& mac);
  Channel* ChannelOf(const comm::ReceivedMessage& received);
  void Refuse(const wire::Message& message, const char* reason);
  void Deliver(const comm::ReceivedMessagePtr& message);
  void SignAndEmit(const wire::Message& message);

  base::Environment environment_;
  msp::MessageCrypto& crypto_;
  GossipConfig config_;
  msp::IdentityMapper mapper_;
  comm::Comm comm_;
  spreading::EnvelopeVerifier verifier_;
  spreading::Rounds rounds_;
  spreading::Emitter emitter_;
  membership::Discovery discovery_;
  spreading::Router router_;
  membership::IdentityExchange identity_exchange_;
  StateInfoRelay relay_;
  comm::Demultiplexer<comm::ReceivedMessagePtr> accepted_;
  spreading::Dispatcher dispatcher_;
  const std::shared_ptr<WindowMemory> windows_;
  std::map<std::string, Joined> channels_;
  ChannelMacs macs_;  // the MACs of channels_
  std::unique_ptr<FormerChannels> former_;
  base::Handle purges_;
  comm::AcceptedMessages transfers_;
  base::Handle membership_changes_;
  std::unique_ptr<spreading::Intake> liveness_intake_;
  std::unique_ptr<spreading::Intake> intake_;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::channel
