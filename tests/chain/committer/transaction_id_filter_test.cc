#include "committer/transaction_id_filter.h"

#include <gtest/gtest.h>

#include <string>

namespace grapevine::committer {
namespace {

TEST(TransactionIdFilter, KnowsEveryAddedIdAndFewOthers) {
  constexpr int kIds = 80'000;  // fill two parts, and begin a third
  TransactionIdFilter filter(/*is_complete=*/true);
  EXPECT_FALSE(filter.MayContain(""));
  for (int i = 0; i < kIds; ++i) filter.Add("old" + std::to_string(i));
  int missed = 0;
  int mistaken = 0;
  for (int i = 0; i < kIds; ++i) {
    missed += filter.MayContain("old" + std::to_string(i)) ? 0 : 1;
    mistaken += filter.MayContain("new" + std::to_string(i)) ? 1 : 0;
  }
  EXPECT_EQ(missed, 0);
  EXPECT_LT(mistaken, kIds / 50);
}

TEST(TransactionIdFilter, MayContainAnyIdOnceItIsFull) {
  TransactionIdFilter filter(/*is_complete=*/true, /*max_ids=*/2);
  filter.Add("a");
  EXPECT_FALSE(filter.MayContain("other"));
  for (const char* id : {"b", "c"}) {
    filter.Add(id);
    EXPECT_TRUE(filter.MayContain("other"));
  }
}

TEST(TransactionIdFilter, MayContainAnyIdIfItBeginsInTheMiddleOfAChain) {
  TransactionIdFilter filter(/*is_complete=*/false);
  filter.Add("a");
  EXPECT_TRUE(filter.MayContain("other"));
}

}  // namespace
}  // namespace grapevine::committer
