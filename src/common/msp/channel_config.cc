#include "msp/channel_config.h"

#include <algorithm>
#include <span>
#include <utility>

#include "common/configtx.pb.h"
#include "common/configuration.pb.h"
#include "msp/block.h"
#include "msp/block_problem.h"
#include "msp/certificate_fields.h"
#include "msp/config_message.h"
#include "msp/config_troubles.h"
#include "msp/config_values.h"
#include "msp/consenters.h"
#include "msp/default_policies.h"
#include "msp/msp_config.pb.h"
#include "orderer/configuration.pb.h"
#include "peer/configuration.pb.h"
#include "wire/field_reader.h"

namespace grapevine::msp {

namespace {

using base::ErrorCode;
using base::Fail;
using base::Result;
using ::common::ConfigGroup;

constexpr char kMspKey[] = "MSP";
constexpr char kCapabilitiesKey[] = "Capabilities";
constexpr char kOrderersKey[] = "Orderers";
constexpr char kEndpointsKey[] = "Endpoints";
constexpr std::uint32_t kFabricMspType = 0;
constexpr std::uint32_t kIdemixMspType = 1;

// A value that a group may have, and whether its bytes decode as the message that belongs there.
struct KnownValue {
  const char* key;
  bool (*decodes)(const std::string&);
};

template <typename T>
bool Decodes(const std::string& bytes) {
  T message;
  return DecodeConfigMessage(bytes, message);
}

constexpr KnownValue kChannelValues[] = {
    {"HashingAlgorithm", Decodes<::common::HashingAlgorithm>},
    {"BlockDataHashingStructure", Decodes<::common::BlockDataHashingStructure>},
    {"OrdererAddresses", Decodes<::common::OrdererAddresses>},
    {"Consortium", Decodes<::common::Consortium>},
    {kCapabilitiesKey, Decodes<::common::Capabilities>},
    {kOrderersKey, Decodes<::common::Orderers>},
};
constexpr KnownValue kOrdererValues[] = {
    {"ConsensusType", Decodes<::orderer::ConsensusType>},
    {"BatchSize", Decodes<::orderer::BatchSize>},
    {"BatchTimeout", Decodes<::orderer::BatchTimeout>},
    {"KafkaBrokers", Decodes<::orderer::KafkaBrokers>},
    {"ChannelRestrictions", Decodes<::orderer::ChannelRestrictions>},
    {kCapabilitiesKey, Decodes<::common::Capabilities>},
    {kOrderersKey, Decodes<::common::Orderers>},
};
constexpr KnownValue kOrdererOrganizationValues[] = {
    {kMspKey, Decodes<::msp::MSPConfig>},
    {kEndpointsKey, Decodes<::common::OrdererAddresses>},
};
constexpr KnownValue kConsortiumOrganizationValues[] = {{kMspKey, Decodes<::msp::MSPConfig>}};
constexpr KnownValue kApplicationValues[] = {
    {"ACLs", Decodes<::protos::ACLs>},
    {kCapabilitiesKey, Decodes<::common::Capabilities>},
};
constexpr KnownValue kApplicationOrganizationValues[] = {
    {kMspKey, Decodes<::msp::MSPConfig>},
    {"AnchorPeers", Decodes<::protos::AnchorPeers>},
};

// The capabilities that this version supports. A peer that meets another one must stop using the channel.
const std::set<std::string> kKnownChannelCapabilities = {"V1_1", "V1_3", "V1_4_2", "V1_4_3", "V2_0", "V3_0"};
const std::set<std::string> kKnownApplicationCapabilities = {
    "V1_1", "V1_2", "V1_3", "V1_4_2", "V2_0", "V2_5", "V1_1_PVTDATA_EXPERIMENTAL", "V1_1_RESOURCETREE_EXPERIMENTAL"};

// Protocol buffers' maps have no order; errors and lists shall not depend on that.
template <typename Map>
auto Sorted(const Map& map) {
  std::map<std::string, const typename Map::mapped_type*> sorted;
  for (const auto& [key, value] : map) sorted.emplace(key, &value);
  return sorted;
}

Result<void> CheckValues(const std::string& path, const ConfigGroup& group, std::span<const KnownValue> known) {
  for (const auto& [key, value] : Sorted(group.values())) {
    const auto found = std::ranges::find_if(known, [&](const KnownValue& candidate) { return key == candidate.key; });
    if (found == known.end()) return Fail(ErrorCode::kInvalid, "{}: unknown value '{}'", path, key);
    if (!found->decodes(value->value())) return Fail(ErrorCode::kInvalid, "{}: value '{}' does not decode", path, key);
  }
  return {};
}

// The decoded value, or a default one if the group does not have it. CheckValues has seen that it decodes.
template <typename T>
T ValueOf(const ConfigGroup& group, const char* key) {
  T message;
  if (const auto found = group.values().find(key); found != group.values().end()) {
    DecodeConfigMessage(found->second.value(), message);
  }
  return message;
}

std::set<std::string> CapabilitiesOf(const ConfigGroup& group) {
  std::set<std::string> names;
  const auto capabilities = ValueOf<::common::Capabilities>(group, kCapabilitiesKey);
  for (const auto& [name, unused] : capabilities.capabilities()) names.insert(name);
  return names;
}

Result<void> CheckCapabilities(const std::string& path, const std::set<std::string>& required,
                               const std::set<std::string>& known) {
  for (const std::string& name : required) {
    if (!known.contains(name)) return Fail(ErrorCode::kInvalid, "{}: capability '{}' is not known here", path, name);
  }
  return {};
}

// The highest capability wins.
MspVersion VersionFor(const std::set<std::string>& capabilities) {
  if (capabilities.contains("V3_0")) return MspVersion::kV3_0;
  if (capabilities.contains("V1_4_3") || capabilities.contains("V2_0")) return MspVersion::kV1_4_3;
  if (capabilities.contains("V1_3") || capabilities.contains("V1_4_2")) return MspVersion::kV1_3;
  return capabilities.contains("V1_1") ? MspVersion::kV1_1 : MspVersion::kV1_0;
}

// Returns whether the channel has the capability V1_4_2 or a later one.
bool HasVersion142(const std::set<std::string>& capabilities) {
  return std::ranges::any_of(std::initializer_list<const char*>{"V1_4_2", "V1_4_3", "V2_0", "V3_0"},
                             [&](const char* name) { return capabilities.contains(name); });
}

// Only the name of an IdemixMSPConfig is decoded here. An MSP of an unknown type counts as one of Idemix without a key,
// because its identities cannot be verified either.
bool DecodeMspDefinition(const ::msp::MSPConfig& config, ::msp::FabricMSPConfig& definition) {
  if (config.type() == kFabricMspType) return DecodeConfigMessage(config.config(), definition);
  wire::FieldReader reader(config.config());
  while (reader.Next()) {
    if (reader.field().IsBytes(1)) definition.set_name(std::string(reader.field().bytes));
  }
  return !reader.malformed() && wire::IsUtf8(definition.name());
}

PolicyGroup PoliciesOf(const ConfigGroup& group) {
  PolicyGroup policies;
  for (const auto& [name, config] : group.policies()) {
    policies.policies.emplace(name, PolicyGroup::Definition{config.policy().type(), config.policy().value()});
  }
  for (const auto& [name, child] : group.groups()) policies.groups.emplace(name, PoliciesOf(child));
  return policies;
}

}  // namespace

// Fills a ChannelConfig from the tree, in the order in which later parts need earlier ones.
class ChannelConfigBuilder {
 public:
  static const auto& ConsentersOf(const ChannelConfig& config) { return config.consenters_; }

