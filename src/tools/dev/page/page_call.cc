#include "dev/page/page_call.h"

#include <nlohmann/json.hpp>
#include <utility>
#include <vector>

#include "base/base64.h"
#include "validation/chaincode_definitions.h"

namespace grapevine::tools {

using base::ErrorCode;
using base::Fail;
using nlohmann::json;

base::Result<PageCall> ParsePageCall(const std::string& body) {
  PageCall call;
  try {
    const json sent = json::parse(body);
    sent.at("chaincode").get_to(call.request.chaincode);
    sent.at("arguments").get_to(call.request.arguments);
    sent.at("transient").get_to(call.request.transient);
    sent.at("endorsers").get_to(call.request.organizations);
    sent.at("init").get_to(call.request.is_init);
    sent.at("mspId").get_to(call.msp_id);
    sent.at("user").get_to(call.user);
    sent.at("submit").get_to(call.submits);
  } catch (const json::exception& error) {
    return Fail(ErrorCode::kInvalid, "the call cannot be read: {}", error.what());
  }
  // Other users can reach the page with its token, and ProposalGuard would take its calls for those of the network's
  // owner.
  if (call.request.chaincode == validation::kLifecycleNamespace) {
    return Fail(ErrorCode::kDenied, "the web UI does not call _lifecycle: use `peer lifecycle chaincode`");
  }
  std::vector<std::string*> values;
  for (std::string& argument : call.request.arguments) values.push_back(&argument);
  for (auto& entry : call.request.transient) values.push_back(&entry.second);
  for (std::string* const value : values) {
    auto bytes = base::DecodeBase64(*value);
    if (!bytes) return Fail(ErrorCode::kInvalid, "an argument or transient value is not base64");
    *value = std::move(*bytes);
  }
  return call;
}

}  // namespace grapevine::tools
