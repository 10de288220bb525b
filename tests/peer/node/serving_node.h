// A whole node with all its services, real identities and real validation, and clients that call it, on virtual time.
#pragma once

#include <gtest/gtest.h>

#include <deque>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "chaincode/definition.h"
#include "chaincode/given_stream.h"
#include "discovery/protocol.pb.h"
#include "ledger/transaction_id.h"
#include "node/channels/channel_table.h"
#include "node/given_channel.h"
#include "node/incarnation.h"
#include "node/join_message.h"
#include "services/gateway_world.h"
#include "simulation/simulated_disk.h"
#include "simulation/simulated_state_folder.h"
#include "support/private_sets.h"
#include "testnet/chaincode_definition.h"
#include "testnet/results.h"
#include "wire/field_writer.h"

namespace grapevine::node {

using namespace std::chrono_literals;  // NOLINT

// Takes its arguments as steps, and answers with their results. "range" counts the rows of the collection, "read:KEY"
// reads a private key, "scan" begins a range over the public keys, "pause" takes a second, "call:NAME STEP" calls a
// chaincode, and "in:NAME" chooses another collection. "next" continues the first range. It goes on after errors.
class CountingChaincode final : public chaincode::Launcher {
 public:
  using Message = protos::ChaincodeMessage;

  explicit CountingChaincode(base::Executor& executor) : executor_(executor), process_(executor) {
    process_.on_message = [this](const Message& message) { Hear(message); };
  }

  base::Handle Launch(const std::string& package_id, Launched launched) override {
    return executor_.After({}, [this, package_id, launched = std::move(launched)]() mutable {
      process_.Register(package_id);
      launched(process_.MakeStream());
    });
  }

 private:
  struct Script {
    std::deque<std::string> steps;
    std::string collection = testing::kCollection;
    std::string step{};
    std::string results{};
    base::Handle pause{};
  };

  void Hear(const Message& message) {
    protos::ChaincodeInput input;
    if (message.type() == Message::TRANSACTION && input.ParseFromString(message.payload())) {
      scripts_.insert_or_assign(message.txid(), Script{.steps = {input.args().begin(), input.args().end()}});
      Continue(message);
    } else if (message.type() == Message::RESPONSE || message.type() == Message::ERROR) {
      Script& script = scripts_.at(message.txid());
      std::string result = message.type() == Message::ERROR ? "error" : message.payload();
      if (protos::QueryResponse rows; script.step == "range" && message.type() == Message::RESPONSE) {
        EXPECT_TRUE(rows.ParseFromString(message.payload()));
        result = std::to_string(rows.results_size()) + " rows";
      }
      if (protos::QueryResponse rows; script.step == "scan" && message.type() == Message::RESPONSE) {
        result = rows.ParseFromString(message.payload()) && rows.has_more() ? "open" : "closed";
      }
      script.results += (script.results.empty() ? "" : ", ") + (result.empty() ? "none" : result);
      Continue(message);
    }
  }
  void Continue(const Message& message) {
    Script& script = scripts_.at(message.txid());
    while (!script.steps.empty()) {
      const std::string& step = script.step = script.steps.front();
      script.steps.pop_front();
      if (step.starts_with("in:")) script.collection = step.substr(3);
      if (step == "range") {
        return Reply(message, Message::GET_STATE_BY_RANGE,
                     wire::FieldWriter().Bytes(1, "a").Bytes(2, "z").Bytes(3, script.collection).Take());
      }
      if (step == "scan")
        return Reply(message, Message::GET_STATE_BY_RANGE, wire::FieldWriter().Bytes(1, "a").Bytes(2, "z").Take());
      if (step == "next") return Reply(message, Message::QUERY_STATE_NEXT, wire::FieldWriter().Bytes(1, "1").Take());
      if (step.starts_with("read:")) {
        return Reply(message, Message::GET_STATE,
                     wire::FieldWriter().Bytes(1, step.substr(5)).Bytes(2, script.collection).Take());
      }
      if (step.starts_with("call:")) {
        protos::ChaincodeSpec called;
        const std::size_t space = step.find(' ');
        called.mutable_chaincode_id()->set_name(step.substr(0, space).substr(5));
        if (space != std::string::npos) called.mutable_input()->add_args(step.substr(space + 1));
        return Reply(message, Message::INVOKE_CHAINCODE, called.SerializeAsString());
      }
      if (step == "pause") {
        script.pause = executor_.After(1s, [this, message] { Continue(message); });
        return;
      }
    }
    Complete(message, script.results.empty() ? "done" : script.results);
  }
  void Complete(const Message& to, const std::string& payload) {
    protos::Response response;
    response.set_status(200);
    response.set_payload(payload);
    Reply(to, Message::COMPLETED, response.SerializeAsString());
  }
  void Reply(const Message& to, Message::Type type, const std::string& payload) {
    Message message = chaincode::testing::MessageOf(type, to.txid(), payload);
    message.set_channel_id(to.channel_id());
    process_.Send(message);
  }

