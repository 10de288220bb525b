// What testnet commits as the definition of a chaincode is what a Fabric peer committed.
#include "testnet/chaincode_definition.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <optional>

#include "common/common.pb.h"
#include "ledger/rwset/kvrwset/kv_rwset.pb.h"
#include "ledger/rwset/rwset.pb.h"
#include "peer/lifecycle/lifecycle.pb.h"
#include "peer/proposal.pb.h"
#include "peer/transaction.pb.h"
#include "support/paths.h"

namespace grapevine::testnet {
namespace {

template <typename Message>
Message ReadAs(const std::string& bytes) {
  Message message;
  EXPECT_TRUE(message.ParseFromString(bytes));
  return message;
}

common::Block RecordedBlock(int number) {
  const auto path = testing::TestData() / "validation/policies/blocks" / (std::to_string(number) + ".block");
  std::ifstream file(path, std::ios::binary);
  return ReadAs<common::Block>(std::string((std::istreambuf_iterator<char>(file)), {}));
}

// The transaction in `block` that committed the definition of a chaincode.
std::optional<Invocation> FindCommit(const common::Block& block, const std::string& chaincode) {
  for (const std::string& envelope : block.data().data()) {
    const auto payload = ReadAs<common::Payload>(ReadAs<common::Envelope>(envelope).payload());
    const auto transaction = ReadAs<protos::Transaction>(payload.data());
    const auto action = ReadAs<protos::ChaincodeActionPayload>(transaction.actions(0).payload());
    const auto proposal = ReadAs<protos::ChaincodeProposalPayload>(action.chaincode_proposal_payload());
    const auto input = ReadAs<protos::ChaincodeInvocationSpec>(proposal.input()).chaincode_spec().input();
    if (input.args(0) != "CommitChaincodeDefinition" ||
        ReadAs<::lifecycle::CheckCommitReadinessArgs>(input.args(1)).name() != chaincode) {
      continue;
    }
    const auto response = ReadAs<protos::ProposalResponsePayload>(action.action().proposal_response_payload());
    const auto outcome = ReadAs<protos::ChaincodeAction>(response.extension());
    return Invocation{.chaincode = outcome.chaincode_id().name(),
                      .version = outcome.chaincode_id().version(),
                      .arguments = {input.args(0), input.args(1)},
                      .results = outcome.results()};
  }
  return std::nullopt;
}

// As if the organisations had not approved before.
std::string WithoutApprovals(const std::string& results) {
  auto sets = ReadAs<rwset::TxReadWriteSet>(results);
  for (rwset::NsReadWriteSet& set : *sets.mutable_ns_rwset()) {
    for (rwset::CollectionHashedReadWriteSet& collection : *set.mutable_collection_hashed_rwset()) {
      auto hashed = ReadAs<kvrwset::HashedRWSet>(collection.hashed_rwset());
      for (kvrwset::KVReadHash& read : *hashed.mutable_hashed_reads()) {
        EXPECT_TRUE(read.has_version());
        read.clear_version();
      }
      collection.set_hashed_rwset(hashed.SerializeAsString());
    }
  }
  return sets.SerializeAsString();
}

// Chaincode `ref` was defined with the channel's own policy.
TEST(ChaincodeDefinition, IsWhatAFabricPeerCommits) {
  const auto recorded = FindCommit(RecordedBlock(2), "ref");
  ASSERT_TRUE(recorded);
  const Invocation made = CommitDefinition("ref", {"Org1MSP", "Org2MSP"});
  EXPECT_EQ(made.chaincode, recorded->chaincode);
  EXPECT_EQ(made.version, recorded->version);
  EXPECT_EQ(made.arguments.front(), recorded->arguments.front());
  EXPECT_EQ(made.results, WithoutApprovals(recorded->results));
}

}  // namespace
}  // namespace grapevine::testnet
