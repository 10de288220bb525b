#include "couchdb/answers/peer.h"

#include <deque>
#include <optional>
#include <stdexcept>
#include <utility>

#include "chaincode/archives.h"
#include "committer/index_cursor.h"
#include "committer/snapshot_writer.h"
#include "common/common.pb.h"
#include "endorsement/recorded_channel.h"
#include "endorsement/refused_query.h"
#include "ledger/rwset/rwset.pb.h"
#include "ledger/varint.h"
#include "msp/msp_folder.h"
#include "node/applications/channel_indexes.h"
#include "peer/collection.pb.h"
#include "peer/endorser.pb.h"
#include "peer/lifecycle/lifecycle.pb.h"
#include "peer/proposal.pb.h"
#include "peer/transaction.pb.h"
#include "services/given_channels.h"
#include "testnet/block_maker.h"
#include "testnet/chaincode_definition.h"
#include "wire/decode.h"

namespace grapevine::couchdb_answers {

using Message = protos::ChaincodeMessage;

namespace {

constexpr char kChannel[] = "mychannel";
constexpr char kOrganization[] = "Org1MSP";
constexpr int kOk = 200;
constexpr int kFailure = 500;

std::string PackageOf(const Deployment& deployment) {
  using chaincode::testing::MakeArchive;
  std::vector<chaincode::testing::Entry> code = {{.name = "connection.json", .content = "{}"}};
  for (const auto& [path, content] : deployment.files) code.push_back({.name = path, .content = content});
  return MakeArchive({{.name = "metadata.json", .content = R"({"type":"ccaas","label":"recorded"})"},
                      {.name = "code.tar.gz", .content = MakeArchive(code)}});
}

std::string CollectionsOf(const Deployment& deployment) {
  protos::CollectionConfigPackage package;
  for (const Collection& collection : deployment.collections) {
    protos::StaticCollectionConfig& config = *package.add_config()->mutable_static_collection_config();
    config = endorsement::ImplicitCollection(kOrganization, {}, {});  // for its policy
    config.set_name(collection.name);
    config.set_block_to_live(collection.block_to_live);
  }
  return package.SerializeAsString();
}

}  // namespace

// The stream between the peer and the chaincode, which runs outside of events and takes the peer's messages from
// `heard`.
class ChaincodeLink final : public chaincode::Launcher {
 public:
  explicit ChaincodeLink(base::Executor& executor) : executor_(executor) {}

  base::Handle Launch(const std::string& package_id, Launched launched) override {
    return executor_.After({}, [this, package_id, launched = std::move(launched)]() mutable {
      protos::ChaincodeID id;
      id.set_name(package_id);
      Message registration;
      registration.set_type(Message::REGISTER);
      registration.set_payload(id.SerializeAsString());
      launched(std::make_unique<End>(*this));
      Say(registration);
    });
  }
  void Say(const Message& message) {
    executor_.Post([this, bytes = base::Bytes(message.SerializeAsString())] { handler_->OnMessage(bytes); });
  }

  std::deque<Message> heard;

 private:
  // The chaincode says one thing at a time, so it needs no credit.
  class End final : public base::Stream {
   public:
    explicit End(ChaincodeLink& link) : link_(link) {}

    void SetHandler(base::StreamHandler& handler) override { link_.handler_ = &handler; }
    void Send(base::Bytes bytes) override {
      auto message = wire::Decode<Message>(bytes).value();
      if (!message.txid().empty()) link_.heard.push_back(std::move(message));
    }
    std::size_t unsent() const override { return 0; }
    void Read(std::size_t) override {}
    void SetReceiveLimit(std::size_t) override {}
    void HalfClose() override {}
    void Finish(base::Status) override {}
    const base::PeerInfo& peer() const override { return peer_; }
    const base::Metadata& metadata() const override { return metadata_; }

   private:
    ChaincodeLink& link_;
    base::PeerInfo peer_;
    base::Metadata metadata_;
  };

