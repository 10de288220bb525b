#include "config/access_table.h"

#include <algorithm>
#include <array>

#include "base/grpc_methods.h"

namespace grapevine::config {
namespace {

constexpr std::size_t kEmptyRequestBytes = 1UL << 10;
constexpr std::size_t kOperationsBodyBytes = 4UL << 10;
constexpr std::size_t kGreetingBytes = 64UL << 10;
// This is twice the largest identity that an MSP accepts.
constexpr std::size_t kSignedQuestionBytes = 128UL << 10;
constexpr std::size_t kQueryBytes = 1UL << 20;
// This bounds the arguments and the transient data of a call from the web UI.
constexpr std::size_t kPageCallBytes = 4UL << 20;
// Fabric's orderers take a genesis block of 1 MiB.
constexpr std::size_t kGenesisBlockBytes = 16UL << 20;

constexpr auto RulesOfPeers() {
  using enum Audience;
  using enum Listener;
  return std::to_array<AccessRule>({
      {kPeer, methods::kProcessProposal, kChannelPolicy, kMessageLimit,
       "`peer/Propose`; system chaincodes have their own rules"},
      {kPeer, methods::kEvaluate, kChannelPolicy, kMessageLimit, "`peer/Propose`, at each endorser"},
      {kPeer, methods::kEndorse, kChannelPolicy, kMessageLimit, "`peer/Propose`, at each endorser"},
      {kPeer, methods::kSubmit, kAnyone, kMessageLimit, "the orderer checks the envelope"},
      {kPeer, methods::kCommitStatus, kChannelPolicy, kSignedQuestionBytes, "`gateway/CommitStatus`"},
      {kPeer, methods::kChaincodeEvents, kChannelPolicy, kSignedQuestionBytes, "`gateway/ChaincodeEvents`"},
      {kPeer, methods::kDeliver, kChannelPolicy, kQueryBytes, "`event/Block`"},
      {kPeer, methods::kDeliverFiltered, kChannelPolicy, kQueryBytes, "`event/FilteredBlock`"},
      {kPeer, methods::kDeliverWithPrivateData, kChannelPolicy, kQueryBytes,
       "`event/Block`, and each collection's policy"},
      {kPeer, methods::kDiscover, kChannelPolicy, kQueryBytes, "Writers; without a channel, own administrators"},
      {kPeer, methods::kOrdererDeliver, kChannelPolicy, kQueryBytes,
       "`/Channel/Readers`; clients also need `event/Block`"},
      {kPeer, methods::kBroadcast, kChannelPolicy, kMessageLimit, "`/Channel/Writers`; the orderer checks expiry"},
      {kPeer, methods::kGenerateSnapshot, kOwnAdmins, kSignedQuestionBytes},
      {kPeer, methods::kCancelSnapshot, kOwnAdmins, kSignedQuestionBytes},
      {kPeer, methods::kPendingSnapshots, kOwnAdmins, kSignedQuestionBytes},
      {kPeer, methods::kArrivals, kOwnOrganization, kSignedQuestionBytes},
      {kPeer, methods::kGossipStream, kKnownIdentities, kGreetingBytes, "the limit ends with the handshake"},
      {kPeer, methods::kPing, kAnyone, kEmptyRequestBytes},
      {kPeer, methods::kHealthCheck, kAnyone, kEmptyRequestBytes},
      {kPeer, methods::kHealthWatch, kAnyone, kEmptyRequestBytes},
      {kChaincodes, methods::kRegisterChaincode, kLaunchedChaincode, kGreetingBytes,
       "the limit ends with the registration"},
      {kAdminSocket, "/grapevine.Admin/*", kOwnUser, kMessageLimit},
      {kOperations, "/healthz", kAnyone, kOperationsBodyBytes, "with TLS, the reasons need a certificate"},
      {kOperations, "/readyz", kAnyone, kOperationsBodyBytes, "with TLS, the reasons need a certificate"},
      {kOperations, "/version", kAnyone, kOperationsBodyBytes},
      {kOperations, "/metrics", kMonitoring, kOperationsBodyBytes},
      {kOperations, "/troubles", kMonitoring, kOperationsBodyBytes},
      {kOperations, "/logspec", kOperators, kOperationsBodyBytes},
      {kOperations, "/", kOperators, kOperationsBodyBytes},
      {kOperations, "/network.json", kOperators, kOperationsBodyBytes, "no text of the log under a foreign host name"},
      {kOperations, "/transactions.json", kOperators, kOperationsBodyBytes,
       "empty, except in `dev` under a loopback name"},
  });
}

constexpr auto RulesOfTools() {
  using enum Audience;
  using enum Listener;
  return std::to_array<AccessRule>({
      {kDevSocket, "/grapevine.Dev/*", kOwnUser, kMessageLimit},
      {kDevPage, "/", kAnyone, kOperationsBodyBytes, "the page has no data"},
      {kDevPage, "/network", kAnyone, kOperationsBodyBytes, "the page has no data"},
      {kDevPage, "/ledger/*", kOwnPage, kPageCallBytes},
      {kDevAuthority, "/cainfo", kAnyone, kQueryBytes},
      {kDevAuthority, "/enroll", kRegistered, kQueryBytes},
      {kDevAuthority, "/reenroll", kRegistered, kQueryBytes},
      {kDevAuthority, "/register", kRegistered, kQueryBytes},
      {kDevAuthority, "/revoke", kRegistered, kQueryBytes},
      {kDevAuthority, "/gencrl", kRegistered, kQueryBytes},
      {kDevAuthority, "/certificates", kRegistered, kQueryBytes},
      {kDevAuthority, "/identities", kRegistered, kQueryBytes},
      {kDevAuthority, "/affiliations", kRegistered, kQueryBytes},
      {kExplorer, "/", kAnyone, kOperationsBodyBytes, "the page has no data"},
      {kExplorer, "/ledger/*", kOwnPage, kOperationsBodyBytes},
      {kOrderer, methods::kOrdererDeliver, kChannelPolicy, kQueryBytes, "`/Channel/Readers`"},
      {kOrderer, methods::kBroadcast, kChannelPolicy, kMessageLimit, "`/Channel/Writers`"},
      {kOrderer, methods::kHealthCheck, kAnyone, kEmptyRequestBytes},
      {kOrdererAdmin, "/participation/v1/*", kOrdererAdmins, kGenesisBlockBytes,
       "web pages get no blocks and change nothing"},
  });
}

constexpr auto kAccessRules = [] {
  std::array<AccessRule, RulesOfPeers().size() + RulesOfTools().size()> all{};
  std::ranges::copy(RulesOfTools(), std::ranges::copy(RulesOfPeers(), all.begin()).out);
  return all;
}();

}  // namespace

std::span<const AccessRule> AccessRules() { return kAccessRules; }

const AccessRule* FindAccessRule(Listener listener, std::string_view path) {
  const auto* const found = std::ranges::find_if(kAccessRules, [&](const AccessRule& rule) {
    if (rule.listener != listener) return false;
    return rule.path.ends_with('*') ? path.starts_with(rule.path.substr(0, rule.path.size() - 1)) : path == rule.path;
  });
  return found == kAccessRules.end() ? nullptr : found;
}

std::size_t LargestRequestOf(Listener listener) {
  std::size_t largest = 0;
  for (const AccessRule& rule : kAccessRules) {
    if (rule.listener == listener) largest = std::max(largest, rule.max_request_bytes);
  }
  return largest;
}

std::function<std::optional<std::size_t>(std::string_view method)> RequestLimitsOf(Listener listener) {
  return [listener](std::string_view method) -> std::optional<std::size_t> {
    const AccessRule* const rule = FindAccessRule(listener, method);
    return rule != nullptr ? std::optional(rule->max_request_bytes) : std::nullopt;
  };
}

}  // namespace grapevine::config
