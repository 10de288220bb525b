#include "scenario/wrong_requests.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <vector>

#include "ledger/block.h"
#include "ledger/transaction_id.h"
#include "msp/channel_mac.h"
#include "scenario/machines.h"
#include "scenario/nested_field.h"
#include "scenario/wire_check.h"
#include "statetransfer/nonces.h"
#include "testnet/encoding.h"
#include "wire/field_writer.h"

namespace grapevine::scenario {

using wire::FieldWriter;

namespace {

constexpr std::uint64_t kWronglyAskedBlocks = 10;

struct AccessRequest {
  std::string method;
  std::string message;
  bool (*has_data)(base::ByteView response) = [](base::ByteView) { return true; };
  bool may_be_empty = false;  // An entitled client may get no data either.
  bool is_private = false;

  bool is_unary() const { return !method.starts_with("/gateway.") && !method.starts_with("/protos.Deliver/"); }
};

std::vector<AccessRequest> MakeAccessRequests(const Stage::ChainState& state, const testnet::Member& client,
                                              base::WallTime now) {
  const std::string& channel = state.description->name;
  const base::Bytes identity = client.SerializedIdentity();
  const auto pair = [](base::ByteView first, base::ByteView second) {
    return FieldWriter().Bytes(1, first).Bytes(2, second).Take();
  };
  const auto field = [](std::uint32_t number, base::ByteView content = {}) {
    return FieldWriter().Element(number, content).Take();
  };
  const auto sign = [&](base::ByteView content) { return pair(content, client.key.Sign(content)); };
  const auto balance =
      state.transactions->Propose(client, now, kBank, {EncodeOperation({.first = "a0", .second = "a0"})}, 0);
  const auto height = state.transactions->Propose(client, now, "qscc", {"GetChainInfo", channel}, 0);
  const std::string committed = ledger::TransactionId(ledger::ParseBlock(state.chain->block(1))->transactions.front());
  const std::string oldest = field(2);
  const std::string newest = field(1);
  const std::string header =
      pair(testnet::Encode(testnet::MakeChannelHeader(::common::DELIVER_SEEK_INFO, channel, now)), field(1, identity));
  const std::string seek = sign(pair(header, pair(oldest, newest)));
  const std::string members_query = field(1, channel) + field(3);
  const auto has_payload = [](base::ByteView response) { return !NestedField(response, {4, 3}).empty(); };
  const auto has_no_status = [](base::ByteView response) { return IntegerField(response, 1) == 0; };
  const auto has_members = [](base::ByteView response) { return !NestedField(response, {1, 4}).empty(); };
  // This reads the namespace of a private write set, because an approval also contains the collection's name.
  const auto has_private_data = [](base::ByteView response) { return NestedField(response, {4, 2, 2, 2, 1}) == kBank; };
  return {
      {"/gateway.Gateway/Evaluate", pair(balance.id, channel) + field(3, balance.bytes)},
      {"/gateway.Gateway/CommitStatus", sign(pair(committed, channel) + field(3, identity))},
      {.method = "/gateway.Gateway/ChaincodeEvents",
       .message = sign(pair(channel, kBank) + field(3, identity) + field(4, oldest)),
       .may_be_empty = true},
      {"/protos.Endorser/ProcessProposal", balance.bytes.ToString(), has_payload},
      {"/protos.Endorser/ProcessProposal", height.bytes.ToString(), has_payload},
      {"/protos.Deliver/Deliver", seek, has_no_status},
      {"/protos.Deliver/DeliverFiltered", seek, has_no_status},
      {"/protos.Deliver/DeliverWithPrivateData", seek, has_private_data, /*may_be_empty=*/true, /*is_private=*/true},
      {"/discovery.Discovery/Discover", sign(pair(field(1, identity), members_query)), has_members}};
}

class AccessCall final : private base::StreamHandler {
 public:
  AccessCall(base::Connection& connection, const AccessRequest& request) : request_(request) {
    if (request.is_unary()) {
      unary_ = connection.Unary(request.method, base::Bytes::Copy(request.message), {}, [this](const auto& result) {
        is_served_ = result.status.ok() && request_.has_data(result.response);
      });
      return;
    }
    stream_ = connection.Open(request.method, {});
    stream_->SetHandler(*this);
    stream_->Send(base::Bytes::Copy(request.message));
    stream_->HalfClose();
    stream_->Read(1);
  }

  bool AwaitData(Stage& stage) {
    stage.world().scheduler().RunUntil([this] { return is_served_.has_value(); }, stage.scenario().applications.within);
    return is_served_.value_or(false);
  }

 private:
  void OnMessage(base::Bytes message) override {
    if (request_.has_data(message)) is_served_ = true;
    stream_->Read(1);
  }
  void OnSent(std::size_t) override {}
  void OnHalfClose() override {}
  void OnEnd(const base::Status&) override { is_served_ = is_served_.value_or(false); }

