// The program's operator new, which keeps a few large buffers for the next block.
#include "app/main/heaps.h"

#include <gtest/gtest.h>
#include <malloc.h>
#include <sys/resource.h>

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <thread>
#include <vector>

namespace grapevine::app {
namespace {

constexpr std::size_t kMebibyte = 1UL << 20;

long CountFreshPages() {
  rusage usage{};
  ::getrusage(RUSAGE_SELF, &usage);
  return usage.ru_minflt;
}

class HeapsTest : public ::testing::Test {
 protected:
  HeapsTest() { TuneHeaps(/*is_simulation=*/false); }
};

TEST_F(HeapsTest, LargeBuffersOneAfterTheOtherTakeNoFreshPages) {
  constexpr int kBuffers = 100;
  const long before = CountFreshPages();
  for (int i = 0; i < kBuffers; ++i) ASSERT_EQ(std::string(kMebibyte, 'x').find('y'), std::string::npos);
  EXPECT_LT(CountFreshPages() - before, 4 * 256);  // each buffer has 256 pages
}

TEST_F(HeapsTest, ABurstIsGivenBackButForFourBuffers) {
  const auto in_use = [] { return ::mallinfo2().hblkhd + ::mallinfo2().arena; };
  const std::size_t before = in_use();
  for (const std::size_t bytes : {kMebibyte / 2, kMebibyte, 8 * kMebibyte}) {
    const std::vector<std::string> burst(20, std::string(bytes, 'x'));
    EXPECT_GT(in_use(), 20 * bytes);
  }
  EXPECT_LE(in_use(), before + 5 * kMebibyte);
}

// A sanitizer's own operator new would not hand out a freed buffer again, so this also shows which one is linked.
TEST(HeapsSharingTest, AFreedLargeBufferIsUsedAgainByAnotherThread) {
  std::vector<std::string> left_by_other_tests(4);
  for (std::string& spare : left_by_other_tests) spare.assign(kMebibyte, 'x');
  auto buffer = std::make_unique<std::string>(kMebibyte, 'a');
  const auto address = reinterpret_cast<std::uintptr_t>(buffer->data());
  buffer.reset();
  std::jthread([&] { buffer = std::make_unique<std::string>(kMebibyte, 'b'); }).join();
  EXPECT_EQ(reinterpret_cast<std::uintptr_t>(buffer->data()), address);
}

TEST(HeapsSharingTest, ThreadsNeverShareABuffer) {
  TuneHeaps(/*is_simulation=*/false);
  std::atomic<int> spoiled = 0;
  {
    std::vector<std::jthread> threads;
    for (const char mark : {'a', 'b', 'c', 'd'}) {
      threads.emplace_back([&spoiled, mark] {
        for (std::size_t round = 0; round < 300; ++round) {
          const std::string buffer(kMebibyte / 8 * (1 + round * 7 % 18), mark);  // below and above both limits
          std::this_thread::yield();
          if (buffer.find_first_not_of(mark) != std::string::npos) ++spoiled;
        }
      });
    }
  }
  EXPECT_EQ(spoiled, 0);
}

}  // namespace
}  // namespace grapevine::app
