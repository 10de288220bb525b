#include "project/profile_config.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <limits>
#include <utility>

#include "base/ascii.h"
#include "base/duration.h"
#include "client/printable.h"
#include "common/configuration.pb.h"
#include "msp/msp_config.pb.h"
#include "orderer/configuration.pb.h"
#include "peer/configuration.pb.h"
#include "project/yaml_tree.h"
#include "reconfig/config_parts.h"
#include "testnet/encoding.h"

namespace grapevine::tools::project {
namespace {

using reconfig::PutBytes;

constexpr char kSignatureType[] = "Signature";
constexpr char kImplicitType[] = "ImplicitMeta";

// Formats a duration as Go does: 1h0m0s, 1m0.5s, 250ms.
std::string GoDuration(base::Duration duration) {
  using std::chrono_literals::operator""s;
  if (duration < 1s) {
    const std::string text = base::FormatDuration(duration);
    return text.ends_with("us") ? text.substr(0, text.size() - 2) + "\u00b5s" : text;
  }
  const auto seconds = duration / 1s;
  std::string fraction = fmt::format(".{:09}", std::chrono::nanoseconds(duration % 1s).count());
  fraction.erase(fraction.find_last_not_of("0.") + 1);
  return fmt::format("{}{}{}{}s", seconds < 3600 ? "" : fmt::format("{}h", seconds / 3600),
                     seconds < 60 ? "" : fmt::format("{}m", seconds / 60 % 60), seconds % 60, fraction);
}

void PutPolicy(common::ConfigGroup& group, const std::string& name, const WrittenPolicy& written) {
  if (written.type != kSignatureType && written.type != kImplicitType) {
    throw YamlError(written.line,
                    fmt::format("{}: '{}' is no Type of policy; write Signature or ImplicitMeta", name, written.type));
  }
  auto policy = written.type == kSignatureType ? reconfig::ParseSignatureRule(written.rule)
                                               : reconfig::ParseImplicitRule(written.rule);
  if (!policy) throw YamlError(written.line, fmt::format("{}: {}", name, policy.error().message));
  reconfig::PutPolicy(group, name, std::move(*policy));
}

WrittenPolicies GroupDefaults() {
  return {{"Readers", {kImplicitType, "ANY Readers"}},
          {"Writers", {kImplicitType, "ANY Writers"}},
          {"Admins", {kImplicitType, "MAJORITY Admins"}}};
}

bool HasNodeOus(const std::string& msp_value) {
  ::msp::MSPConfig wrapper;
  ::msp::FabricMSPConfig config;
  return wrapper.ParseFromString(msp_value) && config.ParseFromString(wrapper.config()) &&
         config.fabric_node_ous().enable();
}

WrittenPolicies OrganizationDefaults(const ChannelMember& member, bool is_orderer) {
  WrittenPolicies policies;
  for (const auto& [name, rule] :
       reconfig::DefaultOrganizationRules(member.msp_id, !is_orderer && HasNodeOus(member.msp_value))) {
    policies[name] = {kSignatureType, rule};
  }
  return policies;
}

const ConfigtxOrganization* FindById(const std::vector<ConfigtxOrganization>& organizations, const std::string& id) {
  const auto found = std::ranges::find(organizations, id, &ConfigtxOrganization::id);
  return found == organizations.end() ? nullptr : &*found;
}

bool IsBeforeV2(const ProfileGroup& group) {
  return std::ranges::all_of(group.capabilities, [](const std::string& name) { return name.starts_with("V1_"); });
}

class ConfigurationMaker {
 public:
  ConfigurationMaker(const Configtx& configtx, const Profile& profile, const ChannelSetup& setup)
      : configtx_(configtx), profile_(profile), setup_(setup) {}

