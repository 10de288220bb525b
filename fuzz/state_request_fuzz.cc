// Answers a chaincode's requests to the state, in one transaction. Each ends, and the results are a read-write set.
#include <memory>

#include "endorsement/given_state.h"
#include "endorsement/state_requests.h"
#include "state/read_write_set.h"
#include "target.h"
#include "testnet/block_maker.h"
#include "wire/field_writer.h"

namespace grapevine::fuzz {

using Message = protos::ChaincodeMessage;

// The first byte of each part is the request's type.
std::vector<std::string> Seeds() {
  const auto request = [](Message::Type type, const char* first, const char* second = "", const char* third = "") {
    return static_cast<char>(type) + wire::FieldWriter().Bytes(1, first).Bytes(2, second).Bytes(3, third).Take();
  };
  return {
      JoinParts({request(Message::GET_STATE, "a"), request(Message::GET_STATE_BY_RANGE, "a", "z"),
                 request(Message::PUT_STATE, "a", "{}"), request(Message::PUT_STATE, "a", "1", "_implicit_org_Org1MSP"),
                 request(Message::GET_STATE_METADATA, "b"), request(Message::DEL_STATE, "b")}),
      JoinParts({request(Message::GET_QUERY_RESULT, R"({"selector":{"size":1}})"),
                 request(Message::GET_HISTORY_FOR_KEY, "a")})};
}

bool Fuzz(std::string_view input) {
  constexpr int kMaxJobs = 1000;
  static const testnet::Network network{{.organizations = 1, .peers = 1}};
  static const auto config =
      msp::ChannelConfig::FromBlock(testnet::BlockMaker(network, testnet::LoopbackChannel(network, 17050)).genesis())
          .value();
  const auto given = std::make_shared<endorsement::testing::GivenState>();
  for (const char* key : {"a", "b", "c"}) given->values[key].value = R"({"size":1})";
  const auto simulation = std::make_shared<endorsement::Simulation>(given, "id");
  endorsement::EndorserConfig settings;
  settings.database = input.size() % 2 == 0 ? state::StateDatabase::kCouchDb : state::StateDatabase::kLevelDb;
  endorsement::StateRequests requests(simulation,
                                      {.chaincode = "basic",
                                       .indexes = std::make_shared<endorsement::PackageIndexes>(),
                                       .config = config,
                                       .signers = {}},
                                      settings);
  bool is_answered = false;
  while (!input.empty()) {
    const base::Bytes part(TakePart(input));
    if (part.empty() || !Message::Type_IsValid(part.view().front())) continue;
    auto answer = requests.Answer(
        {.type = static_cast<Message::Type>(part.view().front()), .message = part, .payload = part.view().substr(1)});
    for (int jobs = 0; answer && !*answer; answer = requests.Continue())
      Require(++jobs < kMaxJobs, "a query over three keys ends");
    is_answered = is_answered || answer.has_value();
  }
  const auto results = simulation->Finish();
  Require(!results || state::ParseReadWriteSet(results->results), "validators can read the results");
  return is_answered;
}

}  // namespace grapevine::fuzz
