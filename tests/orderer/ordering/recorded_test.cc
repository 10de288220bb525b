// Replays what a node of Fabric 3.1.5 answered (tests/data/ordering).
#include <gmock/gmock.h>
#include <google/protobuf/util/message_differencer.h>
#include <time.h>

#include <fstream>
#include <map>
#include <nlohmann/json.hpp>
#include <sstream>

#include "msp/block_verifier.h"
#include "msp/serialized_identity.h"
#include "ordering/ordering_world.h"
#include "support/paths.h"

namespace grapevine::ordering {
namespace {

using nlohmann::json;

std::string Recorded(const std::string& name) {
  std::ifstream file(testing::TestData() / "ordering" / name, std::ios::binary);
  EXPECT_TRUE(file) << name;
  std::ostringstream content;
  content << file.rdbuf();
  return content.str();
}
std::string RecordedBlock(std::uint64_t number) { return Recorded(fmt::format("blocks/{:03}.pb", number)); }

const json& RecordedCase(const char* kind, int number) {
  static const json index = json::parse(Recorded("index.json"));
  return index.at(kind).at(static_cast<std::size_t>(number - 1));
}

// The recorded node at the time of a case, with the first `blocks` of its chain.
class RecordedNode : public OrderingWorld {
 public:
  RecordedNode(const json& recorded, std::uint64_t blocks) : OrderingWorld(Config(), TimeOf(recorded)) {
    if (blocks > 0) {
      const auto opened = Folder().Create(kChannel, base::Bytes(RecordedBlock(0))).value();
      std::vector<base::Bytes> rest;
      for (std::uint64_t number = 1; number < blocks; ++number) rest.emplace_back(RecordedBlock(number));
      EXPECT_EQ(opened.store->Append(rest).appended, rest.size());
    }
    const auto started = Start();
    EXPECT_TRUE(started) << started.error().message;
  }

