// Initialisers fill the right fields, whichever release's field order they follow.
#include <gtest/gtest.h>

#include <chrono>

#include "config/sections.h"
#include "services/queries/state_query.h"

namespace grapevine::compat_test {
namespace {

using namespace std::chrono_literals;  // NOLINT
using services::StateQuery;

base::Result<std::string> AnswerNothing(const services::StateQuestion&) { return ""; }

TEST(FieldOrder, OfStateQuery) {
  constexpr StateQuery kBy1fe1f001{"cc", "f", "cc/f", "Writers", 0, 2, AnswerNothing};
  constexpr StateQuery kBy873c6478{"cc", "f", "cc/f", 0, 2, AnswerNothing, "Writers"};
  constexpr StateQuery kByName{.chaincode = "cc",
                               .function = "f",
                               .resource = "cc/f",
                               .policy = "Writers",
                               .min_arguments = 0,
                               .max_arguments = 2,
                               .answer = AnswerNothing};
  for (const StateQuery& query : {kBy1fe1f001, kBy873c6478, kByName}) {
    EXPECT_STREQ(query.policy, "Writers");
    EXPECT_EQ(query.min_arguments, 0U);
    EXPECT_EQ(query.max_arguments, 2U);
    EXPECT_EQ(query.answer, &AnswerNothing);
  }
  EXPECT_STREQ((StateQuery{"cc", "f", "cc/f", 1, 2, AnswerNothing}.policy), "Readers");
  EXPECT_EQ((StateQuery{"cc", "f", nullptr, nullptr, 1, 2, AnswerNothing}.policy), nullptr);
}

TEST(FieldOrder, OfChaincodeConfig) {
  config::ChaincodeConfig expected;
  expected.total_query_limit = 3;
  EXPECT_EQ((config::ChaincodeConfig{"net", 30s, 5s, 3}), expected);
  expected.use_write_batch = true;
  expected.max_write_batch = 4;
  expected.max_read_batch = 5;
  expected.service_values = "values";
  expected.builders = {{"name", "path", {}}};
  expected.listen_address = "listen:1";
  expected.address = "dial:2";
  const config::ChaincodeConfig by_1fe1f001{
      "net", 30s, 5s, 3, true, 4, false, 5, "values", {{"name", "path", {}}}, "listen:1", "dial:2"};
  EXPECT_EQ(by_1fe1f001, expected);

  expected.internal_query_limit = 6;
  expected.cache_megabytes = 7;
  const config::ChaincodeConfig by_873c6478{
      "net", 30s, 5s, 3, 6, 7, true, 4, false, 5, "values", expected.builders, "listen:1", "dial:2"};
  EXPECT_EQ(by_873c6478, expected);
}

}  // namespace
}  // namespace grapevine::compat_test