  ChannelConfigBuilder(std::string channel_id, std::uint64_t block_number, std::shared_ptr<const ::common::Config> tree,
                       ChannelConfig::Relatives relatives)
      : root_(tree->channel_group()), relatives_(relatives) {
    config_->channel_id_ = std::move(channel_id);
    config_->sequence_ = tree->sequence();
    config_->block_number_ = block_number;
    config_->tree_ = std::move(tree);
  }

  Result<ChannelConfigPtr> Build() {
    GRAPEVINE_TRY(ReadChannel());
    if (const auto* group = Child("Application"); group != nullptr) {
      GRAPEVINE_TRY(ReadApplication(*group));
    }
    if (const auto* group = Child("Orderer"); group != nullptr) {
      GRAPEVINE_TRY(ReadOrderer(*group));
    }
    if (const auto* group = Child("Consortiums"); group != nullptr) {
      GRAPEVINE_TRY(ReadConsortiums(*group));
    }
    GRAPEVINE_TRY(MakeMspManager());
    CollectTlsAuthorities();
    GRAPEVINE_TRY(ReadOrdererAddresses());
    PolicyGroup definitions = PoliciesOf(root_);
    definitions.policies[kDefaultLifecyclePolicy] = {
        ::common::Policy::SIGNATURE, EncodeMembersPolicy(application_msp_ids_.size() / 2 + 1, application_msp_ids_)};
    GRAPEVINE_ASSIGN(config_->policies_, PolicyTree::Create(definitions, config_->msp_manager_));
    config_->troubles_ = FindConfigTroubles(root_, *config_->msp_manager_);
    return config_;
  }