 private:
  static OrderingConfig Config() {
    const auto key = crypto::PrivateKey::FromPem(Recorded("keys/orderer.key")).value();
    const msp::Signer sign = [key](base::ByteView message) {
      return base::Bytes(key.Sign(message, crypto::HashAlgorithm::kSha256).value());
    };
    const base::Bytes identity(msp::SerializeIdentity("OrdererMSP", Recorded("keys/orderer.crt")));
    return {.identity = {.serialized = identity, .sign = sign}, .chain = {.block_time = 1s}};
  }
  static base::WallTime TimeOf(const json& recorded) {
    std::tm time{};
    strptime(recorded.at("time").get<std::string>().c_str(), "%Y-%m-%dT%H:%M:%SZ", &time);
    return base::WallTime(std::chrono::seconds(timegm(&time)));
  }
};

::common::ConfigEnvelope ConfigIn(const std::string& block) {
  return Decoded<::common::ConfigEnvelope>(msp::TransactionData(msp::ParseBlock(block)->transactions.at(0)).value());
}

// Nonces, timestamps and signatures differ from run to run, and so do the hashes behind a configuration block.
void ExpectAsRecorded(RecordedNode& node, std::uint64_t number, const std::string& config_block) {
  SCOPED_TRACE(fmt::format("block {}", number));
  const std::string made = node.Block(number);
  const std::string recorded = RecordedBlock(number);
  const msp::BlockView ours = msp::ParseBlock(made).value();
  const msp::BlockView theirs = msp::ParseBlock(recorded).value();
  // While the application has a capability that no peer knows, only the orderer's signature can be checked.
  const auto config = msp::ChannelConfig::FromBlock(config_block);
  const auto genuine = config ? msp::VerifyBlock(**config, number, made)
                              : msp::VerifyBlockAttestation(*RulesOfBlock(config_block).value()->config, made);
  EXPECT_TRUE(genuine) << genuine.error().message;
  EXPECT_EQ(msp::LastConfigIndex(ours), msp::LastConfigIndex(theirs));
  ASSERT_EQ(ours.metadata.size(), theirs.metadata.size());
  for (std::size_t item = 1; item < ours.metadata.size(); ++item) EXPECT_EQ(ours.metadata[item], theirs.metadata[item]);
  ASSERT_EQ(msp::IsConfigBlock(ours), msp::IsConfigBlock(theirs));
  if (msp::IsConfigBlock(ours)) {
    EXPECT_TRUE(google::protobuf::util::MessageDifferencer::Equals(ConfigIn(made), ConfigIn(recorded)));
  } else {
    EXPECT_TRUE(ours.transactions == theirs.transactions);
  }
}

void ExpectAnswer(int number, const Answer& answer, const json& recorded) {
  // In case 64 Fabric gives no answer, and in case 68 it drops the loser's update after it has answered SUCCESS.
  const bool is_better = number == 64 || (number == 68 && !answer.ok());
  EXPECT_EQ(static_cast<int>(answer.status), is_better ? 400 : recorded.at("status").get<int>());
  static const std::map<int, const char*> kVaryingTexts = {
      {16, "^could not determine channel ID: error unmarshalling Payload: proto:"},
      {50, "'mychannel': error converting envelope to config update: error unmarshalling message for type CONFIG_UP"},
      {64, "consensus type from etcdraft to solo"},
      {66, "did not pass final checks: message payload is 844.. bytes and exceeds maximum allowed 65536 bytes$"},
      {68, "^$|attempt to set key"}};
  if (kVaryingTexts.contains(number)) {
    EXPECT_THAT(answer.info, ::testing::ContainsRegex(kVaryingTexts.at(number)));
  } else {
    EXPECT_EQ(answer.info, recorded.at("info").get<std::string>());
  }
}

class RecordedBroadcast : public ::testing::TestWithParam<int> {};

TEST_P(RecordedBroadcast, IsAnsweredAndOrderedAsByFabric) {
  const json& recorded = RecordedCase("broadcast", GetParam());
  SCOPED_TRACE(recorded.at("what").get<std::string>());
  const std::uint64_t height = recorded.at("height");
  RecordedNode node(recorded, height);
  json streams = recorded.at("streams");
  // Chance decided which of two simultaneous updates won, so the winner goes first.
  if (streams.size() == 2 && ConfigIn(RecordedBlock(height)).last_update().SerializeAsString() !=
                                 Recorded(streams[0]["sent"][0]["envelope"])) {
    std::swap(streams[0], streams[1]);
  }
  std::vector<std::unique_ptr<Call>> calls;
  for (const json& stream : streams) {
    std::vector<std::string> envelopes;
    for (const json& sent : stream.at("sent")) envelopes.push_back(Recorded(sent.at("envelope")));
    calls.push_back(node.Send(kBroadcastMethod, envelopes));
  }
  node.world.scheduler().RunFor(5s);

  for (std::size_t i = 0; i < calls.size(); ++i) {
    const std::vector<Answer> answers = calls[i]->Answers();
    ASSERT_EQ(answers.size(), streams[i].at("sent").size());
    for (std::size_t k = 0; k < answers.size(); ++k) ExpectAnswer(GetParam(), answers[k], streams[i]["sent"][k]);
    EXPECT_EQ(calls[i]->end, answers.back().ok() ? std::nullopt : std::optional(base::Status{}));
  }
  // A refusal that leaves the chain as it was is given again.
  if (const json& sent = streams.at(0).at("sent"); recorded.at("blocks").empty() && sent.size() == 1) {
    ExpectAnswer(GetParam(), node.Broadcast(Recorded(sent[0].at("envelope"))), sent[0]);
  }
  ASSERT_EQ(node.height(), height + recorded.at("blocks").size());
  if (node.height() == height) return;
  const std::string in_force = RecordedBlock(recorded.at("config_block"));
  for (std::uint64_t number = height; number < node.height(); ++number) ExpectAsRecorded(node, number, in_force);
}

INSTANTIATE_TEST_SUITE_P(Case, RecordedBroadcast, ::testing::Range(1, 74), ::testing::PrintToStringParamName());

class RecordedDelivery : public ::testing::TestWithParam<int> {};

TEST_P(RecordedDelivery, IsAnsweredAsByFabric) {
  const json& recorded = RecordedCase("deliver", GetParam());
  SCOPED_TRACE(recorded.at("what").get<std::string>());
  // In the first case the stream is open while broadcast 39 removes the reader's organisation.
  const bool is_removed = GetParam() == 1;
  RecordedNode node(recorded, recorded.at("height").get<std::uint64_t>() - (is_removed ? 1 : 0));
  const auto call = node.Send(kDeliverMethod, {Recorded(recorded.at("envelope"))});
  node.Settle();
  if (is_removed) {
    EXPECT_EQ(node.Broadcast(Recorded("broadcast/39-11.pb")), Answer{});
  }

  const json& responses = recorded.at("responses");
  ASSERT_EQ(call->received.size(), responses.size());
  for (std::size_t i = 0; i < responses.size(); ++i) {
    ::orderer::DeliverResponse expected;
    if (responses[i].contains("block")) {
      *expected.mutable_block() = Decoded<::common::Block>(RecordedBlock(responses[i]["block"]));
      if (responses[i].contains("data")) expected.mutable_block()->clear_data();
    } else {
      expected.set_status(static_cast<::common::Status>(responses[i].at("status").get<int>()));
    }
    EXPECT_TRUE(call->received[i].view() == expected.SerializeAsString()) << "response " << i;
  }
  EXPECT_EQ(call->end, recorded.at("then") == "stream stays open" ? std::nullopt : std::optional(base::Status{}));
  if (responses.back().value("status", 0) == ::common::FORBIDDEN) {
    const auto again = node.Send(kDeliverMethod, {Recorded(recorded.at("envelope"))});
    node.Settle();
    EXPECT_THAT(again->received, ::testing::ElementsAre(call->received.back()));
  }
}

INSTANTIATE_TEST_SUITE_P(Case, RecordedDelivery, ::testing::Range(1, 17), ::testing::PrintToStringParamName());

// The recording describes forms in words.
base::HttpRequest RequestOf(const json& recorded) {
  const std::string genesis = RecordedBlock(0);
  auto damaged = Decoded<::common::Block>(genesis);
  damaged.mutable_header()->set_data_hash(std::string(32, '\0'));
  const std::map<std::string, std::vector<std::pair<std::string, std::string>>> forms = {
      {"field block = genesis block", {{"block", genesis}}},
      {"field config-block = genesis block; field more = x", {{"config-block", genesis}, {"more", "x"}}},
      {"field config-block = ff ff", {{"config-block", "\xff\xff"}}},
      {"field config-block = empty file", {{"config-block", ""}}},
      {"field config-block = genesis block with data_hash 00...00", {{"config-block", damaged.SerializeAsString()}}},
      {"field config-block = genesis block", {{"config-block", genesis}}}};
  const std::string body = recorded.value("request_body", "");
  if (body.starts_with("field")) return Upload("POST", forms.at(body));
  base::HttpRequest request{.method = recorded.at("method"), .path = recorded.at("path"), .body = body};
  const json headers = recorded.value("request_headers", json::object());
  if (headers.contains("Accept")) request.headers["accept"] = headers["Accept"];
  if (headers.contains("Content-Type")) request.headers["content-type"] = headers["Content-Type"];
  return request;
}

TEST(RecordedParticipation, EveryCallIsAnsweredAsByFabric) {
  RecordedNode node(RecordedCase("broadcast", 1), 0);
  const json calls = json::parse(Recorded("rest.json"));
  ASSERT_EQ(calls.size(), 24U);
  for (const json& recorded : calls) {
    SCOPED_TRACE(recorded.at("what").get<std::string>());
    const base::HttpResponse response = node.Ask(RequestOf(recorded));
    EXPECT_EQ(response.status, recorded.at("status").get<unsigned>());
    using Headers = std::map<std::string, std::string>;
    EXPECT_EQ(Headers(response.headers.begin(), response.headers.end()), recorded.at("headers").get<Headers>());
    std::string body = recorded.at("body");
    if (body.starts_with("(")) body = RecordedBlock(0);
    // Go writes < and > as escapes and sometimes a no-break space, and Fabric sends one of its errors twice.
    if (body.starts_with("{")) body = nlohmann::ordered_json::parse(body.substr(0, body.find('\n'))).dump() + "\n";
    if (const auto space = body.find("proto:\u00a0"); space != std::string::npos) body.replace(space + 6, 2, " ");
    EXPECT_EQ(response.body, body);
  }
}

}  // namespace
}  // namespace grapevine::ordering