  const AccessRequest& request_;
  std::optional<bool> is_served_;
  std::unique_ptr<base::Stream> stream_;
  base::Handle unary_;
};

struct AccessClient {
  std::string description;
  testnet::Member member;
  bool is_entitled = false;
};

// The entitled client comes first, so that the peer's caches know the identity that the next ones imitate.
std::vector<AccessClient> MakeAccessClients(const Stage& stage, const Stage::ChainState& state,
                                            const std::string& organization) {
  const testnet::Organization& own = stage.CredentialsOf(organization);
  const testnet::Organization twin = testnet::MakeOrganization({.seed = 2}, {own.domain, own.msp_id});
  std::vector<AccessClient> clients = {{"its own client", own.users.back(), true},
                                       {"a client with another's key", own.users.back()},
                                       {"a client of another CA with the same names", twin.admin()}};
  clients[1].member.key = own.admin().key;
  for (const Organization& other : stage.scenario().organizations) {
    const bool is_member = Stage::HasMember(state, other.name);
    if (is_member && Has(state.private_members, other.name)) continue;
    clients.push_back({"a client of " + other.name, stage.CredentialsOf(other.name).users.back(), is_member});
    break;
  }
  return clients;
}

}  // namespace

Complaints TryClientAccess(Stage& stage, simulation::Host& host, const std::string& channel, MachineIndex peer) {
  const Stage::Machine& machine = stage.machines()[peer];
  const Stage::ChainState& state = stage.chains().at(channel);
  const base::Duration timeout = stage.scenario().applications.within;
  std::unique_ptr<base::Connection> connection;
  const base::Handle dial = host.transport().Dial(machine.peer->endpoint(), timeout, [&](auto made) {
    if (made) connection = std::move(*made);
  });
  Complaints found;
  if (!stage.world().scheduler().RunUntil([&] { return connection != nullptr; }, timeout)) {
    found.emplace(machine.name, "accepts no connection");
    return found;
  }
  for (const AccessClient& client : MakeAccessClients(stage, state, machine.organization)) {
    for (const AccessRequest& request : MakeAccessRequests(state, client.member, host.executor().WallNow())) {
      const bool is_entitled =
          client.is_entitled && (!request.is_private || Has(state.private_members, client.member.msp_id));
      if ((is_entitled && request.may_be_empty) || AccessCall(*connection, request).AwaitData(stage) == is_entitled) {
        continue;
      }
      found.emplace(machine.name, fmt::format("{} {} in {} to {}", is_entitled ? "refuses" : "serves", request.method,
                                              channel, client.description));
    }
  }
  return found;
}

void SendWrongGossip(Stage& stage, const std::string& channel, MachineIndex from, MachineIndex to,
                     MachineIndex victim) {
  simulation::NodePeer& sender = *stage.machines()[from].peer;
  const simulation::NodePeer& receiver = *stage.machines()[to].peer;
  const auto post = [&](const wire::Envelope& envelope) {
    sender.gossip().comm().Send(envelope, receiver.pki_id(), receiver.endpoint());
  };
  const auto ask = [&](wire::Content content, const std::string& in, std::uint64_t nonce = kWrongRequestNonce) {
    post(wire::UnsignedEnvelope(wire::NewMessage(std::move(content), in, nonce)));
  };
  const auto mac = [&](const wire::PkiId& id) { return base::Bytes::Copy(msp::ChannelMac(id, channel).view()); };
  const std::uint64_t height = stage.HeightOf(channel);
  base::Random& random = stage.world().random();
  wire::PullRequest blocks{.nonce = random.Next(), .type = wire::PullType::kBlock};
  wire::PullRequest identities{.nonce = random.Next(), .type = wire::PullType::kIdentity};
  wire::PrivateDataRequest sets;
  for (const auto& [id, index] : stage.peers()) identities.digests.push_back(base::Bytes::Copy(id.view()));
  for (std::uint64_t number = height - std::min(height, kWronglyAskedBlocks); number < height; ++number) {
    blocks.digests.emplace_back(std::to_string(number));
    sets.digests.push_back({.chaincode = kBank, .collection = kBankCollection, .block = number});
  }
  ask(wire::PullHello{blocks.nonce, blocks.type}, channel);
  ask(blocks, channel);
  ask(wire::PullHello{identities.nonce, identities.type}, "");
  ask(identities, "");
  ask(wire::StateInfoPullRequest{mac(sender.pki_id())}, "");
  // These answers repeat the nonce of their request, which must therefore be an ordinary one.
  const std::uint64_t first = random.Below(height);
  ask(wire::StateRequest{first, first + 1}, channel, statetransfer::TransferNonce(random));
  ask(sets, channel, random.Next());
  if (victim == from) return;

  const auto forge = [&](wire::Content content) {
    const base::Bytes payload = wire::EncodeMessage(wire::NewMessage(std::move(content), "", kWrongRequestNonce));
    post(wire::Envelope::Make(payload, stage.authority().Sign(sender.identity(), payload)));
  };
  const wire::PkiId id = stage.machines()[victim].peer->pki_id();
  const wire::PeerTime last{.incarnation = UINT64_MAX, .sequence = 1};  // The victim could not supersede it.
  forge(wire::StateInfo{last, id, mac(id), wire::Properties{.ledger_height = 1}});
  forge(wire::AliveMessage{.membership = {.endpoint = sender.endpoint(), .pki_id = id}, .timestamp = last});
}

}  // namespace grapevine::scenario
