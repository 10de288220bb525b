#include "reconfig/harm.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <map>
#include <string_view>
#include <utility>

#include "base/access_table.h"
#include "base/duration.h"
#include "base/utc_time.h"
#include "delivery/orderer_endpoints.h"
#include "msp/config_values.h"
#include "msp/serialized_identity.h"
#include "orderer/configuration.pb.h"
#include "peer/collection.pb.h"
#include "peer/configuration.pb.h"
#include "reconfig/consensus.h"
#include "reconfig/signers.h"

namespace grapevine::tools::reconfig {

using ::common::MSPPrincipal;
using ::common::MSPRole;
using ordering::ChannelRules;

namespace {

// Fabric's peers and orderers refuse larger gRPC messages by default.
constexpr std::uint32_t kMaxGrpcBytes = 100U << 20;
// BFT's orderers refuse options with smaller batches than this.
constexpr std::uint32_t kMinBftBatchBytes = 10U << 10;
// Fabric's command line waits this long for a transaction's block by default.
constexpr base::Duration kClientPatience = std::chrono::seconds(30);

// The faults that one configuration has by itself. The update causes those that the present configuration lacks, so a
// text has no figure that changes with every update.
class FaultFinder {
 public:
  explicit FaultFinder(const ChannelRules& rules)
      : rules_(rules), channel_(rules.tree.channel_group()), possible_(rules) {}

  Harm Find() {
    std::set<std::string> modifiers;
    VisitGroup(channel_, "/Channel", modifiers);
    for (const std::string& path : modifiers) {
      if (!IsPossible(path)) Lasting("nobody could satisfy {}, so what it governs could never change again", path);
    }
    for (const std::string& path : impossible_) {
      if (!modifiers.contains(path)) Passing("nobody can satisfy {}, until an update changes it", path);
    }
    CheckOrderersRights();
    CheckConsenterList();
    CheckBatches();
    CheckAcls();
    if (!msp::KnowsCapabilitiesOf(channel_)) {
      Lasting("one of the application's capabilities ({}) is unknown: orderers accept it, and peers stop at its block",
              fmt::join(CapabilitiesIn(ChildOf(channel_, kApplicationGroup)), ", "));
    }
    if (rules_.config->in_maintenance())
      Passing("in maintenance, transactions are refused and peers get no blocks, until an update ends it");
    if (rules_.config->application_organizations().empty())
      Passing("the channel has no application organisation, until an update adds one");
    for (const auto& [msp_id, definition] : ListMsps(channel_)) {
      if (definition.tls_root_certs().empty())
        Passing("{} has no TLS CA, so others refuse its TLS connections until `add-ca --tls` adds one", msp_id);
    }
    return std::move(found_);
  }

 private:
  template <typename... Arguments>
  void Lasting(fmt::format_string<Arguments...> form, Arguments&&... arguments) {
    found_.lasting.push_back(fmt::format(form, std::forward<Arguments>(arguments)...));
  }
  template <typename... Arguments>
  void Passing(fmt::format_string<Arguments...> form, Arguments&&... arguments) {
    found_.passing.push_back(fmt::format(form, std::forward<Arguments>(arguments)...));
  }

  bool IsPossible(const std::string& path) const { return possible_.CanSatisfy(path); }

  void VisitGroup(const ConfigGroup& group, const std::string& path, std::set<std::string>& modifiers) {
    const auto add = [&](const std::string& name) {
      modifiers.insert(name.starts_with('/') ? name : path + "/" + name);
    };
    add(group.mod_policy());
    for (const auto& entry : group.values()) add(entry.second.mod_policy());
    for (const auto& entry : group.policies()) {
      add(entry.second.mod_policy());
      VisitPolicy(entry.second.policy(), path + "/" + entry.first, group.groups().empty());
    }
    for (const auto& entry : group.groups()) VisitGroup(entry.second, path + "/" + entry.first, modifiers);
  }

  void VisitPolicy(const ::common::Policy& policy, const std::string& path, bool is_in_leaf) {
    ::common::SignaturePolicyEnvelope rule;
    if (!IsPossible(path)) {
      impossible_.insert(path);
    } else if (policy.type() == ::common::Policy::SIGNATURE && rule.ParseFromString(policy.value())) {
      for (const std::string& msp_id : OrganizationsIn(rule)) {
        if (rules_.config->msp_manager().Find(msp_id) != nullptr) continue;
        Passing("{} names {}, which counts for nothing until it is added to the channel", path, msp_id);
      }
    }
    if ((is_in_leaf || policy.type() == ::common::Policy::SIGNATURE) && CanSatisfy({}, channel_, path))
      Passing("{} needs no signature at all, until an update changes it", path);
  }

