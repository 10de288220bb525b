// `grapevine channel tail`.
#include <fmt/ostream.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>
#include <vector>

#include "admin/admin_protocol.h"
#include "cli/ledger_source.h"
#include "cli/output_end.h"
#include "cli/subcommands.h"
#include "client/decoding/transaction_lines.h"
#include "client/printable.h"

namespace grapevine::tools {

using base::ErrorCode;
using base::Fail;
using base::Result;
using nlohmann::json;

namespace {

constexpr base::Duration kPauseBetweenTries = std::chrono::seconds(1);

struct TailOptions {
  LedgerTarget target;
  std::string from;       // the text that the user typed
  std::string resume;     // path
  std::string chaincode;  // empty: all
  bool no_wait = false;
};

// What the node answered.
struct TailAnswer {
  base::Bytes lines;
  FeedPosition next;
};

// A node that is not there now, but may be later.
bool IsAway(ErrorCode code) {
  return code == ErrorCode::kUnavailable || code == ErrorCode::kTimeout || code == ErrorCode::kExhausted;
}

Result<TailAnswer> ReadAnswer(const base::Bytes& answer) {
  const base::ByteView text = answer;
  const std::size_t end = text.find('\n');
  const json next = json::parse(text.substr(0, end), nullptr, false);
  if (end == base::ByteView::npos || !next.is_object()) {
    return Fail(ErrorCode::kInternal, "the peer's answer is not a list of transactions");
  }
  return TailAnswer{.lines = answer.Slice(end + 1, text.size() - end - 1),
                    .next = {.block = next.value("block", std::uint64_t{0}),
                             .transaction = next.value("transaction", std::uint64_t{0})}};
}

class Tail {
 public:
  Tail(const TailOptions& options, LedgerSource& source, CommandContext& context)
      : options_(options), source_(source), context_(context), end_(context.out) {}

  Result<void> Run() {
    if (!options_.resume.empty() && end_.output() >= 0) {
      return Fail(ErrorCode::kInvalid,
                  "--resume cannot print to a pipe or socket, because it would skip the lines that a failed reader has "
                  "not stored. Append to a file with >>, or let the reader store its position and pass that with "
                  "--from (docs/develop/off-chain.md)");
    }
    if (source_.is_remote()) return RunRemotely();
    if (const auto begun = Begin(); !begun) return EndedBy(begun.error());
    for (bool waits = false;; waits = !options_.no_wait || position_.block < stored_height_) {
      const auto answer = Ask(waits);
      if (!answer) return EndedBy(answer.error());
      const bool is_all = answer->next == position_ && position_.block >= stored_height_;
      if (const auto printed = Take(*answer); !printed || !*printed) {
        return printed ? Result<void>() : std::unexpected(printed.error());
      }
      if ((is_all && options_.no_wait) || end_.Await(base::Duration::zero())) return {};
    }
  }

 private:
  // Being told to end is no error.
  static Result<void> EndedBy(const base::Error& error) {
    if (error.code == ErrorCode::kCancelled) return {};
    return std::unexpected(error);
  }

  Result<void> RunRemotely() {
    Waiter& waiter = source_.waiter();
    std::vector<std::unique_ptr<base::IoWatch>> watches;
    for (const int descriptor : {end_.stop(), end_.output()}) {
      if (descriptor < 0) continue;
      watches.push_back(waiter.loop().Watch(descriptor, [&waiter](base::IoReady) { waiter.Interrupt(); }));
      watches.back()->SetInterest(/*readable=*/descriptor == end_.stop(), /*writable=*/false);
    }
    if (const auto begun = Begin(); !begun) return EndedBy(begun.error());
    for (;;) {
      const Result<void> read = ReadRemoteBlocks();
      if (read) return {};
      if (!IsAway(read.error().code)) return EndedBy({read.error().code, Printable(read.error().message)});
      source_.Disconnect();
      if (!AwaitReturn(read.error())) return {};
    }
  }

  // Each print waits for the disk, so the lines of blocks that exist already are printed together.
  Result<void> ReadRemoteBlocks() {
    GRAPEVINE_ASSIGN(const auto& blocks, source_.Blocks());
    FeedQuestion question{.channel = options_.target.channel, .chaincode = options_.chaincode, .from = position_};
    const RemoteRange range{
        .first = position_.block, .last = options_.no_wait ? stored_height_ - 1 : UINT64_MAX, .waits = true};
    std::string text;
    std::size_t read_bytes = 0;
    return blocks.ReadRange(range, [&](const RemoteBlock& block) -> Result<bool> {
      is_away_ = false;
      GRAPEVINE_ASSIGN(const auto& lines, TransactionLinesOf(block.view, question));
      text += lines.text;
      question.from = lines.next;
      read_bytes += block.bytes.size();
      if (question.from.block < stored_height_ && read_bytes < FeedBounds().answer_bytes) return true;
      read_bytes = 0;
      const auto printed = Take({.lines = base::Bytes(std::exchange(text, {})), .next = question.from});
      return printed && *printed ? !end_.Await(base::Duration::zero()) : printed;
    });
  }

  // Pauses before the next try. Returns false if the command is told to end meanwhile.
  bool AwaitReturn(const base::Error& absence) {
    if (!std::exchange(is_away_, true)) {
      fmt::print(context_.err, "Waiting for the peer: {}\n", Printable(absence.message));
      context_.err.flush();
    }
    return !end_.Await(kPauseBetweenTries);
  }

