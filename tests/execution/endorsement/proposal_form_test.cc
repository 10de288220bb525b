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
    ASSERT_EQ(form.has_value(), CheckForm(bytes).has_value());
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

}  // namespace
}  // namespace grapevine::endorsement::testing