  ChannelConfiguration Make() {
    common::ConfigGroup group = Group(profile_, "Channel", GroupDefaults(), "V2_0");
    common::HashingAlgorithm hashing;
    hashing.set_name("SHA256");
    PutBytes(group, "HashingAlgorithm", testnet::Encode(hashing));
    common::BlockDataHashingStructure structure;
    structure.set_width(std::numeric_limits<std::uint32_t>::max());
    PutBytes(group, "BlockDataHashingStructure", testnet::Encode(structure));
    if (!profile_.consortium.empty()) {
      common::Consortium consortium;
      consortium.set_name(profile_.consortium);
      PutBytes(group, "Consortium", testnet::Encode(consortium));
    }
    if (profile_.orderer.has_addresses && !profile_.capabilities.contains("V3_0")) PutOrdererAddresses(group);
    (*group.mutable_groups())["Orderer"] = Orderer();
    (*group.mutable_groups())["Application"] = Application();
    return {std::move(group), std::move(warnings_)};
  }

 private:
  void Warn(int line, const std::string& text) {
    if (line != 0) warnings_.push_back(Printable(fmt::format("{}:{}: {}", configtx_.file, line, text)));
  }

  common::ConfigGroup WithPolicies(WrittenPolicies policies, const WrittenPolicies& defaults, const std::string& title,
                                   int line) {
    std::vector<std::string> added;
    for (const auto& entry : defaults) {
      if (policies.insert(entry).second) added.push_back(entry.first);
    }
    if (!added.empty()) Warn(line, fmt::format("{} gets default policies for {}", title, fmt::join(added, ", ")));
    common::ConfigGroup group;
    group.set_mod_policy(reconfig::kAdminsPolicy);
    for (const auto& [name, policy] : policies) PutPolicy(group, name, policy);
    return group;
  }

  common::ConfigGroup Group(const ProfileGroup& section, const std::string& title, const WrittenPolicies& defaults,
                            const std::string& least_capability) {
    common::ConfigGroup group = WithPolicies(section.policies, defaults, title, section.line);
    common::Capabilities capabilities;
    if (IsBeforeV2(section)) {
      Warn(section.line, fmt::format("{} gets the capability {}, because the chaincode lifecycle of Fabric 1 is not "
                                     "supported",
                                     title, least_capability));
      (*capabilities.mutable_capabilities())[least_capability];
    } else {
      for (const std::string& name : section.capabilities) (*capabilities.mutable_capabilities())[name];
    }
    PutBytes(group, "Capabilities", testnet::Encode(capabilities));
    return group;
  }

  common::ConfigGroup& AddOrganization(common::ConfigGroup& parent, const ChannelMember& member, bool is_orderer) {
    const ConfigtxOrganization* const listed =
        FindById(is_orderer ? profile_.orderer.organizations : profile_.application.organizations, member.msp_id);
    const ConfigtxOrganization* const known = listed ? listed : FindById(configtx_.organizations, member.msp_id);
    const ConfigtxOrganization written = known ? *known : ConfigtxOrganization{};
    WrittenPolicies defaults = OrganizationDefaults(member, is_orderer);
    // A profile for Fabric 2 may leave Endorsement out on purpose.
    if (is_orderer || (listed && !written.policies.empty() && !IsBeforeV2(profile_.application))) {
      defaults.erase("Endorsement");
    }
    std::string name = written.name.empty() ? member.msp_id : written.name;
    if (parent.groups().contains(name)) {
      throw YamlError(written.line, fmt::format("two organisations are called '{}'; give each its own Name", name));
    }
    common::ConfigGroup& group = (*parent.mutable_groups())[name];
    group = WithPolicies(written.policies, defaults, name, written.line);
    PutBytes(group, "MSP", member.msp_value);
    return group;
  }

  // The client library fabric-sdk-go 1.0 finds the ordering service only here, not in an organisation's Endpoints.
  void PutOrdererAddresses(common::ConfigGroup& channel) const {
    common::OrdererAddresses addresses;
    for (const ChannelMember& member : setup_.orderers) {
      for (const testnet::Endpoint& at : member.endpoints) {
        addresses.add_addresses(fmt::format("{}:{}", at.host, at.port));
      }
    }
    PutBytes(channel, "OrdererAddresses", testnet::Encode(addresses));
    (*channel.mutable_values())["OrdererAddresses"].set_mod_policy("/Channel/Orderer/Admins");
  }