 private:
  struct MspDefinition {
    std::string path;
    ::msp::MSPConfig config;
    ::msp::FabricMSPConfig fabric;
  };

  const ConfigGroup* Child(const char* name) const {
    const auto found = root_.groups().find(name);
    return found == root_.groups().end() ? nullptr : &found->second;
  }

  Result<void> ReadChannel() {
    for (const auto& [name, unused] : Sorted(root_.groups())) {
      if (name != "Application" && name != "Orderer" && name != "Consortiums") {
        return Fail(ErrorCode::kInvalid, "/Channel: unknown group '{}'", name);
      }
    }
    GRAPEVINE_TRY(CheckValues("/Channel", root_, kChannelValues));
    const std::string hash = ValueOf<::common::HashingAlgorithm>(root_, "HashingAlgorithm").name();
    if (hash != "SHA256" && hash != "SHA3_256") {
      return Fail(ErrorCode::kInvalid, "/Channel: hashing algorithm '{}'; expected SHA256 or SHA3_256", hash);
    }
    const auto structure = ValueOf<::common::BlockDataHashingStructure>(root_, "BlockDataHashingStructure");
    if (structure.width() != 0xffffffffU) {
      return Fail(ErrorCode::kInvalid, "/Channel: block data hashing width {}; expected 2^32 - 1", structure.width());
    }
    config_->channel_capabilities_ = CapabilitiesOf(root_);
    return CheckCapabilities("/Channel", config_->channel_capabilities_, kKnownChannelCapabilities);
  }

  Result<void> ReadApplication(const ConfigGroup& application) {
    const std::string path = "/Channel/Application";
    GRAPEVINE_TRY(CheckValues(path, application, kApplicationValues));
    config_->application_capabilities_ = CapabilitiesOf(application);
    GRAPEVINE_TRY(CheckCapabilities(path, config_->application_capabilities_, kKnownApplicationCapabilities));
    const auto acls = ValueOf<::protos::ACLs>(application, "ACLs");
    for (const auto& [resource, acl] : acls.acls()) config_->acls_.emplace(resource, acl.policy_ref());

    for (const auto& [name, group] : Sorted(application.groups())) {
      GRAPEVINE_ASSIGN(const auto& msp_id, ReadOrganization(path + "/" + name, *group, kApplicationOrganizationValues));
      application_msp_ids_.push_back(msp_id);
      ApplicationOrganization& organization = config_->application_organizations_[msp_id];
      organization.msp_id = msp_id;
      organization.group = name;
      const auto anchors = ValueOf<::protos::AnchorPeers>(*group, "AnchorPeers");
      for (const ::protos::AnchorPeer& anchor : anchors.anchor_peers()) {
        if (anchor.host().empty() || anchor.port() <= 0 || anchor.port() > 0xffff) continue;
        organization.anchor_peers.push_back({anchor.host(), static_cast<std::uint16_t>(anchor.port())});
      }
    }
    return {};
  }

  Result<void> ReadOrderer(const ConfigGroup& orderer) {
    const std::string path = "/Channel/Orderer";
    GRAPEVINE_TRY(CheckValues(path, orderer, kOrdererValues));
    const auto consensus = ValueOf<::orderer::ConsensusType>(orderer, "ConsensusType");
    config_->consensus_type_ = consensus.type();
    config_->in_maintenance_ = consensus.state() == ::orderer::ConsensusType::STATE_MAINTENANCE;
    const auto orderers = ValueOf<::common::Orderers>(orderer, kOrderersKey);
    for (const ::common::Consenter& consenter : orderers.consenter_mapping()) {
      config_->consenters_.try_emplace(consenter.id(),
                                       Consenter{consenter.id(), consenter.msp_id(), consenter.identity()});
    }
    for (const auto& [name, group] : Sorted(orderer.groups())) {
      const std::string group_path = path + "/" + name;
      GRAPEVINE_ASSIGN(const auto& msp_id, ReadOrganization(group_path, *group, kOrdererOrganizationValues));
      const auto endpoints = ValueOf<::common::OrdererAddresses>(*group, kEndpointsKey);
      if (group->values().contains(kEndpointsKey) && !HasVersion142(config_->channel_capabilities_)) {
        return Fail(ErrorCode::kInvalid, "{}: value 'Endpoints' needs channel capability V1_4_2 or later", group_path);
      }
      config_->orderer_organizations_[name] = {
          msp_id, {endpoints.addresses().begin(), endpoints.addresses().end()}, {}};
    }
    return {};
  }

