#include "dev/check/replay.h"

#include <algorithm>
#include <set>
#include <tuple>

#include "dev/calls/effects.h"
#include "dev/calls/shown_text.h"
#include "endorsement/system_chaincode.h"
#include "peer/proposal.pb.h"
#include "wire/decode.h"

namespace grapevine::tools::check {

using base::ErrorCode;
using base::Fail;
using base::Result;
using chaincode::Message;
using endorsement::Exchange;
using endorsement::Execution;

namespace {

constexpr int kFirstFailureStatus = 400;

// These requests can be answered without the state.
bool NeedsNoState(const Message& request) {
  const Message::Type type = request.type();
  return type == Message::PUT_STATE || type == Message::DEL_STATE || type == Message::PURGE_PRIVATE_DATA ||
         type == Message::PUT_STATE_METADATA || type == Message::WRITE_BATCH_STATE ||
         type == Message::QUERY_STATE_CLOSE;
}

std::pair<int, std::string> KeyOf(const Message& request) { return {request.type(), request.payload()}; }

std::pair<int, std::string> SingleRead(const std::string& collection, const std::string& key) {
  protos::GetState read;
  read.set_collection(collection);
  read.set_key(key);
  return {Message::GET_STATE, read.SerializeAsString()};
}

// The event of a called chaincode is no part of the transaction.
void SetOutcome(const Message& end, const Part& part, Execution& execution) {
  const auto response = wire::Decode<protos::Response>(end.payload());
  if (end.type() == Message::ERROR || !response) {
    execution.error = end.payload().empty() ? "it has failed" : end.payload();
    return;
  }
  execution.outcome.response = *response;
  if (response->status() >= kFirstFailureStatus) {
    execution.error = response->message().empty() ? "it has failed" : response->message();
  } else if (end.has_chaincode_event() && !part.is_called) {
    execution.outcome.event = end.chaincode_event();
  }
}

// Returns nothing unless the exchange is a call that an application chaincode has answered.
std::optional<Part> FindCalledPart(const Part& caller, const Exchange& exchange) {
  if (exchange.request.type() != Message::INVOKE_CHAINCODE || !exchange.answer || !*exchange.answer) return {};
  auto call = wire::Decode<protos::ChaincodeSpec>(exchange.request.payload());
  const auto end = wire::Decode<Message>(**exchange.answer);
  if (!call || !end) return {};
  const std::string& target = call->chaincode_id().name();  // NAME:VERSION/CHANNEL
  Part part{.chaincode = target.substr(0, target.find_first_of(":/")),
            .invocation = caller.invocation,
            .execution = {},
            .is_called = true};
  if (endorsement::IsSystemChaincode(part.chaincode)) return {};
  if (const std::size_t slash = target.find('/'); slash != std::string::npos && slash + 1 < target.size()) {
    part.invocation.channel = target.substr(slash + 1);
  }
  call->mutable_input()->clear_decorations();
  part.invocation.is_init = call->input().is_init();
  part.invocation.input = call->input().SerializeAsString();
  SetOutcome(*end, part, part.execution);
  return part;
}

}  // namespace

// A caller makes no request while it waits, and a chaincode runs at most once at a time in a channel. So a request
// belongs to the newest part of its chaincode and channel.
Result<std::vector<Part>> SplitIntoParts(const endorsement::Proposal& proposal, const Execution& execution) {
  if (execution.is_cut) return Fail(ErrorCode::kExhausted, "it reads and writes more than the peer records");
  std::vector<Part> parts = {{.chaincode = proposal.chaincode,
                              .invocation = {.is_init = proposal.input.is_init(),
                                             .channel = proposal.channel,
                                             .transaction_id = proposal.transaction_id,
                                             .input = proposal.input.SerializeAsString(),
                                             .proposal = proposal.bytes.ToString()},
                              .execution = {}}};
  parts.front().execution.outcome.response = execution.outcome.response;
  parts.front().execution.outcome.event = execution.outcome.event;
  for (const Exchange& exchange : execution.exchanges) {
    const auto owner = std::find_if(parts.rbegin(), parts.rend(), [&](const Part& part) {
      return part.chaincode == exchange.chaincode && part.invocation.channel == exchange.request.channel_id();
    });
    if (owner == parts.rend()) return Fail(ErrorCode::kInvalid, "its call of {} did not end", exchange.chaincode);
    owner->execution.exchanges.push_back(exchange);
    if (auto called = FindCalledPart(*owner, exchange)) parts.push_back(std::move(*called));
  }
  return parts;
}

// The answer to a call is left out: it is what another chaincode has made of the state.
bool SawSameState(const Execution& one, const Execution& other) {
  const auto answers_of = [](const Execution& execution) {
    std::map<std::tuple<std::string, std::string, int, std::string>, std::vector<std::string>> answers;
    for (const Exchange& exchange : execution.exchanges) {
      const Message& request = exchange.request;
      if (!exchange.answer || request.type() == Message::INVOKE_CHAINCODE) continue;
      answers[{exchange.chaincode, request.channel_id(), request.type(), request.payload()}].push_back(
          *exchange.answer ? "+" + **exchange.answer : "-");
    }
    return answers;
  };
  const auto others = answers_of(other);
  return !one.is_cut && !other.is_cut && std::ranges::all_of(answers_of(one), [&](const auto& entry) {
    const auto found = others.find(entry.first);
    return found == others.end() || found->second == entry.second;
  });
}

Replay::Replay(const Part& part) : part_(part) {
  for (const Exchange& exchange : part.execution.exchanges) {
    answers_[KeyOf(exchange.request)].push_back(exchange.answer);
    if (exchange.request.type() == Message::GET_STATE_MULTIPLE) AddSingleReads(exchange);
  }
}

// The order of the keys in one request does not count, as that of requests does not.
void Replay::AddSingleReads(const Exchange& multiple) {
  if (!multiple.answer || !*multiple.answer) return;
  const auto request = wire::Decode<protos::GetStateMultiple>(multiple.request.payload());
  const auto result = wire::Decode<protos::GetStateMultipleResult>(**multiple.answer);
  for (int i = 0; request && result && i < std::min(request->keys_size(), result->values_size()); ++i) {
    answers_[SingleRead(request->collection(), request->keys(i))].emplace_back(result->values(i));
  }
}

std::optional<std::string> Replay::AnswerMultiple(const std::string& payload) const {
  const auto request = wire::Decode<protos::GetStateMultiple>(payload);
  if (!request) return {};
  protos::GetStateMultipleResult result;
  for (const std::string& key : request->keys()) {
    const auto found = answers_.find(SingleRead(request->collection(), key));
    if (found == answers_.end() || !found->second.front() || !*found->second.front()) return {};
    result.add_values(**found->second.front());
  }
  return result.SerializeAsString();
}

std::optional<Result<std::string>> Replay::Answer(const Message& request) {
  if (has_diverged_) return {};
  Recorded answer;
  if (const auto found = answers_.find(KeyOf(request)); found != answers_.end()) {
    answer = found->second.front();
    if (found->second.size() > 1) found->second.pop_front();
  } else if (NeedsNoState(request)) {
    answer = std::string();
  } else {
    if (request.type() == Message::GET_STATE_MULTIPLE) {
      if (auto values = AnswerMultiple(request.payload())) answer = std::move(*values);
    }
    has_diverged_ = !answer;
  }
  second_.exchanges.push_back({.chaincode = part_.chaincode, .request = request, .answer = answer});
  return !answer && NeedsNoState(request) ? Recorded(std::string()) : answer;
}

void Replay::End(const Message& message) { SetOutcome(message, part_, second_); }

Differences Replay::Compare(base::WallTime time) const {
  return has_diverged_ ? DescribeDivergence(time) : tools::Compare(part_.execution, second_, time);
}

// Sets the new request against the next one of the first execution, since nothing is known of what would follow.
Differences Replay::DescribeDivergence(base::WallTime time) const {
  std::set<Request> asked;
  for (const Exchange& exchange : second_.exchanges) asked.insert(KeyOf(exchange.request));
  const auto next = std::ranges::find_if(part_.execution.exchanges, [&](const Exchange& exchange) {
    return !NeedsNoState(exchange.request) && !asked.contains(KeyOf(exchange.request));
  });
  const auto alone = [this](const Message& request) {
    return Execution{.exchanges = {{.chaincode = part_.chaincode, .request = request, .answer = std::string()}}};
  };
  const Message first = next == part_.execution.exchanges.end() ? Message() : next->request;
  const Message& second = second_.exchanges.back().request;
  Differences differences = tools::Compare(alone(first), alone(second), time);
  if (differences.list.empty()) {
    auto [one, other] = ShownDifference(first.payload(), second.payload());
    differences.list.push_back(
        {.what = "request " + DescribeRequest(second), .first = std::move(one), .second = std::move(other)});
  }
  return differences;
}

bool Replay::DiffersInPublic() const {
  const auto without_private = [](const Execution& whole) {
    Execution execution = whole;
    const Effects effects = EffectsOf(whole);
    for (const auto* accesses : {&effects.reads, &effects.writes}) {
      for (const LedgerAccess& access : *accesses) {
        if (!access.collection.empty()) execution.exchanges[access.request].request.Clear();
      }
    }
    return execution;
  };
  const Execution second = without_private(second_);
  if (has_diverged_) return !second.exchanges.back().request.payload().empty();
  return second.error.empty() && !tools::Compare(without_private(part_.execution), second, {}).list.empty();
}

bool Replay::IsReorderingOf(const Replay& other) const {
  return !has_diverged_ && !other.has_diverged_ && tools::Compare(second_, other.second_, {}).guess == Cause::kOrder;
}

bool Replay::Equals(const Replay& other) const {
  if (!has_diverged_ && !other.has_diverged_) return tools::Compare(second_, other.second_, {}).list.empty();
  return has_diverged_ && other.has_diverged_ &&
         KeyOf(second_.exchanges.back().request) == KeyOf(other.second_.exchanges.back().request);
}

}  // namespace grapevine::tools::check
