#include "dev/transaction_ticker.h"

#include <nlohmann/json.hpp>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "client/decoding/conflict_explainer.h"
#include "client/decoding/policy_explainer.h"
#include "client/decoding/transaction_report.h"
#include "client/printable.h"
#include "dev/calls/shown_text.h"
#include "ledger/block.h"
#include "ledger/transaction_id.h"
#include "validation/transaction.h"
#include "validation/validation_code.h"

namespace grapevine::tools {

namespace {

constexpr std::size_t kShownIdCharacters = 8;
constexpr std::size_t kShownCallBytes = 200;

struct TickedTransaction {
  std::string id;
  std::uint8_t code = 0;
  std::string line;  // without its end; empty if it is not shown
  std::string reason{};
  std::set<std::size_t> purged_keys{};
};

std::set<std::size_t> FindPurgedDigests(const state::ReadWriteSet& results) {
  std::set<std::size_t> keys;
  for (const state::NamespaceSet& space : results.namespaces) {
    for (const state::CollectionSet& collection : space.collections) {
      for (const state::KeyWrite& write : collection.writes) {
        if (write.is_purge) keys.insert(PrivateKeyDigest(space.name, collection.name, write.key));
      }
    }
  }
  return keys;
}

std::vector<TickedTransaction> ReadTicked(const committer::ValidatedBlocks& blocks, std::uint64_t number,
                                          TransactionTicker::Shown shown) {
  const auto block = blocks.Read(number);
  if (!block) return {};
  const auto view = ledger::ParseBlock(*block);
  if (!view) return {};
  const base::ByteView codes = view->metadata.at(ledger::kTransactionsFilterSlot);
  std::vector<TickedTransaction> ticked;
  std::optional<PolicyExplainer> explainer;
  // A line has one conflict. It gets no private key's name, because a purge could not remove that.
  ConflictExplainer conflicts(blocks, {}, {.further_blocks = 0, .conflicts = 1});
  for (std::size_t i = 0; i < std::min(view->transactions.size(), codes.size()); ++i) {
    const auto code = static_cast<std::uint8_t>(codes[i]);
    ticked.push_back({.id = ledger::TransactionId(view->transactions[i]), .code = code, .line = {}});
    const validation::Transaction transaction = validation::ParseTransaction(view->transactions[i]);
    if (code == 0 && transaction.results) ticked.back().purged_keys = FindPurgedDigests(*transaction.results);
    if (code == 0 && shown == TransactionTicker::Shown::kInvalid) continue;
    const std::string call = transaction.chaincode
                                 ? fmt::format("{} {}", transaction.chaincode->name, FunctionOf(transaction))
                                 : "configuration";
    std::string& reason = ticked.back().reason = validation::DescribeOutcome(code);
    if (IsPolicyFailure(code)) {
      if (!explainer) explainer.emplace(blocks);
      reason = explainer->Explain({number, i}).value("text", "");
    }
    if (IsConflict(code) && transaction.results)
      reason = conflicts.Explain(*transaction.results, {number, i}, code).Text(code);
    ticked.back().line =
        fmt::format("block {}  {}  {}  {}", number, Printable(transaction.id.substr(0, kShownIdCharacters)),
                    ShownValue(call, kShownCallBytes),
                    code == 0 ? "valid" : fmt::format("{}: {}", validation::CodeName(code), reason));
  }
  return ticked;
}

}  // namespace

TransactionTicker::TransactionTicker(std::function<committer::Committer*()> find, const std::string& channel,
                                     CallLog& calls, std::ostream& terminal, Shown shown, std::string prefix)
    : find_(std::move(find)),
      channel_(channel),
      calls_(calls),
      terminal_(terminal),
      shown_(shown),
      prefix_(std::move(prefix)) {
  committer::Committer* const committer = find_();
  if (committer == nullptr) return;
  next_ = committer->height();
  calls_.SetHeight(channel, next_);
  growth_ = committer->OnGrowth([this] { Read(); });
}

bool TransactionTicker::is_idle() const {
  const committer::Committer* const committer = find_();
  return committer == nullptr || (!is_reading_ && next_ >= committer->height());
}

void TransactionTicker::Read() {
  const committer::Committer* const committer = find_();  // the peer may have left the channel during a read
  if (is_reading_ || committer == nullptr || next_ >= committer->height()) return;
  is_reading_ = true;
  const std::uint64_t number = next_++;
  read_ = committer->Read(
      [number, shown = shown_](const committer::ValidatedBlocks& blocks) { return ReadTicked(blocks, number, shown); },
      [this, number](const std::vector<TickedTransaction>& ticked) {
        std::string lines;
        for (const auto& [id, code, line, reason, purged_keys] : ticked) {
          const std::string more = calls_.Committed(id, number, code, !line.empty(), reason);
          if (!line.empty()) lines += prefix_ + line + more + '\n';
          if (!purged_keys.empty()) calls_.Purged(channel_, purged_keys);
        }
        terminal_ << lines << std::flush;
        is_reading_ = false;
        Read();
      });
}

}  // namespace grapevine::tools
