#include "reconfig/organization_json.h"

#include <google/protobuf/util/json_util.h>

#include <nlohmann/json.hpp>
#include <stdexcept>

#include "base/base64.h"
#include "msp/identities.pb.h"
#include "peer/configuration.pb.h"
#include "reconfig/organization_edits.h"

namespace grapevine::tools::reconfig {

using nlohmann::json;

namespace {

// Fabric's JSON is protobuf's own, except that it writes out the messages that lie in fields of bytes. So each of
// those is turned back into bytes, from the innermost on. These functions throw what they cannot read.
template <typename Proto>
Proto MessageOfJson(const json& object) {
  Proto message;
  const auto status = google::protobuf::util::JsonStringToMessage(object.dump(), &message);
  if (!status.ok()) throw std::invalid_argument(status.ToString());
  return message;
}

template <typename Proto>
void Fold(json& object) {
  object = base::EncodePaddedBase64(testnet::Encode(MessageOfJson<Proto>(object)));
}

void FoldPolicy(json& policy) {
  json& rule = policy.at("value");
  if (policy.at("type") == ::common::Policy::IMPLICIT_META) return Fold<::common::ImplicitMetaPolicy>(rule);
  for (json& identity : rule.at("identities")) {
    const std::string kind = identity.value("principal_classification", "ROLE");
    if (kind == "ORGANIZATION_UNIT") {
      Fold<::common::OrganizationUnit>(identity.at("principal"));
    } else if (kind == "IDENTITY") {
      Fold<::msp::SerializedIdentity>(identity.at("principal"));
    } else {
      Fold<::common::MSPRole>(identity.at("principal"));
    }
  }
  Fold<::common::SignaturePolicyEnvelope>(rule);
}

void FoldMsp(json& value) {
  if (value.value("type", 0) != 0) throw std::invalid_argument("its MSP is not of the type X.509");
  auto definition = MessageOfJson<::msp::FabricMSPConfig>(value.at("config"));
  if (const auto kept = KeepPublicParts(definition); !kept) throw std::invalid_argument(kept.error().message);
  value["config"] = base::EncodePaddedBase64(testnet::Encode(definition));
  Fold<::msp::MSPConfig>(value);
}

}  // namespace

base::Result<ConfigGroup> ParseOrganizationJson(const std::string& text) {
  try {
    json group = json::parse(text);
    json& values = group.at("values");
    FoldMsp(values.at("MSP").at("value"));
    if (values.contains("AnchorPeers")) Fold<::protos::AnchorPeers>(values["AnchorPeers"].at("value"));
    if (values.contains(kEndpointsValue)) Fold<::common::OrdererAddresses>(values[kEndpointsValue].at("value"));
    for (json& entry : group.at("policies")) FoldPolicy(entry.at("policy"));
    return MessageOfJson<ConfigGroup>(group);
  } catch (const json::parse_error& error) {
    // The library's message quotes the text, which may be a key.
    return base::Fail(base::ErrorCode::kInvalid,
                      "it is no JSON from byte {} on; expected the output of `configtxgen -printOrg`", error.byte);
  } catch (const std::exception& error) {
    return base::Fail(base::ErrorCode::kInvalid, "it is not the output of `configtxgen -printOrg`: {}", error.what());
  }
}

}  // namespace grapevine::tools::reconfig
