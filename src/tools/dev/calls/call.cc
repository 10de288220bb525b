#include "dev/calls/call.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <set>

#include "base/utc_time.h"
#include "crypto/hash.h"
#include "dev/calls/effects.h"
#include "dev/calls/shown_text.h"
#include "services/nested_fields.h"

namespace grapevine::tools {

using nlohmann::json;

namespace {

constexpr std::size_t kTitleIdCharacters = 8;
constexpr std::size_t kBriefArguments = 8;
constexpr std::size_t kBriefReads = 4;
constexpr std::size_t kBriefBytes = 80;
constexpr std::size_t kDetailRows = 100;  // of arguments, reads and writes each
constexpr std::size_t kDetailBytes = 2000;
constexpr std::size_t kMaxNotedPrivateKeys = 100;  // of one call

std::string BriefReads(const endorsement::Execution& execution) {
  const Effects effects = EffectsOf(execution);
  if (effects.reads.empty()) return "nothing";
  std::vector<std::string> targets;
  for (const LedgerAccess& read : effects.reads) {
    if (targets.size() == kBriefReads) break;
    targets.push_back(DescribeTarget(read, kBriefBytes));
    if (!read.collection.empty()) targets.back() += " in " + ShownValue(read.collection, kBriefBytes);
    const bool is_absent =
        read.kind == LedgerAccess::Kind::kKey && read.is_answered && read.error.empty() && read.value.empty();
    if (is_absent) targets.back() += " (not there)";
  }
  const std::size_t more = effects.reads.size() - targets.size();
  return fmt::format("{}{}", fmt::join(targets, ", "), more == 0 ? "" : fmt::format(" and {} more", more));
}

const char* CallStateName(CallState state) {
  constexpr std::array kNames = {"running", "answered", "endorsed", "submitted",
                                 "failed",  "valid",    "invalid",  "undone"};
  return kNames.at(static_cast<std::size_t>(state));
}

void AddDetailRow(json& details, const char* list, json row) {
  if (details[list].size() < kDetailRows) return details[list].push_back(std::move(row));
  details["leftOut"] = details.value("leftOut", 0) + 1;
}

void AddAccessRows(json& details, const std::vector<LedgerAccess>& accesses, bool is_write) {
  const std::size_t shown = std::min(accesses.size(), kDetailRows);
  for (std::size_t i = 0; i < shown; ++i) {
    const LedgerAccess& access = accesses[i];
    const bool is_key = access.kind == LedgerAccess::Kind::kKey || access.kind == LedgerAccess::Kind::kPurge;
    details[is_write ? "writes" : "reads"].push_back(
        {{"place", DescribePlace(access)},
         {"key", is_key ? ShownKey(access.key, kDetailBytes) : DescribeTarget(access, kDetailBytes)},
         {"text", DescribeResult(access, is_write, kDetailBytes)}});
  }
  if (shown < accesses.size()) details["leftOut"] = details.value("leftOut", std::size_t{0}) + accesses.size() - shown;
}

void AddQueryRows(json& details, const endorsement::Execution& execution) {
  for (const endorsement::Exchange& exchange : execution.exchanges) {
    if (exchange.query == nullptr) continue;
    json plan = {{"scan", exchange.query->is_scan}, {"documentsRead", exchange.query->documents_read.load()}};
    if (!exchange.query->index.empty()) plan["index"] = ShownValue(exchange.query->index, kBriefBytes);
    AddDetailRow(details, "queries", std::move(plan));
  }
}

void AddInputRows(json& details, const endorsement::Proposal& proposal) {
  details["arguments"] = json::array();
  for (int i = 1; i < proposal.input.args_size(); ++i) {
    AddDetailRow(details, "arguments", ShownValue(proposal.input.args(i), kDetailBytes));
  }
  // The path leads through SignedProposal and Proposal.
  protos::ChaincodeProposalPayload payload;
  if (!payload.ParseFromString(services::Follow(proposal.bytes, {{1}, {2}}).value_or(""))) return;
  std::set<std::string> names;
  for (const auto& entry : payload.transientmap()) names.insert(ShownValue(entry.first, kBriefBytes));
  for (const std::string& name : names) AddDetailRow(details, "transient", name);
}

}  // namespace

void DropDetails(LoggedCall& call) {
  if (call.execution != nullptr) call.response = ShownValue(call.execution->outcome.response.payload(), kDetailBytes);
  call.proposal.reset();
  call.execution.reset();
  for (LoggedCall::Attempt& attempt : call.attempts) std::string().swap(attempt.output);
  call.are_details_dropped = true;
}

std::size_t PrivateKeyDigest(base::ByteView chaincode, base::ByteView collection, base::ByteView key_hash) {
  return std::hash<std::string>()(fmt::format("{}/{}/{}", chaincode, collection, key_hash));
}

void NotePrivateKeys(LoggedCall& call, const endorsement::Execution& execution) {
  const Effects effects = EffectsOf(execution);
  call.has_unknown_keys = call.has_unknown_keys || execution.is_cut;
  for (const auto* const accesses : {&effects.reads, &effects.writes}) {
    for (const LedgerAccess& access : *accesses) {
      if (access.collection.empty()) continue;
      if (accesses == &effects.writes && execution.error.empty()) call.has_stored_private_data = true;
      if (call.private_keys.size() == kMaxNotedPrivateKeys) call.has_unknown_keys = true;
      if (call.has_unknown_keys) return;
      call.private_keys.insert(
          PrivateKeyDigest(access.chaincode, access.collection, crypto::Sha256(access.key).ToString()));
    }
  }
}

bool MayShowValueOf(const LoggedCall& call, const std::set<std::size_t>& keys) {
  return call.has_unknown_keys || (call.has_transient_data && !call.has_stored_private_data) ||
         std::ranges::any_of(call.private_keys, [&](std::size_t key) { return keys.contains(key); });
}

void PurgeDetails(LoggedCall& call) {
  DropDetails(call);
  call.is_purged = true;
  call.response.clear();
  call.arguments.clear();
  call.argument_count = 0;
  call.panic.clear();
  call.warnings.clear();
  call.differences = call.checked = {};
  // The error of a call in a block is only its validation code.
  if (!call.block && !call.error.empty()) call.error = "the error's text was removed by a purge";
}

void SetInput(LoggedCall& call, const endorsement::Proposal& proposal) {
  // The path leads through SignedProposal, Proposal and ChaincodeProposalPayload.
  call.has_transient_data = !services::Follow(proposal.bytes, {{1}, {2}, {2}}).value_or("").empty();
  const protos::ChaincodeInput& input = proposal.input;
  if (input.args().empty()) return;
  call.function = ShownValue(input.args(0), kBriefBytes);
  call.argument_count = static_cast<std::size_t>(input.args_size()) - 1;
  for (int i = 1; i < input.args_size() && call.arguments.size() < kBriefArguments; ++i) {
    call.arguments.push_back(ShownValue(input.args(i), kBriefBytes));
  }
}

std::string CallTitle(const LoggedCall& call) {
  return fmt::format("{:.{}}  {} {}", call.id, kTitleIdCharacters, call.chaincode, call.function);
}

std::string CallBrief(const LoggedCall& call) {
  std::string brief = "[by " + call.creator;
  if (!call.arguments.empty()) brief += fmt::format("; arguments '{}'", fmt::join(call.arguments, "' '"));
  if (const std::size_t more = call.argument_count - call.arguments.size(); more > 0) {
    brief += fmt::format(" and {} more", more);
  }
  if (call.execution != nullptr) brief += "; read " + BriefReads(*call.execution);
  return brief + "]";
}

const char* KindName(CallKind kind) {
  return kind == CallKind::kQuery ? "query" : kind == CallKind::kSubmit ? "submit" : "proposal";
}

json CallSummary(const LoggedCall& call) {
  json summary = {{"number", call.number},
                  {"id", call.id},
                  {"channel", call.channel},
                  {"time", base::FormatRfc3339Milliseconds(call.time)},
                  {"kind", KindName(call.kind)},
                  {"state", CallStateName(call.state)},
                  {"creator", call.creator},
                  {"chaincode", call.chaincode},
                  {"function", call.function},
                  {"arguments", call.arguments},
                  {"peers", json::array()},
                  {"milliseconds", std::chrono::round<std::chrono::milliseconds>(call.duration).count()},
                  {"warnings", call.warnings}};
  for (const LoggedCall::Attempt& attempt : call.attempts) summary["peers"].push_back(attempt.peer);
  if (call.block) summary["block"] = *call.block;
  if (!call.error.empty()) summary["error"] = call.error;
  if (!call.remedy.empty()) summary["remedy"] = call.remedy;
  if (!call.panic.empty()) summary["panic"] = call.panic;
  if (call.retainers > 0) summary["checking"] = true;
  if (call.is_notable) summary["notable"] = true;
  for (const auto& [name, differences] :
       {std::pair("differences", &call.differences), {"checkDifferences", &call.checked}}) {
    for (const Difference& one : differences->list) {
      summary[name].push_back({{"what", one.what}, {"first", one.first}, {"second", one.second}});
    }
    if (!differences->cause.empty()) summary["cause"] = differences->cause;
  }
  if (!call.differences.list.empty()) summary["differingPeers"] = json::array({call.peer, call.other_peer});
  return summary;
}

json CallDetails(const LoggedCall& call) {
  json details = CallSummary(call);
  for (const char* list : {"transient", "reads", "writes"}) details[list] = json::array();
  if (call.are_details_dropped) details["detailsDropped"] = true;
  if (call.is_purged) details["purged"] = true;
  if (!call.response.empty()) details["response"] = call.response;
  for (const LoggedCall::Attempt& attempt : call.attempts) {
    if (!attempt.output.empty() && (attempt.peer == call.peer || !details.contains("output")))
      details["output"] = attempt.output;
  }
  if (call.proposal != nullptr) AddInputRows(details, *call.proposal);
  if (call.execution == nullptr) return details;
  const Effects effects = EffectsOf(*call.execution);
  AddAccessRows(details, effects.reads, false);
  AddAccessRows(details, effects.writes, true);
  AddQueryRows(details, *call.execution);
  if (call.execution->is_cut) details["leftOut"] = details.value("leftOut", 0) + 1;
  const endorsement::Outcome& outcome = call.execution->outcome;
  details["response"] = ShownValue(outcome.response.payload(), kDetailBytes);
  if (protos::ChaincodeEvent event; event.ParseFromString(outcome.event) && !event.event_name().empty()) {
    details["event"] = ShownValue(event.event_name(), kDetailBytes) + " " + ShownValue(event.payload(), kDetailBytes);
  }
  return details;
}

}  // namespace grapevine::tools
