// The gossip of one node: the public API over membership, identity exchange and channels.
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
#include "gossip/dispatcher.h"
#include "gossip/emitter.h"
#include "gossip/envelope_verifier.h"
#include "gossip/intake.h"
#include "gossip/router.h"
#include "membership/discovery.h"
#include "membership/identity_exchange.h"
#include "msp/identity_mapper.h"

namespace grapevine::channel {

struct GossipConfig {
  comm::CommConfig comm;
  msp::IdentityMapperConfig identities;
  gossip::EmitterConfig emitter;
  gossip::RouterConfig router;
  membership::MembershipConfig membership;
  membership::IdentityExchangeConfig identity_exchange;
  ChannelConfig channel;
  gossip::IntakeConfig intake;               // messages other than liveness
  std::size_t max_relayed = 20000;           // state infos of channels that the node is not in
  std::size_t max_relayed_of_subject = 200;  // per peer, each in a channel of its own
  // Makes the node choose its partners for members and state infos as Fabric's peer does: three at random for every
  // push and in every round, and nothing else. It is meant for comparisons in simulated networks.
  bool models_fabric = false;
};

// Borrowed; must outlive the service.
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
  std::function<bool(const gossip::Peer&)> is_eligible;  // empty: everybody
  std::string channel;                                   // empty: all members
};

using AcceptedMessages = comm::AcceptedMessages;

// One executor; destroying it stops it. No method blocks; every callback is an event of its own.
class GossipService final : private gossip::ChannelDirectory {
 public:
  // `identity`: own serialised identity, whose MSP id is the own organisation.
  GossipService(base::Environment environment, GossipParts parts, base::Bytes identity, GossipConfig config);
  ~GossipService() override;
  GossipService(const GossipService&) = delete;
  GossipService& operator=(const GossipService&) = delete;

  void Start();

  // Creates the channel on first use, then configures it. False if the configuration is not accepted.
  // `on_block`: verified blocks, see BlockExchange; taken at creation.
  bool JoinChannel(const std::string& channel, const JoinMessage& join, BlockExchange::OnBlock on_block = {}) {
    return Join(channel, join, std::move(on_block), nullptr);
  }
  // Joins a channel for a node that keeps the chain: `blocks` takes what gossip brings, and is borrowed until
  // LeaveChannel.
  bool JoinChannel(const std::string& channel, const JoinMessage& join, ledger::BlockSink& blocks) {
    return Join(channel, join, {}, &blocks);
  }
  void LeaveChannel(const std::string& channel);
  Channel* FindChannel(const std::string& channel) { return Find(channel); }
  std::vector<std::string> Channels() const;

  // Signs what is to be signed and pushes it; kInvalid if the tag is illegal for the content, kNotFound if the
  // channel is not joined.
  base::Result<void> Gossip(const wire::Message& message);
  // A verified block: stored, and pushed unless everybody in the organisation has it.
  base::Result<void> GossipBlock(const std::string& channel, std::uint64_t number, const msp::Block& block);
  void Send(const wire::Message& message, const std::vector<comm::RemotePeer>& peers);
  // `done` gets the acknowledgements, or kInvalid (no timeout), kNotFound (channel not joined), kUnavailable (fewer
  // than min_ack candidates, or fewer acknowledged; the message names each peer's outcome).
  base::Handle SendByCriteria(const wire::Message& message, SendCriteria criteria,
                              std::move_only_function<void(base::Result<std::vector<comm::AckResult>>)> done);

  const gossip::Peer& Self() const { return discovery_.Self(); }
  const std::vector<gossip::Peer>& Peers() const { return discovery_.Alive(); }
  std::vector<ChannelMember> PeersOfChannel(const std::string& channel) const;
  membership::Member SelfMembershipInfo() const;
  std::optional<wire::Envelope> SelfChannelInfo(const std::string& channel) const;
  bool IsInMyOrg(const gossip::Peer& peer) const { return peer.organization == organization(); }

  // Messages after validation by their channel: data messages, state infos, leadership messages.
  AcceptedMessages Accept(std::string name, std::function<bool(const comm::ReceivedMessage&)> predicate,
                          std::size_t capacity = 100);
  // Every message from comm that matches, decoded and no more (state transfer, private data).
  AcceptedMessages AcceptUnvalidated(std::string name, std::function<bool(const comm::ReceivedMessage&)> predicate,
                                     std::size_t capacity = 100);

  void UpdateMetadata(base::Bytes metadata) { discovery_.UpdateMetadata(std::move(metadata)); }
  // `advertised` is what others hear of it; a node may know less of its newest blocks than it has.
  void UpdateLedgerHeight(const std::string& channel, std::uint64_t height, std::uint64_t advertised);
  void UpdateLedgerHeight(const std::string& channel, std::uint64_t height) {
    UpdateLedgerHeight(channel, height, height);
  }
  void UpdateChaincodes(const std::string& channel, std::vector<wire::Chaincode> chaincodes);
  // Everything known of identities is validated anew: after each configuration update.
  void SuspectPeers(std::move_only_function<void()> done);

  // Components register here to handle one type of message in a channel. Leadership messages arrive validated; state
  // transfer and private data messages are only decoded.
  gossip::Dispatcher& dispatcher() { return dispatcher_; }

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

  // The router asks these.
  bool IsJoined(const std::string& name) const override { return Find(name) != nullptr; }
  bool IsOrgInChannel(const std::string& name, const std::string& organization) const override;
  bool IsEligible(const std::string& name, const wire::PkiId& pki_id) const override;

  bool Join(const std::string& name, const JoinMessage& join, BlockExchange::OnBlock on_block,
            ledger::BlockSink* blocks);
  Channel* Find(const std::string& name) const;
  void Handle(const comm::ReceivedMessagePtr& message, const gossip::Ticket& ticket);
  void HandleChannelMessage(const comm::ReceivedMessagePtr& message, const gossip::Ticket& ticket);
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
  gossip::EnvelopeVerifier verifier_;
  gossip::Rounds rounds_;
  gossip::Emitter emitter_;
  membership::Discovery discovery_;
  gossip::Router router_;
  membership::IdentityExchange identity_exchange_;
  StateInfoRelay relay_;
  comm::Demultiplexer<comm::ReceivedMessagePtr> accepted_;
  gossip::Dispatcher dispatcher_;
  std::map<std::string, Joined> channels_;
  ChannelMacs macs_;  // the MACs of channels_
  base::Handle purges_;
  comm::AcceptedMessages transfers_;
  base::Handle membership_changes_;
  std::unique_ptr<gossip::Intake> liveness_intake_;
  std::unique_ptr<gossip::Intake> intake_;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::channel