  base::Executor& executor_;
  chaincode::testing::GivenChaincode process_;
  std::map<std::string, Script> scripts_;  // by transaction
};

// Runs a new such process for each launch.
class CountingLauncher final : public chaincode::Launcher {
 public:
  explicit CountingLauncher(base::Executor& executor) : executor_(executor) {}

  base::Handle Launch(const std::string& package_id, Launched launched) override {
    return processes_.emplace_back(executor_).Launch(package_id, std::move(launched));
  }

 private:
  base::Executor& executor_;
  std::list<CountingChaincode> processes_;
};

// The node belongs to the first of four organisations, which are all members of the chaincode's two collections. The
// second one, "brief", has a blockToLive of 3.
class ServingNode {
 public:
  // Holds the messages of a call, and its status once it has ended.
  struct Reply {
    std::vector<std::string> messages;
    std::optional<base::Status> status;
  };
  using Call = std::function<Reply()>;

  // Another peer, which only sends gossip messages.
  struct OtherPeer {
    OtherPeer(ServingNode& serving, const testnet::Organization& organization, const testnet::Member& member)
        : host(serving.world.AddHost("peer" + std::to_string(serving.others_.size()))),
          crypto(host.environment(), serving.LocalMspOf(organization, member)) {
      crypto.SetChannel(kChannel, serving.config_);
      channel::GossipConfig config;
      config.membership.endpoint = host.endpoint();
      gossip.emplace(host.environment(), channel::GossipParts{host.transport(), host.server(), crypto},
                     crypto.own_identity(), config);
      gossip->Start();
      subscription = gossip->AcceptUnvalidated("answers", [](const comm::ReceivedMessage& received) {
        return received.message().As<wire::PrivateDataResponse>() != nullptr;
      });
      subscription.ReceiveAll([this](const comm::ReceivedMessagePtr& received) {
        for (const auto& element : received->message().As<wire::PrivateDataResponse>()->elements) {
          for (const base::Bytes& set : element.rwsets) sets.push_back(set.ToString());
        }
      });
    }

    simulation::Host& host;
    msp::MspMessageCrypto crypto;
    std::optional<channel::GossipService> gossip;
    comm::AcceptedMessages subscription;
    std::vector<std::string> sets;  // that it has received
  };

  explicit ServingNode(base::Duration pull_retry_threshold = 60s)
      : ServingNode(privatestore::PrivateDataConfig{.pull_retry_threshold = pull_retry_threshold}) {}
  explicit ServingNode(const privatestore::PrivateDataConfig& private_data) {
    const base::Handle genesis = ledger_->Commit(base::Bytes(blocks.genesis()), [](const auto&) {});
    EXPECT_TRUE(RunUntil([&] { return ledger_->height() == 1; }));
    node_config_.gossip.membership.endpoint = host.endpoint();
    node_config_.listing = {.endpoint = host.endpoint(), .always = true};
    node_config_.channel.private_data = private_data;
    StartNode();
    DefineChaincode();
    const base::Handle dial = world.AddHost("client").transport().Dial(
        host.endpoint(), 3s, [&](auto connection) { connection_ = std::move(connection.value()); });
    EXPECT_TRUE(RunUntil([&] { return connection_ != nullptr; }));
  }
  ~ServingNode() {
    node_->StopServices();
    node_.reset();
  }
  ServingNode(const ServingNode&) = delete;
  ServingNode& operator=(const ServingNode&) = delete;

  Incarnation& incarnation() { return *node_; }
  Channel& channel() { return *channels_.Find(kChannel); }
  std::uint64_t height() const { return ledger_->height(); }
  bool RunUntil(const std::function<bool()>& reached) { return world.scheduler().RunUntil(reached, 2min); }
  void RunFor(base::Duration duration) { world.scheduler().RunFor(duration); }