  common::ConfigGroup Orderer() {
    const OrdererSection& section = profile_.orderer;
    WrittenPolicies defaults = GroupDefaults();
    defaults["BlockValidation"] = {kImplicitType, "ANY Writers"};
    common::ConfigGroup group = Group(section, "Orderer", defaults, "V2_0");
    PutBytes(group, "ConsensusType", setup_.consensus_type);
    if (section.preferred_max_bytes > section.absolute_max_bytes) {
      throw YamlError(section.line, fmt::format("PreferredMaxBytes ({}) is above AbsoluteMaxBytes ({}); lower it",
                                                section.preferred_max_bytes, section.absolute_max_bytes));
    }
    orderer::BatchSize size;
    size.set_max_message_count(setup_.max_message_count.value_or(section.max_message_count));
    size.set_absolute_max_bytes(section.absolute_max_bytes);
    size.set_preferred_max_bytes(section.preferred_max_bytes);
    PutBytes(group, "BatchSize", testnet::Encode(size));
    orderer::BatchTimeout timeout;
    timeout.set_timeout(setup_.batch_timeout.value_or(GoDuration(section.batch_timeout)));
    PutBytes(group, "BatchTimeout", testnet::Encode(timeout));
    orderer::ChannelRestrictions restrictions;
    restrictions.set_max_count(section.max_channels);
    PutBytes(group, "ChannelRestrictions", testnet::Encode(restrictions));
    for (const ChannelMember& member : setup_.orderers) {
      if (member.endpoints.empty() && profile_.capabilities.contains("V3_0")) continue;
      common::ConfigGroup& organization = AddOrganization(group, member, true);
      common::OrdererAddresses addresses;
      for (const testnet::Endpoint& at : member.endpoints)
        addresses.add_addresses(fmt::format("{}:{}", at.host, at.port));
      if (!member.endpoints.empty()) PutBytes(organization, "Endpoints", testnet::Encode(addresses));
    }
    return group;
  }

  common::ConfigGroup Application() {
    const ApplicationSection& section = profile_.application;
    WrittenPolicies defaults = GroupDefaults();
    if (section.policies.empty() || IsBeforeV2(section)) {
      defaults["Endorsement"] = defaults["LifecycleEndorsement"] = {kImplicitType, "MAJORITY Endorsement"};
    }
    common::ConfigGroup group = Group(section, "Application", defaults, "V2_5");
    protos::ACLs acls;
    for (const auto& [resource, policy] : section.acls) (*acls.mutable_acls())[resource].set_policy_ref(policy);
    if (!section.acls.empty()) PutBytes(group, "ACLs", testnet::Encode(acls));
    for (const ChannelMember& member : setup_.members) {
      common::ConfigGroup& organization = AddOrganization(group, member, false);
      if (!member.endpoints.empty()) PutBytes(organization, "AnchorPeers", testnet::AnchorPeersValue(member.endpoints));
    }
    return group;
  }

  const Configtx& configtx_;
  const Profile& profile_;
  const ChannelSetup& setup_;
  std::vector<std::string> warnings_;
};

}  // namespace

base::Result<ChannelConfiguration> MakeChannelConfiguration(const Configtx& configtx, const Profile& profile,
                                                            const ChannelSetup& setup) {
  try {
    return ConfigurationMaker(configtx, profile, setup).Make();
  } catch (const YamlError& error) {
    const std::string place = error.line == 0 ? "" : fmt::format("{}:{}: ", configtx.file, error.line);
    return base::Fail(base::ErrorCode::kInvalid, "{}{}", place, Printable(error.problem));
  }
}

}  // namespace grapevine::tools::project