  base::Executor& executor_;
  base::StreamHandler* handler_ = nullptr;
};

// Keeps the private data of the last proposal.
class KeptSets final : public endorsement::PrivateSetSink {
 public:
  explicit KeptSets(base::Executor& executor) : executor_(executor) {}

  base::Result<std::optional<base::Handle>> AwaitSets(const std::string&, const endorsement::NeededSets&,
                                                      Awaited) override {
    return std::nullopt;
  }
  base::Handle Distribute(const std::string&, const std::string&, std::uint64_t,
                          std::vector<endorsement::DistributedSet> sets,
                          std::move_only_function<void(base::Result<void>)> done) override {
    rwset::TxPvtReadWriteSet all;
    for (const endorsement::DistributedSet& set : sets) {
      rwset::NsPvtReadWriteSet& part = *all.add_ns_pvt_rwset();
      part.set_namespace_(set.chaincode);
      rwset::CollectionPvtReadWriteSet& collection = *part.add_collection_pvt_rwset();
      collection.set_collection_name(set.collection);
      collection.set_rwset(set.rwset);
    }
    serialized = all.SerializeAsString();
    return executor_.After({}, [done = std::move(done)]() mutable { done({}); });
  }

  std::string serialized;

 private:
  base::Executor& executor_;
};

struct KeptLog final : base::LogSink {
  bool Enabled(base::LogLevel level, std::string_view) const override { return level >= base::LogLevel::kWarn; }
  void Write(base::LogLevel, std::string_view, std::string_view line) override { lines.emplace_back(line); }

  std::vector<std::string> lines;
};

class Peer::Impl {
 public:
  Impl(const Deployment& deployment, const endorsement::EndorserConfig& config)
      : name_(deployment.name), config_(config) {
    config_.database = state::StateDatabase::kCouchDb;
    chain_.blocks.emplace_back(maker_.genesis());
    channel_.CommitTo(0);
    Restart();
    Deploy(deployment);
  }

  void Restart() {
    endorser_ =
        std::make_unique<endorsement::Endorser>(environment_,
                                                endorsement::EndorserParts{.msp = local_.msp,
                                                                           .identity = local_.serialized_identity,
                                                                           .sign = msp::SignerOf(local_),
                                                                           .chaincodes = chaincodes_,
                                                                           .packages = packages_,
                                                                           .private_sets = sets_,
                                                                           .channels = channels_},
                                                config_);
  }

  Endorsed Endorse(const std::string& name, const Chaincode& chaincode, const Arguments& arguments) {
    std::optional<base::UnaryResult> result;
    const base::Handle process = endorser_->Process(base::Bytes(Propose(name, arguments)),
                                                    [&](base::UnaryResult answer) { result = std::move(answer); });
    Await([&] { return result || !link_.heard.empty(); });
    if (!result) Execute(chaincode, arguments);
    Await([&] { return result.has_value(); });
    if (!result->status.ok()) throw std::runtime_error("the proposal is refused: " + result->status.message);
    const auto response = wire::Decode<protos::ProposalResponse>(result->response).value();
    const auto payload = wire::Decode<protos::ProposalResponsePayload>(response.payload()).value();
    return {.status = response.response().status(),
            .message = response.response().message(),
            .payload = response.response().payload(),
            .results = wire::Decode<protos::ChaincodeAction>(payload.extension()).value().results(),
            .private_sets = std::exchange(sets_.serialized, {}),
            .refusal = ledger::VarintField(result->response, endorsement::kRefusalField)};
  }

  void Commit(const std::string& name, const std::vector<Endorsed>& transactions, std::uint64_t block) {
    while (maker_.height() < block) chain_.blocks.emplace_back(maker_.Next({.value_bytes = 1}));
    std::vector<testnet::Invocation> invocations;
    for (const Endorsed& endorsed : transactions) {
      chain_.private_data[kOrganization][maker_.height()][invocations.size()] = endorsed.private_sets;
      invocations.push_back({.chaincode = name, .arguments = {"recorded"}, .results = endorsed.results});
    }
    chain_.blocks.emplace_back(maker_.Invoke(invocations));
    channel_.CommitTo(chain_.blocks.size() - 1);
  }