  void HoldValidation() { channel().committer()->HoldAt(channel().committer()->reach()); }
  void ReleaseValidation() {
    channel().committer()->HoldAt(UINT64_MAX);
    EXPECT_TRUE(RunUntil([&] { return channel().committer()->height() == height(); }));
  }
  // Leaves the channel and joins it again. With `rebuilds_to`, the state is removed and validated up to that height.
  void Rejoin(std::optional<std::uint64_t> rebuilds_to = std::nullopt) {
    node_->LeaveChannel(kChannel);
    RunFor(100ms);
    if (rebuilds_to) {
      EXPECT_TRUE(state_.Remove());
    }
    Join();
    channel().committer()->HoldAt(rebuilds_to.value_or(UINT64_MAX));
    EXPECT_TRUE(RunUntil([&] { return channel().committer()->height() == rebuilds_to.value_or(height()); }));
  }
  // Replaces the node while its clients stay connected and its chaincodes run, as for a renewed identity.
  void ReplaceNode() {
    const base::Handle retained = chaincodes_.Retain();
    node_->StopServices();
    node_.reset();
    StartNode();
    ReleaseValidation();
  }

  void WriteLedgerNote(const std::string& name, base::ByteView text) {
    EXPECT_TRUE(ledger_->reader().WriteNote(name, text));
  }

  // Stores the block, and returns the ids of its transactions.
  std::vector<std::string> Store(const std::string& block) {
    const std::uint64_t number = height();
    channel().blocks().Offer(number, base::Bytes(block), ledger::BlockOrigin::kOrderer, [](const auto&) {}).Detach();
    EXPECT_TRUE(RunUntil([&] { return height() > number; }));
    std::vector<std::string> ids;
    const ledger::BlockView view = ledger::ParseBlock(block).value();
    for (const base::ByteView envelope : view.transactions) ids.push_back(ledger::TransactionId(envelope));
    return ids;
  }
  static testnet::Invocation PublicWrite() {
    testnet::Results results;
    results[testing::kChaincode].writes["public"] = "value";
    return {.chaincode = testing::kChaincode, .arguments = {"put"}, .results = testnet::Encode(results)};
  }
  static testnet::Invocation PrivateWrite(const std::string& value) {
    return HashedWrites(testing::kChaincode, testing::kCollection, {{.key = "key", .value = value}});
  }
  static testnet::Invocation HashedWrites(const std::string& chaincode, const std::string& collection,
                                          const std::vector<testing::PrivateWrite>& writes) {
    ::kvrwset::HashedRWSet hashes;
    for (const testing::PrivateWrite& write : writes) {
      auto& hashed = *hashes.add_hashed_writes();
      hashed.set_key_hash(crypto::Sha256(write.key).ToString());
      hashed.set_value_hash(crypto::Sha256(write.value).ToString());
    }
    ::rwset::TxReadWriteSet results;
    auto& name_space = *results.add_ns_rwset();
    name_space.set_namespace_(chaincode);
    auto& set = *name_space.add_collection_hashed_rwset();
    set.set_collection_name(collection);
    set.set_hashed_rwset(hashes.SerializeAsString());
    set.set_pvt_rwset_hash(crypto::Sha256(testing::WriteSet(writes)).ToString());
    return {.chaincode = chaincode,
            .version = chaincode == "_lifecycle" ? "syscc" : "1",
            .arguments = {"put"},
            .results = results.SerializeAsString()};
  }
  OtherPeer& AddPeer(const testnet::Organization& organization, const testnet::Member& member) {
    return others_.emplace_back(*this, organization, member);
  }
  void Send(OtherPeer& from, auto content) {
    from.gossip->Send(wire::NewMessage(std::move(content), kChannel, ++nonce_),
                      {{.endpoint = host.endpoint(), .pki_id = node_->pki_id()}});
  }