  // An orderer signs each block, and sends each configuration through its own check of the channel's writers.
  void CheckOrderersRights() {
    std::set<std::string> owners;
    for (const Consenter& consenter : ListConsenters(channel_)) owners.insert(consenter.msp_id());
    owners.erase("");
    for (const std::string& owner : owners) {
      const auto is_orderer = [&](const MSPPrincipal& principal) {
        MSPRole role;
        const bool is_role =
            principal.principal_classification() == MSPPrincipal::ROLE && role.ParseFromString(principal.principal());
        const bool fits = !is_role || role.role() == MSPRole::MEMBER || role.role() == MSPRole::ORDERER;
        return fits && (IsBft(channel_) && !is_role ? true : MspIdOfPrincipal(principal) == owner) &&
               possible_.Has(principal);
      };
      for (const std::string path : {kWritersPath, kBlockValidationPath}) {
        const bool has_many = path == kBlockValidationPath && IsBft(channel_);
        if (has_many ? CanSatisfyWith(is_orderer, channel_, path) : CanSatisfyAlone(is_orderer, channel_, path))
          continue;
        Lasting("the orderers of {} would not satisfy {}, so no later update would reach the peers", owner, path);
      }
    }
    const auto writers = possible_.ListEntitled(kWritersPath);
    const auto has_only_orderers = [](const auto& entry) { return entry.second == std::set<std::string>{kOrderers}; };
    if (!writers.empty() && std::ranges::all_of(writers, has_only_orderers))
      Passing("only orderers satisfy /Channel/Writers, until one's own key sends an update that changes that");
  }

  void CheckConsenterList() {
    const std::vector<Consenter> consenters = ListConsenters(channel_);
    if (consenters.empty()) Lasting("the channel would have no consenter");
    for (const Consenter& consenter : consenters) {
      if (IsBft(channel_) &&
          FindMember(*rules_.config, msp::SerializeIdentity(consenter.msp_id(), consenter.identity())) == nullptr) {
        Passing("the signatures of the orderer {} do not count, until `orderer renew` gives it a valid identity",
                AddressOf(consenter));
      }
      if (!FindTlsOwner(channel_, consenter.server_tls_cert()).empty()) continue;
      Lasting("no TLS CA would vouch for the orderer {}; renew or remove it first", AddressOf(consenter));
    }
    if (delivery::OrdererAddresses(delivery::MakeOrdererSources(*rules_.config), {}).empty())
      Lasting("the channel would have no endpoint, so peers could fetch no later block");
  }

  void CheckBatches() {
    const ordering::BatchSize& size = rules_.batch_size;
    const std::uint64_t request_bytes = IsBft(channel_) ? BftNumber(channel_, BftOption::kRequestBytes) : 0;
    const std::uint64_t limit =
        request_bytes == 0 ? size.absolute_max_bytes : std::min<std::uint64_t>(request_bytes, size.absolute_max_bytes);
    // A configuration's transaction has the whole configuration and the update, which can be as large.
    if (limit < 2 * rules_.tree.ByteSizeLong())
      Lasting("the limit of {} bytes is below twice the configuration's size, so later updates would not fit", limit);
    if ((IsBft(channel_) ? size.absolute_max_bytes : size.preferred_max_bytes) > kMaxGrpcBytes)
      Passing("a full block would exceed 100 MiB, and stop each node until its limit for gRPC messages is raised");
    if (!IsBft(channel_)) {
      const std::string timeout =
          ValueOf<::orderer::BatchTimeout>(ChildOf(channel_, kOrdererGroup), "BatchTimeout").timeout();
      if (base::ParseDuration(timeout).value_or(base::Duration()) >= kClientPatience)
        Passing("a transaction may wait {} for its block, so clients time out until an update lowers that", timeout);
      return;
    }
    if (size.absolute_max_bytes < std::max<std::uint64_t>({request_bytes, size.max_message_count, kMinBftBatchBytes}))
      Lasting("BFT's orderers stop at a byte limit below their count of transactions or their request_max_bytes");
    const std::string complaint = BftText(channel_, BftOption::kComplainTimeout);
    const base::Duration interval =
        base::ParseDuration(BftText(channel_, BftOption::kBatchInterval)).value_or(base::Duration());
    if (interval <= base::Duration() || interval >= base::ParseDuration(complaint).value_or(base::Duration())) {
      Lasting(
          "BFT's batch timeout must be positive and below its request_complain_timeout of {}, or no leader lasts until "
          "its block",
          complaint);
    }
  }

