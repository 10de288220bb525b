#include "ordering/channel_rules.h"

#include <algorithm>
#include <array>
#include <span>
#include <string_view>
#include <utility>

#include "base/duration.h"
#include "common/configuration.pb.h"
#include "msp/block.h"
#include "orderer/configuration.pb.h"
#include "orderer/etcdraft/configuration.pb.h"
#include "ordering/config_tree.h"
#include "ordering/decode.h"

namespace grapevine::ordering {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

constexpr std::string_view kOrdererKeys[] = {kConsensusTypeValue,   "BatchSize", "BatchTimeout",    "KafkaBrokers",
                                             "ChannelRestrictions", "Orderers",  kCapabilitiesValue};
constexpr std::string_view kOrdererCapabilities[] = {"V1_1", "V1_4_2", "V2_0"};
constexpr std::string_view kChannelCapabilities[] = {"V1_1", "V1_3", "V1_4_2", "V1_4_3", "V2_0", "V3_0"};
constexpr char kBft[] = "BFT";

Result<BatchSize> ReadBatchSize(const ::common::ConfigGroup& group) {
  const auto value = ValueOf<::orderer::BatchSize>(group, "BatchSize");
  for (const auto& [name, number] : {std::pair("max message count", value.max_message_count()),
                                     std::pair("absolute max bytes", value.absolute_max_bytes()),
                                     std::pair("preferred max bytes", value.preferred_max_bytes())}) {
    if (number == 0)
      return Fail(ErrorCode::kInvalid, "Attempted to set the batch size {} to an invalid value: 0", name);
  }
  if (value.preferred_max_bytes() > value.absolute_max_bytes()) {
    return Fail(ErrorCode::kInvalid,
                "Attempted to set the batch size preferred max bytes ({}) greater than the absolute max bytes ({}).",
                value.preferred_max_bytes(), value.absolute_max_bytes());
  }
  return BatchSize{.max_message_count = value.max_message_count(),
                   .absolute_max_bytes = value.absolute_max_bytes(),
                   .preferred_max_bytes = value.preferred_max_bytes()};
}

// The timeout has no effect here, but Fabric's peers refuse a configuration with a wrong one.
Result<void> CheckBatchTimeout(const ::common::ConfigGroup& group) {
  const std::string text = ValueOf<::orderer::BatchTimeout>(group, "BatchTimeout").timeout();
  const auto timeout = base::ParseDuration(text);
  if (!timeout || base::LacksUnit(text) || text.contains(' ')) {
    return Fail(ErrorCode::kInvalid, "Attempted to set the batch timeout to a invalid value: '{}'", text);
  }
  if (*timeout > base::Duration::zero()) return {};
  return Fail(ErrorCode::kInvalid, "Attempted to set the batch timeout to a non-positive value: {}",
              base::FormatDuration(*timeout));
}

Result<BatchSize> ReadOrdererValues(const ::common::ConfigGroup& group) {
  for (const auto& [key, value] : group.values()) {
    if (std::ranges::count(kOrdererKeys, key) != 0) continue;
    return Fail(ErrorCode::kInvalid, "failed to deserialize values: Unexpected key {}", key);
  }
  auto batch_size = ReadBatchSize(group);
  if (!batch_size) return batch_size;
  GRAPEVINE_TRY(CheckBatchTimeout(group));
  return batch_size;
}

Result<void> CheckSupported(const ::common::ConfigGroup& group, const char* kind, const char* title,
                            std::span<const std::string_view> known) {
  const auto required = ValueOf<::common::Capabilities>(group, kCapabilitiesValue);
  for (const auto& [name, unused] : required.capabilities()) {
    if (std::ranges::count(known, name) != 0) continue;
    return Fail(ErrorCode::kInvalid,
                "config update is not compatible: config requires unsupported {0} capabilities: {1}: {1}", kind,
                fmt::format("{} capability {} is required but not supported", title, name));
  }
  return {};
}

// Fabric's peers stop at a configuration that uses what its capabilities do not allow.
Result<void> CheckCapabilitiesSuffice(const ::common::ConfigGroup& root) {
  const auto has_any = [](const ::common::ConfigGroup& group, std::initializer_list<const char*> names) {
    const auto required = ValueOf<::common::Capabilities>(group, kCapabilitiesValue);
    return std::ranges::any_of(names, [&](const char* name) { return required.capabilities().contains(name); });
  };
  const ::common::ConfigGroup& application = ChildOf(root, kApplicationGroup);
  if (!ChildOf(root, kOrdererGroup).values().contains(kCapabilitiesValue) &&
      (root.values().contains(kCapabilitiesValue) || application.values().contains(kCapabilitiesValue))) {
    return Fail(ErrorCode::kInvalid, "cannot enable channel or application capabilities without orderer support first");
  }
  if (application.values().contains("ACLs") && !has_any(application, {"V1_2", "V1_3", "V1_4_2", "V2_0", "V2_5"})) {
    return Fail(ErrorCode::kInvalid, "ACLs may not be specified without the required capability");
  }
  if (!has_any(root, {"V1_4_2", "V1_4_3", "V2_0", "V3_0"}) &&
      ValueOf<::common::OrdererAddresses>(root, "OrdererAddresses").addresses().empty()) {
    return Fail(ErrorCode::kInvalid, "Must set some OrdererAddresses");
  }
  return {};
}

// Peers may know capabilities of the application that this program does not, so their names are left out.
Result<msp::ChannelConfigPtr> ReadMembers(const std::string& channel, const ::common::Config& tree,
                                          const ChannelRules* previous) {
  ::common::ConfigEnvelope envelope;
  *envelope.mutable_config() = tree;
  auto& groups = *envelope.mutable_config()->mutable_channel_group()->mutable_groups();
  if (const auto application = groups.find(kApplicationGroup); application != groups.end()) {
    if (!ValueOf<::common::Capabilities>(application->second, kCapabilitiesValue).capabilities().empty()) {
      application->second.mutable_values()->erase(kCapabilitiesValue);
    }
  }
  msp::ChannelConfig::Relatives relatives;
  if (previous != nullptr) relatives = {&previous->config, 1};
  return msp::ChannelConfig::FromEnvelope(channel, envelope.SerializeAsString(), relatives);
}

// An update must not give the channel an MSP that the newest releases of Fabric refuse. One that it has may stay.
Result<void> CheckNoMspBecomesOutdated(const msp::ChannelConfig& before, const msp::ChannelConfig& after) {
  for (const auto& [id, msp] : after.msp_manager().msps()) {
    const msp::Msp* const earlier = before.msp_manager().Find(id);
    if (earlier == nullptr || earlier->CheckLoadedByNewest()) {
      GRAPEVINE_TRY(msp->CheckLoadedByNewest());
    }
  }
  return {};
}

std::vector<std::string> ConsentersOf(const ::common::ConfigGroup& group) {
  std::vector<std::string> certificates;
  const auto consensus = ValueOf<::orderer::ConsensusType>(group, kConsensusTypeValue);
  if (::etcdraft::ConfigMetadata raft; consensus.type() == kRaftType && Decode(consensus.metadata(), raft)) {
    for (const auto& consenter : raft.consenters()) certificates.push_back(consenter.server_tls_cert());
  } else if (consensus.type() == kBft) {
    const auto orderers = ValueOf<::common::Orderers>(group, "Orderers");
    for (const auto& consenter : orderers.consenter_mapping()) certificates.push_back(consenter.server_tls_cert());
  }
  return certificates;
}

}  // namespace

