#include "app/dev/transaction_list.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <vector>

#include "app/client/policy_text.h"
#include "app/printable.h"
#include "app/transaction_report.h"
#include "ledger/block.h"
#include "ledger/transaction_codes.h"
#include "state/read_check.h"
#include "validation/chaincode_definitions.h"

namespace grapevine::app {

using base::ByteView;
using nlohmann::json;

namespace {

// Conflicts are looked for among so many of a key's newest changes.
constexpr std::size_t kMaxChangesSearched = 10'000;
constexpr std::size_t kShownHashBytes = 8;

std::string VersionText(const std::optional<state::Version>& version) {
  return version ? fmt::format("block {}, transaction {}", version->block, version->transaction) : "not there";
}

std::string HashText(ByteView hash) { return "hash " + base::ToHex(hash.substr(0, kShownHashBytes)) + "..."; }

class TransactionDescriber {
 public:
  TransactionDescriber(const follower::JudgedBlocks& blocks, const TransactionListBounds& bounds)
      : blocks_(blocks), bounds_(bounds) {}

  json Describe(ByteView envelope, state::Version place, std::uint8_t code) {
    const validation::Transaction transaction = validation::ParseTransaction(envelope);
    place_ = place;
    code_ = code;
    described_ = {{"block", place.block},
                  {"transaction", place.transaction},
                  {"id", Shown(transaction.id)},
                  {"time", TimeOf(transaction)},
                  {"valid", code == 0},
                  {"codeName", validation::CodeName(code)},
                  {"creator", NameOf(transaction.creator)}};
    for (const char* list : {"reasons", "endorsers", "arguments", "reads", "writes"}) described_[list] = json::array();
    if (code != 0) Add("reasons", validation::DescribeOutcome(code));
    for (const validation::Endorsement& endorsement : transaction.endorsements)
      Add("endorsers", NameOf(endorsement.endorser));
    if (transaction.chaincode) described_["chaincode"] = Shown(transaction.chaincode->name);
    for (const std::string& argument : ArgumentsOf(transaction)) {
      described_.contains("function") ? Add("arguments", Shown(argument))
                                      : void(described_["function"] = Shown(argument));
    }
    if (const auto event = validation::ParseEvent(transaction.event); event && !event->name.empty()) {
      described_["event"] = Shown(event->name) + " " + Shown(event->payload);
    }
    if (transaction.results) {
      for (const state::NamespaceSet& set : transaction.results->namespaces) AddSet(set, transaction);
    }
    return std::move(described_);
  }

 private:
  void AddSet(const state::NamespaceSet& set, const validation::Transaction& transaction) {
    // Every transaction reads the definition of its chaincode, which matters only if that has changed.
    const bool is_routine =
        set.name == validation::kLifecycleNamespace && transaction.chaincode && transaction.chaincode->name != set.name;
    const std::string place = Shown(set.name);
    for (const state::KeyRead& read : set.reads) {
      const auto change = code_ == state::kMvccReadConflict ? FindLaterChange(set.name, read) : std::nullopt;
      if (change) {
        Add("reasons", fmt::format("it has read '{}' ({}), but {} changed that key", KeyText(read.key),
                                   VersionText(read.version), VersionText(change)));
      }
      if (change || !is_routine)
        AddRow("reads", place, KeyText(read.key), VersionText(read.version), change.has_value());
    }
    for (const state::RangeQuery& range : set.range_queries) {
      AddRow("reads", place, KeyText(range.start_key) + " ... " + KeyText(range.end_key),
             range.summary ? "a long range" : fmt::format("a range of {} keys", range.rows.size()));
    }
    for (const state::KeyWrite& write : set.writes)
      AddRow("writes", place, KeyText(write.key), write.is_delete ? "deleted" : Shown(write.value));
    for (const state::MetadataWrite& write : set.metadata_writes)
      AddRow("writes", place, KeyText(write.key), PolicyOfKey(write));
    for (const state::CollectionSet& collection : set.collections) {
      const std::string hidden = place + ", collection " + Shown(collection.name);
      for (const state::KeyRead& read : collection.reads) {
        if (!is_routine) AddRow("reads", hidden, HashText(read.key), VersionText(read.version));
      }
      for (const state::KeyWrite& write : collection.writes) {
        AddRow("writes", hidden, HashText(write.key),
               write.is_purge    ? "purged"
               : write.is_delete ? "deleted"
                                 : HashText(write.value));
      }
    }
  }