  void CheckAcls() {
    for (const auto& [resource, reference] : rules_.config->acls()) {
      const std::string path = reference.starts_with('/') ? reference : "/Channel/Application/" + reference;
      if (!rules_.config->policies().Has(path))
        Passing("the ACL {} refuses everybody, until `policy` adds {} or `acl` names another", resource, path);
      if (base::FindAclResource(resource) == nullptr)
        Passing("peers read no ACL {}, so it protects nothing until its name is corrected", resource);
    }
  }

  const ChannelRules& rules_;
  const ConfigGroup& channel_;
  const PossibleSigners possible_;
  std::set<std::string> impossible_;
  Harm found_;
};

// Only a signature proves that an organisation has the key of an administrator.
void CheckAdministratorsStay(const ChannelRules& current, const ChannelRules& next, const Surroundings& known,
                             Harm& harm) {
  std::set<std::string> keeps_one;
  std::map<std::string, std::string> causes;
  for (const msp::IdentityPtr& signer : known.signers) {
    if (signer->is_anonymous() || !IsAdministrator(*current.config, *signer) ||
        next.config->msp_manager().Find(signer->msp_id()) == nullptr)
      continue;
    const auto later =
        next.config->msp_manager().Deserialize(msp::SerializeIdentity(signer->msp_id(), PemOf(*signer->certificate())));
    const auto valid = later ? (*later)->validation() : std::unexpected(later.error());
    if (valid && IsAdministrator(*next.config, **later)) keeps_one.insert(signer->msp_id());
    causes[signer->msp_id()] = valid ? "the certificate would lose that role" : valid.error().message;
  }
  for (const auto& [msp_id, cause] : causes) {
    if (!keeps_one.contains(msp_id))
      harm.lasting.push_back(
          fmt::format("no signer would still be an administrator of {} ({}); make this change as an administrator "
                      "whose certificate stays valid",
                      msp_id, cause));
  }
}

// A request has one signature, so each role is evaluated alone.
void CheckRightsStay(const ChannelRules& current, const ChannelRules& next, Harm& harm) {
  const PossibleSigners before(current);
  const PossibleSigners after(next);
  for (const std::string path : {kReadersPath, kWritersPath}) {
    auto staying = after.ListEntitled(path);
    for (auto& [msp_id, lost] : before.ListEntitled(path)) {
      for (const std::string& role : staying[msp_id]) lost.erase(role);
      if (path == kWritersPath) lost.erase(kOrderers);  // That harm lasts.
      if (lost.empty() || next.config->msp_manager().Find(msp_id) == nullptr) continue;
      harm.passing.push_back(
          fmt::format("{} of {} lose {} and {}, until an update gives it back", fmt::join(lost, ", "), msp_id, path,
                      path == kReadersPath ? "get no blocks from orderers" : "cannot submit transactions or updates"));
    }
  }
}

// Returns the CAs whose certificates an MSP accepts. A CA above an intermediate one may not issue identities.
std::map<std::string, msp::CertificatePtr> ListIssuers(const ::msp::FabricMSPConfig& definition, bool for_tls) {
  const std::vector<msp::CertificatePtr> all = ListAuthorities(definition, for_tls);
  std::map<std::string, msp::CertificatePtr> issuers;
  for (const msp::CertificatePtr& one : all) {
    const auto is_below = [&](const msp::CertificatePtr& other) {
      return SubjectAndKeyOf(*other) != SubjectAndKeyOf(*one) && other->issuer() == one->subject() &&
             other->CheckSignatureFrom(*one);
    };
    if (for_tls || std::ranges::none_of(all, is_below)) issuers.emplace(SubjectAndKeyOf(*one), one);
  }
  return issuers;
}

void CheckAuthoritiesStay(const ChannelRules& current, const ChannelRules& next, Harm& harm) {
  const auto before = ListMsps(current.tree.channel_group());
  for (const auto& [msp_id, after] : ListMsps(next.tree.channel_group())) {
    const auto old = before.find(msp_id);
    if (old == before.end()) continue;
    for (const bool for_tls : {false, true}) {
      const auto staying = ListIssuers(after, for_tls);
      for (const auto& [key, issuer] : ListIssuers(old->second, for_tls)) {
        // An MSP checks a chain at the time when its certificate begins, so a renewed CA must have begun by then.
        const auto renewed = staying.find(key);
        const bool stays = renewed != staying.end();
        if (stays && (for_tls || renewed->second->not_before() <= issuer->not_before())) continue;
        harm.passing.push_back(
            fmt::format("nodes and users of {} with a {}certificate from '{}'{} are refused, until they get a new one",
                        msp_id, for_tls ? "TLS " : "", issuer->common_name(),
                        stays ? " that begins before " + base::FormatRfc3339(renewed->second->not_before()) : ""));
      }
    }
  }
}

// Peers never accept a block whose signer was no member at the time.
void CheckBlockSignersStay(const ChannelRules& current, const ChannelRules& next, const Surroundings& known,
                           Harm& harm) {
  if (IsBft(next.tree.channel_group())) return;  // Its BlockValidation names the identities.
  const auto accepts = [](const ChannelRules& rules, const std::string& identity) {
    const msp::IdentityPtr member = FindMember(*rules.config, identity);
    return member != nullptr && rules.config->policies().Get(kBlockValidationPath)->EvaluateSigners(std::array{member});
  };
  std::vector<std::string> refused;
  bool keeps_one = false;
  for (const std::string& identity : known.block_signers) {
    keeps_one = keeps_one || accepts(next, identity);
    if (accepts(current, identity) && !accepts(next, identity))
      refused.push_back(NameOf(*FindMember(*current.config, identity)));
  }
  if (refused.empty()) return;
  const std::string text = fmt::format("peers would refuse the blocks of {}", fmt::join(refused, ", "));
  if (keeps_one) {
    harm.passing.push_back(text + ", until each has a new certificate or has left");
  } else {
    harm.lasting.push_back(text + "; restart each with a new certificate first, and let it write a block");
  }
}

void CheckQuorumStays(const ChannelRules& current, const ChannelRules& next, Harm& harm) {
  const bool is_bft = IsBft(next.tree.channel_group());
  const std::vector<Consenter> before = ListConsenters(current.tree.channel_group());
  const std::vector<Consenter> after = ListConsenters(next.tree.channel_group());
  const auto key_of = [](const Consenter& one) {
    return AddressOf(one) + one.server_tls_cert() + one.client_tls_cert() + one.identity();
  };
  std::vector<std::string> changed;
  for (const Consenter& consenter : after) {
    if (std::ranges::count(before, key_of(consenter), key_of) == 0) changed.push_back(AddressOf(consenter));
  }
  if (!changed.empty() && after.size() - changed.size() < QuorumOf(after.size(), is_bft)) {
    harm.passing.push_back(
        fmt::format("the channel may order nothing, not even a correction, until the orderer at {} runs in it with "
                    "these certificates",
                    fmt::join(changed, ", ")));
  }
  const auto tolerates_faults = [&](std::size_t count) { return count > (is_bft ? 3U : 2U); };
  if (tolerates_faults(before.size()) && !tolerates_faults(after.size()))
    harm.passing.push_back(fmt::format("{} orderers tolerate no faulty one, until another is added", after.size()));
  const auto endpoints = [](const ChannelRules& rules) {
    return delivery::OrdererAddresses(delivery::MakeOrdererSources(*rules.config), {});
  };
  const auto old = endpoints(current);
  const auto stays = [&](const delivery::OrdererAddress& one) {
    return std::ranges::count(old, one.endpoint, &delivery::OrdererAddress::endpoint) > 0;
  };
  if (std::ranges::none_of(endpoints(next), stays))
    harm.passing.emplace_back("no endpoint stays, so peers get no blocks until an orderer serves at a new one");
}

void CheckCapabilities(const ChannelRules& current, const ChannelRules& next, Harm& harm) {
  for (const std::string section : {"", kOrdererGroup, kApplicationGroup}) {
    const auto in = [&](const ChannelRules& rules) {
      return CapabilitiesIn(section.empty() ? rules.tree.channel_group()
                                            : ChildOf(rules.tree.channel_group(), section));
    };
    const std::set<std::string> before = in(current);
    const std::set<std::string> after = in(next);
    const std::string highest = before.empty() ? "" : *before.rbegin();
    if (!highest.empty() && after.lower_bound(highest) == after.end())
      harm.passing.push_back(fmt::format("what needs the capability {} fails, until an update adds it again", highest));
    if (!msp::KnowsCapabilitiesOf(next.tree.channel_group())) continue;
    for (auto added = after.upper_bound(highest); added != after.end(); ++added) {
      harm.passing.push_back(
          fmt::format("each {} whose release does not know the capability {} stops at this block, until it is upgraded",
                      section.empty()            ? "peer or orderer"
                      : section == kOrdererGroup ? "orderer"
                                                 : "peer",
                      *added));
    }
  }
}

// Returns the policies that a chaincode cannot work without, by what they are for.
std::map<std::string, ::common::ApplicationPolicy> ListPoliciesOf(const ChaincodeTerms& terms) {
  std::map<std::string, ::common::ApplicationPolicy> policies;
  policies["endorsement policy"].ParseFromString(terms.validation_parameter());
  ::protos::CollectionConfigPackage package;
  package.ParseFromString(terms.collections());
  for (const ::protos::CollectionConfig& config : package.config()) {
    const ::protos::StaticCollectionConfig& one = config.static_collection_config();
    *policies["collection " + one.name()].mutable_signature_policy() = one.member_orgs_policy().signature_policy();
    if (one.has_endorsement_policy()) policies["endorsement policy for " + one.name()] = one.endorsement_policy();
  }
  return policies;
}

void CheckChaincodes(const ChannelRules& current, const ChannelRules& next, const Surroundings& known, Harm& harm) {
  if (!LosesOrganization(current, next)) return;
  if (!known.chaincodes) {
    harm.passing.emplace_back(
        "no peer has told the chaincodes; one that needs the removed organisation stops until it is deployed with "
        "another policy");
    return;
  }
  const auto is_met = [](const ChannelRules& rules, const ::common::ApplicationPolicy& policy) {
    std::set<std::string> members;
    for (const auto& entry : rules.config->application_organizations()) members.insert(entry.first);
    const std::string& path = policy.channel_config_policy_reference();
    return policy.has_signature_policy()
               ? CanSatisfy(members, policy.signature_policy())
               : CanSatisfy(members, rules.tree.channel_group(), path.empty() ? kDefaultEndorsementPolicy : path);
  };
  for (const ChaincodeTerms& terms : *known.chaincodes) {
    for (const auto& [purpose, policy] : ListPoliciesOf(terms)) {
      if (is_met(current, policy) && !is_met(next, policy))
        harm.passing.push_back(
            fmt::format("chaincode {} needs the removed organisation for its {}, until it is deployed with another",
                        terms.name(), purpose));
    }
  }
}

}  // namespace

bool LosesOrganization(const ChannelRules& current, const ChannelRules& next) {
  return std::ranges::any_of(current.config->application_organizations(), [&](const auto& entry) {
    return !next.config->application_organizations().contains(entry.first);
  });
}

Harm FindHarm(const ChannelRules& current, const ChannelRules& next, const Surroundings& known) {
  const Harm old = FaultFinder(current).Find();
  Harm harm = FaultFinder(next).Find();
  std::erase_if(harm.lasting, [&](const std::string& text) { return std::ranges::count(old.lasting, text) > 0; });
  std::erase_if(harm.passing, [&](const std::string& text) { return std::ranges::count(old.passing, text) > 0; });
  std::ranges::sort(harm.passing);  // The groups of a configuration have no order.
  CheckAdministratorsStay(current, next, known, harm);
  CheckRightsStay(current, next, harm);
  CheckAuthoritiesStay(current, next, harm);
  CheckBlockSignersStay(current, next, known, harm);
  CheckQuorumStays(current, next, harm);
  CheckCapabilities(current, next, harm);
  CheckChaincodes(current, next, known, harm);
  return harm;
}

}  // namespace grapevine::tools::reconfig
