#include "deploy/status_details.h"

#include <chrono>
#include <map>
#include <nlohmann/json.hpp>
#include <utility>

#include "client/chaincode_status.h"
#include "deploy/approval_search.h"
#include "deploy/chaincode_probe.h"

namespace grapevine::tools {

using nlohmann::json;

namespace {

constexpr std::int64_t kMaxEarlierDefinitions = 10;
constexpr base::Duration kStatusProbeLimit = std::chrono::seconds(15);

void AddPendingDefinitions(PeerClient& peer, const std::string& channel, const ChaincodeTerms& next, bool is_named,
                           json& chaincode) {
  const auto readiness = LifecycleClient(peer, channel).CheckReadiness(next);
  // A peer of Fabric 2 does not tell whether there is anything to find, so each search may take its full time.
  if (!readiness || (!is_named && !readiness->reports_mismatches)) return;
  ApprovalSearch search(channel, next.name(), next.sequence());
  const auto searched = search.Update(peer, ListPossibleApprovers(*readiness), ApprovalSearch::kDefaultLimit);
  std::map<std::string, json> by_digest;
  for (const auto& [msp_id, approval] : search.approvals()) {
    const std::string digest = DefinitionDigest(approval.terms);
    json& pending = by_digest.try_emplace(digest, DescribeTerms(approval.terms)).first->second;
    pending["digest"] = digest;
    pending["packages"][msp_id] = approval.package_id;
  }
  for (auto& [unused, pending] : by_digest) chaincode["pending"].push_back(std::move(pending));
  if (!searched || !search.gap().empty()) chaincode["unread"] = searched ? search.gap() : searched.error().message;
}

// The organisation's own approvals are in the state however old they are, and name the packages that its peers ran.
void AddEarlierApprovals(LifecycleClient lifecycle, const std::string& name, std::int64_t committed, json& chaincode) {
  for (std::int64_t sequence = committed - 1; sequence > 0 && committed - sequence <= kMaxEarlierDefinitions;
       --sequence) {
    const auto approved = lifecycle.FindApproved(name, sequence).value_or(std::nullopt);
    if (!approved) continue;
    chaincode["earlier"].push_back(DescribeTerms(approved->terms));
    chaincode["earlier"].back()["packageId"] = approved->package_id;
  }
}

}  // namespace

void AddStatusDetails(PeerClient& peer, const std::string& channel, bool is_named, json& chaincode) {
  const std::string name = chaincode.value("name", "");
  const std::int64_t sequence = chaincode.value("committed", json::object()).value("sequence", std::int64_t{0});
  ChaincodeTerms next = DefaultTerms(name);
  next.set_sequence(sequence + 1);
  AddPendingDefinitions(peer, channel, next, is_named, chaincode);
  if (!is_named) return;
  AddEarlierApprovals(LifecycleClient(peer, channel), name, sequence, chaincode);
  if (sequence == 0 || chaincode.contains("running")) return;
  const ProbeOutcome outcome = ProbeChaincode(peer, channel, name, kStatusProbeLimit);
  using enum ProbeOutcome::Kind;
  if (outcome.kind == kAnswers || outcome.kind == kFails) chaincode["running"] = outcome.kind == kAnswers;
  if (outcome.kind == kFails) chaincode["missing"] = outcome.reason;
  if (outcome.kind == kAwaitsInit) chaincode.emplace("missing", "it awaits Init: `grapevine chaincode invoke --init`");
}

}  // namespace grapevine::tools
