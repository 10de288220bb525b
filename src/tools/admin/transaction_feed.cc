#include "admin/transaction_feed.h"

#include <fmt/format.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "admin/admin_call.h"
#include "admin/admin_report.h"

namespace grapevine::tools {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

// Returns the committer that validates the requested transactions, now or later, or the reason why none will.
Result<committer::Committer*> FindCommitter(runtime::RealPeer& peer, const FeedQuestion& question) {
  const ledger::Ledger* ledger = peer.FindLedger(question.channel);
  if (ledger == nullptr) return std::unexpected(NotInChannel(peer, question.channel));
  node::Channel* joined = peer.FindChannel(question.channel);
  if (joined == nullptr) return Fail(ErrorCode::kUnavailable, "channel '{}' is not running yet", question.channel);
  if (joined->committer() == nullptr) {
    return Fail(ErrorCode::kNotFound,
                "this peer does not validate transactions: grapevine.validation.enabled is false");
  }
  if (question.from.block < ledger->first_block()) {
    return Fail(ErrorCode::kNotFound, "block {} is not here: the ledger begins with block {}", question.from.block,
                ledger->first_block());
  }
  const committer::CommitterStatus status = joined->committer()->status();
  if (question.from.block >= joined->committer()->first_disputed()) {
    return Fail(ErrorCode::kUnavailable, "channel '{}' is in dispute: {}", question.channel, status.reason);
  }
  const bool validates =
      status.state != committer::CommitterState::kStopped && status.state != committer::CommitterState::kNotValidated;
  if (validates || question.from.block < status.height) return joined->committer();
  return Fail(ErrorCode::kNotFound, "channel '{}' is validated up to height {} only: {}", question.channel,
              status.height, status.reason);
}

std::uint64_t NumberOf(const base::UnaryCall& call, const char* name) {
  const nlohmann::json entry = EntryOf(call, name);
  return entry.is_number_unsigned() ? entry.get<std::uint64_t>() : 0;
}

}  // namespace

TransactionFeed::~TransactionFeed() {
  for (const auto& [id, waiting] : calls_) Refuse(*waiting.call, {ErrorCode::kUnavailable, "the peer is stopping"});
}

void TransactionFeed::Serve(std::shared_ptr<base::UnaryCall> call) {
  FeedQuestion question{.channel = TextOf(*call, "channel"),
                        .chaincode = TextOf(*call, "chaincode"),
                        .from = {.block = NumberOf(*call, "block"), .transaction = NumberOf(*call, "transaction")}};
  if (const auto committer = FindCommitter(peer_, question); !committer) return Refuse(*call, committer.error());
  if (calls_.size() >= config_.max_calls) {
    return Refuse(*call, {ErrorCode::kExhausted, fmt::format("{} others follow transactions", config_.max_calls)});
  }
  const std::uint64_t id = next_call_++;
  const bool waits = EntryOf(*call, "wait") == nlohmann::json(true);
  Waiting& waiting = calls_[id];
  waiting.call = std::move(call);
  waiting.question = std::move(question);
  waiting.deadline = executor_.After(waits ? config_.longest_wait : base::Duration::zero(), [this, id] {
    if (!calls_.at(id).is_reading) End(id, FeedLines{.text = {}, .next = calls_.at(id).question.from});
  });
  Go(id);
}

// Reads if there is something to read, else when there is.
void TransactionFeed::Go(std::uint64_t id) {
  Waiting& waiting = calls_.at(id);
  const auto committer = FindCommitter(peer_, waiting.question);
  if (!committer) return End(id, std::unexpected(committer.error()));
  if (waiting.question.from.block >= (*committer)->shown().height) {
    waiting.growth = (*committer)->OnGrowth([this, id] { Go(id); });
    return;
  }
  waiting.growth.Reset();
  waiting.is_reading = true;
  waiting.read = (*committer)
                     ->Read(
                         [question = waiting.question, bounds = config_.bounds,
                          end = std::min((*committer)->first_disputed(), (*committer)->shown().height)](
                             const committer::ValidatedBlocks& blocks) {
                           return ReadTransactionLines(blocks.Until(end), question, bounds);
                         },
                         [this, id](const Result<FeedLines>& lines) { End(id, lines); });
}

void TransactionFeed::End(std::uint64_t id, const Result<FeedLines>& lines) {
  const auto ended = calls_.extract(id);
  base::UnaryCall& call = *ended.mapped().call;
  if (!lines) return Refuse(call, lines.error());
  std::string answer =
      nlohmann::json{{"block", lines->next.block}, {"transaction", lines->next.transaction}}.dump() + "\n";
  answer += lines->text;
  call.Respond({.status = {}, .response = base::Bytes(std::move(answer))});
}

}  // namespace grapevine::tools
