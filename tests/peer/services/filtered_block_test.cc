// What the filtered form says of every kind of transaction, validated by Fabric's peers or made by hand.
#include "services/events/filtered_block.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "common/common.pb.h"
#include "ledger/block.h"
#include "peer/events.pb.h"
#include "peer/transaction.pb.h"
#include "support/paths.h"
#include "support/whole_file.h"

namespace grapevine::services {
namespace {

using grapevine::testing::WholeFile;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

std::vector<std::string> EventNames(const protos::FilteredTransaction& transaction) {
  std::vector<std::string> names;
  for (const auto& action : transaction.transaction_actions().chaincode_actions()) {
    EXPECT_FALSE(action.chaincode_event().chaincode_id().empty());
    EXPECT_EQ(action.chaincode_event().payload(), "");
    names.push_back(action.chaincode_event().event_name());
  }
  return names;
}

class GoldenChain : public ::testing::TestWithParam<const char*> {};

// A transaction of any kind is there with its id and code, and only endorser transactions have actions.
TEST_P(GoldenChain, EveryTransactionHasItsIdAndCode) {
  const std::filesystem::path folder = testing::TestData() / "validation" / GetParam();
  const auto index = nlohmann::json::parse(WholeFile(folder / "index.json"));
  std::size_t with_events = 0;
  for (const auto& block : index.at("blocks")) {
    const auto number = block.at("number").get<std::uint64_t>();
    const auto filtered =
        FilterBlock("mychannel", WholeFile(folder / "blocks" / (std::to_string(number) + ".block"))).value();
    EXPECT_EQ(filtered.number(), number);
    EXPECT_EQ(filtered.channel_id(), "mychannel");
    const auto& expected = block.at("transactions");
    ASSERT_EQ(filtered.filtered_transactions_size(), static_cast<int>(expected.size())) << number;
    for (int i = 0; i < filtered.filtered_transactions_size(); ++i) {
      const protos::FilteredTransaction& transaction = filtered.filtered_transactions(i);
      const std::string shows = expected[i].at("shows");
      if (number > 0) {  // the index leaves out the id of the genesis block's
        EXPECT_EQ(transaction.txid(), expected[i].at("tx_id").get<std::string>()) << shows;
      }
      EXPECT_EQ(transaction.tx_validation_code(), expected[i].at("code").get<int>()) << shows;
      EXPECT_EQ(transaction.has_transaction_actions(), transaction.type() == common::ENDORSER_TRANSACTION) << shows;
      const auto names = EventNames(transaction);
      with_events += names.empty() ? 0 : 1;
      if (shows == "event of the chaincode" || shows == "event of another chaincode" || shows == "old: event") {
        EXPECT_EQ(names.size(), 1U) << shows;
      }
      if (shows.find("undecodable") != std::string::npos) {
        EXPECT_THAT(names, IsEmpty()) << shows;
      }
    }
  }
  const std::string chain = GetParam();
  if (chain == "malformed" || chain == "random" || chain == "legacy") {
    EXPECT_GT(with_events, 0U);
  }
}

INSTANTIATE_TEST_SUITE_P(Chains, GoldenChain,
                         ::testing::Values("policies", "state", "malformed", "legacy", "random", "couch", "large"),
                         [](const auto& parameter) { return std::string(parameter.param); });

// Parts of a transaction, any of which can be replaced by garbage.
struct Parts {
  std::string payload{};
  std::string header{};
  std::string transaction{};
  std::string action{};
  std::string response{};
  std::string result{};
  std::string event{};
};

std::string Wrap(const Parts& garbage, int type, const std::vector<std::string>& event_names) {
  protos::Transaction transaction;
  for (const std::string& name : event_names) {
    protos::ChaincodeEvent event;
    event.set_chaincode_id(name.empty() ? "" : "basic");
    event.set_tx_id("id");
    event.set_event_name(name);
    event.set_payload("secret");
    protos::ChaincodeAction result;
    result.set_events(garbage.event.empty() ? event.SerializeAsString() : garbage.event);
    protos::ProposalResponsePayload response;
    response.set_extension(garbage.result.empty() ? result.SerializeAsString() : garbage.result);
    protos::ChaincodeActionPayload action;
    action.mutable_action()->set_proposal_response_payload(garbage.response.empty() ? response.SerializeAsString()
                                                                                    : garbage.response);
    transaction.add_actions()->set_payload(garbage.action.empty() ? action.SerializeAsString() : garbage.action);
  }
  common::ChannelHeader header;
  header.set_type(type);
  header.set_tx_id("id");
  header.set_channel_id("another");
  common::Payload payload;
  payload.mutable_header()->set_channel_header(garbage.header.empty() ? header.SerializeAsString() : garbage.header);
  payload.set_data(garbage.transaction.empty() ? transaction.SerializeAsString() : garbage.transaction);
  common::Envelope envelope;
  envelope.set_payload(garbage.payload.empty() ? payload.SerializeAsString() : garbage.payload);
  return envelope.SerializeAsString();
}

std::string BlockOf(const std::vector<std::string>& transactions, const std::string& codes) {
  ledger::BlockView block;
  block.has_header = true;
  block.header.number = 7;
  block.transactions.assign(transactions.begin(), transactions.end());
  block.metadata = {"", "", codes, "", ""};
  return ledger::SerializeBlock(block);
}

// The only transaction of a block with code 5.
protos::FilteredTransaction Filtered(const std::string& transaction) {
  const auto block = FilterBlock("mychannel", BlockOf({transaction}, "\x05")).value();
  EXPECT_EQ(block.channel_id(), "mychannel");
  EXPECT_EQ(block.filtered_transactions_size(), 1);
  return block.filtered_transactions_size() == 1 ? block.filtered_transactions(0) : protos::FilteredTransaction();
}

constexpr char kGarbage[] = "\xff\xff";

TEST(FilterBlock, OneEntryForEachActionWithAnEvent) {
  const auto filtered = Filtered(Wrap({}, common::ENDORSER_TRANSACTION, {"first", "", "second"}));
  EXPECT_THAT(EventNames(filtered), ElementsAre("first", "second"));
  EXPECT_EQ(filtered.transaction_actions().chaincode_actions(0).chaincode_event().tx_id(), "id");
}

TEST(FilterBlock, OtherTypesHaveNoActions) {
  for (const int type : {0, 1, 2, 99}) {
    const auto filtered = Filtered(Wrap({}, type, {"event"}));
    EXPECT_EQ(filtered.type(), type);
    EXPECT_EQ(filtered.txid(), "id");
    EXPECT_FALSE(filtered.has_transaction_actions());
  }
}

// One malformed transaction must not blind a listener for the others.
TEST(FilterBlock, MalformedContentLeavesTheCode) {
  for (const Parts& garbage : {Parts{.transaction = kGarbage}, Parts{.action = kGarbage}, Parts{.response = kGarbage},
                               Parts{.result = kGarbage}, Parts{.event = kGarbage}}) {
    const auto filtered = Filtered(Wrap(garbage, common::ENDORSER_TRANSACTION, {"event"}));
    EXPECT_EQ(filtered.txid(), "id");
    EXPECT_EQ(filtered.tx_validation_code(), 5);
    EXPECT_TRUE(filtered.has_transaction_actions());
    EXPECT_THAT(EventNames(filtered), IsEmpty());
  }
  for (const Parts& garbage : {Parts{.payload = kGarbage}, Parts{.header = kGarbage}}) {
    const auto filtered = Filtered(Wrap(garbage, common::ENDORSER_TRANSACTION, {"event"}));
    EXPECT_EQ(filtered.txid(), "");
    EXPECT_EQ(filtered.tx_validation_code(), 5);
  }
}

TEST(FilterBlock, WhatIsNoTransactionIsLeftOut) {
  const std::string good = Wrap({}, common::ENDORSER_TRANSACTION, {"event"});
  const std::string no_header = common::Envelope().SerializeAsString();
  const auto block =
      FilterBlock("mychannel", BlockOf({kGarbage, no_header, good}, std::string("\x01\x02\xfe", 3))).value();
  ASSERT_EQ(block.filtered_transactions_size(), 1);
  EXPECT_EQ(block.filtered_transactions(0).tx_validation_code(), 254);
}

TEST(FilterBlock, InventsNoCodes) {
  const std::string good = Wrap({}, common::ENDORSER_TRANSACTION, {});
  EXPECT_EQ(FilterBlock("mychannel", BlockOf({good, good}, std::string(1, '\0'))).error().code,
            base::ErrorCode::kCorrupt);
  EXPECT_EQ(FilterBlock("mychannel", BlockOf({good}, "")).error().code, base::ErrorCode::kCorrupt);
}

}  // namespace
}  // namespace grapevine::services