  // Only a system channel has consortiums. Their members sign its updates.
  Result<void> ReadConsortiums(const ConfigGroup& consortiums) {
    for (const auto& [consortium, members] : Sorted(consortiums.groups())) {
      for (const auto& [name, group] : Sorted(members->groups())) {
        const std::string path = fmt::format("/Channel/Consortiums/{}/{}", consortium, name);
        GRAPEVINE_TRY(ReadOrganization(path, *group, kConsortiumOrganizationValues));
      }
    }
    return {};
  }

  // Notes the organisation's MSP and returns its id.
  Result<std::string> ReadOrganization(const std::string& path, const ConfigGroup& group,
                                       std::span<const KnownValue> known) {
    if (!group.groups().empty()) return Fail(ErrorCode::kInvalid, "{}: an organisation cannot have groups", path);
    GRAPEVINE_TRY(CheckValues(path, group, known));
    MspDefinition definition{path, ValueOf<::msp::MSPConfig>(group, kMspKey), {}};
    if (!DecodeMspDefinition(definition.config, definition.fabric)) {
      return Fail(ErrorCode::kInvalid, "{}: the definition of its MSP does not decode", path);
    }
    std::string msp_id = definition.fabric.name();
    if (msp_id.empty()) return Fail(ErrorCode::kInvalid, "{}: its MSP has no name", path);
    const auto [known_msp, added] = msps_.try_emplace(msp_id, std::move(definition));
    if (!added && (known_msp->second.config.type() != ValueOf<::msp::MSPConfig>(group, kMspKey).type() ||
                   known_msp->second.config.config() != ValueOf<::msp::MSPConfig>(group, kMspKey).config())) {
      return Fail(ErrorCode::kInvalid, "{} and {} define MSP '{}' differently", known_msp->second.path, path, msp_id);
    }
    return msp_id;
  }

  Result<void> MakeMspManager() {
    std::vector<MspPtr> msps;
    for (const auto& [msp_id, definition] : msps_) {
      const bool is_idemix = definition.config.type() != kFabricMspType;
      const bool is_known = !is_idemix || definition.config.type() == kIdemixMspType;
      const base::ByteView encoded = is_known ? base::ByteView(definition.config.config()) : base::ByteView();
      const auto digest = crypto::Sha256({is_idemix ? "idemix" : "x509", encoded});
      config_->msp_definitions_.emplace(msp_id, digest);
      MspPtr shared = FindShared(msp_id, digest);
      if (shared == nullptr && is_idemix) {
        shared = Msp::CreateIdemix(msp_id, encoded, VersionFor(config_->channel_capabilities_));
      } else if (shared == nullptr) {
        auto msp = Msp::Create(definition.fabric, VersionFor(config_->channel_capabilities_));
        if (!msp) return base::Wrap(msp.error(), "{}: MSP '{}'", definition.path, msp_id);
        shared = std::move(*msp);
      }
      msps.push_back(std::move(shared));
    }
    GRAPEVINE_ASSIGN(config_->msp_manager_, MspManager::Create(std::move(msps)));
    return {};
  }

  // Null if no relative has this MSP.
  MspPtr FindShared(const std::string& msp_id, const crypto::Digest& definition) const {
    const MspVersion version = VersionFor(config_->channel_capabilities_);
    for (const ChannelConfigPtr& relative : relatives_) {
      const auto known = relative->msp_definitions_.find(msp_id);
      if (known == relative->msp_definitions_.end() || known->second != definition) continue;
      const MspPtr& msp = relative->msp_manager_->msps().at(msp_id);
      if (msp->version() == version) return msp;
    }
    return nullptr;
  }

  std::vector<CertificatePtr> TlsAuthoritiesOf(const std::string& msp_id) const {
    const Msp* msp = config_->msp_manager_->Find(msp_id);
    if (msp == nullptr) return {};
    std::vector<CertificatePtr> authorities = msp->tls_roots();
    authorities.insert(authorities.end(), msp->tls_intermediates().begin(), msp->tls_intermediates().end());
    // One organisation's unusable authority must not keep the others from being trusted.
    std::erase_if(authorities, [](const CertificatePtr& authority) { return !IsReadByOpenSsl(*authority); });
    return authorities;
  }