  Call Stream(const std::string& method, const std::string& request) {
    const auto call = std::make_shared<services::ClientCall>(connection_->Open(method, {}), base::Bytes(request), 100);
    return [call] { return Reply{call->messages(), call->end()}; };
  }
  Call Unary(const std::string& method, const std::string& request) {
    const auto reply = std::make_shared<Reply>();
    const auto pending = std::make_shared<base::Handle>(
        connection_->Unary(method, base::Bytes(request), {}, [reply = reply.get()](const base::UnaryResult& result) {
          if (result.status.ok()) reply->messages.push_back(result.response.ToString());
          reply->status = result.status;
        }));
    return [reply, pending] { return *reply; };
  }
  Call Deliver(const std::string& method, std::uint64_t block, const testnet::Member& client, std::uint64_t count = 1) {
    const auto payload = delivery::SeekPayload(
        delivery::From(delivery::Specified(block), delivery::Specified(block + count - 1)), client.SerializedIdentity(),
        host.executor().WallNow(), connection_->peer().local_certificate);
    return Stream(method, services::SignedRequest(payload, client).ToString());
  }
  // Signs a request of the gateway whose wrapper has the request in field 1 and the signature in field 2.
  static std::string Signed(const std::string& request, const testnet::Member& client) {
    return wire::FieldWriter().Bytes(1, request).Bytes(2, client.key.Sign(request)).Take();
  }
  Call CommitStatus(const std::string& transaction, const testnet::Member& client) {
    ::gateway::CommitStatusRequest request;
    request.set_transaction_id(transaction);
    request.set_channel_id(kChannel);
    request.set_identity(client.SerializedIdentity().ToString());
    return Stream("/gateway.Gateway/CommitStatus", Signed(request.SerializeAsString(), client));
  }
  // Returns a serialised protos.SignedProposal.
  std::string Proposal(const std::string& chaincode, const std::vector<std::string>& arguments,
                       const testnet::Member& client, const std::string& channel_id = kChannel) {
    common::SignatureHeader signature = testnet::MakeSignatureHeader(network, client, std::to_string(++nonce_));
    auto header = testnet::MakeChannelHeader(common::ENDORSER_TRANSACTION, channel_id, host.executor().WallNow());
    header.set_tx_id(testnet::MakeTransactionId(signature.nonce(), signature.creator()));
    protos::ChaincodeHeaderExtension extension;
    extension.mutable_chaincode_id()->set_name(chaincode);
    header.set_extension(extension.SerializeAsString());
    protos::ChaincodeInvocationSpec invocation;
    invocation.mutable_chaincode_spec()->mutable_chaincode_id()->set_name(chaincode);
    for (const auto& argument : arguments) invocation.mutable_chaincode_spec()->mutable_input()->add_args(argument);
    const std::string headers =
        wire::FieldWriter().Bytes(1, header.SerializeAsString()).Bytes(2, signature.SerializeAsString()).Take();
    const std::string payload = wire::FieldWriter().Bytes(1, invocation.SerializeAsString()).Take();
    return Signed(wire::FieldWriter().Bytes(1, headers).Bytes(2, payload).Take(), client);
  }
  Call Propose(const std::string& chaincode, const std::vector<std::string>& arguments, const testnet::Member& client,
               const std::string& channel_id = kChannel) {
    return Unary("/protos.Endorser/ProcessProposal", Proposal(chaincode, arguments, client, channel_id));
  }

  // Stores the approval of the node's organisation for the first sequence of a chaincode.
  void Approve(const std::string& name, const std::string& collections) {
    chaincode::Parameters parameters;
    parameters.endorsement.set_version("1");
    parameters.endorsement.set_endorsement_plugin("escc");
    parameters.validation.set_validation_plugin("vscc");
    parameters.validation.set_validation_parameter(
        wire::FieldWriter().Bytes(2, "/Channel/Application/Endorsement").Take());
    EXPECT_TRUE(parameters.collections.ParseFromString(collections));
    std::vector<testing::PrivateWrite> writes;
    EXPECT_TRUE(chaincode::WriteApproval([](const std::string&) { return std::optional<std::string>(); },
                                         [&](const std::string& key, const std::string& value) {
                                           writes.push_back({.key = key, .value = value});
                                           return base::Result<void>();
                                         },
                                         name, 1, parameters, ""));
    const std::string implicit = "_implicit_org_Org1MSP";
    const std::string id = Store(blocks.Invoke({HashedWrites("_lifecycle", implicit, writes)}))[0];
    approval_ = channel().private_data()->Distribute(
        id, height() - 1,
        {{.chaincode = "_lifecycle",
          .collection = implicit,
          .rwset = base::Bytes(testing::WriteSet(writes)),
          .collection_config = base::Bytes(testing::ConfigsFor({"Org1MSP"}, implicit))}},
        [](const base::Result<void>& stored) { EXPECT_TRUE(stored) << stored.error().message; });
  }

