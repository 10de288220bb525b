#include "app/dev/transaction_ticker.h"

#include <string>
#include <utility>

#include "app/printable.h"
#include "app/transaction_report.h"
#include "ledger/block.h"
#include "validation/transaction.h"
#include "validation/validation_code.h"

namespace grapevine::app {

namespace {

constexpr std::size_t kShownIdCharacters = 8;

std::string LinesOf(const follower::JudgedBlocks& blocks, std::uint64_t number, TransactionTicker::Shown shown,
                    const std::string& prefix) {
  const auto block = blocks.Read(number);
  if (!block) return {};
  const auto view = ledger::ParseBlock(*block);
  if (!view) return {};
  const base::ByteView codes = view->metadata.at(ledger::kTransactionsFilterSlot);
  std::string lines;
  for (std::size_t i = 0; i < std::min(view->transactions.size(), codes.size()); ++i) {
    const auto code = static_cast<std::uint8_t>(codes[i]);
    if (code == 0 && shown == TransactionTicker::Shown::kInvalid) continue;
    const validation::Transaction transaction = validation::ParseTransaction(view->transactions[i]);
    const std::string call = transaction.chaincode
                                 ? fmt::format("{} {}", transaction.chaincode->name, FunctionOf(transaction))
                                 : "configuration";
    lines += fmt::format(
        "{}block {}  {}  {}  {}\n", prefix, number, Printable(transaction.id.substr(0, kShownIdCharacters)),
        Printable(call),
        code == 0 ? "valid" : fmt::format("{}: {}", validation::CodeName(code), validation::DescribeOutcome(code)));
  }
  return lines;
}

}  // namespace

TransactionTicker::TransactionTicker(std::function<follower::Follower*()> find, std::ostream& terminal, Shown shown,
                                     std::string prefix)
    : find_(std::move(find)), terminal_(terminal), shown_(shown), prefix_(std::move(prefix)) {
  follower::Follower* const follower = find_();
  if (follower == nullptr) return;
  next_ = follower->height();
  growth_ = follower->OnGrowth([this] { Read(); });
}

void TransactionTicker::Read() {
  const follower::Follower* const follower = find_();  // the peer may have left the channel during a read
  if (is_reading_ || follower == nullptr || next_ >= follower->height()) return;
  is_reading_ = true;
  read_ = follower->Read([number = next_++, shown = shown_, prefix = prefix_](
                             const follower::JudgedBlocks& blocks) { return LinesOf(blocks, number, shown, prefix); },
                         [this](const std::string& lines) {
                           terminal_ << lines << std::flush;
                           is_reading_ = false;
                           Read();
                         });
}

}  // namespace grapevine::app
