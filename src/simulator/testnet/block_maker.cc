#include "testnet/block_maker.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/common.pb.h"
#include "common/configtx.pb.h"
#include "crypto/der.h"
#include "crypto/hash.h"
#include "orderer/etcdraft/configuration.pb.h"
#include "testnet/encoding.h"
#include "testnet/results.h"

namespace grapevine::testnet {
namespace {

constexpr int kMetadataItems = 5;
constexpr base::Duration kBlockInterval = std::chrono::seconds(1);

std::string HeaderBytes(const common::BlockHeader& header) {
  return crypto::DerSequence(crypto::DerInteger(header.number()) + crypto::DerOctetString(header.previous_hash()) +
                             crypto::DerOctetString(header.data_hash()));
}

// `size` bytes that differ from key to key and do not compress.
std::string MakeValue(const std::string& key, std::size_t size) {
  std::string value;
  value.reserve(size + crypto::Digest::kSize);
  for (crypto::Digest piece = crypto::Sha256(key); value.size() < size; piece = crypto::Sha256(piece.view())) {
    value += piece.view();
  }
  value.resize(size);
  return value;
}

Invocation WriteOwnKey(std::uint64_t block, std::size_t index, std::size_t value_bytes) {
  const std::string chaincode = "testnet";
  const std::string key = fmt::format("key-{}-{}", block, index);
  Results results;
  results[chaincode].writes[key] = MakeValue(key, value_bytes);
  return {.chaincode = chaincode, .arguments = {"put", key}, .results = Encode(results)};
}

// Returns block 0 with these envelopes and empty metadata.
common::Block BlockOf(const std::vector<std::string>& envelopes) {
  common::Block block;
  crypto::Hasher data;
  for (const std::string& envelope : envelopes) {
    data.Update(envelope);
    block.mutable_data()->add_data(envelope);
  }
  block.mutable_header()->set_data_hash(data.Finish().ToString());
  for (int i = 0; i < kMetadataItems; ++i) block.mutable_metadata()->add_metadata();
  return block;
}

std::string GenesisEnvelope(const std::string& channel, const common::Config& config, const std::string& nonce,
                            base::WallTime time) {
  common::SignatureHeader anonymous;
  anonymous.set_nonce(nonce);
  common::ChannelHeader header = MakeChannelHeader(common::CONFIG, channel, time);
  header.set_version(1);
  header.set_tx_id(MakeTransactionId(nonce, {}));
  common::ConfigEnvelope envelope;
  *envelope.mutable_config() = config;
  return MakeEnvelope(header, anonymous, Encode(envelope), nullptr);
}

// One group in the configuration before an update, in the one after it, and in the update's two sets.
struct UpdatedGroup {
  const common::ConfigGroup* before;  // null if the group is new
  common::ConfigGroup* after;
  common::ConfigGroup* read;  // null if the group is new
  common::ConfigGroup* write;
};

// A group gets or loses a member by a new version, which lists all its members.
void RaiseGroupVersion(const UpdatedGroup& group) {
  if (group.before == nullptr) return;
  group.after->set_version(group.before->version() + 1);
  group.write->set_version(group.after->version());
  group.write->set_mod_policy(group.after->mod_policy());
  const auto list = [](const auto& members, auto& read, auto& write) {
    for (const auto& [name, member] : members) {
      read[name].set_version(member.version());
      if (!write.contains(name)) write[name].set_version(member.version());
    }
  };
  list(group.before->groups(), *group.read->mutable_groups(), *group.write->mutable_groups());
  list(group.before->values(), *group.read->mutable_values(), *group.write->mutable_values());
  list(group.before->policies(), *group.read->mutable_policies(), *group.write->mutable_policies());
}

UpdatedGroup EnterGroup(const UpdatedGroup& parent, const std::string& name) {
  UpdatedGroup child{nullptr, &(*parent.after->mutable_groups())[name], nullptr,
                     &(*parent.write->mutable_groups())[name]};
  if (parent.before != nullptr && parent.before->groups().contains(name)) {
    child.before = &parent.before->groups().at(name);
    child.read = &(*parent.read->mutable_groups())[name];
    child.read->set_version(child.before->version());
    child.write->set_version(child.after->version());
  } else {
    RaiseGroupVersion(parent);
    child.after->set_mod_policy("Admins");
    child.write->set_mod_policy("Admins");
  }
  return child;
}

}  // namespace

struct BlockMaker::State {
  Network network;
  ChannelOptions options;
  common::Config config{};
  std::string genesis{};
  std::string previous_hash{};
  std::uint64_t height = 0;
  std::uint64_t last_config = 0;
  std::string last_update{};

