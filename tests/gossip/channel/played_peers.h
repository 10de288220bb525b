// One real channel among peers that only record what they receive. The test writes their messages.
#pragma once

#include <algorithm>
#include <deque>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "channel/channel.h"
#include "channel/marks.h"
#include "channel/state_info_world.h"
#include "simulation/simulated_block.h"
#include "spreading/router.h"

namespace grapevine::channel {

// Other releases depend on these numbers, so the tests take them from docs/protocol/slow-links.md.
inline constexpr std::uint64_t kTreesMark = 0x4756;
inline constexpr std::uint64_t kTransferMark = 0x4757;
inline constexpr std::uint64_t kAnnouncementMark = 0x4756;
inline constexpr std::uint64_t kNoticeMark = 0x4758;
inline constexpr std::uint64_t kOfferMark = 0x4759;
inline constexpr std::size_t kLargeBlock = 64 << 10;
inline constexpr std::size_t kLargeMixedBlock = 1 << 20;
inline constexpr base::Duration kFarLatency = 25ms;

struct PeerTraits {
  std::uint64_t nonce = kTreesMark;  // Fabric's peers have 0.
  std::uint8_t roles = 0;
  const char* organization = kOrg1;
  bool has_joined = true;
  base::Duration latency = 1ms;
  std::uint64_t bytes_per_second = 0;
  bool is_connected = true;
};

struct PlayedPeer : TestNode {
  PlayedPeer(simulation::Host& on, simulation::Authority& authority, const PeerTraits& given)
      : TestNode(on, authority, given.organization), traits(given) {
    messages.ReceiveAll([this](const comm::ReceivedMessagePtr& message) { received.push_back(message); });
  }

  // Describes the messages since the last call, for example "hello, request 1 2". It leaves out pushed state infos.
  std::string News() {
    std::string news;
    for (const auto& message : std::exchange(received, {})) {
      if (message->message().As<wire::StateInfo>() != nullptr) continue;
      news += (news.empty() ? "" : ", ") + Describe(message->message());
      last = message->message();
    }
    return news;
  }
  static std::string Describe(const wire::Message& message) {
    if (const auto* data = message.As<wire::DataMessage>()) return "block " + std::to_string(data->payload.number);
    if (const auto* digest = message.As<wire::PullDigest>()) {
      const std::string number(digest->digests.at(0).view());
      if (digest->nonce == kAnnouncementMark) return "announcement " + number;
      if (digest->nonce == kNoticeMark) return "notice " + number;
      if (digest->nonce == kOfferMark) return "offer " + number;
    }
    const auto* request = message.As<wire::PullRequest>();
    if (request == nullptr) return wire::TypeName(message.content);
    std::string text = "request";
    for (const base::Bytes& number : request->digests) text.append(" ").append(number.view());
    return text;
  }

  PeerTraits traits;
  OtherPeer id{simulated.own_identity(), pki_id(), traits.organization};
  std::vector<comm::ReceivedMessagePtr> received;
  wire::Message last;  // News has described this message last.
  comm::AcceptedMessages messages = comm.Accept("test", [](const comm::ReceivedMessage&) { return true; });
};

// All ledgers begin with height 1. Periodic requests are off, unless a test sets their interval and calls Join.
class PlayedPeersTest : public ChannelWorld, private spreading::ChannelDirectory {
 protected:
  PlayedPeersTest() {
    authority_.SetReaders("other", {kOrg3});
    config_.request_state_info_interval = config_.pull.pull_interval = 1000h;
    config_.repair_jitter_min = config_.repair_jitter_max = 100ms;
    node_.route = [this](const std::vector<spreading::Emission>& batch) { router_.Route(batch); };
    Join();
  }

