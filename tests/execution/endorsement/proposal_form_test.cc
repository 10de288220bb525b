// A proposal that the gateway has decoded gets the same answer as one that the endorser decodes.
#include "endorsement/proposal_form.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <memory>
#include <set>
#include <string>

#include "endorsement/recorded_family.h"
#include "support/paths.h"
#include "wire/field_writer.h"

namespace grapevine::endorsement::testing {
namespace {

std::string AnswerToProposal(const base::Bytes& bytes, const DecodedProposal* decoded, const ProposalTerms& terms) {
  const auto checked = CheckProposal(bytes, decoded, terms);
  if (!checked) return checked.error().message;
  return (checked->access ? "accepted " : "no access ") + checked->hash.ToHex() + checked->input.SerializeAsString();
}

TEST(DecodedProposalTest, SkipsNoCheck) {
  const RecordedFamily family(grapevine::testing::TestData() / "endorsement/checks");
  const auto config = msp::ChannelConfig::FromBlock(family.chains.begin()->second.blocks[0]).value();
  const msp::MspPtr own = config->msp_manager().msps().at("Org1MSP");
  const base::WallTime late = std::chrono::sys_days{std::chrono::year{2200} / 1 / 1};
  const ProposalTerms all_terms[] = {
      {.own = own, .config = config, .now = {}},
      {.own = own, .config = nullptr, .now = late, .refuses_expired = false},
      {.own = own, .config = nullptr, .now = {}, .time_window = std::chrono::minutes(1)},
      {.own = own, .config = config, .now = late, .time_window = std::chrono::minutes(1)}};
  std::set<std::string> answers;
  std::shared_ptr<const DecodedProposal> another;
  for (const RecordedCase& recorded : family.cases) {
    SCOPED_TRACE(recorded.name);
    const base::Bytes bytes(recorded.proposal);
    EXPECT_EQ(AnswerToProposal(bytes, another.get(), all_terms[0]), AnswerToProposal(bytes, nullptr, all_terms[0]));
    const auto form = ReadForm(bytes);
    ASSERT_EQ(form.has_value(), ParseProposal(bytes).has_value());
    if (!form || form->decoded == nullptr) continue;
    for (const ProposalTerms& terms : all_terms) {
      const std::string answer = AnswerToProposal(bytes, form->decoded.get(), terms);
      EXPECT_EQ(answer, AnswerToProposal(bytes, nullptr, terms));
      answers.insert(answer);
    }
    another = form->decoded;
  }
  for (const char* kind : {"accepted", "identity expired", "incorrect timestamp", "not found", "access denied"}) {
    EXPECT_THAT(answers, ::testing::Contains(::testing::HasSubstr(kind)));
  }
}

// Returns an unsigned proposal for a chaincode, whose ChaincodeInput has `before` and then so many empty arguments.
base::Bytes ProposalWithArguments(std::string before, std::size_t count) {
  const auto nest = [](std::string content, std::initializer_list<std::uint32_t> fields) {
    for (const std::uint32_t field : fields) content = wire::FieldWriter().Element(field, content).Take();
    return content;
  };
  for (std::size_t i = 0; i < count; ++i) before += nest("", {1});
  return base::Bytes(nest(nest("basic", {2, 2, 7, 1, 1}) + nest(before, {3, 1, 1, 2}), {1}));
}

TEST(DecodedProposalTest, FieldsCountTowardsTheMemoryBudget) {
  const base::Bytes small = ProposalWithArguments("", 10);
  EXPECT_EQ(WeighProposal(small).value(), small.size());
  const base::Bytes divided = ProposalWithArguments("", 50'000);
  EXPECT_GT(WeighProposal(divided).value(), 4 * divided.size());
}

TEST(DecodedProposalTest, ATagThatOnlyGoRefusesHidesNoFields) {
  const std::string overlong = "\xf0\xfb\xcb\xc8\x31\x31";
  EXPECT_THAT(ReadForm(ProposalWithArguments(overlong, 1)).error().message, ::testing::HasSubstr("cannot parse"));
  const base::Bytes divided = ProposalWithArguments(overlong, 50'000);
  EXPECT_GT(WeighProposal(divided).value(), 4 * divided.size());
}

TEST(DecodedProposalTest, AnUnusualEncodingIsDecodedOnlyIfItIsSmall) {
  const std::string is_init = wire::FieldWriter().Integer(3, 1).Take();  // Libraries write it after the arguments.
  using ::testing::HasSubstr;
  EXPECT_THAT(ReadForm(ProposalWithArguments(is_init, 10'000)).error().message, HasSubstr("at most 10000 fields"));
  const std::string large = wire::FieldWriter().Element(1, std::string(8UL << 20, 'x')).Take();
  EXPECT_THAT(ReadForm(ProposalWithArguments(is_init + large, 0)).error().message, HasSubstr("and 8388608 bytes"));
  EXPECT_THAT(ReadForm(ProposalWithArguments(large, 0)).error().message, HasSubstr("invalid header type"));
  EXPECT_THAT(ReadForm(ProposalWithArguments(is_init, 9000)).error().message, HasSubstr("invalid header type"));
  EXPECT_THAT(ReadForm(ProposalWithArguments("", 10'000)).error().message, HasSubstr("invalid header type"));
}

}  // namespace
}  // namespace grapevine::endorsement::testing
