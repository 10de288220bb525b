// Read conflicts are explained from blocks alone, on chains that Fabric's peers have validated.
#include "client/decoding/conflict_explainer.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "cli/validating_peer.h"
#include "client/decoding/transaction_report.h"
#include "state/memory_state.h"
#include "validation/chain_validator.h"

namespace grapevine::tools {
namespace {

using nlohmann::json;
using ::testing::HasSubstr;

class ConflictExplainerTest : public ValidatingPeer {
 protected:
  committer::ValidatedBlocks Ledger() const { return peer_->FindChannel("mychannel")->committer()->blocks(); }

  // Expects that a conflict with an earlier block is one with the state before the transaction's block.
  static void ExpectOutdated(const ReadConflict& conflict, const state::StateReader& state) {
    const bool is_private = !conflict.collection.empty();
    const auto stored =
        is_private ? state.Get(state::HashedNamespace(conflict.chaincode, conflict.collection), conflict.read->key)
                   : state.Get(conflict.chaincode, conflict.key.value_or(""));
    std::optional<state::Version> now;
    if (const auto& value = stored.value()) now = value->version;
    EXPECT_EQ(now.value_or(conflict.changed_by), conflict.changed_by) << conflict.Text();
    if (conflict.read != nullptr && !is_private) {
      EXPECT_NE(now, conflict.read->version) << conflict.Text();
    }
  }

  // Returns the places of the transactions whose conflict has no earlier transaction.
  std::vector<std::string> ListUnexplained(const std::string& chain) {
    Follow(chain);
    const committer::ValidatedBlocks ledger = Ledger();
    state::MemoryState state;
    const auto has_id = [&](base::ByteView id, std::uint64_t height) {
      return ledger.Until(height).FindTransaction(id).has_value();
    };
    validation::ChainValidator validator(state, state::StateDatabase::kLevelDb, has_id, {});
    ConflictExplainer explainer(ledger);
    std::vector<std::string> unexplained;
    for (std::uint64_t number = 0; number < height_; ++number) {
      const BrowsedBlock block = BrowsedBlock::Read(ledger, number).value();
      for (std::size_t i = 0; i < block.codes.size(); ++i) {
        if (!IsConflict(block.code(i))) continue;
        const validation::Transaction transaction = validation::ParseTransaction(block.view.transactions[i]);
        if (!transaction.results) continue;
        const ConflictExplanation found = explainer.Explain(*transaction.results, {number, i}, block.code(i));
        EXPECT_EQ(found.conflicts.empty(), !found.note.empty());
        if (found.conflicts.empty()) unexplained.push_back(fmt::format("{}.{}", number, i));
        for (const ReadConflict& conflict : found.conflicts) {
          const state::Version earlier = conflict.changed_by;
          EXPECT_LT(earlier, (state::Version{number, i}));
          EXPECT_EQ(Recorded(earlier.block, earlier.transaction)["code"], 0);
          EXPECT_EQ(conflict.changed_by_id, IdOf(earlier.block, earlier.transaction));
          EXPECT_EQ(conflict.key.has_value(), conflict.collection.empty());
          if (earlier.block < number) ExpectOutdated(conflict, state);
        }
      }
      state.Apply(validator.Validate(block.bytes).value());
    }
    return unexplained;
  }
};

// Four transactions claim reads that no state ever had, and two have read private keys that expired.
TEST_F(ConflictExplainerTest, TheConflictsOfTheChainOfStatesAreFound) {
  EXPECT_THAT(ListUnexplained("state"), ::testing::ElementsAre("5.1", "5.5", "17.1", "30.7", "37.0", "39.0"));
  EXPECT_THAT(Run({"tx", "37.0"}).out, HasSubstr("a private key that it has read may have expired\n"));
}

TEST_F(ConflictExplainerTest, TheConflictsOfRandomTransactionsAreFound) {
  EXPECT_THAT(ListUnexplained("random"), ::testing::IsEmpty());
}

TEST_F(ConflictExplainerTest, TxNamesTheKeyAndASearchSaysWhereItHasEnded) {
  Follow("state");
  const json conflict = RunJson({"tx", "6.10"}).at("conflicts").at(0);
  EXPECT_EQ(conflict["changedBy"], (json{{"block", 6}, {"transaction", 9}, {"id", IdOf(6, 9)}}));
  EXPECT_THAT(Run({"tx", "6.10"}).out,
              HasSubstr("\nconflict   it has read 'e' (block 4, transaction 1), but block 6, transaction 9 changed"));

  const committer::ValidatedBlocks ledger = Ledger();
  const state::ReadWriteSet results{{{.name = "s",
                                      .reads = {{.key = "never written", .version = {}}},
                                      .range_queries = {},
                                      .writes = {},
                                      .metadata_writes = {},
                                      .collections = {}}}};
  const auto note = [&](const ConflictBounds& bounds) {
    return ConflictExplainer(ledger, {}, bounds).Explain(results, {20, 0}, state::kMvccReadConflict).note;
  };
  EXPECT_THAT(note({.search = {.blocks = 3}}), HasSubstr("not found: the search has ended at block 17"));
  EXPECT_THAT(note({.compared_keys = 2}), HasSubstr("not found: the search has ended at block 18"));
  EXPECT_THAT(note({}), HasSubstr("no transaction has changed what it read"));
}

}  // namespace
}  // namespace grapevine::tools