  base::KeyValueIndex& private_index() { return *private_data_; }

  const testnet::Network network{{.organizations = 4}};
  testnet::BlockMaker blocks{network, testnet::LoopbackChannel(network, 17050)};
  const testnet::Organization& own = network.organizations()[0];
  simulation::World world{1};
  simulation::Host& host = world.AddHost("node");
  simulation::SimulatedDisk private_disk;  // has only the store of private data
  delivery::OrdererSources orderers;       // They apply from the next Rejoin on.

 private:
  msp::LocalMsp LocalMspOf(const testnet::Organization& organization, const testnet::Member& member) const {
    return msp::LoadLocalMsp(testnet::LocalMspFolder(organization, member), organization.msp_id,
                             msp::MspVersion::kV1_4_3, host.executor().WallNow())
        .value();
  }
  AppliedConfiguration Apply(const base::Bytes& block) {
    config_ = msp::ChannelConfig::FromBlock(block).value();
    crypto_.SetChannel(kChannel, config_);
    channel::JoinMessage join = MakeJoinMessage(*config_);
    join.anchor_peers.clear();
    return {.join = std::move(join), .orderers = orderers, .config = config_};
  }
  void StartNode() {
    ServiceSetup services{.identity = {.msp = local_.msp,
                                       .identity = local_.serialized_identity,
                                       .crypto = crypto_,
                                       .sign = msp::SignerOf(local_)},
                          .chaincodes = {.launcher = chaincode_, .packages = packages_, .chaincodes = &chaincodes_},
                          .settings = {.transport = &host.transport()}};
    node_.emplace(host.environment(), channels_, host.server(),
                  NodeSetup{.transport = host.transport(),
                            .orderers = dialer_,
                            .crypto = crypto_,
                            .identity = local_.serialized_identity,
                            .config = node_config_,
                            .services = std::move(services),
                            .relay = OrdererServicesConfig()});
    node_->Start();
    Join();
  }
  void Join() {
    EXPECT_TRUE(node_->JoinChannel({.name = kChannel,
                                    .ledger = *ledger_,
                                    .configuration = Apply(ledger_->config_block()->block),
                                    .apply = [this](const base::Bytes& block) { return Apply(block); },
                                    .committed = {},
                                    .private_data = private_data_.get(),
                                    .state = &state_}));
  }
  // Commits the definition, and then the approval of the node's organisation.
  void DefineChaincode() {
    const std::vector<std::string> all = {"Org1MSP", "Org2MSP", "Org3MSP", "Org4MSP"};
    const std::string collections =
        testing::ConfigsFor(all, testing::kCollection) + testing::ConfigsFor(all, "brief", 3);
    Store(blocks.Invoke({testnet::CommitDefinition(testing::kChaincode, all, collections)}));
    Approve(testing::kChaincode, collections);
    ReleaseValidation();
    RunFor(1s);
  }

  simulation::SimulatedDisk disk_;
  simulation::SimulatedStateFolder state_{disk_, "state"};
  std::unique_ptr<base::KeyValueIndex> index_ = disk_.OpenIndex("index").value();
  std::unique_ptr<base::KeyValueIndex> private_data_ = private_disk.OpenIndex("private_data").value();
  std::unique_ptr<ledger::Ledger> ledger_ =
      ledger::Ledger::Open(host.environment(), disk_, *index_, {"chain", kChannel, {}, {}}).value();
  const msp::LocalMsp local_ = LocalMspOf(own, own.nodes[0]);
  msp::MspMessageCrypto crypto_{host.environment(), local_};
  msp::ChannelConfigPtr config_;
  simulation::OrdererDialer dialer_{host};
  CountingLauncher chaincode_{host.executor()};
  chaincode::InstalledPackages packages_{
      host.environment(), disk_, "packages", chaincode::PackageList().InDevelopment(), {}};
  chaincode::Chaincodes chaincodes_{host.environment(), chaincode_};
  NodeConfig node_config_;
  ChannelTable channels_{host.environment(), nullptr};
  std::optional<Incarnation> node_;
  base::Handle approval_;
  std::list<OtherPeer> others_;
  std::unique_ptr<base::Connection> connection_;
  std::uint64_t nonce_ = 0;
};

}  // namespace grapevine::node