Result<ChannelRulesPtr> MakeRules(const std::string& channel, ::common::Config tree, const ChannelRules* previous) {
  auto rules = std::make_shared<ChannelRules>();
  rules->tree = std::move(tree);
  const ::common::ConfigGroup& root = rules->tree.channel_group();
  if (!root.groups().contains(kOrdererGroup)) {
    return Fail(ErrorCode::kInvalid, "config update is not compatible: config does not contain orderer config");
  }
  const ::common::ConfigGroup& group = ChildOf(root, kOrdererGroup);
  const auto batch_size = ReadOrdererValues(group);
  if (!batch_size) {
    return base::Wrap(batch_size.error(),
                      "initializing channelconfig failed: could not create channel Orderer sub-group config");
  }
  auto supported = CheckSupported(group, "orderer", "Orderer", kOrdererCapabilities);
  if (supported) supported = CheckSupported(root, "channel", "Channel", kChannelCapabilities);
  if (!supported) return std::unexpected(supported.error());
  if (const auto suffice = CheckCapabilitiesSuffice(root); !suffice) {
    return base::Wrap(suffice.error(), "initializing channelconfig failed");
  }
  auto config = ReadMembers(channel, rules->tree, previous);
  if (!config) return base::Wrap(config.error(), "initializing channelconfig failed");
  if (const auto kept = previous != nullptr ? CheckNoMspBecomesOutdated(*previous->config, **config) : Result<void>();
      !kept) {
    return base::Wrap(kept.error(), "initializing channelconfig failed");
  }

  rules->config = std::move(*config);
  rules->batch_size = *batch_size;
  rules->checks_expiry = !ValueOf<::common::Capabilities>(group, kCapabilitiesValue).capabilities().empty();
  rules->consenters = ConsentersOf(group);
  return rules;
}

