// Says who may use each gRPC method and HTTP route, and how large its request may be (docs/reference/access.md).
// It also lists the ACLs of a channel. Constant data and pure functions; any thread.
//
// A gRPC server that names its listener (rpc::ServerOptions) serves only that listener's rows, with their limits, and
// only if its socket and its TLS can keep to the row's audience. The HTTP servers look up each request's row.
// The table checks no signature: that needs the request and a channel. Each gRPC service of a peer or an orderer
// declares with ServedTo whom it admits, and does not compile if a row differs. Only tests show that a service does
// what it declares. The column `check` is text for the manual.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <limits>
#include <span>
#include <string_view>

#include "base/grpc_methods.h"

namespace grapevine::base {

enum class Listener : std::uint8_t {
  kPeer,
  kChaincodes,
  kAdminSocket,
  kOperations,
  kDevSocket,
  kDevPage,
  kOrderer,
  kOrdererAdmin,
  kExplorer,
  kDevAuthority
};

enum class Audience : std::uint8_t {
  kAnyone,
  // The handler checks a signature for these, because that needs an MSP or a channel.
  kKnownIdentities,  // of the peer's organisation, or of one in a joined channel
  kOwnOrganization,
  kOwnAdmins,
  kChannelPolicy,
  // The server checks these.
  kLaunchedChaincode,  // It has the certificate of its launch, if the peer has TLS.
  kOwnUser,            // The user of the process and root can open a Unix socket.
  kMonitoring,         // With TLS, it needs a client certificate.
  kOperators,          // As kMonitoring; without TLS, it must be on the peer's machine.
  kOwnPage,            // PageAccess accepts it.
  kOrdererAdmins,      // With client CAs, it needs a certificate of one; without, the port must be on loopback.
  kRegistered,         // The CA knows its secret, or has issued its certificate.
};

// Only peer.maxRecvMsgSize and the memory budget limit the request.
inline constexpr std::size_t kMessageLimit = std::numeric_limits<std::size_t>::max();

struct AccessRule {
  Listener listener;
  std::string_view path;  // A final * stands for any rest.
  Audience audience;
  std::size_t max_request_bytes;  // A stream's handler may lift this limit once it has authenticated the caller.
  std::string_view check = {};    // the ACL or policy that decides, or what else the handler checks
};

namespace access_rows {

using enum Audience;
using enum Listener;

inline constexpr std::size_t kEmptyRequestBytes = 1UL << 10;
inline constexpr std::size_t kOperationsBodyBytes = 4UL << 10;
inline constexpr std::size_t kGreetingBytes = 64UL << 10;
// This is twice the largest identity that an MSP accepts.
inline constexpr std::size_t kSignedQuestionBytes = 128UL << 10;
inline constexpr std::size_t kQueryBytes = 1UL << 20;
// This bounds the arguments and the transient data of a call from the web UI.
inline constexpr std::size_t kPageCallBytes = 4UL << 20;
// Fabric's orderers take a genesis block of 1 MiB.
inline constexpr std::size_t kGenesisBlockBytes = 16UL << 20;

inline constexpr auto kRules = std::to_array<AccessRule>({
    {kPeer, methods::kProcessProposal, kChannelPolicy, kMessageLimit,
     "`peer/Propose`; system chaincodes have their own rules"},
    {kPeer, methods::kEvaluate, kChannelPolicy, kMessageLimit, "`peer/Propose`, at each endorser"},
    {kPeer, methods::kEndorse, kChannelPolicy, kMessageLimit, "`peer/Propose`, at each endorser"},
    {kPeer, methods::kSubmit, kChannelPolicy, kMessageLimit, "`gateway/Submit`; the orderer checks expiry"},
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

}  // namespace access_rows

constexpr std::span<const AccessRule> AccessRules() { return access_rows::kRules; }

// Returns null if the listener must not serve the path.
inline const AccessRule* FindAccessRule(Listener listener, std::string_view path) {
  for (const AccessRule& rule : AccessRules()) {
    if (rule.listener != listener) continue;
    if (rule.path.ends_with('*') ? path.starts_with(rule.path.substr(0, rule.path.size() - 1)) : path == rule.path) {
      return &rule;
    }
  }
  return nullptr;
}

// Returns the size of the largest request that any of the listener's paths takes.
inline std::size_t LargestRequestOf(Listener listener) {
  std::size_t largest = 0;
  for (const AccessRule& rule : AccessRules()) {
    if (rule.listener == listener) largest = std::max(largest, rule.max_request_bytes);
  }
  return largest;
}

// Returns `method`. The call does not compile unless the method has a row, and all its rows have this audience.
consteval const char* ServedTo(Audience audience, const char* method) {
  bool has_row = false;
  for (const AccessRule& rule : AccessRules()) {
    if (rule.path != method) continue;
    if (rule.audience != audience) std::abort();
    has_row = true;
  }
  if (!has_row) std::abort();
  return method;
}

struct AclResource {
  std::string_view name;
  std::string_view default_policy;  // in /Channel/Application
};

// These are the resources whose policy a channel's ACLs can set. Of those of lscc, Grapevine serves only
// GetInstantiatedChaincodes; Fabric 2.5 reads the others. Whatever the peer's own MSP decides has no ACL.
inline constexpr auto kAclResources = std::to_array<AclResource>({
    {"_lifecycle/CheckCommitReadiness", "Writers"},
    {"_lifecycle/CommitChaincodeDefinition", "Writers"},
    {"_lifecycle/QueryChaincodeDefinition", "Writers"},
    {"_lifecycle/QueryChaincodeDefinitions", "Writers"},
    {"cscc/GetChannelConfig", "Readers"},
    {"cscc/GetConfigBlock", "Readers"},
    {"event/Block", "Readers"},
    {"event/FilteredBlock", "Readers"},
    {"gateway/ChaincodeEvents", "Readers"},
    {"gateway/CommitStatus", "Readers"},
    {"gateway/Submit", "Writers"},
    {"lscc/ChaincodeExists", "Readers"},
    {"lscc/GetChaincodeData", "Readers"},
    {"lscc/GetCollectionsConfig", "Readers"},
    {"lscc/GetDeploymentSpec", "Readers"},
    {"lscc/GetInstantiatedChaincodes", "Readers"},
    {"peer/ChaincodeToChaincode", "Writers"},
    {"peer/Propose", "Writers"},
    {"qscc/GetBlockByHash", "Readers"},
    {"qscc/GetBlockByNumber", "Readers"},
    {"qscc/GetBlockByTxID", "Readers"},
    {"qscc/GetChainInfo", "Readers"},
    {"qscc/GetTransactionByID", "Readers"},
});

// Returns null if no peer reads an ACL of this name.
inline const AclResource* FindAclResource(std::string_view name) {
  for (const AclResource& resource : kAclResources) {
    if (resource.name == name) return &resource;
  }
  return nullptr;
}

}  // namespace grapevine::base
