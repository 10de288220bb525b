// How a configuration transaction is shown.
#include "client/decoding/transaction_decoder.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "committer/empty_state.h"
#include "ledger/block.h"
#include "msp/idemix_vectors.h"
#include "ordering/test_channel.h"

namespace grapevine::tools {
namespace {

TEST(TransactionDecoder, AnIdemixMspHasItsOwnFieldNames) {
  ordering::TestChannel chain;
  const base::Bytes block(
      chain.blocks.NextConfig({{{"Application", "Org2MSP"}, "MSP", msp::IdemixDefinition("Org2MSP")}}));
  nlohmann::json description;
  // Block 0 has no predecessor, so the whole configuration is listed.
  AddDecoded(committer::testing::EmptyState(), 0,
             validation::ParseTransaction(ledger::ParseBlock(block).value().transactions.at(0)), description);
  std::vector<std::string> fields;
  for (const nlohmann::json& change : description.at("update").at("changes")) {
    const std::string path = change.at("path");
    if (path.starts_with("Application/Org2MSP/MSP/")) fields.push_back(path.substr(path.rfind('/') + 1));
  }
  EXPECT_THAT(fields, ::testing::UnorderedElementsAre("type", "name", "ipk", "revocation_pk"));
}

}  // namespace
}  // namespace grapevine::tools