  base::WallTime TimeOf(std::uint64_t number) const {
    return network.config().not_before + std::chrono::hours(24) + kBlockInterval * number;
  }
  // The orderers lead in turn.
  const Member& Leader() const {
    const std::vector<Member>& orderers = network.orderer_organization().nodes;
    return orderers[height % orderers.size()];
  }
  std::vector<const Member*> Admins() const {
    std::vector<const Member*> admins = {&network.orderer_organization().admin()};
    for (const Organization& organization : network.organizations()) admins.push_back(&organization.admin());
    return admins;
  }

  std::string Metadata(const common::BlockHeader& header) const;
  std::string Finish(const std::vector<std::string>& envelopes);
  void MakeGenesis();
  std::string MakeEndorserTransaction(Invocation invocation, std::size_t endorsements, std::size_t index) const;
  void Apply(const ConfigChange& change, const common::ConfigGroup& before, common::ConfigUpdate& update);
  std::string MakeUpdate(const std::vector<ConfigChange>& changes, const std::vector<const Member*>& signers);
};

// Builds slot 0: the block's signatures, and the number of the last configuration block.
std::string BlockMaker::State::Metadata(const common::BlockHeader& header) const {
  common::OrdererBlockMetadata value;
  value.mutable_last_config()->set_index(last_config);
  common::Metadata metadata;
  if (height > 0) {
    const std::uint64_t orderers = network.orderer_organization().nodes.size();
    etcdraft::BlockMetadata raft;
    for (std::uint64_t id = 1; id <= orderers; ++id) raft.add_consenter_ids(id);
    raft.set_next_consenter_id(orderers + 1);
    // raft_index stays 0: no raft log holds these blocks, and an orderer with a log of its own takes them as given.
    common::Metadata consenter;  // without signatures: the form that older orderers wrote into a slot of its own
    consenter.set_value(Encode(raft));
    value.set_consenter_metadata(Encode(consenter));
  }
  metadata.set_value(Encode(value));
  if (height > 0) {
    common::MetadataSignature& signature = *metadata.add_signatures();
    signature.set_signature_header(
        Encode(MakeSignatureHeader(network, Leader(), fmt::format("{} block {}", options.name, height))));
    signature.set_signature(Leader().key.Sign(metadata.value() + signature.signature_header() + HeaderBytes(header)));
  }
  return Encode(metadata);
}

std::string BlockMaker::State::Finish(const std::vector<std::string>& envelopes) {
  common::Block block = BlockOf(envelopes);
  common::BlockHeader& header = *block.mutable_header();
  header.set_number(height);
  header.set_previous_hash(previous_hash);
  block.mutable_metadata()->set_metadata(0, Metadata(header));
  previous_hash = crypto::Sha256(HeaderBytes(header)).ToString();
  ++height;
  return Encode(block);
}

void BlockMaker::State::MakeGenesis() {
  *config.mutable_channel_group() = ChannelGroup(network, options);
  genesis = Finish({GenesisEnvelope(options.name, config, MakeNonce(network, options.name + " genesis"), TimeOf(0))});
}

std::string GenesisBlock(const std::string& channel, const common::ConfigGroup& group, base::WallTime time) {
  common::Config config;
  *config.mutable_channel_group() = group;
  const std::string nonce = crypto::Sha256(channel + Encode(group)).ToString();
  common::Block block = BlockOf({GenesisEnvelope(channel, config, nonce, time)});
  common::OrdererBlockMetadata value;
  value.mutable_last_config();
  common::Metadata metadata;
  metadata.set_value(Encode(value));
  block.mutable_metadata()->set_metadata(0, Encode(metadata));
  return Encode(block);
}

// `endorsements`: by peers of so many organisations. `index`: its place in the next block.
std::string BlockMaker::State::MakeEndorserTransaction(Invocation invocation, std::size_t endorsements,
                                                       std::size_t index) const {
  const std::vector<Organization>& organizations = network.organizations();
  const std::size_t turn = static_cast<std::size_t>(height) + index;
  const std::vector<Member>& users = organizations[turn % organizations.size()].users;
  TransactionRequest request;
  request.channel = options.name;
  request.time = TimeOf(height);
  request.client = &users[users.size() > 1 ? 1 + turn / organizations.size() % (users.size() - 1) : 0];
  for (std::size_t i = 0; i < std::min(endorsements, organizations.size()); ++i) {
    const std::vector<Member>& peers = organizations[(turn + i) % organizations.size()].nodes;
    if (!peers.empty()) request.endorsers.push_back(&peers[turn / organizations.size() % peers.size()]);
  }
  request.nonce_label = fmt::format("{} transaction {} {}", options.name, height, index);
  request.invocation = std::move(invocation);
  return MakeTransaction(network, request);
}

// Changes the configuration, and names the change in the update: what it relies on in the read set, what it writes in
// the write set, each group with the version that it has.
void BlockMaker::State::Apply(const ConfigChange& change, const common::ConfigGroup& before,
                              common::ConfigUpdate& update) {
  UpdatedGroup group{&before, config.mutable_channel_group(), update.mutable_read_set(), update.mutable_write_set()};
  group.read->set_version(before.version());
  group.write->set_version(group.after->version());
  const std::size_t depth = change.group.size() - (change.key.empty() ? 1 : 0);
  for (std::size_t i = 0; i < depth; ++i) group = EnterGroup(group, change.group[i]);
  if (change.key.empty()) {
    RaiseGroupVersion(group);
    group.after->mutable_groups()->erase(change.group.back());
    group.write->mutable_groups()->erase(change.group.back());
    return;
  }
  const bool is_new = group.before == nullptr || !group.before->values().contains(change.key);
  if (is_new) RaiseGroupVersion(group);
  common::ConfigValue& value = (*group.after->mutable_values())[change.key];
  value.set_version(is_new ? 0 : group.before->values().at(change.key).version() + 1);
  value.set_value(change.value);
  value.set_mod_policy("Admins");
  (*group.write->mutable_values())[change.key] = value;
}

// Returns an envelope of type CONFIG_UPDATE.
std::string BlockMaker::State::MakeUpdate(const std::vector<ConfigChange>& changes,
                                          const std::vector<const Member*>& signers) {
  common::ConfigUpdate update;
  update.set_channel_id(options.name);
  const common::ConfigGroup before = config.channel_group();
  for (const ConfigChange& change : changes) Apply(change, before, update);
  common::ConfigUpdateEnvelope envelope;
  envelope.set_config_update(Encode(update));
  const std::string label = fmt::format("{} update {}", options.name, height);
  for (const Member* admin : signers) {
    common::ConfigSignature& signature = *envelope.add_signatures();
    signature.set_signature_header(Encode(MakeSignatureHeader(network, *admin, label + " " + admin->name)));
    signature.set_signature(admin->key.Sign(signature.signature_header() + envelope.config_update()));
  }
  const Member& submitter = network.orderer_organization().admin();
  return MakeEnvelope(MakeChannelHeader(common::CONFIG_UPDATE, options.name, TimeOf(height)),
                      MakeSignatureHeader(network, submitter, label), Encode(envelope), &submitter);
}

BlockMaker::BlockMaker(const Network& network, const ChannelOptions& options)
    : state_(new State{.network = network, .options = options}) {
  state_->MakeGenesis();
}

BlockMaker::~BlockMaker() = default;

const std::string& BlockMaker::genesis() const { return state_->genesis; }

const std::string& BlockMaker::last_update() const { return state_->last_update; }

std::uint64_t BlockMaker::height() const { return state_->height; }

std::string BlockMaker::Invoke(const std::vector<Invocation>& invocations) {
  const std::size_t majority = state_->network.organizations().size() / 2 + 1;
  std::vector<std::string> envelopes;
  for (const Invocation& invocation : invocations) {
    envelopes.push_back(state_->MakeEndorserTransaction(invocation, majority, envelopes.size()));
  }
  return state_->Finish(envelopes);
}

std::string BlockMaker::Next(const BlockShape& shape) {
  std::vector<std::string> envelopes;
  for (std::size_t i = 0; i < shape.transactions; ++i) {
    envelopes.push_back(
        state_->MakeEndorserTransaction(WriteOwnKey(height(), i, shape.value_bytes), shape.endorsements, i));
  }
  return state_->Finish(envelopes);
}

std::string BlockMaker::NextConfig(const std::vector<ConfigChange>& changes) {
  return NextConfig(changes, state_->Admins());
}

std::string BlockMaker::NextConfig(const std::vector<ConfigChange>& changes,
                                   const std::vector<const Member*>& signers) {
  State& state = *state_;
  common::ConfigEnvelope envelope;
  state.last_update = state.MakeUpdate(changes, signers);
  envelope.mutable_last_update()->ParseFromString(state.last_update);
  state.config.set_sequence(state.config.sequence() + 1);
  *envelope.mutable_config() = state.config;
  state.last_config = state.height;
  const common::SignatureHeader creator = MakeSignatureHeader(
      state.network, state.Leader(), fmt::format("{} configuration {}", state.options.name, state.height));
  return state.Finish({MakeEnvelope(MakeChannelHeader(common::CONFIG, state.options.name, state.TimeOf(state.height)),
                                    creator, Encode(envelope), &state.Leader())});
}

}  // namespace grapevine::testnet
