#include "base/lru_cache.h"

#include <gtest/gtest.h>

namespace grapevine::base {
namespace {

TEST(LruCache, ForgetsWhatWasNotUsedForLongest) {
  LruCache<int, char> cache(2);
  cache.Store(1, 'a');
  cache.Store(2, 'b');
  EXPECT_NE(cache.Find(1), nullptr);
  cache.Store(3, 'c');
  EXPECT_EQ(cache.Find(2), nullptr);
  cache.Store(1, 'd');  // replacing is a use, too
  cache.Store(4, 'e');
  EXPECT_EQ(cache.Find(3), nullptr);
  ASSERT_NE(cache.Find(1), nullptr);
  EXPECT_EQ(*cache.Find(1), 'd');
  cache.Clear();
  EXPECT_EQ(cache.size(), 0U);
}

TEST(LruCache, KeepsNothingWithoutCapacity) {
  LruCache<int, char> cache(0);
  cache.Store(1, 'a');
  EXPECT_EQ(cache.Find(1), nullptr);
}

}  // namespace
}  // namespace grapevine::base
