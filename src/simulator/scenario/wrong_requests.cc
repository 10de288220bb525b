#include "scenario/wrong_requests.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "base/grpc_methods.h"
#include "crypto/hash.h"
#include "ledger/block.h"
#include "ledger/transaction_id.h"
#include "msp/channel_mac.h"
#include "scenario/machines.h"
#include "scenario/nested_field.h"
#include "scenario/settings.h"
#include "scenario/wire_check.h"
#include "statetransfer/nonces.h"
#include "testnet/encoding.h"
#include "validation/chaincode_definitions.h"
#include "validation/transaction.h"
#include "wire/field_writer.h"

namespace grapevine::scenario {

using wire::FieldWriter;

namespace {

constexpr std::uint64_t kWronglyAskedBlocks = 10;

// A service that must notice one of these flaws must notice the earlier ones too.
enum class ClientFlaw : std::uint8_t { kNone, kForged, kRevoked, kExpired, kWrongTime, kWrongTlsHash };
// The last two mean the peer's own organisation.
enum class Entitled : std::uint8_t { kReaders, kWriters, kAdmins, kMembers };

struct AccessClient {
  std::string description;
  testnet::Member member;
  ClientFlaw flaw = ClientFlaw::kNone;
  ClientFlaw later_flaw = flaw;  // It has this flaw after the configuration update.
};

using AnswerTest = std::function<bool(base::ByteView response)>;

struct AccessRequest {
  std::string method;
  std::string message;
  std::string resource;  // A name with a slash is an entry of the channel's ACLs.
  Entitled by_default;
  ClientFlaw notices;
  AnswerTest is_right{};  // An entitled client must get such an answer. If this is empty, any data will do.
  bool is_private = false;

  bool is_deliver() const { return methods::ServiceOf(method) == methods::kDeliverService; }
  bool is_endless() const { return is_deliver() || method.ends_with("Events"); }
  bool is_unary() const { return methods::ServiceOf(method) != methods::kGatewayService && !is_deliver(); }
  bool HasData(base::ByteView response) const {
    // This reads the namespace of a private write set, because an approval also contains the collection's name.
    if (is_private) return NestedField(response, {4, 2, 2, 2, 1}) == kBank;
    if (is_deliver()) return IntegerField(response, 1) == 0;
    if (method.ends_with("Discover")) return NestedField(response, {1, 1}).empty();
    return !is_unary() || IntegerField(NestedField(response, {4}), 1) == ::common::SUCCESS;
  }
};

class AccessCall final : private base::StreamHandler {
 public:
  AccessCall(base::Connection& connection, const AccessRequest& request) : request_(request) {
    if (request.is_unary()) {
      unary_ = connection.Unary(request.method, base::Bytes::Copy(request.message), {}, [this](const auto& result) {
        if (result.status.ok()) OnMessage(result.response);
        has_ended_ = true;
      });
      return;
    }
    stream_ = connection.Open(request.method, {});
    stream_->SetHandler(*this);
    stream_->Send(base::Bytes::Copy(request.message));
    stream_->HalfClose();
    stream_->Read(1);
  }

  const AccessRequest& request() const { return request_; }
  const std::optional<base::Bytes>& data() const { return data_; }
  bool has_ended() const { return has_ended_; }

 private:
  void OnMessage(base::Bytes message) override {
    if (!data_ && request_.HasData(message)) data_ = std::move(message);
    if (stream_) stream_->Read(1);
  }
  void OnSent(std::size_t) override {}
  void OnHalfClose() override {}
  void OnEnd(const base::Status&) override { has_ended_ = true; }

  const AccessRequest request_;
  std::optional<base::Bytes> data_;
  bool has_ended_ = false;
  std::unique_ptr<base::Stream> stream_;
  base::Handle unary_;
};

class AccessCheck {
 public:
  AccessCheck(Stage& stage, const std::string& channel, MachineIndex peer, MachineIndex other)
      : stage_(stage), channel_(channel), peer_(stage.machines()[peer]), named_(stage.machines()[other].organization) {
    const auto& organization = *std::ranges::find(stage.scenario().organizations, own_.msp_id, &Organization::name);
    for (std::size_t i = 0; i < organization.peers; ++i) {
      if (PeerName(organization, i) == peer_.name) core_ = ConfigurationOf(organization, i);
    }
    // A configuration transaction has no id to ask for.
    while (NestedField(state_.chain->block(number_), {2, 1, 1, 1, 1, 5}).empty()) --number_;
  }