  std::string SnapshotOfPublicState() {
    simulation::SimulatedDisk disk;
    disk.MakeFolder("snapshot").value();
    committer::WriteSnapshot(disk, "snapshot", kChannel, config_.database, channel_.committer().blocks()).value();
    const auto file = disk.OpenForRead("snapshot/public_state.data").value();
    return std::string(file->ReadAt(0, file->Size().value()).value());
  }

  std::vector<std::string> KeysOfIndex(const std::vector<std::string>& columns) {
    const auto state = channel_.committer().blocks().Freeze().value();
    auto cursor = committer::IndexCursor::Open(*state, name_, {.columns = columns, .first = "", .end = "\xff"}).value();
    std::vector<std::string> keys;
    while (const auto entry = cursor.value().Next().value()) keys.push_back(entry->key);
    return keys;
  }

  const std::string& name() const { return name_; }
  const std::vector<std::string>& log() const { return log_.lines; }

 private:
  // Returns the environment, with a clock at which the network's certificates are valid.
  base::Environment Begin() {
    world_.SetClock(network_.config().not_before + std::chrono::hours(1));
    base::Environment environment = world_.environment();
    environment.log = base::Logger(&log_, "peer");
    return environment;
  }
  const testnet::Organization& organization() const { return network_.organizations().front(); }

  void Await(const std::function<bool()>& is_done) {
    if (!world_.scheduler.RunUntil(is_done, std::chrono::minutes(10))) throw std::runtime_error("the node is silent");
  }

  void Deploy(const Deployment& deployment) {
    std::optional<base::Result<std::string>> id;
    const base::Handle install = packages_.Install(base::Bytes(PackageOf(deployment)),
                                                   [&](base::Result<std::string> done) { id = std::move(done); });
    Await([&] { return id.has_value(); });
    if (!*id) throw std::runtime_error("the package is refused: " + id->error().message);
    const std::string collections = CollectionsOf(deployment);
    chain_.blocks.emplace_back(maker_.Invoke({testnet::CommitDefinition(name_, {"Org1MSP", "Org2MSP"}, collections)}));
    channel_.CommitTo(1);
    lifecycle::ApproveChaincodeDefinitionForMyOrgArgs approval;
    approval.set_sequence(1);
    approval.set_name(name_);
    approval.set_version("1");
    approval.set_collections(collections);
    approval.mutable_source()->mutable_local_package()->set_package_id(**id);
    const Endorsed approved =
        Endorse("_lifecycle", {}, {"ApproveChaincodeDefinitionForMyOrg", approval.SerializeAsString()});
    if (approved.status != kOk) throw std::runtime_error("the approval fails: " + approved.message);
    Commit("_lifecycle", {approved}, 0);
    indexes_.SetPackages({{name_, {.executed = **id}}});
    world_.scheduler.RunFor(std::chrono::seconds(1));  // The indexes of a chaincode without keys are complete at once.
  }

  // Returns a serialised protos.SignedProposal of the administrator.
  std::string Propose(const std::string& name, const Arguments& arguments) {
    const auto creator =
        testnet::MakeSignatureHeader(network_, organization().admin(), "proposal " + std::to_string(++proposals_));
    auto channel = testnet::MakeChannelHeader(::common::ENDORSER_TRANSACTION, kChannel, world_.executor.WallNow());
    channel.set_tx_id(testnet::MakeTransactionId(creator.nonce(), creator.creator()));
    protos::ChaincodeHeaderExtension extension;
    extension.mutable_chaincode_id()->set_name(name);
    channel.set_extension(extension.SerializeAsString());
    ::common::Header header;
    header.set_channel_header(channel.SerializeAsString());
    header.set_signature_header(creator.SerializeAsString());
    protos::ChaincodeInvocationSpec invocation;
    invocation.mutable_chaincode_spec()->mutable_chaincode_id()->set_name(name);
    for (const std::string& argument : arguments)
      invocation.mutable_chaincode_spec()->mutable_input()->add_args(argument);
    protos::ChaincodeProposalPayload payload;
    payload.set_input(invocation.SerializeAsString());
    protos::Proposal proposal;
    proposal.set_header(header.SerializeAsString());
    proposal.set_payload(payload.SerializeAsString());
    protos::SignedProposal request;
    request.set_proposal_bytes(proposal.SerializeAsString());
    request.set_signature(organization().admin().key.Sign(request.proposal_bytes()));
    return request.SerializeAsString();
  }

