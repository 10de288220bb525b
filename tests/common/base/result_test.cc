// The macros that pass an error on.
#include "base/result.h"

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "base/error_cause.h"

namespace grapevine::base {
namespace {

// Returns its argument, and counts the call.
template <typename T>
Result<T> CountedResult(int& calls, Result<T> result) {
  ++calls;
  return result;
}

TEST(ResultMacros, EvaluateOnceAndStopAtTheFirstError) {
  int calls = 0;
  const auto run = [&](const Result<void>& first, const Result<int>& second) -> Result<int> {
    GRAPEVINE_TRY(CountedResult(calls, first));
    GRAPEVINE_ASSIGN(const auto& number, CountedResult(calls, second));
    return number + 1;
  };
  EXPECT_EQ(run({}, 6).value(), 7);
  EXPECT_EQ(std::exchange(calls, 0), 2);

  const Error error{ErrorCode::kIo, "no space left", ErrorCause::kFullDisk};
  const Result<int> first_failed = run(std::unexpected(error), 6);
  const Result<int> second_failed = run({}, std::unexpected(error));
  EXPECT_EQ(calls, 1 + 2);
  for (const Result<int>& failed : {first_failed, second_failed}) {
    ASSERT_FALSE(failed);
    EXPECT_EQ(failed.error(), error);
    EXPECT_EQ(failed.error().cause, error.cause);
  }
}

TEST(ResultMacros, AssignMoveOnlyValues) {
  const auto make = [](int number) -> Result<std::unique_ptr<int>> { return std::make_unique<int>(number); };
  const auto run = [&]() -> Result<std::unique_ptr<int>> {
    std::unique_ptr<int> existing;
    GRAPEVINE_ASSIGN(existing, make(1));
    GRAPEVINE_ASSIGN(const auto owned, make(20));
    GRAPEVINE_ASSIGN(const auto& bound, make(300));
    GRAPEVINE_ASSIGN(auto&& sum, make(4000));
    *sum += *existing + *owned + *bound;
    return std::move(sum);
  };
  EXPECT_EQ(*run().value(), 4321);
}

TEST(ResultMacros, TakeFalseAndEmptyValuesForValues) {
  const auto run = []() -> Result<bool> {
    GRAPEVINE_TRY(Result<bool>(false));
    GRAPEVINE_ASSIGN(const auto& flag, Result<bool>(false));
    GRAPEVINE_ASSIGN(const auto& found, Result<std::optional<int>>(std::nullopt));
    GRAPEVINE_ASSIGN(const auto& numbers, Result<std::vector<int>>{{1, 2, 3}});
    return !flag && !found && numbers.size() == 3;
  };
  EXPECT_TRUE(run().value());
}

TEST(ResultMacros, KeepAnAssignedValueUntilTheEndOfTheBlock) {
  const auto shared = std::make_shared<int>();
  const auto run = [&]() -> Result<void> {
    GRAPEVINE_TRY(Result<std::shared_ptr<int>>(shared));
    EXPECT_EQ(shared.use_count(), 1);
    GRAPEVINE_ASSIGN(const auto& held, Result<std::shared_ptr<int>>(shared));
    EXPECT_EQ(held.use_count(), 2);
    return {};
  };
  EXPECT_TRUE(run());
  EXPECT_EQ(shared.use_count(), 1);
}

}  // namespace
}  // namespace grapevine::base
