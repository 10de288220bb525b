// An answer that is written in place has the bytes that protobuf's library would write.
#include "endorsement/answer_draft.h"

#include <gtest/gtest.h>

#include "peer/endorser.pb.h"

namespace grapevine::endorsement {
namespace {

TEST(AnswerDraft, IsSignedAndSentWithoutMovingThePayload) {
  const crypto::Digest hash = crypto::Sha256("proposal");
  for (const std::size_t size : {0U, 127U, 128U, 20'000U}) {
    const std::string content(size, 'x');
    protos::ProposalResponse expected;
    expected.mutable_response()->set_payload(content);
    protos::ChaincodeAction action;
    action.set_results(content);
    action.set_events(content);
    *action.mutable_response() = expected.response();
    action.mutable_chaincode_id()->set_name("basic");
    action.mutable_chaincode_id()->set_version("1");
    protos::ProposalResponsePayload payload;
    payload.set_proposal_hash(hash.ToString());
    payload.set_extension(action.SerializeAsString());
    expected.set_payload(payload.SerializeAsString());
    const Outcome outcome{
        .chaincode = "basic", .version = "1", .results = content, .event = content, .response = expected.response()};
    EXPECT_EQ(AnswerDraft(hash, outcome, {}, nullptr).Complete({}).view(), expected.SerializeAsString());

    const std::string endorser(800, 'e');
    const std::string signature(140, 's');
    expected.set_version(1);
    expected.mutable_endorsement()->set_endorser(endorser);
    expected.mutable_endorsement()->set_signature(signature);
    expected.mutable_interest()->add_chaincodes()->set_name("basic");
    AnswerDraft draft(hash, outcome, endorser, &expected.interest());
    EXPECT_EQ(draft.bytes_to_sign(), expected.payload() + endorser);
    const void* const place = draft.payload().data();
    const base::Bytes answer = std::move(draft).Complete(signature);
    ASSERT_EQ(answer.view(), expected.SerializeAsString());
    EXPECT_EQ(answer.data() + answer.view().find(expected.payload()), place);
  }
}

}  // namespace
}  // namespace grapevine::endorsement