  void Execute(const AwaitNoComplaints& await) {
    DrawClients();
    await([this] { return TryRequests(); });
    if (connection_ == nullptr) return;
    const auto streaming = std::move(connection_);
    std::vector<std::pair<const AccessClient&, std::unique_ptr<AccessCall>>> streams;
    testnet::NetworkConfig brief;
    brief.lifetime = host_.executor().WallNow() + kShortLife - brief.not_before;
    for (AccessClient& client : clients_) {
      if (client.later_flaw == kExpired) client.member = IssueMember(brief, own_, testnet::Role::kClient, "brief");
      for (const AccessRequest& request : MakeRequests(client, /*follows=*/true)) {
        if (!request.is_endless() || request.is_private || !IsEntitled(client, request)) continue;
        streams.emplace_back(client, std::make_unique<AccessCall>(*streaming, request));
      }
      client.flaw = client.later_flaw;
    }
    stage_.world().scheduler().RunFor(kShortLife);
    Reconfigure();
    await([&] {
      Complaints found = TryRequests();
      for (const auto& [client, call] : streams) {
        if (call->has_ended() != IsEntitled(client, call->request())) continue;
        Complain(call->has_ended() ? "ends" : "continues", client, call->request(), found);
      }
      return found;
    });
  }

 private:
  using enum ClientFlaw;
  using enum Entitled;
  static constexpr std::size_t kFurtherClients = 3;
  static constexpr base::Duration kShortLife = 2s;

  static std::string Field(std::uint32_t id, base::ByteView in = {}) { return FieldWriter().Element(id, in).Take(); }
  static std::string Pair(base::ByteView first, base::ByteView second) { return Field(1, first) + Field(2, second); }
  bool RunUntil(const std::function<bool()>& is_done) { return stage_.world().scheduler().RunUntil(is_done, within_); }

  // The ordinary client comes first, so that the peer's caches know the identity that others imitate.
  void DrawClients() {
    const testnet::Member& user = own_.users.back();
    const testnet::Organization twin = testnet::MakeOrganization({.seed = 2}, {own_.domain, own_.msp_id});
    const std::string& any = stage_.scenario().organizations[number_ % stage_.scenario().organizations.size()].name;
    clients_ = {{"an admin with another's key", own_.admin(), kForged},
                {"a client with another's key", user, kForged},
                {"an admin of another CA with the same names", twin.admin(), kForged},
                {"its own admin", own_.admin()},
                {"a peer's identity", own_.nodes.front()},
                {"an admin of " + any, stage_.CredentialsOf(any).admin()},
                {"a client that gets revoked", revoked_, kNone, kRevoked},
                {"a client that expires", user, kNone, kExpired},
                {"a client with a wrong clock", user, kWrongTime}};
    std::swap(clients_[0].member.key, clients_[1].member.key);
    if (stage_.scenario().is_strict) clients_.push_back({"a client without its TLS hash", user, kWrongTlsHash});
    random_.Shuffle(clients_);
    clients_.erase(clients_.begin() + kFurtherClients, clients_.end());
    clients_.insert(clients_.begin(), {"its own client", user});
  }

  // Gives each resource a random policy, and revokes a client.
  void Reconfigure() {
    const std::array<std::string, 3> policies = {"Readers", "Writers", own_.msp_id + "/Admins"};
    std::string acls;
    for (const AccessRequest& request : MakeRequests(clients_.front())) {
      const std::size_t drawn = random_.Below(policies.size());
      if (!request.resource.contains('/') || acls_.contains(request.resource)) continue;
      acls_[request.resource] = static_cast<Entitled>(drawn);
      acls += Field(1, Pair(request.resource, Field(1, "/Channel/Application/" + policies[drawn])));
    }
    const auto list = testnet::IssueRevocationList(own_.ca.issuer, {revoked_.serial}, host_.executor().WallNow());
    stage_.Configure(channel_, {{{"Application"}, "ACLs", acls},
                                {{"Application", own_.msp_id}, "MSP", testnet::MspValue(own_, {list})}});
    stage_.world().scheduler().RunFor(1s);
  }

  bool IsEntitled(const AccessClient& client, const AccessRequest& request) const {
    const testnet::Member& member = client.member;
    const Entitled who = acls_.contains(request.resource) ? acls_.at(request.resource) : request.by_default;
    if (client.flaw != kNone || !Stage::HasMember(state_, member.msp_id)) return false;
    if (request.is_private && !Has(state_.private_members, member.msp_id)) return false;
    if (who < kAdmins) return who == kReaders || member.role != testnet::Role::kPeer;
    return member.msp_id == own_.msp_id && (who == kMembers || member.role == testnet::Role::kAdmin);
  }

