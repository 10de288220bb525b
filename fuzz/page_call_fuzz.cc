// Reads a call that the web UI posts. No spelling reaches _lifecycle, and arguments with any bytes arrive unchanged.
#include "base/base64.h"
#include "dev/page/page_call.h"
#include "target.h"

namespace grapevine::fuzz {

namespace {

std::string CallWith(base::ByteView value) {
  const std::string text = '"' + base::EncodePaddedBase64(value) + '"';
  return R"({"chaincode":"\u005flifecycle2","arguments":["",)" + text + R"(],"transient":{"key":)" + text +
         R"(},"endorsers":["Org1MSP"],"init":false,"mspId":"Org1MSP","user":"User1","submit":true})";
}

}  // namespace

std::vector<std::string> Seeds() { return {CallWith("value")}; }

bool Fuzz(std::string_view input) {
  const tools::ChaincodeRequest request = tools::ParsePageCall(CallWith(input)).value().request;
  Require(request.arguments.at(1) == input && request.transient.at("key") == input, "values arrive unchanged");
  const auto call = tools::ParsePageCall(std::string(input));
  if (call) {
    Require(call->request.chaincode != "_lifecycle", "the page cannot call _lifecycle");
    Require(!tools::ParsePageCall(std::string(input.substr(0, input.find('}')))), "an incomplete call is refused");
  } else {
    Require(call.error().code == base::ErrorCode::kInvalid || call.error().code == base::ErrorCode::kDenied,
            "a refusal is a client's error");
  }
  return call.has_value();
}

}  // namespace grapevine::fuzz