  // Replaces the channel with a new one that has `config_`.
  void Join(ledger::BlockSink* sink = nullptr) {
    channel_.reset();
    const auto deliver = [this](std::uint64_t number, const base::Bytes&, std::uint64_t) {
      delivered_ += std::to_string(number) + " ";
    };
    channel_ = std::make_unique<Channel>(node_.host.environment(), node_.parts(), kMyChannel, config_,
                                         Channel::Observers{deliver, nullptr, sink});
    channel_->Configure({1, {kOrg1, kOrg2}, {}});
    blocks().SetLedgerHeight(1);
    for (const PlayedPeer& peer : peers_) {
      if (peer.traits.has_joined) Advertise(peer, 1);
    }
  }
  PlayedPeer& Meet(const PeerTraits& traits = {}) {
    PlayedPeer& peer = peers_.emplace_back(world_.AddHost("peer" + std::to_string(peers_.size())), authority_, traits);
    const simulation::LinkModel link{traits.latency, traits.latency, traits.bytes_per_second};
    world_.network().SetLink(node_.host, peer.host, link);
    world_.network().SetLink(peer.host, node_.host, link);
    handles_.push_back(node_.mapper.Put(peer.pki_id(), peer.id.identity, [](const auto&) {}));
    if (traits.is_connected) node_.comm.Send(Plain(wire::Empty{}), {peer.peers.self.remote()});
    RunFor(traits.bytes_per_second == 0 ? 20 * traits.latency : 1s);
    peer.received.clear();
    node_.peers.Add(peer.peers.self);
    if (traits.has_joined) Advertise(peer, 1);
    return peer;
  }
  void MeetMany(int count, const PeerTraits& traits = {}) {
    for (int i = 0; i < count; ++i) Meet(traits);
  }
  // Returns how many peers have `part` in their news.
  int CountNews(const std::string& part) {
    int count = 0;
    for (PlayedPeer& peer : peers_) count += peer.News().contains(part) ? 1 : 0;
    return count;
  }
  std::string NewsAfter(base::Duration time, PlayedPeer& peer) {
    RunFor(time);
    return peer.News();
  }

  static wire::Envelope Plain(wire::Content content) {
    return wire::UnsignedEnvelope(wire::NewMessage(std::move(content), kMyChannel));
  }
  // The channel gets the message at once, and has 1 ms to verify it.
  void Receive(const PlayedPeer& sender, const wire::Envelope& envelope) {
    channel_->Handle(From(sender.id, envelope), {});
    RunFor(1ms);
  }
  void Advertise(const PlayedPeer& peer, std::uint64_t height) {
    const wire::Message info = wire::NewMessage(Content(peer.id, {1, ++sequence_}, height), {}, peer.traits.nonce);
    const base::Bytes payload = WithRoles(wire::EncodeMessage(info), peer.traits.roles);
    Receive(peer, wire::Envelope::Make(payload, authority_.Sign(peer.id.identity, payload)));
  }
  void Digest(const PlayedPeer& sender, std::uint64_t nonce, std::uint64_t number) {
    Receive(sender, Plain(wire::PullDigest{nonce, {EncodeBlockId(number)}, wire::PullType::kBlock}));
  }
  // Answers the request with which the peer's news ended.
  void Answer(const PlayedPeer& peer, std::vector<wire::Envelope> items) {
    const auto* request = peer.last.As<wire::PullRequest>();
    ASSERT_NE(request, nullptr);
    Receive(peer, Plain(wire::PullUpdate{request->nonce, std::move(items), wire::PullType::kBlock}));
  }
  base::Bytes Block(std::uint64_t number, std::size_t bytes = 10) const {
    return simulation::MakeBlock(authority_, orderer_, kMyChannel, number, "previous", {std::string(bytes, 'x')});
  }
  wire::Envelope Data(std::uint64_t number, std::size_t bytes = 10) const {
    return Plain(wire::DataMessage{{.number = number, .block = Block(number, bytes)}});
  }

  BlockExchange& blocks() { return channel_->blocks(); }
  StateInfoExchange& state_infos() { return channel_->state_infos(); }
  wire::Message OwnMessage() { return wire::DecodeMessage(state_infos().own_state_info().value().payload()).value(); }
  std::int64_t Metric(const std::string& name) {
    return node_.host.metrics().Snapshot().at(name + "{channel=\"mychannel\"}");
  }

  ChannelConfig config_;
  std::deque<PlayedPeer> peers_;
  std::string delivered_;  // Each block's number is followed by a space.
  std::unique_ptr<Channel> channel_;

 private:
  bool IsJoined(const std::string&) const override { return channel_ != nullptr; }
  bool IsOrgInChannel(const std::string&, const std::string& organization) const override {
    return channel_->IsOrgInChannel(organization);
  }
  bool IsEligible(const std::string&, const wire::PkiId& peer) const override { return channel_->IsEligible(peer); }

  base::Bytes orderer_ = authority_.Issue(simulation::kOrdererMspId, "orderer");
  std::uint64_t sequence_ = 0;
  spreading::Router router_{node_.host.environment(), node_.comm, node_.peers, *this, {}};
};

}  // namespace grapevine::channel
