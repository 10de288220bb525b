// Transactions as clients of Fabric's peers have signed them, made anew from their proposals.
#include "services/gateway/prepared_transaction.h"

#include <gtest/gtest.h>

#include "ledger/block.h"
#include "peer/endorser.pb.h"
#include "peer/proposal.pb.h"
#include "services/validated_chain.h"
#include "support/paths.h"
#include "validation/golden_folder.h"

namespace grapevine::services {
namespace {

// What the client has signed, and what comes of its proposal, to which transient data is added.
void ExpectTheSame(const common::Envelope& envelope) {
  common::Payload payload;
  protos::Transaction transaction;
  protos::ChaincodeActionPayload action;
  protos::ChaincodeProposalPayload asked;
  ASSERT_TRUE(payload.ParseFromString(envelope.payload()));
  ASSERT_TRUE(transaction.ParseFromString(payload.data()));
  ASSERT_TRUE(action.ParseFromString(transaction.actions(0).payload()));
  ASSERT_TRUE(asked.ParseFromString(action.chaincode_proposal_payload()));
  (*asked.mutable_transientmap())["secret"] = "value";
  protos::Proposal proposal;
  proposal.set_header(payload.header().SerializeAsString());
  proposal.set_payload(asked.SerializeAsString());
  protos::SignedProposal signed_proposal;
  signed_proposal.set_proposal_bytes(proposal.SerializeAsString());
  const auto& endorsements = action.action().endorsements();
  const common::Envelope made =
      PrepareTransaction(signed_proposal.SerializeAsString(), action.action().proposal_response_payload(),
                         {endorsements.begin(), endorsements.end()});
  EXPECT_EQ(made.payload(), envelope.payload());
  EXPECT_EQ(made.signature(), "");
}

TEST(PreparedTransaction, IsTheOneThatFabricsClientsSign) {
  const validation::testing::GoldenFolder golden(::grapevine::testing::TestData() / "validation" / "policies");
  GivenState state;
  validation::testing::TransactionIds ids;
  validation::ChainValidator validator(state.memory, golden.database(), ids.Finder(), {});
  int compared = 0;
  for (const base::Bytes& block : golden.blocks()) {
    const auto changes = validator.Validate(block);
    ASSERT_TRUE(changes);
    const auto view = ledger::ParseBlock(block).value();
    for (std::size_t i = 0; i < view.transactions.size(); ++i) {
      if (ledger::IsConfigBlock(view) || changes->codes[i] != 0) continue;  // some are made badly by hand
      common::Envelope envelope;
      ASSERT_TRUE(envelope.ParseFromString(std::string(view.transactions[i])));
      ExpectTheSame(envelope);
      ++compared;
    }
    state.Apply(*changes);
    ids.Add(block);
  }
  EXPECT_GT(compared, 10);
}

}  // namespace
}  // namespace grapevine::services