  void CollectTlsAuthorities() {
    for (const auto& [msp_id, unused] : config_->application_organizations_) {
      const auto authorities = TlsAuthoritiesOf(msp_id);
      config_->application_tls_authorities_.insert(config_->application_tls_authorities_.end(), authorities.begin(),
                                                   authorities.end());
    }
    for (auto& [unused, organization] : config_->orderer_organizations_) {
      organization.tls_authorities = TlsAuthoritiesOf(organization.msp_id);
    }
  }

  Result<void> ReadOrdererAddresses() {
    const auto global = ValueOf<::common::OrdererAddresses>(root_, "OrdererAddresses");
    config_->orderer_addresses_.assign(global.addresses().begin(), global.addresses().end());
    if (!config_->has_bft_rules()) return {};
    if (!global.addresses().empty()) {
      return Fail(ErrorCode::kInvalid, "/Channel: with capability V3_0 'OrdererAddresses' must be empty");
    }
    for (const auto& [name, organization] : config_->orderer_organizations_) {
      if (!organization.addresses.empty()) continue;
      return Fail(ErrorCode::kInvalid, "/Channel/Orderer/{}: with capability V3_0 it must have 'Endpoints'", name);
    }
    return {};
  }

  const ConfigGroup& root_;
  const ChannelConfig::Relatives relatives_;
  std::shared_ptr<ChannelConfig> config_{new ChannelConfig};
  std::map<std::string, MspDefinition> msps_;     // by MSP id
  std::vector<std::string> application_msp_ids_;  // one for each group
};

namespace {

Result<ChannelConfigPtr> ReadChannelConfig(std::string channel_id, std::uint64_t block_number,
                                           base::ByteView config_envelope, ChannelConfig::Relatives relatives) {
  ::common::ConfigEnvelope envelope;
  if (!DecodeConfigMessage(config_envelope, envelope, UnknownFields::kKept)) {
    return Fail(ErrorCode::kInvalid, "channel '{}': not a common.ConfigEnvelope", channel_id);
  }
  if (!envelope.config().has_channel_group()) {
    return Fail(ErrorCode::kInvalid, "channel '{}': the configuration has no channel group", channel_id);
  }
  auto tree = std::make_shared<const ::common::Config>(std::move(*envelope.mutable_config()));
  auto config = ChannelConfigBuilder(channel_id, block_number, std::move(tree), relatives).Build();
  if (!config) return base::Wrap(config.error(), "configuration of channel '{}'", channel_id);
  return config;
}

}  // namespace

Result<ChannelConfigPtr> ChannelConfig::FromBlock(base::ByteView serialized, Relatives relatives) {
  const auto block = ParseBlock(serialized);
  if (!block || !IsConfigBlock(*block)) return Fail(ErrorCode::kInvalid, "{}", DescribeNonConfigBlock(serialized));
  const base::ByteView transaction = block->transactions.front();
  return ReadChannelConfig(InspectTransaction(transaction)->channel_id, block->header.number,
                           *TransactionData(transaction), relatives);
}

Result<ChannelConfigPtr> ChannelConfig::FromEnvelope(std::string channel_id, base::ByteView config_envelope,
                                                     Relatives relatives) {
  return ReadChannelConfig(std::move(channel_id), 0, config_envelope, relatives);
}

bool KnowsCapabilitiesOf(const ConfigGroup& channel) {
  const auto application = channel.groups().find("Application");
  return std::ranges::includes(kKnownChannelCapabilities, CapabilitiesOf(channel)) &&
         (application == channel.groups().end() ||
          std::ranges::includes(kKnownApplicationCapabilities, CapabilitiesOf(application->second)));
}

bool AllowsMigration(const ConfigGroup& channel) { return HasVersion142(CapabilitiesOf(channel)); }

std::string ConsensusTypeOf(const ConfigGroup& orderer) {
  return ValueOf<::orderer::ConsensusType>(orderer, "ConsensusType").type();
}

std::string MspIdOfGroup(const ConfigGroup& organization) {
  ::msp::FabricMSPConfig definition;
  const bool decodes = DecodeMspDefinition(ValueOf<::msp::MSPConfig>(organization, kMspKey), definition);
  return decodes ? definition.name() : std::string();
}

std::size_t CountConsenters(const ChannelConfig& config) { return ChannelConfigBuilder::ConsentersOf(config).size(); }

const Consenter* ChannelConfig::FindConsenter(std::uint32_t id) const {
  const auto found = consenters_.find(id);
  return found == consenters_.end() ? nullptr : &found->second;
}

}  // namespace grapevine::msp