  // Returns the last change of a key before this transaction, if the transaction has read something else.
  std::optional<state::Version> FindLaterChange(ByteView chaincode, const state::KeyRead& read) const {
    if (described_["reads"].size() > bounds_.rows) return std::nullopt;
    const auto versions =
        blocks_.VersionsOf(chaincode, read.key, kMaxChangesSearched).value_or(std::vector<state::Version>());
    const auto last = std::ranges::find_if(versions, [&](const state::Version& version) { return version < place_; });
    if (last == versions.end() || *last == read.version) return std::nullopt;
    if (read.version) return *last;
    const auto changes = blocks_.ReadChanges(chaincode, read.key, {&*last, 1});
    if (!changes || changes->empty() || !changes->front().value) return std::nullopt;
    return *last;
  }

  static std::string PolicyOfKey(const state::MetadataWrite& write) {
    common::SignaturePolicyEnvelope policy;
    if (write.entries.empty() || !policy.ParseFromString(std::string(write.entries.front().value)))
      return "no policy of its own";
    return "policy " + Printable(PolicyText(policy));
  }

  std::string Shown(ByteView value) const {
    if (!IsText(value)) return fmt::format("({} bytes)", value.size());
    if (value.size() <= bounds_.value_bytes) return Printable(value);
    return fmt::format("{}... ({} bytes)", Printable(value.substr(0, bounds_.value_bytes)), value.size());
  }

  std::string KeyText(ByteView key) const { return TypedKey(key.substr(0, bounds_.value_bytes)); }

  // A few identities sign everything, and reading a certificate takes long.
  const std::string& NameOf(ByteView identity) {
    const auto [known, is_new] = names_.try_emplace(std::string(identity));
    if (!is_new) return known->second;
    const json described = DescribeIdentity(identity);
    std::string name = described.value("subject", "");
    if (const std::size_t common_name = name.find("CN="); common_name != std::string::npos) {
      name = name.substr(common_name + 3, name.find_first_of(",/", common_name) - common_name - 3);
    }
    if (!name.empty()) known->second = Printable(fmt::format("{} ({})", name, described.value("mspId", "")));
    return known->second;
  }

  void AddRow(const char* list, const std::string& place, const std::string& key, const std::string& text,
              bool is_stale = false) {
    Add(list, {{"place", place}, {"key", key}, {"text", text}, {"stale", is_stale}});
  }

  void Add(const char* list, json row) {
    if (described_[list].size() < bounds_.rows) return described_[list].push_back(std::move(row));
    described_["leftOut"] = described_.value("leftOut", 0) + 1;
  }

  const follower::JudgedBlocks& blocks_;
  const TransactionListBounds& bounds_;
  std::map<std::string, std::string> names_;  // by serialised identity
  state::Version place_;
  std::uint8_t code_ = 0;
  json described_;
};

}  // namespace

json ListTransactions(const follower::JudgedBlocks& blocks, const TransactionListBounds& bounds) {
  TransactionDescriber describer(blocks, bounds);
  json list = json::array();
  std::size_t read_bytes = 0;
  for (std::uint64_t number = blocks.height();
       number-- > 0 && list.size() < bounds.transactions && read_bytes < bounds.read_bytes;) {
    const auto block = blocks.Read(number);
    if (!block) break;  // the chain begins with a snapshot
    read_bytes += block->size();
    const auto view = ledger::ParseBlock(*block);
    if (!view) break;
    const auto codes = ledger::TransactionCodes(*view);
    if (!codes) break;
    for (std::size_t i = codes->size(); i-- > 0 && list.size() < bounds.transactions;) {
      list.push_back(describer.Describe(view->transactions[i], {number, i}, static_cast<std::uint8_t>((*codes)[i])));
    }
  }
  return list;
}

void TransactionList::ReadIfBehind() {
  const follower::Follower* const follower = find_();
  if (follower != nullptr && follower->height() != height_ && !std::exchange(is_reading_, true)) {
    read_ = follower->Read([](const follower::JudgedBlocks& blocks) { return CompactJson(ListTransactions(blocks)); },
                           [this, height = follower->height()](std::string list) {
                             list_ = std::move(list);
                             height_ = height;
                             is_reading_ = false;
                             for (const auto& waiter : std::exchange(waiting_, {})) {
                               if (const auto ready = waiter.lock()) (*ready)();
                             }
                           });
  }
}

base::Handle TransactionList::WhenRead(base::Task ready) {
  ReadIfBehind();
  if (!is_reading_) {
    ready();
    return {};
  }
  const auto waiter = std::make_shared<base::Task>(std::move(ready));
  waiting_.push_back(waiter);
  return base::Handle([waiter] {});
}

std::string TransactionList::Answer(std::string_view cursor) {
  ReadIfBehind();
  const std::string next = fmt::format("{}-{}", generation_, height_);
  return fmt::format(R"({{"next":"{}","behind":{}{}}})", next, is_reading_,
                     cursor == next ? "" : R"(,"transactions":)" + list_);
}

}  // namespace grapevine::app