  Message Hear() {
    Await([&] { return !link_.heard.empty(); });
    Message message = std::move(link_.heard.front());
    link_.heard.pop_front();
    return message;
  }

  void Execute(const Chaincode& chaincode, const Arguments& arguments) {
    Message message;
    message.set_txid(Hear().txid());
    message.set_channel_id(kChannel);
    const auto say = [&](Message::Type type, const std::string& payload) {
      message.set_type(type);
      message.set_payload(payload);
      link_.Say(message);
    };
    Stub stub([&](Message::Type type, const std::string& payload) {
      say(type, payload);
      const Message answer = Hear();
      if (answer.type() != Message::RESPONSE) throw ChaincodeError(answer.payload());
      return answer.payload();
    });
    protos::Response response;
    try {
      response.set_payload(chaincode(stub, arguments));
      response.set_status(kOk);
    } catch (const std::exception& error) {
      response.set_status(kFailure);
      response.set_message(error.what());
    }
    say(Message::COMPLETED, response.SerializeAsString());
  }

  const std::string name_;
  endorsement::EndorserConfig config_;
  const testnet::Network network_{{.peers = 1}};
  testnet::BlockMaker maker_{network_, testnet::LoopbackChannel(network_, 7000)};
  KeptLog log_;
  endorsement::testing::SimulatedWorld world_;
  const base::Environment environment_ = Begin();
  endorsement::testing::RecordedChain chain_{.blocks = {}, .private_data = {{kOrganization, {}}}};
  endorsement::testing::RecordedChannel channel_{
      world_, kChannel, chain_, {.database = state::StateDatabase::kCouchDb}};
  const msp::LocalMsp local_ = msp::LoadLocalMsp(testnet::LocalMspFolder(organization(), organization().nodes.front()),
                                                 kOrganization, msp::MspVersion::kV1_4_3, world_.executor.WallNow())
                                   .value();
  simulation::SimulatedDisk disk_;
  chaincode::InstalledPackages packages_{environment_, disk_, "packages", {}, {}};
  node::ChannelIndexes indexes_{environment_, packages_, channel_.committer(), nullptr};
  ChaincodeLink link_{world_.executor};
  chaincode::Chaincodes chaincodes_{environment_, link_};
  KeptSets sets_{world_.executor};
  services::GivenChannels channels_{kChannel, channel_.Of(kOrganization)};
  std::unique_ptr<endorsement::Endorser> endorser_;
  std::uint64_t proposals_ = 0;
};

Peer::Peer(const Deployment& deployment, const endorsement::EndorserConfig& config)
    : impl_(std::make_unique<Impl>(deployment, config)) {}
Peer::~Peer() = default;

Endorsed Peer::Endorse(const Chaincode& chaincode, const Arguments& arguments) {
  return impl_->Endorse(impl_->name(), chaincode, arguments);
}
void Peer::Commit(const std::vector<Endorsed>& transactions, std::uint64_t block) {
  impl_->Commit(impl_->name(), transactions, block);
}
std::string Peer::SnapshotOfPublicState() { return impl_->SnapshotOfPublicState(); }
std::vector<std::string> Peer::KeysOfIndex(const std::vector<std::string>& columns) {
  return impl_->KeysOfIndex(columns);
}
void Peer::Restart() { impl_->Restart(); }
const std::vector<std::string>& Peer::log() const { return impl_->log(); }

}  // namespace grapevine::couchdb_answers
