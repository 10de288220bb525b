#include "services/gateway/payload_difference.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "endorsement/answer_draft.h"
#include "wire/field_writer.h"

namespace grapevine::services {
namespace {

using ::testing::HasSubstr;

struct Simulated {
  std::string Payload() const {
    using wire::FieldWriter;
    FieldWriter keys;
    keys.Element(1, FieldWriter().Bytes(1, "asset").Element(2, FieldWriter().Integer(1, read_in).Take()).Take());
    keys.Element(2, FieldWriter().Bytes(1, "a").Bytes(2, "z").Integer(3, is_range_exhausted ? 1 : 0).Take());
    for (const auto& [key, value] : writes) keys.Element(3, FieldWriter().Bytes(1, key).Bytes(3, value).Take());
    const std::string hashes = FieldWriter().Element(2, FieldWriter().Bytes(1, "k").Bytes(3, secret).Take()).Take();
    FieldWriter name_space;
    name_space.Bytes(1, "basic").Bytes(2, keys.Take() + more_keys);
    name_space.Element(3, FieldWriter().Bytes(1, "prices").Bytes(2, hashes).Take());
    endorsement::Outcome outcome;
    outcome.results = FieldWriter().Element(2, name_space.Take()).Take();
    outcome.event = FieldWriter().Bytes(4, event).Take();
    outcome.response.set_payload(response);
    outcome.response.set_message(message);
    return std::string(endorsement::AnswerDraft({}, outcome, {}, nullptr).payload());
  }

  std::uint64_t read_in = 4;
  bool is_range_exhausted = true;
  std::map<std::string, std::string> writes = {{"asset", "12:00"}};
  std::string secret = "a";
  std::string event{};
  std::string response{};
  std::string message{};
  std::string more_keys{};  // It has further fields of the kvrwset.KVRWSet.
};

std::string DifferenceTo(const Simulated& other, const Simulated& first = {}) {
  return DescribeDifference(first.Payload(), other.Payload());
}

TEST(PayloadDifference, NamesWhatDiffersAndNothingElse) {
  EXPECT_EQ(DifferenceTo({.writes = {{"asset", "12:01"}}}), "write of key 'asset' in basic: '12:00' against '12:01'");
  EXPECT_EQ(DifferenceTo({.read_in = 5}), "read of key 'asset' in basic: 'version 4:0' against 'version 5:0'");
  EXPECT_EQ(DifferenceTo({.writes = {{"other", "1"}}}),
            "write of key 'asset' in basic: '12:00' against none; write of key 'other' in basic: none against '1'");
  EXPECT_EQ(DifferenceTo({.secret = "b"}), "write of key hash 6b in collection prices of basic: '61' against '62'");
  EXPECT_THAT(DifferenceTo({.is_range_exhausted = false}), HasSubstr("range from 'a' to 'z' in basic"));
}

TEST(PayloadDifference, NamesMissingKeysDeletionsPoliciesAndTheRowsOfRanges) {
  const auto field = [](std::uint32_t number, const std::string& bytes) {
    return wire::FieldWriter().Bytes(number, bytes).Take();
  };
  const std::string key = field(1, "k");
  const std::pair<std::string, const char*> cases[] = {
      {field(1, key), "none against 'no such key'"},
      {field(2, key + field(4, field(1, field(1, "row")))), "'row (no such key)"},
      {field(2, key + field(5, field(3, "ab"))), "'6162 "},
      {field(3, key + wire::FieldWriter().Integer(2, 1).Take()), "deletion of key 'k'"},
      {field(4, key), "policy of key 'k'"}};
  for (const auto& [keys, text] : cases) EXPECT_THAT(DifferenceTo({.more_keys = keys}), HasSubstr(text));
}

TEST(PayloadDifference, HasNothingThatAChaincodeReturns) {
  EXPECT_EQ(DifferenceTo({.event = "price 7", .response = "price 7", .message = "price 7"}, {.response = "price 8"}),
            "event payload: 0 bytes against 7 other bytes; response message: 0 bytes against 7 other bytes; "
            "response payload: 7 bytes against 7 other bytes");
}

TEST(PayloadDifference, OfLargeTransactionsIsShortAndShowsThePlace) {
  const std::string equal(100'000, '.');
  const std::string text =
      DifferenceTo({.writes = {{"asset", equal + "two" + equal}}}, {.writes = {{"asset", equal + "one" + equal}}});
  EXPECT_THAT(text, ::testing::AllOf(HasSubstr(".one."), HasSubstr(".two.")));
  EXPECT_LT(text.size(), 400U);
  Simulated many;
  for (int i = 0; i < 1000; ++i) many.writes[std::to_string(i)] = "v";
  EXPECT_THAT(DifferenceTo(many), ::testing::EndsWith("; and 990 more"));
}

TEST(PayloadDifference, OfDamagedPayloadsIsAlwaysSomeText) {
  const std::string good = Simulated().Payload();
  EXPECT_EQ(DescribeDifference(good, "\xff"), "the second payload does not decode");
  EXPECT_EQ(DescribeDifference("\xff", good), "the first payload does not decode");
  for (std::size_t i = 0; i < good.size(); ++i) {
    std::string damaged = good;
    damaged[i] = static_cast<char>(damaged[i] ^ 3);
    EXPECT_NE(DescribeDifference(damaged, good), "") << i;
  }
}

}  // namespace
}  // namespace grapevine::services
