#include "services/discovery/endorser_search.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <ranges>
#include <set>

#include "base/ascii.h"
#include "discovery/protocol.pb.h"
#include "msp/msp_manager.h"
#include "msp/msp_principal.pb.h"
#include "msp/policy.h"
#include "msp/signature_rules.h"
#include "services/discovery/endorser_groups.h"

namespace grapevine::services {

namespace {

constexpr std::size_t kMaxNamedPrincipals = 10;

// The principals that no endorser satisfies.
struct UnmetPrincipals {
  void Add(const std::string& serialized, const msp::MspManager& manager) {
    if (strangers.size() + absent.size() >= kMaxNamedPrincipals) return;
    common::MSPPrincipal principal;
    common::MSPRole role;
    if (!principal.ParseFromString(serialized) || principal.principal_classification() != common::MSPPrincipal::ROLE ||
        !role.ParseFromString(principal.principal())) {
      absent.insert("a certain identity or organisational unit");
    } else if (manager.Find(role.msp_identifier()) == nullptr) {
      strangers.insert("'" + role.msp_identifier() + "'");
    } else {
      const std::string name = base::ToLower(common::MSPRole::MSPRoleType_Name(role.role()));
      absent.insert(fmt::format("'{}.{}'", role.msp_identifier(), name));
    }
  }

  std::set<std::string> strangers;  // organisations that are not in the channel
  std::set<std::string> absent;
};

// Explains why a channel's peers cannot satisfy endorsement policies.
// Names what the policies ask for and no endorser in `groups` is: a role, an organisation that the channel lacks, or a
// policy that does not exist. Any thread.
std::string ExplainUnmetPolicies(const std::vector<msp::PolicyPtr>& policies, const msp::MspManager& manager,
                                 EndorserGroups& groups) {
  UnmetPrincipals unmet;
  for (const msp::PolicyPtr& policy : policies) {
    const msp::SignatureRules rules = msp::RulesOf(*policy);
    if (rules.principals.empty()) {
      if (const auto verdict = policy->EvaluateSigners({}); !verdict) return verdict.error().message;
    }
    for (const std::string& principal : rules.principals) {
      if (!groups.Find(principal)) unmet.Add(principal, manager);
    }
  }
  if (!unmet.strangers.empty()) {
    return fmt::format("the policy names {}, but the MSP ids of the channel are {}", fmt::join(unmet.strangers, ", "),
                       fmt::join(manager.msps() | std::views::keys, ", "));
  }
  if (unmet.absent.empty()) return "the policy asks for more endorsements than these can give";
  return fmt::format("the policy names {}, which none of these is", fmt::join(unmet.absent, ", "));
}

bool HasChaincodes(const Member& member, const std::vector<EndorsementTerms::Chaincode>& chaincodes) {
  return std::ranges::all_of(chaincodes, [&](const EndorsementTerms::Chaincode& wanted) {
    return std::ranges::any_of(member.chaincodes, [&](const wire::Chaincode& chaincode) {
      return chaincode.name == wanted.name && chaincode.version == wanted.version;
    });
  });
}

std::string ListChaincodes(const std::vector<EndorsementTerms::Chaincode>& chaincodes) {
  std::string text;
  for (const auto& [name, version] : chaincodes) {
    text += fmt::format("{}'{}' (sequence or version {})", text.empty() ? "" : ", ", name, version);
  }
  return text;
}

}  // namespace

discovery::Peer DescribePeer(const Member& member) {
  discovery::Peer peer;
  peer.set_state_info(member.state_info.ToString());
  peer.set_membership_info(member.alive.ToString());
  peer.set_identity(member.identity.ToString());
  return peer;
}

std::vector<const Candidate*> FindQualified(const EndorsementTerms& terms, const msp::ChannelConfig& config,
                                            std::vector<Candidate>& candidates) {
  std::vector<const Candidate*> qualified;
  for (Candidate& candidate : candidates) {
    if (!HasChaincodes(candidate.member, terms.chaincodes)) continue;
    if (candidate.identity == nullptr) {
      const auto identity = config.msp_manager().Deserialize(candidate.member.identity);
      if (!identity) continue;
      candidate.identity = *identity;
    }
    const std::array signer = {candidate.identity};
    if (std::ranges::all_of(
            terms.readers, [&](const msp::PolicyPtr& reader) { return reader->EvaluateSigners(signer).has_value(); })) {
      qualified.push_back(&candidate);
    }
  }
  return qualified;
}

base::Result<Combinations> FindCombinations(const EndorsementTerms& terms, const msp::ChannelConfig& config,
                                            std::vector<Candidate>& candidates, const LayoutLimits& limits,
                                            base::Random random) {
  Combinations found{.endorsers = FindQualified(terms, config, candidates), .groups = {}, .layouts = {}};
  std::vector<msp::IdentityPtr> identities;
  for (const Candidate* endorser : found.endorsers) identities.push_back(endorser->identity);
  EndorserGroups groups(config.msp_manager(), std::move(identities));
  found.layouts = FindLayouts(terms.endorsers, groups, limits, random);
  if (found.layouts.empty()) {
    return base::Fail(base::ErrorCode::kNotFound, "{} of {} peers have {}{}; {}", found.endorsers.size(),
                      candidates.size(), ListChaincodes(terms.chaincodes),
                      terms.readers.empty() ? "" : " and may read its private data",
                      ExplainUnmetPolicies(terms.endorsers, config.msp_manager(), groups));
  }
  for (const Layout& layout : found.layouts) {
    for (const EndorserGroups::Group group : layout) {
      if (group >= found.groups.size()) found.groups.resize(group + 1);
      if (found.groups[group].empty()) found.groups[group] = groups[group];
    }
  }
  return found;
}

base::Result<discovery::EndorsementDescriptor> FindEndorsers(const EndorsementTerms& terms,
                                                             const msp::ChannelConfig& config,
                                                             std::vector<Candidate>& candidates,
                                                             const LayoutLimits& limits, base::Random random) {
  const auto found = FindCombinations(terms, config, candidates, limits, random);
  if (!found) return base::Wrap(found.error(), "no combination of peers can satisfy the endorsement policy");
  discovery::EndorsementDescriptor descriptor;
  descriptor.set_chaincode(terms.chaincodes.front().name);
  auto& endorsers_by_group = *descriptor.mutable_endorsers_by_groups();
  for (const Layout& layout : found->layouts) {
    auto& quantities = *descriptor.add_layouts()->mutable_quantities_by_group();
    for (const EndorserGroups::Group group : layout) {
      const std::string name = fmt::format("G{}", group);
      ++quantities[name];
      discovery::Peers& peers = endorsers_by_group[name];
      if (!peers.peers().empty()) continue;
      for (const std::uint32_t endorser : found->groups[group]) {
        *peers.add_peers() = DescribePeer(found->endorsers[endorser]->member);
      }
    }
  }
  return descriptor;
}

}  // namespace grapevine::services
