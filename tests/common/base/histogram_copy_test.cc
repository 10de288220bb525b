// Released programs copy a histogram to keep its state at one moment.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/metrics.h"

namespace grapevine::base {
namespace {

TEST(HistogramCopy, SharesNeitherCountsNorSampleWithTheOriginal) {
  Histogram original({10});
  original.KeepSample();
  original.Observe(1);
  Histogram copy = original;
  original.Observe(2);
  EXPECT_EQ(copy.count(), 1U);
  EXPECT_THAT(copy.sample()->Take().values, ::testing::ElementsAre(1));
  EXPECT_THAT(original.sample()->Take().values, ::testing::ElementsAre(1, 2));
}

}  // namespace
}  // namespace grapevine::base