Result<ChannelRulesPtr> RulesOfBlock(base::ByteView block) {
  const auto view = msp::ParseBlock(block);
  if (!view || !msp::IsConfigBlock(*view)) return Fail(ErrorCode::kInvalid, "block is not a config block");
  const base::ByteView transaction = view->transactions.front();
  const auto data = msp::TransactionData(transaction);
  ::common::ConfigEnvelope envelope;
  if (!data || !Decode(*data, envelope)) {
    return Fail(ErrorCode::kInvalid, "error unmarshalling ConfigEnvelope: {}", kMalformed);
  }
  return MakeRules(msp::InspectTransaction(transaction)->channel_id, std::move(*envelope.mutable_config()));
}

Result<void> CheckSingleConsenter(const ChannelRules& rules) {
  const std::string& type = rules.config->consensus_type();
  if (type != kRaftType && type != kBft) {
    return Fail(ErrorCode::kInvalid, "the consensus type is '{}'; use etcdraft with one consenter", type);
  }
  if (rules.consenters.empty()) return Fail(ErrorCode::kInvalid, "empty consenter set");
  if (rules.consenters.size() > 1) {
    return Fail(ErrorCode::kInvalid,
                "the channel has {} consenters, but this orderer is one node for development; list only this node as "
                "a consenter, or use Fabric's ordering service",
                rules.consenters.size());
  }
  const auto certificate = msp::Certificate::FromPem(rules.consenters.front());
  if (!certificate) return base::Wrap(certificate.error(), "the consenter's TLS server certificate");
  return {};
}

Result<void> CheckMaySignBlocks(const ChannelRules& rules, const SigningIdentity& orderer) {
  constexpr char kPolicy[] = "/Channel/Orderer/BlockValidation";
  const auto identity = rules.config->msp_manager().Deserialize(orderer.serialized);
  const Result<void> accepted = identity ? rules.config->policies().Get(kPolicy)->EvaluateSigners(std::array{*identity})
                                         : std::unexpected(identity.error());
  if (accepted) return {};
  return Fail(ErrorCode::kInvalid,
              "peers would refuse this orderer's blocks, because its identity does not satisfy {} ({}); the orderer's "
              "MSP must be one of the channel's orderer organisations",
              kPolicy, accepted.error().message);
}

}  // namespace grapevine::ordering