  // Discovery must list exactly the running peers of these organisations.
  AnswerTest ListsPeersOf(const std::vector<std::string>& organizations) const {
    return [this, &organizations](base::ByteView response) {
      std::multiset<base::ByteView> listed;
      std::multiset<base::ByteView> running;
      for (const base::ByteView entry : RepeatedField(NestedField(response, {1, 4}), 1)) {
        for (const auto peer : RepeatedField(NestedField(entry, {2}), 1)) listed.insert(NestedField(peer, {3}));
      }
      for (const Stage::Machine& one : stage_.machines()) {
        if (one.running && Has(organizations, one.organization)) running.insert(one.peer->identity().view());
      }
      return listed == running;
    };
  }

  // The streams start at the chain's end and stay open if `follows` is set.
  std::vector<AccessRequest> MakeRequests(const AccessClient& client, bool follows = false) {
    base::WallTime now = host_.executor().WallNow();
    if (client.flaw == kWrongTime) now += (core_.authentication_time_window + 1min) * (number_ % 2 == 0 ? 1 : -1);
    const base::Bytes identity = client.member.SerializedIdentity();
    const auto sign = [&](base::ByteView content) { return Pair(content, client.member.key.Sign(content)); };
    const auto at = [](std::uint64_t number) { return Field(3, FieldWriter().Integer(1, number).Take()); };
    auto header = testnet::MakeChannelHeader(::common::DELIVER_SEEK_INFO, channel_, now);
    header.set_tls_cert_hash(crypto::Sha256(host_.client_certificate()).ToString());
    if (client.flaw == kWrongTlsHash) header.mutable_tls_cert_hash()->resize(acls_.empty() ? 0 : 1);
    const std::string start = follows ? Field(4) : at(number_);
    const std::string stop = follows ? at(UINT64_MAX) : Field(1);
    const std::string seek = sign(Pair(Pair(testnet::Encode(header), Field(1, identity)), Pair(start, stop)));
    const std::string listen = sign(Pair(channel_, kBank) + Field(3, identity) + Field(4, start));
    const auto block = ledger::ParseBlock(state_.chain->block(number_)).value();
    const std::string id = ledger::TransactionId(block.transactions.back());
    const auto has = [](auto part) { return [text = std::string(part)](auto got) { return got.contains(text); }; };
    std::vector<AccessRequest> all = {
        {methods::kChaincodeEvents, listen, "gateway/ChaincodeEvents", kReaders, kExpired},
        {methods::kDeliver, seek, "event/Block", kReaders, kWrongTlsHash, has(block.transactions.back())},
        {methods::kDeliverFiltered, seek, "event/FilteredBlock", kReaders, kWrongTlsHash, has(id)},
        {methods::kDeliverWithPrivateData, seek, "event/Block", kReaders, kWrongTlsHash, {}, true}};
    if (follows) return all;
    const ClientFlaw filtered = core_.has_expiration_check ? kWrongTime : kRevoked;
    const auto propose = [&](const std::string& chaincode, const std::vector<std::string>& arguments) {
      return state_.transactions->Propose(client.member, now, chaincode, arguments, 0).bytes.ToString();
    };
    const auto query = [&](const std::string& chaincode, const std::vector<std::string>& arguments, Entitled who,
                           base::ByteView part, const char* resource = nullptr) {
      all.push_back({methods::kProcessProposal, propose(chaincode, arguments),
                     resource != nullptr ? resource : chaincode + "/" + arguments[0], who, filtered, has(part)});
    };
    const auto discover = [&](const char* what, const std::string& question, Entitled who, AnswerTest test) {
      all.push_back({methods::kDiscover, sign(Pair(Field(1, identity), question)), what, who,
                     who == kWriters ? kRevoked : kForged, std::move(test)});
    };
    const std::string balance = EncodeOperation({.first = "a0", .second = "a0"});
    const std::string named = Field(2, channel_) + Field(3, propose(kBank, {balance})) + Field(4, named_);
    const auto is_endorsed_by_named = [this](base::ByteView response) {
      const auto endorsements = validation::ParseTransaction(NestedField(response, {1})).endorsements;
      return endorsements.size() == 1 && NestedField(endorsements[0].endorser, {1}) == named_;
    };
    all.push_back({methods::kEvaluate, named, "peer/Propose", kWriters, kRevoked, has("." + named_)});
    all.push_back({methods::kEndorse, named, "peer/Propose", kWriters, kRevoked, is_endorsed_by_named});
    all.push_back({methods::kCommitStatus, sign(Pair(id, channel_) + Field(3, identity)), "gateway/CommitStatus",
                   kReaders, kExpired});
    query(kBank, {balance}, kWriters, peer_.name, "peer/Propose");
    query("qscc", {"GetChainInfo", channel_}, kReaders, "");
    query("qscc", {"GetBlockByNumber", channel_, std::to_string(number_)}, kReaders, block.transactions.back());
    query("qscc", {"GetBlockByHash", channel_, block.header.Hash().ToString()}, kReaders, block.transactions.back());
    query("qscc", {"GetBlockByTxID", channel_, id}, kReaders, id);
    query("qscc", {"GetTransactionByID", channel_, id}, kReaders, id);
    query("cscc", {"GetConfigBlock", channel_}, kReaders, acls_.empty() ? "" : "peer/Propose");
    query("cscc", {"GetChannelConfig", channel_}, kReaders, acls_.empty() ? "" : "peer/Propose");
    query("cscc", {"GetChannels"}, kMembers, channel_, "the channels");
    query("_lifecycle", {"QueryChaincodeDefinition", Field(1, kBank)}, kWriters, kBankCollection);
    query("_lifecycle", {"QueryInstalledChaincodes", ""}, kAdmins, kBankPackage, "the packages");
    query("_state", {"GetRange", kBank, "a", "b"}, kReaders, "", "event/Block");
    const std::string interest = Field(1, Field(1, Pair(kBank, kBankCollection)));
    discover("the configuration", Field(1, channel_) + Field(2), kWriters, has(own_.ca.certificate));
    discover("the peers", Field(1, channel_) + Field(3), kWriters, ListsPeersOf(state_.description->organizations));
    discover("a collection", Field(1, channel_) + Field(3, interest), kWriters, ListsPeersOf(state_.private_members));
    discover("all peers", Field(5), core_.discovery.org_members_allowed ? kMembers : kAdmins, has(peer_.name));
    return all;
  }