  // Connects, and finds out where to begin. What is wrong now is told at once.
  Result<void> Begin() {
    GRAPEVINE_TRY(source_.is_remote() ? Result<void>() : Connect());
    const json request = {{"channel", options_.target.channel}};
    GRAPEVINE_ASSIGN(const auto& info, source_.is_remote() ? source_.Call(kAdminGetInfo, request)
                                                           : CallNode(*client_, kAdminGetInfo, CompactJson(request)));
    stored_height_ = info.value("height", std::uint64_t{0});
    GRAPEVINE_ASSIGN(position_, FindPosition(info.value("firstBlock", std::uint64_t{0}), stored_height_));
    return Remember();
  }

  Result<FeedPosition> FindPosition(std::uint64_t first, std::uint64_t height) const {
    std::optional<FeedPosition> position;
    if (!options_.resume.empty()) {
      GRAPEVINE_ASSIGN(position, ReadFeedPosition(options_.resume, options_.target.channel));
    }
    if (!position && options_.from == "newest") return FeedPosition{.block = std::max(first + 1, height) - 1};
    if (!position && (options_.from.empty() || options_.from == "oldest")) position = FeedPosition();
    if (!position) {
      GRAPEVINE_ASSIGN(position, ParseFeedPosition(options_.from));
    }
    if (position->block < first) {
      return Fail(ErrorCode::kNotFound,
                  "block {0} is not here: the ledger begins with block {1}. Read at a peer that has all blocks, or go "
                  "without the earlier transactions with --from {1}",
                  position->block, first);
    }
    if (position->block <= height) return *position;
    return Fail(ErrorCode::kNotFound,
                "block {} is not there: the peer has {} blocks of channel '{}'. If it is still catching up, try again "
                "later; else this is a position in another chain",
                position->block, height, options_.target.channel);
  }

  Result<void> Connect() {
    NodeTarget target = options_.target;
    if (is_away_) target.wait = 0;  // Ask waits, and hears of signals meanwhile
    GRAPEVINE_ASSIGN(client_, ConnectTo(target));
    client_->EndWith(end_.stop(), end_.output());
    return {};
  }

  // What comes next. A node that is away is waited for.
  Result<TailAnswer> Ask(bool waits) {
    json question = {{"channel", options_.target.channel},
                     {"chaincode", options_.chaincode},
                     {"block", position_.block},
                     {"transaction", position_.transaction},
                     {"wait", waits}};
    const std::string request = CompactJson(question);
    for (;;) {
      const Result<void> connected = client_ != nullptr ? Result<void>() : Connect();
      const auto answer = connected ? client_->Call(kAdminTransactions, base::Bytes(request))
                                    : Result<base::Bytes>(std::unexpected(connected.error()));
      if (answer) {
        is_away_ = false;
        return ReadAnswer(*answer);
      }
      if (!IsAway(answer.error().code)) return std::unexpected(answer.error());
      client_.reset();
      if (!AwaitReturn(answer.error())) return Fail(ErrorCode::kCancelled, "ended");
    }
  }

  // False if nobody reads the lines.
  Result<bool> Take(const TailAnswer& answer) {
    if (!answer.lines.empty()) {
      if (auto printed = end_.Print(answer.lines); !printed || !*printed) return printed;
    }
    if (std::exchange(position_, answer.next) == answer.next) return true;
    GRAPEVINE_TRY(Remember());
    return true;
  }

  Result<void> Remember() const {
    if (options_.resume.empty()) return {};
    return WriteFeedPosition(options_.resume, options_.target.channel, position_);
  }

  const TailOptions& options_;
  LedgerSource& source_;
  CommandContext& context_;
  OutputEnd end_;
  std::unique_ptr<AdminClient> client_;
  FeedPosition position_;
  std::uint64_t stored_height_ = 0;  // Even --no-wait waits for the validation of the blocks that were stored at first.
  bool is_away_ = false;
};

}  // namespace

void AddTailCommand(CLI::App& channel, CommandContext& context) {
  CLI::App* tail = channel.add_subcommand("tail", "Print each transaction as a line of JSON, and wait for more");
  const auto options = std::make_shared<TailOptions>();
  AddLedgerOptions(*tail, options->target);
  AddChannelOption(*tail, options->target);
  tail->add_option(
          "--from", options->from,
          "Where to begin: BLOCK, BLOCK:TRANSACTION, oldest (block 0) or newest (default: oldest, also if it is empty)")
      ->type_name("POSITION");
  tail->add_option("--resume", options->resume,
                   "File that records the position, to resume there; not with a pipe. --from applies until it exists")
      ->type_name("FILE");
  tail->add_option("--chaincode", options->chaincode, "Only transactions that call this chaincode or touch its data")
      ->type_name("NAME");
  tail->add_flag("--no-wait", options->no_wait, "Exit after the last committed transaction instead of waiting");
  context.OnRun(*tail, [&context, options]() -> Result<void> {
    options->target.chaincode = options->chaincode;
    LedgerSource source(options->target);
    GRAPEVINE_ASSIGN(auto&& target, source.WithChannel());
    static_cast<NodeTarget&>(options->target) = std::move(target);
    context.checks_its_output = true;
    return Tail(*options, source, context).Run();
  });
  tail->footer(
      "Each line has the position of its transaction. A program that stores both together can resume exactly after\n"
      "the last one (docs/develop/off-chain.md). The command waits for a peer that restarts.\n"
      "Examples:\n"
      "  grapevine channel tail -c mychannel --from newest\n"
      "  grapevine channel tail -c mychannel --from 4711:3 --chaincode basic\n"
      "  grapevine channel tail -c mychannel --resume mychannel.position >> mychannel.jsonl");
}

}  // namespace grapevine::tools
