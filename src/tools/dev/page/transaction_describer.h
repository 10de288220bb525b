// Describes the transactions of a ledger for the page, in the forms that browser/answers.d.ts has. All texts are
// printable.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>

#include "client/decoding/policy_explainer.h"
#include "client/decoding/transaction_report.h"
#include "dev/page/ledger_views.h"
#include "dev/page/private_writes.h"
#include "validation/transaction.h"

namespace grapevine::tools {

// Returns {"key": for the eye, "link": the key as a request takes it, unless it is too long for that}.
nlohmann::json LinkToKey(base::ByteView key, const LedgerViewBounds& bounds);

// Serves one job. Calls block on the disk. `ledger` must outlive it.
class TransactionDescriber {
 public:
  explicit TransactionDescriber(const BrowsedLedger& ledger) : ledger_(ledger), private_(ledger) {}

  // Returns a row of Activity.
  nlohmann::json Outline(const validation::Transaction& transaction, state::Version place, std::uint8_t code);
  // Returns a TransactionRow.
  nlohmann::json Summarize(const validation::Transaction& transaction, state::Version place, std::uint8_t code);
  // Returns a Transaction: the row, and what it was called with, read and wrote, and why it is invalid.
  nlohmann::json Describe(const validation::Transaction& transaction, state::Version place, std::uint8_t code);

 private:
  void ExplainPolicyFailure();
  void ExplainConflicts(const state::ReadWriteSet& results);
  void MarkIfOutdated(const void* read, nlohmann::json& row) const;
  void AddReads(const state::NamespaceSet& set, bool is_routine);
  void AddWrites(const state::NamespaceSet& set);
  void AddEarlierValue(const state::NamespaceSet& set, base::ByteView key, nlohmann::json& row);
  void AddCollection(base::ByteView chaincode, const state::CollectionSet& collection, bool is_routine);
  const std::string& NameOf(base::ByteView identity);
  std::string Shown(base::ByteView value, bool is_protobuf = false) const;
  // Tells whether the list takes another entry, and counts it as left out if not.
  bool Takes(const char* list);
  // Adds an Access to the list, and returns it.
  nlohmann::json& AddRow(const char* list, base::ByteView chaincode, base::ByteView collection, nlohmann::json key,
                         const std::string& text);

  const BrowsedLedger& ledger_;
  PrivateWrites private_;
  std::optional<PolicyExplainer> policies_;
  std::optional<ConflictExplainer> conflicts_;
  // The transactions that have outdated this one's reads, by the address of each KeyRead or RangeQuery.
  std::map<const void*, state::Version> changers_;
  std::map<std::string, std::string> names_;  // by serialised identity
  std::size_t compared_writes_ = 0;
  std::size_t compared_bytes_ = 0;
  state::Version place_;
  std::uint8_t code_ = 0;
  nlohmann::json described_;
};

}  // namespace grapevine::tools