  void Complain(const char* verb, const AccessClient& client, const AccessRequest& request, Complaints& found) const {
    found.emplace(peer_.name, fmt::format("{} {} ({}) in {} for {}", verb, request.method, request.resource, channel_,
                                          client.description));
  }

  Complaints TryRequests() {
    connection_.reset();
    const base::Handle dial = host_.transport().Dial(peer_.peer->endpoint(), within_, [this](auto made) {
      if (made) connection_ = std::move(*made);
    });
    if (!RunUntil([this] { return connection_ != nullptr; })) return {{peer_.name, "accepts no connection"}};
    Complaints found;
    for (const AccessClient& client : clients_) {
      for (const AccessRequest& request : MakeRequests(client)) {
        const bool is_entitled = IsEntitled(client, request);
        const bool may_be_empty = request.is_endless() && !request.is_right;
        if (client.flaw > request.notices || (is_entitled && may_be_empty)) continue;
        AccessCall call(*connection_, request);
        RunUntil([&] { return call.data() || call.has_ended(); });
        const auto& data = call.data();
        const bool is_served = data || (may_be_empty && !request.is_private && !call.has_ended());
        if (is_served != is_entitled) Complain(is_entitled ? "refuses" : "serves", client, request, found);
        if (data && request.is_right && !request.is_right(*data)) Complain("wrongly answers", client, request, found);
      }
    }
    return found;
  }

  Stage& stage_;
  const std::string& channel_;
  const Stage::Machine& peer_;
  const std::string named_;  // Calls of the gateway name this organisation.
  const Stage::ChainState& state_ = stage_.chains().at(channel_);
  const base::Duration within_ = stage_.scenario().applications.within;
  const testnet::Organization& own_ = stage_.CredentialsOf(peer_.organization);
  const testnet::Member revoked_ = testnet::IssueMember({}, own_, testnet::Role::kClient, "revoked");
  simulation::Host& host_ = stage_.world().AddHost("client.checkup");
  base::Random& random_ = host_.random();
  std::uint64_t number_ = 1 + random_.Below(state_.chain->height() - 1);  // Queries ask for this block.
  config::Configuration core_;
  std::vector<AccessClient> clients_;
  std::map<std::string, Entitled> acls_;
  std::unique_ptr<base::Connection> connection_;
};

}  // namespace

void CheckClientAccess(Stage& stage, const std::string& channel, MachineIndex peer, MachineIndex other,
                       const AwaitNoComplaints& await) {
  AccessCheck(stage, channel, peer, other).Execute(await);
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
  // Block 1 has the organisations' approvals, so that one request concerns collections with different members.
  const std::string approvals = std::string(validation::kImplicitCollectionPrefix) + receiver.organization();
  for (std::uint64_t i = 1; i <= stage.chains().at(channel).description->organizations.size(); ++i) {
    sets.digests.push_back({.chaincode = "_lifecycle", .collection = approvals, .block = 1, .tx_in_block = i});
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
